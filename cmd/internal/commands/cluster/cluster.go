// Package cluster implements "jubatus cluster", which shows, changes and repairs
// the coordination service that a cluster's processes host themselves, checks the
// clusters' servers, and makes backups of clusters.
package cluster

import (
	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/cmd/internal/connect"
)

// Command returns the command. members prints the members, like jubactl.
func Command(members func(args []string) int) *cli.Command {
	wait := &cli.IntFlag{Name: "wait", Value: 30, Usage: "`SECONDS` to wait for the change. It continues after that"}
	awaitModels := &cli.IntFlag{Name: "wait", Value: 300, Usage: "`SECONDS` to wait for models of jubatus model. Their load continues after that"}
	return command.Group(&cli.Command{
		Name:  "cluster",
		Usage: "show, change and repair a cluster's coordination service, and back up clusters",
		Description: "For clusters that use --cluster; only backup takes ZooKeeper. An ADDRESS has the format\n" +
			"HOST[:PORT], as in the list given with --cluster or JUBATUS_CLUSTER. Without certificates, members\n" +
			"can only be changed from a machine that has one.",
		Flags: location(),
		Subcommands: []*cli.Command{
			subcommand(command.Spec{
				Name: "members", Usage: "list the members and the processes that host them",
				Flags:          []cli.Flag{command.FormatFlag("")},
				IgnoresSurplus: true,
				Run: func(c *cli.Context, _ []string) error {
					return command.Exit(members([]string{"--cmd", "members", "--cluster", c.String("cluster"), "--tls", c.String("tls"), "--format", c.String("format")}))
				},
			}),
			subcommand(command.Spec{
				Name: "add", Usage: "add members", Args: "ADDRESS...", Flags: []cli.Flag{wait},
				Description: "Each member starts when a process runs on that machine with the new address in its list.",
				Run:         action(withSlots((*run).add)),
			}),
			subcommand(command.Spec{
				Name: "remove", Usage: "remove members", Args: "ADDRESS...", Flags: []cli.Flag{wait},
				Description: "The processes on these machines continue as clients.",
				Run:         action(withSlots((*run).remove)),
			}),
			subcommand(command.Spec{
				Name: "replace", Usage: "replace one member with another", Args: "OLD NEW", Flags: []cli.Flag{wait},
				Run: action(withSlots((*run).replace)),
			}),
			subcommand(command.Spec{
				Name: "voters", Usage: "change the number of members that vote: 3, 5 or 7", Args: "NUMBER",
				Description: "This is for clusters of jubatus up, which choose their members themselves.",
				Run:         action((*run).voters),
			}),
			subcommand(command.Spec{
				Name: "backup", Usage: "save configurations, ids and models to a file", Args: "FILE [TYPE/NAME...]",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "no_models", Usage: "save only configurations and ids"},
					&cli.StringFlag{Name: "zookeeper", Aliases: []string{"z"}, Usage: "back up the clusters on the ZooKeeper at `HOST:PORT,...`, to leave it"},
					&cli.BoolFlag{Name: "accept_loss", Usage: "with --zookeeper: leave out the data of servers that are not running"}},
				Description: "The file is a tar archive, in which each model is a file that servers can load. Without a\n" +
					"TYPE/NAME, it has the models of all clusters. If one cannot be saved completely, the command fails,\n" +
					"and an existing FILE stays as it is. FILE can be a pipe or -, also for restore, load and extract.",
				Run: action(interruptible((*run).backup)),
			}),
			subcommand(command.Spec{
				Name: "restore", Usage: "continue from a backup", Args: "FILE",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "force", Usage: "replace a cluster that has configurations"},
					&cli.BoolFlag{Name: "no_models", Usage: "let servers keep the models on their disks"},
					awaitModels},
				Description: "Run this on a machine whose address is in the list. The other machines follow, and load the\n" +
					"models of jubatus model. For other clusters, then start servers, and use jubatus cluster load.\n" +
					"A backup of ZooKeeper adds its models to a running cluster of jubatus up.",
				Run: action(interruptible((*run).restore)),
			}),
			subcommand(command.Spec{
				Name: "load", Usage: "load the models of a backup into the running servers", Args: "FILE [TYPE/NAME...]",
				Flags: []cli.Flag{awaitModels},
				Description: "The clusters can have any number of servers, with any addresses. Without a TYPE/NAME, this loads\n" +
					"all models in the backup. They replace what the servers have learned. FILE can also be the model\n" +
					"of a standalone server, or the model files of all servers of a cluster, one after the other.",
				Run: action(interruptible((*run).load)),
			}),
			command.New(command.Spec{
				Name: "extract", Usage: "write a cluster's model in a backup to a file, for a standalone server",
				Args: "FILE TYPE/NAME MODEL", DashedArgs: true,
				Run: action(interruptible((*run).extract)),
			}),
			subcommand(command.Spec{
				Name: "recover", Usage: "continue after most members were lost permanently", Flags: []cli.Flag{
					&cli.StringFlag{Name: "destroyed", Usage: "`ADDRESS,...` of members whose disks are lost"}},
				Description: "Run this on a machine whose member still has its data. The other machines follow.",
				Run:         action(interruptible((*run).recover)),
			}),
			subcommand(command.Spec{
				Name: "forget", Usage: "stop waiting for servers whose disks are lost", Args: "TYPE/NAME [SERVER...]",
				Flags: []cli.Flag{&cli.BoolFlag{
					Name: "accept_loss", Usage: "forget all servers that are away, and continue with the newest model that is left",
				}},
				Description: "A SERVER is the id or the last address of a server that is away, as jubatus cluster check shows them.\n" +
					"Updates that only this server has are lost. If no server is active because the remaining ones lack\n" +
					"updates, use --accept_loss instead of naming servers.",
				Run: action((*run).forget),
			}),
			subcommand(command.Spec{
				Name: "close", Usage: "accept only processes with certificates from now on",
				Description: "Before that, restart every process of the cluster with --tls and --insecure.",
				Run:         action((*run).close),
			}),
			subcommand(command.Spec{
				Name: "check", Usage: "find problems and show how to solve them",
				Description: "It checks the members, the certificates, and the servers of all clusters. The exit code is 0 if\nthere are no problems.",
				Run:         action((*run).check),
			}),
		},
	})
}

// subcommand returns a command that also has the options of location. Releases accepted files
// whose names begin with a dash.
func subcommand(s command.Spec) *cli.Command {
	s.Flags = append(location(), s.Flags...)
	s.DashedArgs = true
	return command.New(s)
}

// location returns the options for the location of the cluster, and of this machine's member.
func location() []cli.Flag {
	return append(connect.ClusterFlags(),
		&cli.StringFlag{Name: "coord_dir", Usage: "`DIR` with this machine's coordination data, as given to its processes"},
		&cli.StringFlag{Name: "coord_slot", Usage: "`ADDRESS` of this machine in the list, if its network interfaces do not show it"},
	)
}
