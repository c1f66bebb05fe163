package up

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/option"
	"github.com/jubatus/jubatus-go/coord"
)

// tool is one execution of a command for certificates or tokens.
type tool struct {
	coordination.Tool
	cli      *cli.Context
	args     []string              // without options
	location coordination.Location // with the certificates of the cluster, after locate
}

// flags are the options for the cluster. All commands have them.
func flags(more ...cli.Flag) []cli.Flag {
	return append(more,
		&cli.StringFlag{Name: "cluster", Usage: "`HOST:PORT,...` of its members; default: " + coordination.ClusterVariable + ", or the cluster of this machine"},
		&cli.StringFlag{Name: "tls", Usage: "`DIR` with certificates; default: " + coordination.TLSVariable + ", or those of \"jubatus up\""},
	)
}

// command returns a command with arguments of these names.
func command(name, usage, arguments string, options []cli.Flag, do func(*tool) error) *cli.Command {
	return &cli.Command{
		Name: name, Usage: usage, ArgsUsage: arguments, Flags: flags(options...),
		Action: option.Interleaved(func(c *cli.Context, args []string) error {
			called := "jubatus " + strings.TrimPrefix(c.Command.HelpName, "jubatus ")
			t := &tool{Tool: coordination.Tool{Called: called, Stdout: c.App.Writer, Stderr: c.App.ErrWriter}, cli: c, args: args}
			if n := len(strings.Fields(arguments)); len(args) < n || len(args) > n && !strings.HasSuffix(arguments, "...") {
				return cli.Exit("usage: "+strings.TrimSpace(called+" [OPTION...] "+arguments), 1)
			}
			if err := do(t); err != nil {
				return cli.Exit(called+": "+err.Error(), 1)
			}
			return nil
		}),
	}
}

// locate determines the cluster.
func (t *tool) locate() (err error) {
	if t.cli.String("cluster") == "" && os.Getenv(coordination.ClusterVariable) == "" && coordination.ThisMachine() == nil {
		return errors.New("this machine is in no cluster: start \"jubatus up\", or use --cluster and --tls")
	}
	if t.location, err = t.Locate("", t.cli.String("cluster"), t.cli.String("tls")); err != nil {
		return err
	}
	if t.location.TLS == nil {
		return errors.New("this cluster has no certificates")
	}
	return nil
}

// with calls f with a connection to the cluster.
func (t *tool) with(f func(ctx context.Context, c coord.Coordinator) error) error {
	if err := t.locate(); err != nil {
		return err
	}
	return t.With(t.cli.Context, t.location, func(c coord.Coordinator) error { return f(t.cli.Context, c) })
}
