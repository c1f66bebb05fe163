// Package cluster implements "jubatus cluster", which shows, changes and repairs
// the coordination service that a cluster's processes host themselves, checks the
// clusters' servers, and makes backups of clusters.
package cluster

import (
	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
)

// Command returns the command. members prints the members, like jubactl.
func Command(members func(args []string) int) *cli.Command {
	return command.Group(&cli.Command{
		Name:  "cluster",
		Usage: "show, change and repair a cluster's coordination service, and back up clusters",
		Description: "For clusters that use --cluster; only backup takes ZooKeeper. An ADDRESS has the format\n" +
			"HOST[:PORT], as in the list given with --cluster or JUBATUS_CLUSTER. Without certificates, members\n" +
			"can only be changed from a machine that has one.",
		Flags: new(location).flags(),
		Subcommands: []*cli.Command{
			subcommand(command.Spec{
				Name: "members", Usage: "list the members and the processes that host them",
				IgnoresSurplus: true,
			}, new(membersOptions), func(c *cli.Context, o *membersOptions) error { return o.print(c, members) }),
			subcommand(command.Spec{
				Name: "add", Usage: "add members", Args: "ADDRESS...",
				Description: "Each member starts when a process runs on that machine with the new address in its list.",
			}, new(changeOptions), inCluster((*run).add)),
			subcommand(command.Spec{
				Name: "remove", Usage: "remove members", Args: "ADDRESS...",
				Description: "The processes on these machines continue as clients.",
			}, new(changeOptions), inCluster((*run).remove)),
			subcommand(command.Spec{
				Name: "replace", Usage: "replace one member with another", Args: "OLD NEW",
			}, new(changeOptions), inCluster((*run).replace)),
			subcommand(command.Spec{
				Name: "voters", Usage: "change the number of members that vote: 3, 5 or 7", Args: "NUMBER",
				Description: "This is for clusters of jubatus up, which choose their members themselves.",
			}, new(votersOptions), inCluster((*run).voters)),
			subcommand(command.Spec{
				Name: "backup", Usage: "save configurations, ids and models to a file", Args: "FILE [TYPE/NAME...]",
				Description: "The file is a tar archive, in which each model is a file that servers can load. Without a\n" +
					"TYPE/NAME, it has the models of all clusters. If one cannot be saved completely, the command fails,\n" +
					"and an existing FILE stays as it is. FILE can be a pipe or -, also for restore, load and extract.",
			}, new(backupOptions), interruptible(inCluster((*run).backup))),
			subcommand(command.Spec{
				Name: "restore", Usage: "continue from a backup", Args: "FILE",
				Description: "Run this on a machine whose address is in the list. The other machines follow, and load the\n" +
					"models of jubatus model. For other clusters, then start servers, and use jubatus cluster load.\n" +
					"A backup of ZooKeeper adds its models to a running cluster of jubatus up.",
			}, new(restoreOptions), interruptible(inCluster((*run).restore))),
			subcommand(command.Spec{
				Name: "load", Usage: "load the models of a backup into the running servers", Args: "FILE [TYPE/NAME...]",
				Description: "The clusters can have any number of servers, with any addresses. Without a TYPE/NAME, this loads\n" +
					"all models in the backup. They replace what the servers have learned. FILE can also be the model\n" +
					"of a standalone server, or the model files of all servers of a cluster, one after the other.",
			}, new(loadOptions), interruptible(inCluster((*run).load))),
			subcommand(command.Spec{
				Name: "extract", Usage: "write a cluster's model in a backup to a file, for a standalone server",
				Args: "FILE TYPE/NAME MODEL",
			}, new(extractOptions), interruptible(extract)),
			subcommand(command.Spec{
				Name: "recover", Usage: "continue after most members were lost permanently",
				Description: "Run this on a machine whose member still has its data. The other machines follow.",
			}, new(recoverOptions), interruptible(inCluster((*run).recover))),
			subcommand(command.Spec{
				Name: "forget", Usage: "stop waiting for servers whose disks are lost", Args: "TYPE/NAME [SERVER...]",
				Description: "A SERVER is the id or the last address of a server that is away, as jubatus cluster check shows them.\n" +
					"Updates that only this server has are lost. If no server is active because the remaining ones lack\n" +
					"updates, use --accept_loss instead of naming servers.",
			}, new(forgetOptions), inCluster((*run).forget)),
			subcommand(command.Spec{
				Name: "close", Usage: "accept only processes with certificates from now on",
				Description: "Before that, restart every process of the cluster with --tls and --insecure.",
			}, new(location), inCluster((*run).close)),
			subcommand(command.Spec{
				Name: "check", Usage: "find problems and show how to solve them",
				Description: "It checks the members, the certificates, and the servers of all clusters. The exit code is 0 if\nthere are no problems.",
			}, new(location), inCluster((*run).check)),
		},
	})
}
