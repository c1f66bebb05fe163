// Package fit implements "jubatus fit", with which Python's estimators learn a table with times of events as "jubatus learn" does.
package fit

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/rpc"
)

// Command returns the command.
func Command() *cli.Command {
	return command.New(command.Spec{
		Name:  "fit",
		Usage: "write a model that has learned some examples, and was tested with the latest ones",
		Description: `EXAMPLES has pairs of a target and a datum in MessagePack. Nothing is written if they have no
times of events, do not fit in memory, or include one that the model refuses. The caller then
trains a server.`,
		Flags:  []cli.Flag{&cli.BoolFlag{Name: "keep_order", Usage: "do not shuffle or sort the examples"}},
		Args:   "TYPE CONFIG EXAMPLES MODEL",
		Hidden: true,
		Run:    run,
	})
}

func run(c *cli.Context, args []string) error {
	typ := args[0]
	config, err := os.ReadFile(args[1])
	if err != nil {
		return err
	}
	k, err := examples.Configured(typ, config)
	if err != nil {
		return err
	}
	all, err := readExamples(args[2], typ)
	if err != nil {
		return err
	}
	plan, clock, dated := examples.PlanEncoded(all, typ, k, c.Bool("keep_order"))
	if !dated {
		return nil
	}

	m, err := estimator.Open(typ, config, k)
	if err != nil {
		return err
	}
	defer m.Close()
	err = training.Fit(c.Context, m, k, all, plan, clock)
	if _, refused := errors.AsType[*rpc.RemoteError](err); refused {
		return nil
	} else if err != nil {
		return err
	}
	return m.Local.Export(c.Context, "fit", func(head, model []byte) error {
		return os.WriteFile(args[3], slices.Concat(head, model), 0o600)
	})
}

// readExamples returns the examples in a file, or none if that is too large.
func readExamples(path, typ string) ([]examples.Example, error) {
	info, err := os.Stat(path)
	if err != nil || info.Size() > int64(min(table.Memory, rowdata.Room())) {
		return nil, err
	}
	encoded, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	all, err := examples.Decode(encoded, typ)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return all, nil
}
