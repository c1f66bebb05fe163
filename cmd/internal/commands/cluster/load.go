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

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/parts"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/internal/stream"
)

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

// load loads the models of all clusters in a backup, or of those that were named.
func (r *run) load() error {
	if err := r.find(); err != nil {
		return err
	}
	count := 1
	for count < len(r.args) && isModelFile(r.args[count]) {
		count++
	}
	files, names := r.args[:count], r.args[count:]
	return stream.Read(r.ctx, files[0], func(path string) error {
		a, err := r.openSource(path, files)
		if err != nil {
			return err
		}
		defer a.Close()
		clusters, err := chosen(a.Clusters(), names)
		if err != nil {
			return err
		}
		return r.loadFrom(a, files, clusters)
	})
}

// openSource opens a backup, or merges model files. The first file is at path.
func (r *run) openSource(path string, files []string) (*backup.Archive, error) {
	first, err := backup.ReadPart(files[0], path)
	if err != nil && len(files) == 1 {
		return backup.Open(path)
	}
	if err != nil {
		return nil, err
	}
	merged, err := parts.Merge(r.ctx, []backup.Part{first}, files[1:], r.cli.App.ErrWriter)
	if err != nil {
		return nil, err
	}
	return merged.Archive(files[0]), nil
}

// loadFrom loads clusters from an archive that was made of some files.
func (r *run) loadFrom(a *backup.Archive, files []string, clusters []backup.Cluster) error {
	again := "jubatus cluster load"
	for _, file := range files {
		again += " " + shell.Quote(file)
	}
	return r.withServers(func(c coord.Coordinator, s *backup.Servers) error {
		stopped, err := r.checkLoad(s, a, clusters, again)
		if err != nil {
			return err
		}
		running := slices.DeleteFunc(slices.Clone(clusters), func(c backup.Cluster) bool { return slices.Contains(stopped, c) })
		recorded, err := r.network().RecordLoad(r.ctx, c, a, running)
		if err != nil {
			return err
		}
		ctx, cancel := r.waiting()
		defer cancel()
		failed, err := r.loadAll(clusters, func(cluster backup.Cluster) (int, error) {
			if m, ok := recorded[cluster]; ok {
				return r.waiter(c).Load(ctx, cluster.Name, m)
			}
			if slices.Contains(stopped, cluster) {
				return 0, backup.ErrNoServers
			}
			return s.Load(r.ctx, a, cluster)
		})
		if err == nil && len(failed) > 0 {
			err = fmt.Errorf("models are missing. When their servers are running and the cause is removed: %s %s", again, backup.Arguments(failed))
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

// loadAll calls load for each cluster, which returns the number of its servers, and returns those that have failed.
func (r *run) loadAll(clusters []backup.Cluster, load func(backup.Cluster) (int, error)) (failed []backup.Cluster, err error) {
	for _, c := range clusters {
		n, err := load(c)
		text := fmt.Sprintf("%s: loaded into %s", c, backup.Count(n))
		if errors.Is(err, diagnosis.ErrContinues) || denied(err) {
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
		_, err = fmt.Fprintln(r.out, "jubatus model rollback undoes this for models that keep versions. "+
			"Other servers have their earlier models in previous-TIME in their state directories")
	}
	return failed, cmp.Or(err, r.ctx.Err())
}
