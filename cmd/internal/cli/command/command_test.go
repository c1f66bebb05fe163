package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

func testFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "label", Aliases: []string{"l"}},
		&cli.BoolFlag{Name: "yes", Aliases: []string{"y"}},
		&cli.IntFlag{Name: "port", Base: 10},
		&cli.DurationFlag{Name: "wait"},
		FormatFlag(""),
	}
}

// execute runs a command line in the group "g", and returns all output and the exit code.
func execute(s Spec, words string) (string, int) {
	var out strings.Builder
	s.Name = "c"
	s.Flags = testFlags()
	if s.Run == nil {
		s.Run = func(c *cli.Context, args []string) error {
			fmt.Fprintf(&out, "%s %t %d %s", c.String("label"), c.Bool("yes"), c.Int("port"), args)
			return nil
		}
	}
	group := Group(&cli.Command{
		Name: "g", Subcommands: []*cli.Command{New(s)},
		Flags: []cli.Flag{&cli.StringFlag{Name: "label"}, &cli.StringFlag{Name: "dir"}},
	})
	app := &cli.App{Name: "jubatus", Commands: []*cli.Command{group}, Writer: &out, ErrWriter: &out, ExitErrHandler: func(*cli.Context, error) {}}
	if exit, ok := errors.AsType[cli.ExitCoder](app.Run(strings.Fields("jubatus g " + words))); ok {
		return out.String() + exit.Error(), exit.ExitCode()
	}
	return out.String(), 0
}

func TestAccepted(t *testing.T) {
	many := Spec{Args: "FILE..."}
	for _, test := range []struct {
		spec        Spec
		words, want string
	}{
		{many, "c a --label x b -y", "x true 0 [a b]"},
		{many, "c -label=x a --yes=false", "x false 0 [a]"},
		{many, "c a --label x -l y", "y false 0 [a]"},
		{many, "c a -yl --help", "--help true 0 [a]"},
		{many, "c a --port 010", " false 10 [a]"},
		{many, "c - --label x -- -b --yes", "x false 0 [- -b --yes]"},
		{many, "c -- --label x a", "x false 0 [a]"},
		{many, "c -- -label -z --other", " false 0 [-label -z --other]"},
		{many, "--label x c a", "x false 0 [a]"},
		{many, "--label x c a --label y", "y false 0 [a]"},
		{many, "c a --dir d", "warning: --dir is ignored\n false 0 [a]"},
		{Spec{Args: "NAME"}, "c help", " false 0 [help]"},
		{Spec{Args: "A [B]"}, "c a", " false 0 [a]"},
		{Spec{Args: "A...", DashedArgs: true}, "c a -1.5e3 -x -y", " true 0 [a -1.5e3 -x]"},
		{Spec{Args: "A", IgnoresSurplus: true}, "c a b", "warning: the argument \"b\" is ignored; usage: jubatus g c [OPTION...] A\n false 0 [a]"},
	} {
		if got, code := execute(test.spec, test.words); got != test.want || code != 0 {
			t.Errorf("%s: exit code %d, %q; want %q", test.words, code, got, test.want)
		}
	}
}

func TestRefused(t *testing.T) {
	for words, want := range map[string]string{
		"c":                   "jubatus g c: A is missing; usage: jubatus g c [OPTION...] A [B]",
		"c a b c":             `jubatus g c: unexpected argument "c"; usage: jubatus g c [OPTION...] A [B]`,
		"c a --tokn=secret":   "jubatus g c: there is no option --tokn; see jubatus g c --help",
		"c a -5":              "jubatus g c: there is no option -5; see jubatus g c --help",
		"c a -ly x":           "jubatus g c: there is no option -ly; see jubatus g c --help",
		"c a --label":         "jubatus g c: the option --label needs a value; see jubatus g c --help",
		"c a --wait 5":        `jubatus g c: --wait is a time such as 30s or 5m, not "5"`,
		"c --port x a":        `jubatus g c: --port is an integer, not "x"`,
		"c --format=yaml a b": `jubatus g c: --format is text or json, not "yaml"`,
		"d":                   `jubatus g: unknown command "d"; jubatus g --help lists them`,
	} {
		if got, code := execute(Spec{Args: "A [B]"}, words); got != want || code != 1 {
			t.Errorf("%s: exit code %d, %q; want %q", words, code, got, want)
		}
	}
}

func TestExitCodes(t *testing.T) {
	for _, test := range []struct {
		err  error
		want string
		code int
	}{
		{errors.New("no"), "jubatus g c: no", 1},
		{fmt.Errorf("a: %w", WithCode(errors.New("b"), 3)), "jubatus g c: a: b", 3},
		{Exit(2), "", 2},
		{Exit(0), "", 0},
	} {
		got, code := execute(Spec{Run: func(*cli.Context, []string) error { return test.err }}, "c")
		if got != test.want || code != test.code {
			t.Errorf("%v: exit code %d, %q", test.err, code, got)
		}
	}
}

// Splitting invents no argument, and gives the same result for its own output.
func FuzzSplit(f *testing.F) {
	f.Add("a -yl x --wait=1s -- -b", true)
	f.Add("-- --label", false)
	f.Fuzz(func(t *testing.T, text string, dashed bool) {
		flags, words := testFlags(), strings.Split(text, " ")
		first := split(words, flags, dashed)
		again := []string{"first"}
		for _, o := range first.options {
			again = append(again, "--"+o.flag.Names()[0]+"="+o.value)
		}
		second := split(slices.Concat(again, []string{"--"}, first.args), flags, dashed)
		if second.err != nil || !slices.Equal(second.options, first.options) || !slices.Equal(second.args[1:], first.args) {
			t.Errorf("%+v, and then %+v", first, second)
		}
		if i := slices.IndexFunc(first.args, func(arg string) bool { return !slices.Contains(words, arg) }); i >= 0 {
			t.Errorf("the argument %q is no word", first.args[i])
		}
	})
}
