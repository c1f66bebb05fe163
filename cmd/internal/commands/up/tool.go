package up

import (
	"context"
	"errors"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/coord"
)

// tool is one execution of a command for certificates or tokens.
type tool struct {
	cli     *cli.Context
	args    []string
	cluster connect.Cluster // set by locate
}

// action adapts a method of tool to the function that executes a command.
func action(do func(*tool) error) func(*cli.Context, []string) error {
	return func(c *cli.Context, args []string) error { return do(&tool{cli: c, args: args}) }
}

// flags returns the options of a command, followed by those for the cluster.
func flags(own ...cli.Flag) []cli.Flag { return append(own, connect.ClusterFlags()...) }

// locate determines the cluster, which must have certificates.
func (t *tool) locate() (err error) {
	t.cluster, err = connect.FindCluster(t.cli)
	if err == nil && t.cluster.TLS == nil {
		return errors.New("this cluster has no certificates")
	}
	return err
}

// with calls f with a connection to the cluster.
func (t *tool) with(f func(ctx context.Context, c coord.Coordinator) error) error {
	if err := t.locate(); err != nil {
		return err
	}
	return t.cluster.With(t.cli.Context, func(c coord.Coordinator) error { return f(t.cli.Context, c) })
}

// read is like with for a step that changes nothing.
func (t *tool) read(f func(ctx context.Context, c coord.Coordinator) error) error {
	if err := t.locate(); err != nil {
		return err
	}
	return t.cluster.Read(t.cli.Context, func(c coord.Coordinator) error { return f(t.cli.Context, c) })
}
