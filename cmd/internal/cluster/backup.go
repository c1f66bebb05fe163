package cluster

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/backup"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/access"
)

func (r *run) backup(file string) error {
	saveModels := func(to *backup.Writer) error {
		return r.withServers(func(s *backup.Servers) error { return s.Save(r.ctx, to, r.out) })
	}
	if r.cli.Bool("no_models") {
		saveModels = nil
	}
	s := r.serving()
	if err := backup.Save(file, func(path string) error { return s.Backup(r.ctx, path) }, saveModels); err != nil {
		return err
	}
	_, err := fmt.Fprintln(r.out, "saved "+file)
	return err
}

// withServers calls f with the servers of all clusters.
func (r *run) withServers(f func(s *backup.Servers) error) error {
	err := r.withCoordinator(func(c coord.Coordinator) error {
		s := backup.Connect(c, r.config.TLS)
		defer s.Close()
		return f(s)
	})
	if err != nil && r.config.TLS == nil && strings.Contains(err.Error(), access.Prefix) {
		return errors.New("servers accept this only from machines of their cluster: run it on one of them, or with --tls")
	}
	return err
}

func (r *run) restore(file string) error {
	a, err := backup.Open(file)
	if err != nil {
		return err
	}
	defer a.Close()
	database, err := a.ExtractDatabase()
	if err != nil {
		return err
	}
	defer os.Remove(database) //nolint:errcheck // the system removes it later
	slot, err := member.Restore(r.ctx, r.config, database, r.cli.Bool("force"))
	if err != nil {
		return err
	}
	if err := r.prepared(slot); err != nil || len(a.Clusters()) == 0 {
		return err
	}
	_, err = fmt.Fprintln(r.out, "when the servers are running, load their models: jubatus cluster load "+file)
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
	var clusters []backup.Cluster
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
	a, err := backup.Open(r.args[0])
	if err != nil {
		return err
	}
	defer a.Close()
	if err := a.Extract(c, r.args[2]); err != nil {
		return err
	}
	_, err = fmt.Fprintf(r.out, "saved %s, for juba%s --model_file\n", r.args[2], c.Type)
	return err
}

// load loads the models of all clusters in a backup, or of those that were named.
func (r *run) load() error {
	if len(r.args) == 0 {
		return errors.New("usage: jubatus cluster load " + r.cli.Command.ArgsUsage)
	}
	a, err := backup.Open(r.args[0])
	if err != nil {
		return err
	}
	defer a.Close()
	clusters, err := chosen(a.Clusters(), r.args[1:])
	if err != nil {
		return err
	}
	if slices.ContainsFunc(clusters, backup.Cluster.HasIDs) { // so that none is generated again
		if err := r.serving().AdvanceIDs(r.ctx); err != nil {
			return err
		}
	}
	var failed []string
	err = r.withServers(func(s *backup.Servers) error {
		for _, c := range clusters {
			n, err := s.Load(r.ctx, a, c)
			text := fmt.Sprintf("%s: loaded into %s", c, backup.Count(n))
			if err != nil && strings.Contains(err.Error(), access.Prefix) {
				return err
			}
			if err != nil {
				text = fmt.Sprintf("%s: not loaded: %v", c, err)
				failed = append(failed, c.String())
			}
			if _, err := fmt.Fprintln(r.out, text); err != nil {
				return err
			}
		}
		return r.ctx.Err()
	})
	if err == nil && len(failed) > 0 {
		err = fmt.Errorf("models are missing. When their servers are running: jubatus cluster load %s %s", r.args[0], strings.Join(failed, " "))
	}
	return err
}
