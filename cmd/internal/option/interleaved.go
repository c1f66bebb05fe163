package option

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// This file is for the commands that the cli package parses.

// interleaved returns the arguments that are not options. The cli package reads
// options only up to the first of them; this reads those that follow.
func interleaved(c *cli.Context) (rest []string, err error) {
	args := c.Args().Slice()
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		if len(arg) < 2 || arg[0] != '-' {
			rest = append(rest, arg)
			continue
		}
		if arg == "--" {
			return append(rest, args...), nil
		}
		name, value, inline := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		if name == "help" || name == "h" {
			return nil, ErrHelp
		}
		i := slices.IndexFunc(c.Command.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), name) })
		if i < 0 {
			return nil, fmt.Errorf("there is no option %s; see %s --help", arg, called(c))
		}
		f := c.Command.Flags[i]
		if doc, ok := f.(cli.DocGenerationFlag); !inline && ok && !doc.TakesValue() {
			value = "true"
		} else if !inline {
			if len(args) == 0 {
				return nil, fmt.Errorf("the option %s needs a value", arg)
			}
			value, args = args[0], args[1:]
		}
		if err := c.Set(f.Names()[0], value); err != nil {
			return nil, fmt.Errorf("%s: %w", arg, err)
		}
	}
	return rest, nil
}

// Action returns the action of a command whose options may follow its other arguments.
// An error is printed after the command's name, and the exit code is 1.
func Action(run func(c *cli.Context, args []string) error) cli.ActionFunc {
	return withArguments(func(c *cli.Context, args []string) error {
		if err := run(c, args); err != nil {
			return failure(c, err)
		}
		return nil
	})
}

// Interleaved is like Action for a command that chooses its own messages and exit codes.
// After "--", its first argument may begin with a dash. Action reads that as an option, as released commands do.
func Interleaved(run func(c *cli.Context, args []string) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		if first := c.Args().First(); len(first) > 1 && first[0] == '-' { // the cli package has removed the "--"
			return run(c, c.Args().Slice())
		}
		return withArguments(run)(c)
	}
}

// withArguments returns an action that parses trailing options, and calls run with the other arguments.
func withArguments(run func(c *cli.Context, args []string) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		args, err := interleaved(c)
		if errors.Is(err, ErrHelp) {
			return cli.ShowSubcommandHelp(c)
		}
		if err != nil {
			return failure(c, err)
		}
		return run(c, args)
	}
}

func failure(c *cli.Context, err error) error {
	return cli.Exit(fmt.Sprintf("%s: %v", called(c), err), 1)
}

// called returns the name of a command with those of its parents.
func called(c *cli.Context) string {
	return "jubatus " + strings.TrimPrefix(c.Command.HelpName, c.App.HelpName+" ")
}
