package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/stream"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

type backupOptions struct {
	location
	noModels   bool
	zooKeeper  command.Option[string]
	acceptLoss bool

	file  string           // the argument FILE
	named []backup.Cluster // the other arguments
}

func (o *backupOptions) flags() []cli.Flag {
	return append(o.location.flags(),
		&cli.BoolFlag{Name: "no_models", Usage: "save only configurations and ids", Destination: &o.noModels},
		&cli.StringFlag{
			Name: "zookeeper", Aliases: []string{"z"}, Action: o.zooKeeper.Set,
			Usage: "back up the clusters on the ZooKeeper at `HOST:PORT,...`, to leave it",
		},
		&cli.BoolFlag{Name: "accept_loss", Usage: "with --zookeeper: leave out the data of servers that are not running", Destination: &o.acceptLoss},
	)
}

func (o *backupOptions) parse(args []string) (err error) {
	if o.noModels && len(args) > 1 {
		return errors.New("usage: jubatus cluster backup FILE [TYPE/NAME...], or jubatus cluster backup --no_models FILE")
	}
	o.file = args[0]
	if o.named, err = parseClusters(args[1:]); err != nil {
		return err
	}

	switch zooKeeper := o.zooKeeper.Value != ""; {
	case zooKeeper && o.noModels:
		return errors.New("--no_models does not apply to ZooKeeper: jubaconfig -c read prints a configuration")
	case !zooKeeper && o.acceptLoss:
		return errors.New("--accept_loss needs --zookeeper; for other clusters, see jubatus cluster forget")
	case !zooKeeper && o.zooKeeper.Given:
		return errors.New("--zookeeper is empty")
	}
	return nil
}

// find returns the cluster. Unlike the other commands, backup also accepts one on ZooKeeper.
func (o *backupOptions) find(c *cli.Context) (connect.Cluster, error) {
	if !o.zooKeeper.Given {
		return o.location.find(c)
	}
	if connect.ClusterOptionsOf(c).Cluster != "" {
		return connect.Cluster{}, coordination.ErrBoth
	}
	return connect.ZooKeeper(c, o.zooKeeper.Value), nil
}

// backup saves all configurations, and the models of all clusters or of those that were named.
func (r *run) backup(o *backupOptions) error {
	write := r.backUpEtcd
	if o.zooKeeper.Given {
		write = r.backUpZooKeeper
	}
	if err := stream.Write(r.ctx, o.file, func(path string) error { return write(path, o) }); err != nil {
		return err
	}
	_, err := fmt.Fprintln(reportWriter(r.cli, o.file), "saved "+stream.Name(o.file))
	return err
}

// backUpEtcd writes a backup with the models of the named clusters, or of all, to a path.
func (r *run) backUpEtcd(path string, o *backupOptions) error {
	saveModels := func(to *backup.Writer) error {
		return r.withServers(func(_ coord.Coordinator, s *backup.Servers) error { return r.saveModels(s, to, o) })
	}
	if o.noModels {
		saveModels = nil
	}
	saveDatabase := func(path string) error { return r.serving().Backup(r.ctx, path) }
	if r.external(r.look()) {
		saveDatabase = r.exportDatabase
	}
	return backup.Save(path, saveDatabase, saveModels)
}

// saveModels adds the models of the named clusters, or of all, to a backup.
func (r *run) saveModels(s *backup.Servers, to *backup.Writer, o *backupOptions) error {
	s.Partial = !stream.Is(o.file) // the reader of a stream would store a partial backup under the name of a complete one
	return s.Save(r.ctx, to, o.named, reportWriter(r.cli, o.file))
}

// warnOfMissing names the models that a partial backup lacks.
func (r *run) warnOfMissing(a *backup.Archive) {
	if missing := backup.Arguments(a.Missing()); missing != "" {
		command.Warn(r.cli, fmt.Sprintf("the backup is partial, and lacks %s. Their servers keep what they have, and new ones begin empty. "+
			"To take these models from an earlier backup: jubatus cluster load FILE %[1]s", missing))
	}
}

// reportWriter returns where a command that writes to file prints its report. If file is a stream, it may be standard output.
func reportWriter(c *cli.Context, file string) io.Writer {
	if stream.Is(file) {
		return c.App.ErrWriter
	}
	return c.App.Writer
}

// withArchive calls f with the backup or model in a file.
func withArchive(ctx context.Context, file string, f func(*backup.Archive) error) error {
	return stream.Read(ctx, file, func(path string) error {
		a, err := backup.Open(path)
		if err != nil {
			return err
		}
		defer a.Close()
		return f(a)
	})
}

// withServers calls f with the servers of all clusters.
func (r *run) withServers(f func(coord.Coordinator, *backup.Servers) error) error {
	err := r.withCoordinator(func(c coord.Coordinator) error {
		s := r.network().Servers(c)
		defer s.Close()
		return f(c, s)
	})
	if r.cluster.TLS == nil && denied(err) {
		return errors.New("servers accept this only from machines of their cluster: run it on one of them, or with --tls")
	}
	return err
}

// denied reports whether a server has refused a call for the caller's role.
func denied(err error) bool { return outcome.Has(err, outcome.Denied) }

func parseClusters(names []string) (clusters []backup.Cluster, err error) {
	for _, name := range names {
		c, err := backup.ParseCluster(name)
		if err != nil {
			return nil, err
		}
		clusters = append(clusters, c)
	}
	return clusters, nil
}

// extractOptions are the arguments of "cluster extract", which has no options.
type extractOptions struct {
	file    string
	cluster backup.Cluster
	model   string
}

func (*extractOptions) flags() []cli.Flag { return nil }

func (o *extractOptions) parse(args []string) (err error) {
	o.file, o.model = args[0], args[2]
	o.cluster, err = backup.ParseCluster(args[1])
	return err
}

// extract writes a whole model to a file.
func extract(c *cli.Context, o *extractOptions) error {
	err := withArchive(c.Context, o.file, func(a *backup.Archive) error {
		return stream.Write(c.Context, o.model, func(path string) error { return a.Extract(o.cluster, path) })
	})
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(reportWriter(c, o.model), "saved %s, for juba%s --model_file\n", stream.Name(o.model), o.cluster.Type)
	return err
}
