package cluster

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/stream"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
)

// backup saves all configurations, and the models of all clusters or of those that were named.
func (r *run) backup() error {
	without := r.cli.Bool("no_models")
	if without && len(r.args) > 1 {
		return errors.New("usage: jubatus cluster backup FILE [TYPE/NAME...], or jubatus cluster backup --no_models FILE")
	}
	file := r.args[0]
	named, err := parseClusters(r.args[1:])
	if err != nil {
		return err
	}
	write := r.backUpEtcd
	switch zooKeeper := r.cli.String("zookeeper") != ""; {
	case zooKeeper && without:
		return errors.New("--no_models does not apply to ZooKeeper: jubaconfig -c read prints a configuration")
	case zooKeeper:
		write = r.backUpZooKeeper
	case r.cli.Bool("accept_loss"):
		return errors.New("--accept_loss needs --zookeeper; for other clusters, see jubatus cluster forget")
	}
	if err := r.findSource(); err != nil {
		return err
	}
	r.divert(file)
	if err := stream.Write(r.ctx, file, func(path string) error { return write(path, named) }); err != nil {
		return err
	}
	_, err = fmt.Fprintln(r.out, "saved "+stream.Name(file))
	return err
}

// findSource is like find, but also accepts ZooKeeper.
func (r *run) findSource() error {
	switch {
	case !r.cli.IsSet("zookeeper"):
		return r.find()
	case r.cli.String("zookeeper") == "":
		return errors.New("--zookeeper is empty")
	case r.cli.String("cluster") != "":
		return coordination.ErrBoth
	}
	r.cluster = connect.ZooKeeper(r.cli, r.cli.String("zookeeper"))
	return nil
}

// backUpEtcd writes a backup with the models of the named clusters, or of all, to a path.
func (r *run) backUpEtcd(path string, named []backup.Cluster) error {
	saveModels := func(to *backup.Writer) error {
		return r.withServers(func(_ coord.Coordinator, s *backup.Servers) error { return r.saveModels(s, to, named) })
	}
	if r.cli.Bool("no_models") {
		saveModels = nil
	}
	saveDatabase := func(path string) error { return r.serving().Backup(r.ctx, path) }
	if r.external(r.look()) {
		saveDatabase = r.exportDatabase
	}
	return backup.Save(path, saveDatabase, saveModels)
}

// saveModels adds the models of the named clusters, or of all, to a backup.
func (r *run) saveModels(s *backup.Servers, to *backup.Writer, named []backup.Cluster) error {
	s.Partial = !stream.Is(r.args[0]) // the reader of a stream would store a partial backup under the name of a complete one
	return s.Save(r.ctx, to, named, r.out)
}

// warnOfMissing names the models that a partial backup lacks.
func (r *run) warnOfMissing(a *backup.Archive) {
	if missing := backup.Arguments(a.Missing()); missing != "" {
		command.Warn(r.cli, fmt.Sprintf("the backup is partial, and lacks %s. Their servers keep what they have, and new ones begin empty. "+
			"To take these models from an earlier backup: jubatus cluster load FILE %[1]s", missing))
	}
}

// divert prints messages to standard error if an output is a stream.
func (r *run) divert(output string) {
	if stream.Is(output) {
		r.out = r.cli.App.ErrWriter
	}
}

// interruptible makes signals cancel a command, which then removes its temporary files.
func interruptible(do func(*run) error) func(*run) error {
	return func(r *run) error {
		ctx, stop := stream.Interruptible(r.ctx)
		defer stop()
		r.ctx = ctx
		return do(r)
	}
}

// withArchive calls f with the backup or model file that the first argument names.
func (r *run) withArchive(f func(*backup.Archive) error) error {
	return stream.Read(r.ctx, r.args[0], func(path string) error {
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

// extract writes a whole model to a file.
func (r *run) extract() error {
	c, err := backup.ParseCluster(r.args[1])
	if err != nil {
		return err
	}
	r.divert(r.args[2])
	err = r.withArchive(func(a *backup.Archive) error {
		return stream.Write(r.ctx, r.args[2], func(path string) error { return a.Extract(c, path) })
	})
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(r.out, "saved %s, for juba%s --model_file\n", stream.Name(r.args[2]), c.Type)
	return err
}
