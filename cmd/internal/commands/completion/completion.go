// Package completion implements "jubatus completion", which prints scripts that
// complete commands and options in shells.
package completion

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
)

// Command returns the command. usage returns the usage text of a command whose
// options the cli package does not parse, or "" for others.
func Command(usage func(name string) string) *cli.Command {
	return command.New(command.Spec{
		Name:  "completion",
		Usage: "print a script that completes commands and options in a shell",
		Args:  "bash|zsh|fish",
		Description: "To use it in every new shell, add the line for your shell to ~/.bashrc, to ~/.zshrc after\n" +
			"compinit, or to ~/.config/fish/config.fish:\n\n" +
			"   eval \"$(jubatus completion bash)\"\n" +
			"   eval \"$(jubatus completion zsh)\"\n" +
			"   jubatus completion fish | source",
		Run: func(c *cli.Context, args []string) error {
			write, ok := shells[args[0]]
			if !ok {
				return fmt.Errorf("the shell is bash, zsh or fish, not %q", args[0])
			}
			_, err := io.WriteString(c.App.Writer, write(collect(c.App.VisibleCommands(), usage)))
			return err
		},
	})
}

var shells = map[string]func([]entry) string{"bash": bash, "zsh": zsh, "fish": fish}

// entry contains the completions for a command.
type entry struct {
	name     string // including the parent's, as in "cluster add"
	about    string
	program  bool // whether it can also be called without "jubatus"
	commands []string
	options  []option
}

type option struct {
	long, short string // without dashes; short may be empty
	about       string
	value       bool // takes a value
}

// collect lists all commands and their subcommands.
func collect(commands []*cli.Command, usage func(name string) string) []entry {
	var all []entry
	for _, c := range commands {
		text := usage(c.Name)
		top := entry{name: c.Name, about: c.Usage, program: text != "", options: parse(text)}
		if text == "" {
			top.options = flags(c.Flags)
		}
		// A list of literal values, not of placeholders.
		if values := strings.Split(c.ArgsUsage, "|"); len(values) > 1 && c.ArgsUsage == strings.ToLower(c.ArgsUsage) {
			top.commands = values
		}
		for _, sub := range c.Subcommands {
			if sub.Name == "help" { // added by the cli package
				continue
			}
			top.commands = append(top.commands, sub.Name)
			all = append(all, entry{name: c.Name + " " + sub.Name, about: sub.Usage, options: flags(sub.Flags)})
		}
		all = append(all, top)
	}

	help := entry{name: "help", about: "show the help text of a command"}
	for _, c := range commands {
		help.commands = append(help.commands, c.Name)
	}
	return append(all, help, entry{name: "version", about: "print the version"})
}

func flags(all []cli.Flag) []option {
	var options []option
	for _, f := range all {
		if v, ok := f.(cli.VisibleFlag); ok && !v.IsVisible() {
			continue
		}
		o := option{long: command.Hyphenated(f.Names()[0])}
		if d, ok := f.(cli.DocGenerationFlag); ok {
			o.about, o.value = strings.ReplaceAll(d.GetUsage(), "`", ""), d.TakesValue()
		}
		options = append(options, o)
	}
	return options
}

// usageLine is a line of package option's usage text.
var usageLine = regexp.MustCompile(`(?m)^  (?:-(.), |    )--(\S+) +(.*?)( \((?:int|string)(?: \[=.*\])?\))?$`)

// parse reads the options from a usage text.
func parse(usage string) []option {
	var options []option
	for _, m := range usageLine.FindAllStringSubmatch(usage, -1) {
		options = append(options, option{short: m[1], long: m[2], about: m[3], value: m[4] != ""})
	}
	return options
}

// words returns the commands and options that can follow a command.
func (c *entry) words() string {
	words := slices.Clone(c.commands)
	for _, o := range c.options {
		words = append(words, "--"+o.long)
	}
	return strings.Join(words, " ")
}

// names returns the commands that can follow "jubatus", and the names of all
// programs.
func names(all []entry) (commands, programs string) {
	var first, own []string
	for _, c := range all {
		if !strings.Contains(c.name, " ") {
			first = append(first, c.name)
		}
		if c.program {
			own = append(own, c.name)
		}
	}
	return strings.Join(first, " "), strings.Join(own, " ")
}

// groups returns the commands that have subcommands, separated by bars.
func groups(all []entry) string {
	var parents []string
	for _, c := range all {
		if parent, _, nested := strings.Cut(c.name, " "); nested {
			parents = append(parents, parent)
		}
	}
	return strings.Join(slices.Compact(parents), "|")
}
