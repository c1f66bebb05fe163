// Package command defines the commands of "jubatus", except for the original's programs.
//
// Every command parses, validates, connects and acts, in that order, so a refused command line
// changes nothing. This package does the first step: it accepts options and --help anywhere, counts
// the arguments, and reports errors with the command's name and exit code. Package connect does
// the third.
package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// Spec declares a command.
type Spec struct {
	Name, Usage, UsageText, Description string // as in cli.Command
	Hidden                              bool

	// Args names the arguments, as in "FILE [TYPE/NAME...]". Those in brackets are optional, and
	// one with three dots can be repeated.
	Args string

	// Hint replaces the usage in the error for a missing argument.
	Hint string

	// Flags are the options. The Action of a flag can validate its value.
	Flags []cli.Flag

	// Sections are further options, which the help text lists under titles of their own.
	Sections []Section

	// DashedArgs allows arguments after the first to begin with one dash, as negative numbers do.
	DashedArgs bool

	// IgnoresSurplus turns the error for too many arguments into a warning. It is for commands that must keep
	// accepting them for existing scripts.
	IgnoresSurplus bool

	// Run executes the command. An error has the exit code 1, unless it is from WithCode or Exit.
	Run func(c *cli.Context, args []string) error
}

// New returns the command that a Spec declares.
func New(s Spec) *cli.Command {
	command := &cli.Command{
		Name:            s.Name,
		Usage:           s.Usage,
		UsageText:       s.UsageText,
		Description:     s.Description,
		Hidden:          s.Hidden,
		ArgsUsage:       s.Args,
		Flags:           s.Flags,
		HideHelpCommand: true,
		SkipFlagParsing: true, // the cli package would stop at the first argument
		Action:          func(c *cli.Context) error { return report(c, s.execute(c)) },
	}
	setHelp(command, cli.CommandHelpTemplate, s.Sections)

	for _, section := range s.Sections {
		s.Flags = slices.Concat(s.Flags, section.Flags)
	}
	command.Flags = s.Flags
	return command
}

// Group completes a command that only has subcommands. Its own options may precede or follow theirs.
func Group(group *cli.Command) *cli.Command {
	setHelp(group, cli.SubcommandHelpTemplate, nil)
	group.OnUsageError = func(c *cli.Context, err error, _ bool) error {
		return report(c, fmt.Errorf("%w; see %s --help", err, called(c)))
	}
	group.Action = func(c *cli.Context) error {
		if c.NArg() == 0 {
			return cli.ShowSubcommandHelp(c)
		}
		return report(c, Unknown(c, called(c), group.VisibleCommands()))
	}
	return group
}

func (s Spec) execute(c *cli.Context) error {
	words := c.Args().Slice()
	group := groupOf(c)
	line := split(words, slices.Concat(s.Flags, group.Command.Flags), s.DashedArgs)
	if line.help || slices.Equal(words, []string{"help"}) && !strings.HasPrefix(s.Args, "NAME") {
		cli.HelpPrinter(c.App.Writer, c.Command.CustomHelpTemplate, c.Command)
		return nil
	}
	if line.err != nil {
		return fmt.Errorf("%w; see %s --help", line.err, called(c))
	}
	line.options = append(optionsOf(group), line.options...)
	if err := s.apply(c, line.options); err != nil {
		return err
	}
	args, err := s.count(c, line.args)
	if err != nil {
		return err
	}
	c.Context = context.WithValue(c.Context, parsedKey{}, parsed{args: args, options: line.options})
	return s.Run(c, args)
}

// parsed is a command line that was accepted.
type parsed struct {
	args    []string
	options []option
}

type parsedKey struct{}

// Parsed returns the arguments of a running command, and its options as --NAME=VALUE.
func Parsed(c *cli.Context) (args, options []string) {
	line, _ := c.Context.Value(parsedKey{}).(parsed)
	for _, o := range line.options {
		options = append(options, "--"+o.flag.Names()[0]+"="+o.value)
	}
	return slices.Clone(line.args), options
}

// groupOf returns the context of the group to which a command belongs, or an empty one.
func groupOf(c *cli.Context) *cli.Context {
	if lineage := c.Lineage(); len(lineage) > 1 && lineage[1].Command != nil && lineage[1].Command.Name != c.App.Name {
		return lineage[1]
	}
	return &cli.Context{Command: &cli.Command{}}
}

// optionsOf returns the options between the names of a group and its command.
func optionsOf(group *cli.Context) (options []option) {
	for _, f := range group.Command.Flags {
		if name := f.Names()[0]; group.IsSet(name) {
			options = append(options, option{flag: f, value: group.String(name)})
		}
	}
	return options
}

// apply lets the cli package parse and validate the values of options.
func (s Spec) apply(c *cli.Context, options []option) error {
	for _, o := range options {
		name := o.flag.Names()[0]
		if lookUp(s.Flags, name) == nil {
			Warn(c, "--"+name+" is ignored")
			continue
		}
		if err := c.Set(name, o.text()); err != nil {
			return invalid(o, err)
		}
	}
	for _, f := range s.Flags {
		if validated, ok := f.(cli.ActionableFlag); ok && c.IsSet(f.Names()[0]) {
			if err := validated.RunAction(c); err != nil {
				return err
			}
		}
	}
	return nil
}

// invalid returns the error for a value that an option cannot have.
func invalid(o option, err error) error {
	var expected string
	switch o.flag.(type) {
	case *cli.BoolFlag:
		expected = "true or false"
	case *cli.DurationFlag:
		expected = "a time such as 30s or 5m"
	case *cli.IntFlag, *cli.Int64Flag:
		expected = "an integer"
	case *cli.UintFlag, *cli.Uint64Flag:
		expected = "an integer of at least 0"
	case *cli.Float64Flag:
		expected = "a number"
	default:
		return fmt.Errorf("--%s: %w", o.flag.Names()[0], err)
	}
	return fmt.Errorf("--%s is %s, not %q", o.flag.Names()[0], expected, o.value)
}

// count returns the arguments that a command uses, or an error if their number is wrong.
func (s Spec) count(c *cli.Context, args []string) ([]string, error) {
	names := strings.Fields(s.Args)
	usage := strings.TrimSpace("usage: " + called(c) + " [OPTION...] " + s.Args)
	if len(args) < len(names) && !strings.HasPrefix(names[len(args)], "[") {
		return nil, fmt.Errorf("%s is missing; %s", strings.TrimSuffix(names[len(args)], "..."), cmp.Or(s.Hint, usage))
	}
	if len(args) <= len(names) || strings.Contains(s.Args, "...") {
		return args, nil
	}
	if !s.IgnoresSurplus {
		return nil, fmt.Errorf("unexpected argument %q; %s", args[len(names)], usage)
	}
	for _, word := range args[len(names):] {
		Warn(c, fmt.Sprintf("the argument %q is ignored; %s", word, usage))
	}
	return args[:len(names)], nil
}

// Optional returns args[i], or "" if there are fewer arguments.
func Optional(args []string, i int) string {
	if i < len(args) {
		return args[i]
	}
	return ""
}

// Warn prints a warning about a command line.
func Warn(c *cli.Context, text string) {
	fmt.Fprintln(c.App.ErrWriter, "warning: "+activity.Visible(text, 2000))
}

// called returns the name of a command with those of its parents.
func called(c *cli.Context) string {
	return "jubatus " + strings.TrimPrefix(c.Command.HelpName, c.App.HelpName+" ")
}

// WithCode returns an error that ends a command with an exit code.
func WithCode(err error, code int) error { return &coded{err, code} }

type coded struct {
	error
	code int
}

func (e *coded) Unwrap() error { return e.error }

// ExitCode implements cli.ExitCoder.
func (e *coded) ExitCode() int { return e.code }

// Exit ends a command that has already reported its result. It returns nil for the exit code 0.
func Exit(code int) error {
	if code == 0 {
		return nil
	}
	return reported(code)
}

type reported int

func (r reported) Error() string { return fmt.Sprint("exit code ", int(r)) }

// report converts the result of a command to the message and the exit code of the process.
func report(c *cli.Context, err error) error {
	if err == nil {
		return nil
	}
	if code, ok := errors.AsType[reported](err); ok {
		return cli.Exit("", int(code))
	}
	code := 1
	if e, ok := errors.AsType[*coded](err); ok {
		code = e.ExitCode()
	}
	return cli.Exit(called(c)+": "+err.Error(), code)
}
