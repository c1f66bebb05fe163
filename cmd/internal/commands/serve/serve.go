// Package serve declares the command "jubatus serve". Package programs runs its server.
package serve

import (
	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/cmd/internal/programs"
)

// Command returns "jubatus serve", which starts a standalone server without any preparation.
func Command() *cli.Command {
	server := programs.NewStandalone()
	fresh := &cli.BoolFlag{Name: "fresh", Usage: "put aside what the server has learned, and start again", Destination: &server.Fresh}
	return command.New(command.Spec{
		Name:      "serve",
		Usage:     "start a server of a type, or with a model file",
		UsageText: "jubatus serve TYPE|MODEL [--port PORT] [--fresh] [--daemon] [OPTION...]",
		Description: `Starts a server on port 9199 that only this machine can reach, and that continues
with what it has learned when it is started again:

   jubatus serve classifier
   jubatus serve iris.jubatus

TYPE is one of ` + configs.Types() + `.

It also takes the options of the original's servers: see jubatus jubaclassifier --help.
The default of --thread is the number of processors, and at least 2.`,
		Args:           "TYPE|MODEL",
		Hint:           "for example: jubatus serve classifier. The types are " + configs.Types(),
		IgnoresSurplus: true,
		Flags: append(server.Flags(map[string]option.Feature{
			"rpc-port":   {Name: "port", Usage: "the `PORT` to listen on"},
			"configpath": {Name: "config", Usage: "`FILE` with the configuration of a TYPE; default: that of its state, or of jubatus config TYPE"},
			"state":      {Usage: "`DIR` in which it keeps what it learns, or none; default: one in ~/.local/state/jubatus/serve"},
			"keep_every": {Usage: "`TIME` between versions of a model that changes, such as 10m; new models: 1h"},
			"keep_for":   {Usage: "`TIME` for which versions are kept, such as 30d, or 0 for none; new models: 7d"},
			"daemon":     {Usage: "continue in the background"},
		}), fresh),
		Run: func(c *cli.Context, args []string) error {
			code, err := server.Run(args[0], c.App.Writer, c.App.ErrWriter)
			if err != nil {
				return err
			}
			return command.Exit(code)
		},
	})
}
