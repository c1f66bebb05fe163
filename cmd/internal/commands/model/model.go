// Package model implements "jubatus model", which says which models a cluster of "jubatus up" is to
// serve, and "jubatus machine". The commands change the record of package wanted, and wait until the agents
// have followed it.
package model

import (
	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
)

// Command returns the command "jubatus model".
func Command() *cli.Command {
	return command.Group(&cli.Command{
		Name: "model", Usage: "create, change and delete the models of a cluster, roll them back, and try new ones",
		Description: "The machines of \"jubatus up\" start the servers of a model, and keep them running. Each machine\n" +
			"serves all models, at http://localhost:9197/v1/NAME/METHOD.",
		Subcommands: []*cli.Command{
			subcommand(command.Spec{
				Name: "create", Usage: "create a model, and wait until it answers", Args: nameAndFiles,
			}, new(createOptions), inCluster, (*run).create),
			subcommand(command.Spec{
				Name: "list", Usage: "list the models with their servers",
			}, new(listOptions), inCluster, (*run).list),
			subcommand(command.Spec{
				Name: "scale", Usage: "change the number of a model's servers", Args: "NAME N|auto",
				Description: "With auto, the model has one server for each machine, also as more join, up to 3.",
			}, new(scaleOptions), inCluster, (*run).scale),
			subcommand(command.Spec{
				Name: "update", Usage: "change a model's configuration, which restarts its servers, or which versions it keeps", Args: "NAME",
			}, new(updateOptions), inCluster, (*run).update),
			subcommand(command.Spec{
				Name: "history", Usage: "list the versions of a model", Args: nameOrServer,
			}, new(historyOptions), inClusterOrServer, (*run).history),
			subcommand(command.Spec{
				Name: "rollback", Usage: "go back to a version or a file, while calls continue", Args: nameOrServer,
			}, new(rollbackOptions), inClusterOrServer, (*run).rollback),
			subcommand(command.Spec{
				Name: "export", Usage: "write a model to a file, a pipe or -; by default to NAME.jubatus", Args: nameOrServer + " [FILE]",
			}, new(exportOptions), inClusterOrServer, (*run).export),
			subcommand(command.Spec{
				Name: "try", Usage: "start a challenger, which learns from copies of a model's updates", Args: nameAndFiles,
			}, new(tryOptions), inCluster, (*run).try),
			subcommand(command.Spec{
				Name: "compare", Usage: "say whether a model or its challenger is better on the same examples", Args: "NAME",
			}, new(compareOptions), inCluster, (*run).compare),
			subcommand(command.Spec{
				Name: "promote", Usage: "let the challenger answer; the earlier model becomes the challenger", Args: "NAME",
			}, new(promoteOptions), inCluster, (*run).promote),
			subcommand(command.Spec{
				Name: "delete", Usage: "delete a model with its data, versions and challenger", Args: "NAME",
			}, new(deleteOptions), inCluster, (*run).delete),
		},
	})
}

// MachineCommand returns the command "jubatus machine".
func MachineCommand() *cli.Command {
	return command.Group(&cli.Command{
		Name: "machine", Usage: "list and remove the machines of a cluster",
		Subcommands: []*cli.Command{
			subcommand(command.Spec{
				Name: "list", Usage: "list the machines with their members and servers",
			}, new(listOptions), inCluster, (*run).listMachines),
			subcommand(command.Spec{
				Name: "remove", Usage: "move a machine's servers, data and member to the others, and revoke its certificate", Args: "NAME|ADDRESS",
			}, new(removeOptions), inCluster, (*run).removeMachine),
		},
	})
}

const (
	// nameOrServer is the first argument of the commands that also work for a server of "jubatus serve".
	nameOrServer = "NAME|HOST:PORT"
	// nameAndFiles are the arguments of the commands with --from, whose shell pattern can add files.
	nameAndFiles = "NAME [FILE...]"
)
