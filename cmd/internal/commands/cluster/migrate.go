package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/learner/backup"
)

// migrate adds the clusters in a backup of ZooKeeper to the models of "jubatus up". Existing models, machines and
// tokens are kept. gateway is the port of this machine's gateway.
func (r *run) migrate(a *backup.Archive, deployments map[backup.Cluster]backup.Deployment, gateway int, o *restoreOptions) error {
	if o.noModels {
		return errors.New("--no_models does not apply to a backup of ZooKeeper: these machines have none of its models on their disks")
	}
	if r.serving().Ensemble == nil {
		return errors.New("a backup of ZooKeeper is restored into a running cluster: start jubatus up, or see jubatus cluster check")
	}
	var plan migration
	err := r.withServers(func(c coord.Coordinator, s *backup.Servers) error {
		now, err := r.readDestination(c)
		if err != nil {
			return err
		}
		if plan, err = planMigration(deployments, now, o.file, o.force); err == nil {
			err = r.checkMigration(plan, a, s, now.machines)
		}
		if err != nil {
			return fmt.Errorf("nothing was changed: %w", err)
		}
		if err := r.createModels(c, plan.create, a, now); err != nil {
			return err
		}
		return r.storeConfigs(c, plan.configure, deployments)
	})
	if err != nil {
		return err
	}
	for _, c := range plan.skip {
		fmt.Fprintf(r.out, "%q was left out: the backup has only its configuration, and its name is in use\n", c)
	}
	if len(plan.replace) > 0 {
		err = r.loadFrom(a, []string{o.file}, plan.replace, true, o.wait)
	}
	if err = errors.Join(err, r.awaitRestored(plan.create, o.wait)); err != nil {
		return err
	}
	_, err = fmt.Fprint(r.out, clientAdvice(deployments, gateway))
	return err
}

func (r *run) readDestination(c coord.Coordinator) (d destination, err error) {
	if d.record, err = wanted.Read(r.ctx, c); err != nil {
		return d, err
	}
	if d.machines, err = wanted.Machines(r.ctx, c); err != nil {
		return d, err
	}
	d.configs, err = coord.ListConfigs(r.ctx, c)
	return d, err
}

// checkMigration returns an error if servers are certain to refuse a configuration or a model.
func (r *run) checkMigration(plan migration, a *backup.Archive, s *backup.Servers, machines []wanted.Machine) error {
	for _, c := range plan.replace {
		if err := s.Check(r.ctx, a, c); err != nil {
			return fmt.Errorf("%s: %w", c, err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(plan.create)) {
		m := plan.create[name]
		for _, machine := range machines {
			ctx, cancel := context.WithTimeout(r.ctx, fleet.RequestLimit)
			reason := r.network().Rejection(ctx, machine.Agent, m.Type, m.NextConfig)
			cancel()
			if reason != "" {
				return fmt.Errorf("the servers of %s could not start on the machine %s: %s", name, machine.Name, reason)
			}
		}
	}
	return nil
}

// createModels records new models, all or none, with the backup as their source. Agents do the rest.
func (r *run) createModels(c coord.Coordinator, models map[string]wanted.Model, a *backup.Archive, now destination) error {
	if len(models) == 0 {
		return nil
	}
	source, err := r.network().Upload(r.ctx, now.record, now.machines, a.Content())
	if err != nil {
		return err
	}
	return wanted.Change(r.ctx, c, func(record *wanted.Record) error {
		for name, m := range models {
			key, taken := record.Find(name)
			if taken && record.Models[key].ID != m.ID {
				return fmt.Errorf("nothing was changed, because another command has created %s meanwhile", name)
			}
			if !taken {
				m.Source = source
				record.Models[name] = m
			}
		}
		return record.CheckSource(source)
	})
}

// storeConfigs stores the configurations of some clusters, as jubaconfig does.
func (r *run) storeConfigs(c coord.Coordinator, clusters []backup.Cluster, deployments map[backup.Cluster]backup.Deployment) error {
	for _, cluster := range clusters {
		if err := coord.Prepare(r.ctx, c, cluster.Type, cluster.Name); err != nil {
			return err
		}
		if _, err := coord.AddConfig(r.ctx, c, cluster.Type, cluster.Name, []byte(deployments[cluster].Config)); err != nil {
			return err
		}
		fmt.Fprintf(r.out, "%q has its configuration, and no servers until jubactl starts them\n", cluster)
	}
	return nil
}
