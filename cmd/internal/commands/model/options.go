package model

import (
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
)

// This file has the options that several commands share. The struct of each command is beside its action.

// options is a pointer to the struct with a command's options.
type options interface {
	// flags returns the flags that set the struct, without those for the cluster.
	flags() []cli.Flag
	// parse validates the options and the arguments, and adds the values of arguments to the struct.
	parse(args []string) error
	// common returns the options that the run applies.
	common() commonOptions
}

// commonOptions say how a run waits and asks. The struct of each command embeds them, and lists the flags of those that it has.
type commonOptions struct {
	wait time.Duration
	yes  bool
}

func (o *commonOptions) common() commonOptions { return *o }

// parse accepts any arguments.
func (*commonOptions) parse([]string) error { return nil }

func (o *commonOptions) waitFlag() cli.Flag {
	return &cli.DurationFlag{Name: "wait", Value: 5 * time.Minute, Usage: "how long to wait for the change. It continues after that", Destination: &o.wait}
}

func (o *commonOptions) yesFlag() cli.Flag {
	return &cli.BoolFlag{Name: "yes", Aliases: []string{"y"}, Usage: "do not ask before a model is lost or replaced", Destination: &o.yes}
}

// tokenFlag returns the option of the commands that also work for a standalone server. connect.FindServer reads it.
func tokenFlag() cli.Flag {
	return &cli.StringFlag{Name: "token", Usage: "`TOKEN` for a server at HOST:PORT; default: " + connect.TokenVariable}
}
