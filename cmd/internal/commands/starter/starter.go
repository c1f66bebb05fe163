// Package starter implements "jubatus config", which prints a configuration to
// start with.
package starter

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/learner/service"
)

// Command returns the command.
func Command() *cli.Command {
	return &cli.Command{
		Name:      "config",
		Usage:     "print a configuration to start with for a type of server",
		ArgsUsage: "TYPE",
		Description: "Prints the configuration of the recommended method, for --configpath:\n\n" +
			"   jubatus config classifier > classifier.json\n" +
			"   jubaclassifier --configpath classifier.json\n\n" +
			"TYPE is " + Types() + ".",
		Action: func(c *cli.Context) error {
			if c.NArg() != 1 {
				return cli.Exit("jubatus config: expected one argument, the TYPE: "+Types(), 1)
			}
			text, ok := docs.Starter(c.Args().First())
			if !ok {
				return cli.Exit(fmt.Sprintf("jubatus config: unknown type %q. The types are %s", c.Args().First(),
					Types()), 1)
			}
			_, err := c.App.Writer.Write(text)
			return err
		},
	}
}

// Types returns the types of models as a list for people.
func Types() string {
	var names []string
	for _, s := range service.Services() {
		names = append(names, s.Type)
	}
	return strings.Join(names, ", ")
}
