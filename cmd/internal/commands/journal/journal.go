// Package journal implements "jubatus journal", which shows and checks what a server has
// recorded in its state directory, and copies it up to a point in time.
package journal

import (
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/stream"
)

// Command returns the command.
func Command() *cli.Command {
	return command.New(command.Spec{
		Name:  "journal",
		Usage: "show and check what a server has recorded, and go back to a point in time",
		UsageText: `jubatus journal [--format FORMAT] DIR
jubatus journal --from POINT [--until POINT] [--method METHOD] [--format FORMAT] DIR
jubatus journal --until POINT [--resume POINT] --output PATH DIR`,
		Description: `Reads the state directory of a server (--state DIR), which may be running. It never
changes the directory.

Without options, it prints a summary and checks all files. With --from, --until or
--method, it lists the calls that have changed the model. With --output, it writes
everything before a point to a new state directory, or the model as it was then to a
file, if PATH ends with .jubatus:

   jubatus journal --from 14:00 DIR
   jubatus journal --until 4711 --output NEWDIR DIR

A POINT is the number of a record, as in the list, or a time: "2026-01-31 14:05:30",
or 14:05 for today.

The exit code is 1 if anything is damaged.`,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "from", Usage: "list the records from this `POINT` on"},
			&cli.StringFlag{Name: "until", Usage: "list or copy only the records before this `POINT`"},
			&cli.StringFlag{Name: "method", Usage: "list only calls of this `METHOD`"},
			command.FormatFlag("text or json, which has complete arguments"),
			&cli.StringFlag{Name: "output", Usage: "the `PATH` of the state directory or model file to write, which must not exist"},
			&cli.StringFlag{Name: "resume", Usage: "with --output, copy the records from this `POINT` on, too: only those in between are left out"},
		},
		Args: "DIR",
		Run:  action,
	})
}

func action(c *cli.Context, args []string) error {
	var points [3]point
	for i, name := range []string{"from", "until", "resume"} {
		var err error
		if points[i], err = parsePoint(c.String(name), time.Now()); err != nil {
			return fmt.Errorf("--%s: %w", name, err)
		}
	}
	from, until, resume := points[0], points[1], points[2]
	output, method := c.String("output"), c.String("method")
	switch {
	case output != "" && (!from.zero() || method != ""):
		return errors.New("--output cannot be combined with --from or --method")
	case !resume.zero() && (output == "" || until.zero()):
		return errors.New("--resume needs --output and --until")
	}
	dir := args[0]
	if output != "" {
		ctx, stop := stream.Interruptible(c.Context)
		defer stop()
		return copyState(ctx, c.App.Writer, c.App.ErrWriter, dir, output, until, resume)
	}
	s, err := open(dir)
	if err != nil {
		return err
	}
	defer s.journal.Close()
	if from.zero() && until.zero() && method == "" {
		return s.summarize(c.App.Writer, command.WantsJSON(c))
	}
	l := lister{out: c.App.Writer, json: command.WantsJSON(c), service: s.service, from: from, until: until, method: method}
	return l.list(s)
}
