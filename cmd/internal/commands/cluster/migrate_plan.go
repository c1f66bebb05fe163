package cluster

import (
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/backup"
)

// This file decides what becomes of the clusters in a backup of ZooKeeper.

// destination is the cluster of "jubatus up" to which the clusters of a backup move.
type destination struct {
	record   wanted.Record
	machines []wanted.Machine
	configs  []coord.StoredConfig
}

// uses reports whether a model or a configuration of any type has a name.
func (d destination) uses(name string) bool {
	_, recorded := d.record.Find(name)
	return recorded || slices.ContainsFunc(d.configs, func(c coord.StoredConfig) bool { return c.Name == name })
}

// migration is what a restore does with each cluster.
type migration struct {
	create    map[string]wanted.Model // the models to create, by name
	replace   []backup.Cluster        // existing models, whose data the backup replaces
	configure []backup.Cluster        // clusters that have only a configuration
	skip      []backup.Cluster        // clusters with only a configuration, which would make a name ambiguous
}

// planMigration returns an error unless every model in the backup gets a place. With force, a model may replace
// one of the same type and name. file is only for messages.
func planMigration(deployments map[backup.Cluster]backup.Deployment, to destination, file string, force bool) (migration, error) {
	plan := migration{create: map[string]wanted.Model{}}
	var modelless []backup.Cluster
	for _, c := range slices.SortedFunc(maps.Keys(deployments), backup.Cluster.Compare) {
		d := deployments[c]
		_, planned := plan.create[c.Name]
		exists := to.record.Has(c.Type, to.record.Cluster(c.Type, c.Name))
		switch {
		case d.Servers == 0:
			modelless = append(modelless, c)
		case !wanted.ValidName(c.Name):
			return plan, fmt.Errorf("%q cannot keep its name: %s. %s", c, wanted.NameRule, renaming(c, file))
		case exists && force:
			plan.replace = append(plan.replace, c)
		case exists:
			return plan, fmt.Errorf("there is a model %s already. --force replaces what it has learned", c.Name)
		case planned || to.uses(c.Name):
			return plan, fmt.Errorf("%q has the name of another model, and a gateway finds models by name alone. %s", c, renaming(c, file))
		default:
			plan.create[c.Name] = wanted.Model{
				ID: rand.Text(), Type: c.Type, Servers: d.Servers, NextConfig: d.Config,
				Versions: wanted.Versions{ID: versions.NewID(c.Name), Policy: versions.Default},
			}
		}
	}
	for _, c := range modelless {
		if _, planned := plan.create[c.Name]; planned || to.uses(c.Name) {
			plan.skip = append(plan.skip, c)
		} else {
			plan.configure = append(plan.configure, c)
		}
	}
	err := plan.fit(max(to.record.Room(to.machines), 0), to.machines)
	return plan, err
}

// fit takes servers from the largest of the new models until there is room for all.
func (m migration) fit(room int, machines []wanted.Machine) error {
	if len(m.create) > room {
		return fmt.Errorf("the backup has %d models, but there is room for %s: %s",
			len(m.create), backup.Count(room), wanted.DescribeCapacity(machines))
	}
	servers := 0
	for _, model := range m.create {
		servers += model.Servers
	}
	names := slices.Sorted(maps.Keys(m.create))
	for ; servers > room; servers-- {
		name := slices.MaxFunc(names, func(a, b string) int { return m.create[a].Servers - m.create[b].Servers })
		largest := m.create[name]
		largest.Servers--
		m.create[name] = largest
	}
	return nil
}

// renaming says how to move a cluster under another name.
func renaming(c backup.Cluster, file string) string {
	return fmt.Sprintf("To move it under a new name:\n"+
		"  jubatus cluster extract %s %s model.jubatus\n"+
		"  jubatus model create NEW --from model.jubatus\n"+
		"Then name only the other clusters in jubatus cluster backup", shell.Quote(file), shell.Quote(c.String()))
}

// clientAdvice says how to serve the clients of the proxies whose port is not the gateway's.
func clientAdvice(deployments map[backup.Cluster]backup.Deployment, gateway int) string {
	var ports []int
	var proxies []string
	for c, d := range deployments {
		for _, port := range d.Ports {
			ports = append(ports, port)
			if port != gateway {
				proxies = append(proxies, fmt.Sprintf("  jubatus juba%s_proxy --rpc-port %d --plain NETWORK=write --daemon\n", c.Type, port))
			}
		}
	}
	slices.Sort(proxies)
	switch {
	case len(proxies) == 0:
		return ""
	case slices.Min(ports) == slices.Max(ports):
		return fmt.Sprintf("Clients have called port %[1]d. To serve them there, restart each machine with:\n"+
			"  jubatus up --gateway_port %[1]d --plain NETWORK=write\n", ports[0])
	}
	return "Clients have called other ports than the gateway's. To serve them there:\n" + strings.Join(slices.Compact(proxies), "")
}
