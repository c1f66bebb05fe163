package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/access"
	"github.com/jubatus/jubatus-go/internal/backup"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/internal/stream"
	"github.com/jubatus/jubatus-go/learner/mix"
)

// backup saves all configurations, and the models of all clusters or of those that were named.
func (r *run) backup() error {
	without := r.cli.Bool("no_models")
	if len(r.args) == 0 || without && len(r.args) > 1 {
		return errors.New("usage: jubatus cluster backup FILE [TYPE/NAME...], or jubatus cluster backup --no_models FILE")
	}
	file := r.args[0]
	named, err := parseClusters(r.args[1:])
	if err != nil {
		return err
	}
	r.divert(file)
	saveModels := func(to *backup.Writer) error {
		return r.withServers(func(s *backup.Servers) error { return s.Save(r.ctx, to, named, r.out) })
	}
	if without {
		saveModels = nil
	}
	saveDatabase := func(path string) error { return r.serving().Backup(r.ctx, path) }
	if r.external(r.look()) {
		saveDatabase = r.exportDatabase
	}
	if err := stream.Write(r.ctx, file, func(path string) error { return backup.Save(path, saveDatabase, saveModels) }); err != nil {
		return err
	}
	_, err = fmt.Fprintln(r.out, "saved "+stream.Name(file))
	return err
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
func (r *run) withServers(f func(s *backup.Servers) error) error {
	err := r.withCoordinator(func(c coord.Coordinator) error {
		s := backup.Connect(c, mix.NewClient(r.config.TLS))
		defer s.Close()
		return f(s)
	})
	if err != nil && r.config.TLS == nil && strings.Contains(err.Error(), access.Prefix) {
		return errors.New("servers accept this only from machines of their cluster: run it on one of them, or with --tls")
	}
	return err
}

func (r *run) restore() error {
	if len(r.args) != 1 {
		return errors.New("usage: jubatus cluster restore " + r.cli.Command.ArgsUsage)
	}
	return r.withArchive(r.restoreFrom)
}

func (r *run) restoreFrom(a *backup.Archive) error {
	database, err := a.ExtractDatabase()
	if err != nil {
		return err
	}
	defer os.Remove(database) //nolint:errcheck // the system removes it later
	err = r.rebuild(func() (string, error) { return member.Restore(r.ctx, r.config, database, r.cli.Bool("force")) })
	if err == nil && r.config.TLS != nil {
		_, err = fmt.Fprintln(r.out, "tokens and certificates that were removed since the backup stay removed, unless all machines are new: "+
			"check jubatus token list and jubatus cert list")
	}
	if err != nil || len(a.Clusters()) == 0 {
		return err
	}
	_, err = fmt.Fprintln(r.out, "when the servers are running, load their models: jubatus cluster load "+r.args[0])
	return err
}

// chosen returns the clusters with these names, or all that the backup has.
func chosen(all []backup.Cluster, names []string) ([]backup.Cluster, error) {
	if len(names) == 0 && len(all) == 0 {
		return nil, errors.New("the backup has no models")
	}
	if len(names) == 0 && all[0].Name == "" {
		return nil, fmt.Errorf("this is the model of a single server: also say into which cluster to load it, as %s/NAME", all[0].Type)
	}
	if len(names) == 0 {
		return all, nil
	}
	return parseClusters(names)
}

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
	if len(r.args) != 3 {
		return errors.New("usage: jubatus cluster extract " + r.cli.Command.ArgsUsage)
	}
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

// load loads the models of all clusters in a backup, or of those that were named.
func (r *run) load() error {
	if len(r.args) == 0 {
		return errors.New("usage: jubatus cluster load " + r.cli.Command.ArgsUsage)
	}
	return r.withArchive(r.loadFrom)
}

func (r *run) loadFrom(a *backup.Archive) error {
	names := r.args[1:]
	for ; len(names) > 0 && isModelFile(names[0]); names = names[1:] {
		if err := a.AddPart(names[0]); err != nil {
			return err
		}
	}
	clusters, err := chosen(a.Clusters(), names)
	if err != nil {
		return err
	}
	again := "jubatus cluster load"
	for _, file := range r.args[:len(r.args)-len(names)] {
		again += " " + shell.Quote(file)
	}
	return r.withServers(func(s *backup.Servers) error {
		stopped, err := r.checkLoad(s, a, clusters, again)
		if err != nil {
			return err
		}
		failed, err := r.loadAll(s, a, clusters, stopped)
		if err == nil && len(failed) > 0 {
			err = fmt.Errorf("models are missing. When their servers are running: %s %s", again, backup.Arguments(failed))
		}
		return err
	})
}

func isModelFile(arg string) bool {
	_, err := backup.ParseCluster(arg)
	_, missing := os.Stat(arg)
	return strings.HasSuffix(arg, ".jubatus") && (err != nil || missing == nil)
}

// checkLoad returns the clusters that have no servers, and an error if any other cannot be loaded. It
// advances the ids of the others. again is the command without its clusters.
func (r *run) checkLoad(s *backup.Servers, a *backup.Archive, clusters []backup.Cluster, again string) (stopped []backup.Cluster, err error) {
	var fit []backup.Cluster
	for _, c := range clusters {
		switch failed := s.Check(r.ctx, a, c); {
		case failed == nil:
			fit = append(fit, c)
		case errors.Is(failed, backup.ErrNoServers):
			stopped = append(stopped, c)
		default:
			err = errors.Join(err, fmt.Errorf("%s: %w", c, failed))
		}
	}
	if err != nil && len(fit) > 0 {
		err = fmt.Errorf("%w\nTo load the other models: %s %s", err, again, backup.Arguments(fit))
	}
	for _, c := range fit {
		if err == nil {
			err = s.AdvanceIDs(r.ctx, a, c, r.advanceIDs())
		}
	}
	if err != nil {
		return nil, fmt.Errorf("nothing was loaded: %w", err)
	}
	return stopped, nil
}

// advanceIDs returns a function that advances all id generators. It looks for the members when it is first called.
func (r *run) advanceIDs() func(context.Context) error {
	survey, external := sync.OnceValue(r.serving), sync.OnceValue(func() bool { return r.external(r.look()) })
	return func(ctx context.Context) error {
		if external() {
			return r.withEtcd(func(ctx context.Context, c *clientv3.Client) error { return etcd.AdvanceIDs(ctx, c, time.Now()) })
		}
		return survey().AdvanceIDs(ctx)
	}
}

// loadAll loads the models of clusters other than the stopped ones, and returns those that it has not loaded.
func (r *run) loadAll(s *backup.Servers, a *backup.Archive, clusters, stopped []backup.Cluster) (failed []backup.Cluster, err error) {
	for _, c := range clusters {
		n, err := 0, backup.ErrNoServers
		if !slices.Contains(stopped, c) {
			n, err = s.Load(r.ctx, a, c)
		}
		text := fmt.Sprintf("%s: loaded into %s", c, backup.Count(n))
		if err != nil && strings.Contains(err.Error(), access.Prefix) {
			return nil, err
		}
		if err != nil {
			text = fmt.Sprintf("%s: not loaded: %v", c, err)
			failed = append(failed, c)
		}
		if _, err := fmt.Fprintln(r.out, text); err != nil {
			return nil, err
		}
	}
	if len(failed) < len(clusters) {
		_, err = fmt.Fprintln(r.out, "servers keep their earlier models in previous-TIME in their state directories; jubatus journal --output makes files of them, which this command loads")
	}
	return failed, cmp.Or(err, r.ctx.Err())
}
