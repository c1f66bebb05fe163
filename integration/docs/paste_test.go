package docs

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/shelltest"
	"github.com/jubatus/jubatus-go/internal/shell"
)

const programs = `(?:\w+=\S+ )*(?:juba\w+|curl|docker|etcdctl|eval|export|git|go|helm|kubectl|npm|pip|python3|source|sudo|task|\.ci/\w+)`

var (
	fenced = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```$")
	// typed matches the commands of a console block, and a comment before them, which would be copied with them.
	typed = regexp.MustCompile(`(?m)^ *\$ ((?:.*\\\n)*.*)$|\A(#.*)`)
	// wholeLine matches a line that is a command. Those with brackets around capitals or options show a syntax.
	wholeLine = regexp.MustCompile(`(?m)^ *(` + programs + ` .*)$`)
	syntax    = regexp.MustCompile(`\[([A-Z-]|command|global)|^juba\w+( \w+)* - `)
	inline    = regexp.MustCompile("`(" + programs + " [^`]*)`")
)

// commandsOf returns the commands that a page shows.
func commandsOf(page string) (commands []string) {
	add := func(pattern *regexp.Regexp, text string) {
		for _, match := range pattern.FindAllStringSubmatch(text, -1) {
			if command := strings.Join(match[1:], ""); !syntax.MatchString(command) {
				commands = append(commands, command)
			}
		}
	}

	for _, block := range fenced.FindAllStringSubmatch(page, -1) {
		switch language, text := block[1], block[2]; language {
		case "sh":
			commands = append(commands, text)
		case "console":
			add(typed, text)
		case "text", "":
			add(wholeLine, text)
		}
	}

	prose := fenced.ReplaceAllString(page, "")
	add(inline, prose)
	for line := range strings.Lines(prose) {
		if strings.HasPrefix(line, "    ") {
			add(wholeLine, line)
		}
	}
	return commands
}

// This includes the help of all commands, which docs/options.md has.
func TestCommandsCanBePasted(t *testing.T) {
	t.Parallel()
	count := 0
	for _, page := range allPages(t) {
		for _, command := range commandsOf(harness.ReadFile(t, page)) {
			count++
			if hazards := shelltest.Hazards(command); hazards != nil {
				t.Errorf("%s: %s:\n%s", page, strings.Join(hazards, "; "), command)
			}
		}
	}
	if count < 500 {
		t.Errorf("only %d commands were found", count)
	}
}

// The commands that learn prints name the program and the model as they are, whatever characters their paths have.
func TestPrintedCommandsCanBePasted(t *testing.T) {
	program := harness.Binary(t)
	t.Parallel()
	shelltest.Each(t, func(t *testing.T, s shelltest.Shell) {
		dir := t.TempDir()
		link := filepath.Join(dir, "my [tools]!", "jubatus")
		const table = "#1 what's new?!.csv"
		err := errors.Join(
			os.Mkdir(filepath.Dir(link), 0o700),
			os.Symlink(program, link),
			os.WriteFile(filepath.Join(dir, table), docs.Iris, 0o600))
		if err != nil {
			t.Fatal(err)
		}

		paste := func(command string) string {
			cmd := exec.CommandContext(t.Context(), s.Name, s.Options...)
			cmd.Dir = dir
			cmd.Env = harness.Environment(t)
			output, err := shelltest.Paste(cmd, command)
			if err != nil {
				t.Fatalf("%s: %v\n%s", command, err, output)
			}
			return output
		}

		output := paste(shell.Quote(link) + " learn " + shell.Quote(table) + " --label species")
		printed := regexp.MustCompile(`(?m)^  (.* (?:predict|serve) .*|curl .*)$`).FindAllStringSubmatch(output, -1)
		if len(printed) != 3 {
			t.Fatalf("%d commands:\n%s", len(printed), output)
		}
		for _, command := range printed {
			if hazards := shelltest.Hazards(command[1]); hazards != nil {
				t.Errorf("%s: %q", command[1], hazards)
			}
		}

		predict := strings.Replace(printed[0][1], "FILE", shell.Quote(table), 1)
		if got := paste(predict); !strings.Contains(got, ",setosa,setosa") {
			t.Errorf("%s prints:\n%s", predict, got)
		}
	})
}

// inTerminal makes a command that starts a node write to a terminal, as it does for a reader. Only then does it print an invitation.
func inTerminal(t *testing.T, command string) string {
	t.Helper()
	if !strings.HasPrefix(command, "jubatus up ") || strings.Contains(command, "|") {
		return command
	}
	need.Tools(t, "script", "tr")
	return "script -qec " + shell.Quote(strings.TrimSpace(command)) + " /dev/null </dev/null | tr -d '\\r'\n"
}
