package main

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

func TestUsualSpellings(t *testing.T) {
	u := newUser(t)
	for _, test := range []struct {
		line string
		code int
		part string
	}{
		{"version", 0, "compatible with Jubatus"},
		{"help", 0, "COMMANDS:"},
		{"help learn", 0, "READING FILES:"},
		{"help model rollback", 0, "--keep-config"},
		{"help cluster", 0, "--coord-dir"},
		{"help jubaclassifier", 0, "--interval_sec"},
		{"help lern", 1, `did you mean "learn"?`},
		{"modle list", 1, `did you mean "model"?`},
		{"model creat m", 1, `did you mean "create"?`},
		{"model delet m", 1, `unknown command "delet"; jubatus model --help`},
		{"frobnicate", 1, `jubatus: unknown command "frobnicate"; jubatus --help lists them`},
		{"learn rows.csv --lable y", 1, "there is no option --lable (did you mean --label?)"},
		{"serve classifier --frsh", 1, "there is no option --frsh; see"},
		{"learn rows.csv --label y --test 0.2", 1, "write 20%"},
		{"learn rows.csv --label y --test 20", 1, "write 20%"},
		{"cluster --coord-dir d --coord-slot=s members --help", 0, "jubatus cluster members - "},
		{"status --json", 0, "[]"},
	} {
		u.unchanged(test.code, test.part, strings.Fields(test.line)...)
	}
	u.expect(0, "written to m.jubatus.jubatus", "learn", "rows.csv", "--label", "y", "--out", "m.jubatus")
}

func TestHyphensEqualUnderscores(t *testing.T) {
	u := newUser(t)
	underscored := regexp.MustCompile(`--[a-z]+_\w+`)
	commands := registerCommands(func(name string) string { return name }, io.Discard, io.Discard).commands
	leaves(nil, commands, func(path []string, c *cli.Command) {
		var help strings.Builder
		run(slices.Concat([]string{"jubatus", "help"}, path), &help, &help)
		if option := underscored.FindString(help.String()); option != "" {
			t.Errorf("the help of %s has %s", path, option)
		}

		// The first error is reported, so the option before the unknown one is accepted.
		for _, f := range c.Flags {
			name := f.Names()[0]
			if !strings.ContainsAny(name, "-_") {
				continue
			}
			for _, spelled := range []string{strings.ReplaceAll(name, "_", "-"), strings.ReplaceAll(name, "-", "_")} {
				u.expect(1, "there is no option --wrong", append(slices.Clone(path), "--"+spelled+"=1", "--wrong")...)
			}
		}
	})
}
