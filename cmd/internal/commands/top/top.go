// Package top implements "jubatus top", which shows a cluster in a terminal: the
// same as the page of any of its processes.
package top

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/option"
)

// Command returns the command.
func Command() *cli.Command {
	return &cli.Command{
		Name:      "top",
		Usage:     "show what the processes of a cluster are doing",
		UsageText: "jubatus top [OPTION...] [ADDR]",
		Description: `Asks the server, proxy or agent at ADDR (default: localhost:9199) about its whole
cluster, and shows it until you press q. If standard output is not a terminal, it
prints one table.

UNSHARED is the number of examples that a server has learned since the last MIX.
DELAY is the age of its oldest update that is not shared yet. Calls, times and CPU are
those of the last ten seconds.`,
		Flags: append([]cli.Flag{
			&cli.BoolFlag{Name: "once", Usage: "print one table"},
			&cli.StringFlag{Name: "format", Value: "text", Usage: "text or json; json is printed once"},
			&cli.StringFlag{Name: "type", Usage: "the type of the cluster, if ADDR is an agent"},
			&cli.StringFlag{Name: "name", Usage: "the name of the cluster, if ADDR is an agent or a proxy"},
		}, connect.Flags()...),
		Action: option.Action(action),
	}
}

func action(c *cli.Context, args []string) error {
	if len(args) > 1 {
		return errors.New("there can be only one ADDR")
	}
	addr := strings.Join(args, "")
	connection, err := connect.Parse(c, addr)
	if err != nil {
		return err
	}
	s := source{
		addr: cmp.Or(addr, "localhost:9199"), typ: c.String("type"), name: c.String("name"),
		client: newClient(connection), token: connection.Token,
	}
	ctx, stop := signal.NotifyContext(c.Context, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	out, isFile := c.App.Writer.(*os.File)
	switch format := c.String("format"); {
	case format != "text" && format != "json":
		return fmt.Errorf("format %q is neither text nor json", format)
	case format == "json" || c.Bool("once") || !isFile || !term.IsTerminal(int(out.Fd())):
		return once(ctx, c.App.Writer, s, format)
	default:
		return watch(ctx, out, s)
	}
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
