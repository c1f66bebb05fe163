package cluster

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/learner/backup"
)

// backUpZooKeeper writes a backup of the named clusters on ZooKeeper, or of all, to a path.
func (r *run) backUpZooKeeper(path string, o *backupOptions) error {
	return r.withCoordinator(func(c coord.Coordinator) error {
		servers := r.network().Servers(c)
		defer servers.Close()
		servers.ZooKeeper = r.cluster.ZooKeeper
		servers.AcceptLoss = o.acceptLoss
		err := backup.Save(path,
			func(database string) error { return r.exportConfigs(c, o.named, database) },
			func(to *backup.Writer) error { return r.saveModels(servers, to, o) })
		if denied(err) {
			return fmt.Errorf("servers give their models only to machines of their cluster: run this beside one of its servers or proxies\n%w", err)
		}
		return err
	})
}

// exportConfigs writes a database with the configurations of the named clusters, or of all, for processes that are
// started by hand with --cluster.
func (r *run) exportConfigs(c coord.Coordinator, named []backup.Cluster, path string) error {
	configs, err := coord.ListConfigs(r.ctx, c)
	if err != nil {
		return err
	}
	if len(configs) == 0 {
		return errors.New("this ZooKeeper has no configuration of Jubatus: use the --zookeeper of the servers, with any path at its end")
	}
	keys := map[string]string{}
	for _, config := range configs {
		if len(named) == 0 || slices.Contains(named, backup.Cluster{Type: config.Type, Name: config.Name}) {
			keys[coord.ConfigPath(config.Type, config.Name)] = string(config.Text)
		}
	}
	return ensemble.WriteDatabase(r.ctx, path, keys)
}
