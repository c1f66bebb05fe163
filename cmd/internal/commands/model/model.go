// Package model implements "jubatus model", which says which models a cluster of "jubatus up" is to
// serve, and "jubatus machine". The commands change the record of package wanted, and wait until the agents
// have followed it.
package model

import (
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/cmd/internal/configs"
	"github.com/jubatus/jubatus-go/cmd/internal/connect"
)

// Command returns the command "jubatus model".
func Command() *cli.Command {
	wait := waitFlag()
	yes := &cli.BoolFlag{Name: "yes", Aliases: []string{"y"}, Usage: "do not ask before a model is lost or replaced"}
	from := &cli.GenericFlag{
		Name: "from", Value: new(fileList),
		Usage: "a model `FILE` to begin with, as from jubatus learn, a backup, or - for standard input. After a cluster's save, list the files of all its servers",
	}
	token := &cli.StringFlag{Name: "token", Usage: "`TOKEN` for a server at HOST:PORT; default: " + connect.TokenVariable}
	return command.Group(&cli.Command{
		Name: "model", Usage: "create, change and delete the models of a cluster, roll them back, and try new ones",
		Description: "The machines of \"jubatus up\" start the servers of a model, and keep them running. Each machine\n" +
			"serves all models, at http://localhost:9197/v1/NAME/METHOD.",
		Subcommands: []*cli.Command{
			command.New(command.Spec{
				Name: "create", Usage: "create a model, and wait until it answers", Args: nameAndFiles,
				Flags: flags(append([]cli.Flag{wait,
					&cli.StringFlag{Name: "type", Usage: "one of " + configs.Types()},
					&cli.IntFlag{Name: "servers", Usage: "how many servers it has", DefaultText: "one for each machine, at most 3"},
					&cli.StringFlag{Name: "config", Usage: "`FILE` with its configuration; default: that of jubatus config TYPE"},
					from}, keepFlags()...)...),
				Run: steps((*run).validateCreate, inCluster, (*run).create),
			}),
			command.New(command.Spec{
				Name: "list", Usage: "list the models with their servers",
				Flags: flags(command.FormatFlag("")),
				Run:   steps(nil, inCluster, (*run).list),
			}),
			command.New(command.Spec{
				Name: "scale", Usage: "change the number of a model's servers", Args: "NAME N",
				Flags: flags(wait),
				Run:   steps((*run).validateScale, inCluster, (*run).scale),
			}),
			command.New(command.Spec{
				Name: "update", Usage: "change a model's configuration, which restarts its servers, or which versions it keeps", Args: "NAME",
				Flags: flags(append([]cli.Flag{wait, yes,
					&cli.StringFlag{Name: "config", Usage: "`FILE` with the new configuration"},
					&cli.BoolFlag{Name: "dry_run", Usage: "only say whether the model would be kept"}},
					keepFlags()...)...),
				Run: steps((*run).validateUpdate, inCluster, (*run).update),
			}),
			command.New(command.Spec{
				Name: "history", Usage: "list the versions of a model", Args: nameOrServer,
				Flags: flags(command.FormatFlag(""), token),
				Run:   steps(nil, inClusterOrServer, (*run).history),
			}),
			command.New(command.Spec{
				Name: "rollback", Usage: "go back to a version or a file, while calls continue", Args: nameOrServer,
				Flags: flags(wait, yes, token,
					&cli.BoolFlag{Name: "skip_records", Usage: "discard the records that the model has learned from topics since then, instead of learning them again"},
					&cli.StringFlag{Name: "to", Usage: "the `VERSION`, last, a time such as 14:00 or 2h (ago) for the last version until then, or a model file or backup"}),
				Run: steps((*run).validateRollback, inClusterOrServer, (*run).rollback),
			}),
			command.New(command.Spec{
				Name: "export", Usage: "write a model to a file, a pipe or -; by default to NAME.jubatus", Args: nameOrServer + " [FILE]",
				Flags: flags(token, &cli.StringFlag{Name: "at", Usage: "a `VERSION` or a time as for rollback, instead of the present model"},
					&cli.BoolFlag{Name: "without_zones", Usage: "leave out the time zones of the columns, for releases before 1.6.0"}),
				Run: steps(nil, inClusterOrServer, (*run).export),
			}),
			command.New(command.Spec{
				Name: "try", Usage: "start a challenger, which learns from copies of a model's updates", Args: nameAndFiles,
				Flags: flags(wait, yes, from,
					&cli.StringFlag{Name: "config", Usage: "`FILE` with the challenger's configuration"},
					&cli.BoolFlag{Name: "stop", Usage: "delete the challenger"}),
				Run: steps((*run).validateTry, inCluster, (*run).try),
			}),
			command.New(command.Spec{
				Name: "compare", Usage: "say whether a model or its challenger is better on the same examples", Args: "NAME",
				Flags: flags(command.FormatFlag("")),
				Run:   steps((*run).refuseServer, inCluster, (*run).compare),
			}),
			command.New(command.Spec{
				Name: "promote", Usage: "let the challenger answer; the earlier model becomes the challenger", Args: "NAME",
				Flags: flags(wait, yes, &cli.BoolFlag{Name: "force", Usage: "even if that undoes a rollback or load"}),
				Run:   steps((*run).refuseServer, inCluster, (*run).promote),
			}),
			command.New(command.Spec{
				Name: "delete", Usage: "delete a model with its data, versions and challenger", Args: "NAME",
				Flags: flags(wait, yes),
				Run:   steps(nil, inCluster, (*run).delete),
			}),
		},
	})
}

// MachineCommand returns the command "jubatus machine".
func MachineCommand() *cli.Command {
	return command.Group(&cli.Command{
		Name: "machine", Usage: "list and remove the machines of a cluster",
		Subcommands: []*cli.Command{
			command.New(command.Spec{
				Name: "list", Usage: "list the machines with their members and servers",
				Flags: flags(command.FormatFlag("")),
				Run:   steps(nil, inCluster, (*run).listMachines),
			}),
			command.New(command.Spec{
				Name: "remove", Usage: "move a machine's servers, data and member to the others, and revoke its certificate", Args: "NAME|ADDRESS",
				Flags: flags(waitFlag(),
					&cli.BoolFlag{Name: "yes", Aliases: []string{"y"}, Usage: "do not ask"},
					&cli.BoolFlag{Name: "gone", Usage: "the machine will never return: give up what only it has"},
					&cli.BoolFlag{Name: "cancel", Usage: "keep a machine whose servers have not all moved yet"}),
				Run: steps(nil, inCluster, (*run).removeMachine),
			}),
		},
	})
}

const (
	// nameOrServer is the first argument of the commands that also work for a server of "jubatus serve".
	nameOrServer = "NAME|HOST:PORT"
	// nameAndFiles are the arguments of the commands with --from, whose shell pattern can add files.
	nameAndFiles = "NAME [FILE...]"
)

// flags returns the options of a command, followed by those for the cluster.
func flags(own ...cli.Flag) []cli.Flag { return append(own, connect.ClusterFlags()...) }

func waitFlag() cli.Flag {
	return &cli.DurationFlag{Name: "wait", Value: 5 * time.Minute, Usage: "how long to wait for the change. It continues after that"}
}
