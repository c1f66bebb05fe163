// Package notations implements "jubatus notations", with which Python's estimators read a table by the rules of "jubatus learn".
package notations

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// Command returns the command.
func Command() *cli.Command {
	return command.New(command.Spec{
		Name:   "notations",
		Usage:  "print how the times and numbers in a file of JSON Lines are written",
		Args:   "FILE",
		Hidden: true,
		Run:    run,
	})
}

func run(c *cli.Context, args []string) error {
	t, err := table.Open(c.Context, args[0], nil, dataset.Options{Format: dataset.JSON}, table.Ahead{Bytes: table.Memory, Sampled: true}, nil)
	if err != nil {
		return err
	}
	defer t.Close()

	found := examples.FindNotations(t)
	members := make([]string, len(found.Columns))
	for i, d := range found.Columns {
		members[i] = d.String()
	}
	_, err = fmt.Fprintf(c.App.Writer, `{"columns": {%s}, "ambiguous": %s, "other_zones": %s}`+"\n",
		strings.Join(members, ", "), display.JSON(found.Ambiguous), display.JSON(found.OtherZones))
	return err
}
