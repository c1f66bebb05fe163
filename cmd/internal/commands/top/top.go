// Package top implements "jubatus top", which shows a cluster in a terminal: the
// same as the page of any of its processes.
package top

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
)

// Command returns the command.
func Command() *cli.Command {
	return command.New(command.Spec{
		Name:      "top",
		Usage:     "show what the processes of a cluster are doing",
		UsageText: "jubatus top [OPTION...] [ADDR]",
		Description: `Asks the server, proxy or agent at ADDR (default: localhost:9199) about its whole
cluster, and shows it until you press q. If standard output is not a terminal, it
prints one table. Of several addresses, separated by commas, it uses one that answers.

UNSHARED is the number of examples that a server has learned since the last MIX.
DELAY is the age of its oldest update that is not shared yet. Calls, times and CPU are
those of the last ten seconds.`,
		Flags: append([]cli.Flag{
			&cli.BoolFlag{Name: "once", Usage: "print one table"},
			command.FormatFlag("text or json; json is printed once"),
			&cli.StringFlag{Name: "type", Usage: "the type of the cluster, if ADDR is an agent"},
			&cli.StringFlag{Name: "name", Usage: "the name of the cluster, if ADDR is an agent or a proxy"},
		}, connect.ServerFlags()...),
		Args: "[ADDR]",
		Run:  action,
	})
}

func action(c *cli.Context, args []string) error {
	server, err := connect.FindServer(c, cmp.Or(command.Optional(args, 0), "localhost"))
	if err != nil {
		return err
	}
	s := source{server: server, typ: c.String("type"), name: c.String("name"), client: newClient(server)}
	ctx, stop := signal.NotifyContext(c.Context, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if command.WantsJSON(c) || c.Bool("once") || !progress.IsTerminal(c.App.Writer) {
		return once(ctx, c.App.Writer, s, c.String("format"))
	}
	return watch(ctx, c.App.Writer.(*os.File), s)
}

// once prints the current state.
func once(ctx context.Context, w io.Writer, s source, format string) error {
	text, view, err := s.get(ctx)
	if err != nil {
		return err
	}
	if format == "text" {
		text = nil
		for _, l := range render(view, 0, 0) {
			text = append(l.append(text, false), '\n')
		}
	}
	if _, err := w.Write(text); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}
