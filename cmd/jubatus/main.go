package main

//go:generate go test -run TestReferenceIsCurrent -update

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/programs"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/internal/version"
)

func main() {
	programs.LimitMemory()

	// ensemble.Main returns at once, unless this process was started to run an etcd member.
	ensemble.Main()
	os.Exit(run(os.Args, os.Stdout, os.Stderr))
}

// run executes a command line, including the program's name, and returns the
// exit code.
func run(argv []string, stdout, stderr io.Writer) int {
	path := argv[0]
	self := filepath.Base(path)
	called := func(name string) string { return shell.Quote(path) + " " + name }
	all := registerCommands(called, stdout, stderr).commands
	if findCommand(all, self) != nil {
		called = func(string) string { return shell.Quote(path) }
		all = registerCommands(called, stdout, stderr).commands
		argv = append([]string{"jubatus", self}, argv[1:]...)
	}
	argv = append(argv[:1:1], command.Normalize(argv[1:], all)...)

	app := &cli.App{
		Name:            "jubatus",
		Usage:           "distributed online machine learning",
		UsageText:       "jubatus COMMAND [ARGUMENT...]",
		Description:     "For details of a command, run \"jubatus help COMMAND\". \"jubatus link\" creates links with which\ncommands can be called directly, for example as jubactl.",
		Commands:        all,
		Writer:          stdout,
		ErrWriter:       stderr,
		HideHelpCommand: true,
		HideVersion:     false,
		Version:         version.Program + " (compatible with Jubatus " + version.Protocol + ")",
		ExitErrHandler:  func(*cli.Context, error) {}, // run reports errors itself
		Action:          handleUnknownCommand,

		CustomAppHelpTemplate: "{{.Name}} {{.Version}}: {{.Usage}}\n\nUSAGE:\n   {{.UsageText}}\n   jubatus help [COMMAND]\n   jubatus version\n\nCOMMANDS:" + formatCommandList(all) + "\n{{.Description}}\n",
	}
	err := app.Run(argv)
	var exit cli.ExitCoder
	switch {
	case err == nil:
		return 0
	case errors.As(err, &exit):
		if text := exit.Error(); text != "" {
			fmt.Fprintln(stderr, activity.VisibleLines(text, maxErrorLineLength))
		}
		return exit.ExitCode()
	default:
		fmt.Fprintln(stderr, "jubatus:", activity.VisibleLines(err.Error(), maxErrorLineLength))
		return 1
	}
}

// maxErrorLineLength is the maximum length of a printed line of an error message. It is limited because the message may
// come from another host.
const maxErrorLineLength = 8000

// guide is the output of "jubatus" without arguments.
const guide = `Jubatus learns from data as it arrives, and answers at any time.

See a cluster of three servers learn:
   jubatus demo

Train a model with a CSV file or the like, and add its answers to another one:
   jubatus learn FILE --label COLUMN
   jubatus predict MODEL FILE

Start a server on port 9199, with that model or an empty one:
   jubatus serve MODEL
   jubatus serve classifier

Run a cluster that serves many models on port 9197:
   jubatus up

List all commands:
   jubatus --help
`

// handleUnknownCommand prints the short guide if the command line is empty. Otherwise it returns an error that the
// command is unknown.
func handleUnknownCommand(c *cli.Context) error {
	if c.NArg() == 0 {
		_, err := io.WriteString(c.App.Writer, guide)
		return err
	}
	return command.Unknown(c, "jubatus", c.App.VisibleCommands())
}

func findCommand(all []*cli.Command, name string) *cli.Command {
	for _, c := range all {
		if c.Name == name {
			return c
		}
	}
	return nil
}
