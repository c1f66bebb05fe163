// Package config implements "jubatus config", which prints a configuration to
// start with.
package config

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/docs"
)

// Command returns the command.
func Command() *cli.Command {
	return command.New(command.Spec{
		Name:  "config",
		Usage: "print a configuration to start with for a type of server",
		Args:  "TYPE",
		Hint:  "the types are " + configs.Types(),
		Description: "Prints the configuration of the recommended method, for --configpath:\n\n" +
			"   jubatus config classifier > classifier.json\n" +
			"   jubaclassifier --configpath classifier.json\n\n" +
			"TYPE is " + configs.Types() + ".",
		Run: func(c *cli.Context, args []string) error {
			text, ok := docs.Starter(args[0])
			if !ok {
				return fmt.Errorf("unknown type %q. The types are %s", args[0], configs.Types())
			}
			_, err := c.App.Writer.Write(text)
			return err
		},
	})
}
