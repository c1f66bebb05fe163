package command

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/internal/suggest"
)

// Hyphens and underscores are interchangeable in the names of options. Help texts show hyphens. The flags keep
// their declared names, because the audit file and the options that "jubatus up" remembers use those names.

// Hyphenated returns the name of an option as users see it.
func Hyphenated(name string) string { return strings.ReplaceAll(name, "_", "-") }

var optionName = regexp.MustCompile(`--\w+`)

// withHyphens returns a help text with hyphens in the names of all options.
func withHyphens(text string) string { return optionName.ReplaceAllStringFunc(text, Hyphenated) }

// Section is a group of options in a help text.
type Section struct {
	Title string // such as "FILE OPTIONS"
	Flags []cli.Flag
}

// setHelp completes the help text of a command, given the cli package's template in base. The options in the
// sections follow the command's own.
func setHelp(c *cli.Command, base string, sections []Section) {
	template, _, _ := strings.Cut(base, "{{if .VisibleFlagCategories}}")
	own := Section{Title: "OPTIONS", Flags: append(slices.Clone(c.Flags), cli.HelpFlag)}
	for _, section := range append([]Section{own}, sections...) {
		template += "\n\n" + section.Title + ":"
		for _, f := range visible(section.Flags) {
			template += fmt.Sprintf("\n   {{wrap %q 6}}", withHyphens(f.String()))
		}
	}

	c.CustomHelpTemplate = template + "\n"
	c.UsageText = withHyphens(c.UsageText)
	c.Description = withHyphens(c.Description)
}

func visible(flags []cli.Flag) []cli.Flag { return (&cli.Command{Flags: flags}).VisibleFlags() }

// Unknown returns the error for a command line whose first argument is none of the commands. parent is the command
// line before that argument.
func Unknown(c *cli.Context, parent string, commands []*cli.Command) error {
	var names []string
	for _, command := range commands {
		names = append(names, command.Name)
	}

	word := c.Args().First()
	if meant := suggest.Action(word, names); meant != "" {
		return fmt.Errorf("unknown command %q; did you mean %q? %s --help lists them", word, meant, parent)
	}
	return fmt.Errorf("unknown command %q; %s --help lists them", word, parent)
}

// suggestOption returns a question that names the option which a user has probably meant, or "".
func suggestOption(name string, flags []cli.Flag) string {
	var names []string
	for _, f := range visible(flags) {
		names = append(names, f.Names()[0])
	}

	if meant := suggest.Action(name, names); meant != "" {
		return fmt.Sprintf(" (did you mean --%s?)", Hyphenated(meant))
	}
	return ""
}

// Normalize returns the words after "jubatus" in the form that the cli package knows. It translates the commands help and
// version to options, and gives the options between a group and its command their declared names.
func Normalize(words []string, commands []*cli.Command) []string {
	switch {
	case len(words) == 0:
		return words
	case words[0] == "version":
		return []string{"--version"}
	case words[0] == "help":
		return append(slices.Clone(words[1:]), "--help")
	}

	i := slices.IndexFunc(commands, func(c *cli.Command) bool { return c.Name == words[0] && len(c.Subcommands) > 0 })
	if i < 0 {
		return words
	}

	words = slices.Clone(words)
	for at := 1; at < len(words) && strings.HasPrefix(words[at], "-"); at++ {
		name, _, inline := strings.Cut(strings.TrimLeft(words[at], "-"), "=")
		flag := lookUp(commands[i].Flags, name)
		if flag == nil {
			break
		}
		words[at] = strings.Replace(words[at], name, flag.Names()[0], 1)
		if takesValue(flag) && !inline {
			at++
		}
	}
	return words
}
