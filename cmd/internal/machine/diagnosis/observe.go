// Package diagnosis finds out how the models of a cluster are doing. It is the one source of
// "jubatus cluster check", "jubatus model list", the commands that wait for a change, and the web page.
package diagnosis

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/visor"
)

const (
	// recordLimit is the timeout for reading what is recorded about one cluster.
	recordLimit = 10 * time.Second
	statusLimit = 2 * time.Second
)

// Observation is the state of one cluster's servers.
type Observation struct {
	Cluster backup.Cluster
	Name    string       // the name that users know; see wanted.Record.Name
	Model   wanted.Model // zero if the cluster is no wanted model

	machines []wanted.Machine
	leaving  map[string]wanted.Departure
	children []visor.Child // the servers of all agents that have answered

	config     []byte // the stored configuration, or nil. Only Problems reads it
	manifest   manifest.Manifest
	unreadable error // why the manifest is unknown, or nil
	registered manifest.Servers
	actives    []coord.Identity
	reports    health.Reports
	answers    map[string]answer // by address, from registered servers and from members that are away
}

// answer is the result of get_status.
type answer struct {
	status map[string]string
	err    error
}

// asked reports whether the server was called at all.
func (a answer) asked() bool { return a.status != nil || a.err != nil }

// Network is the part of fleet.Network that Observe needs.
type Network interface {
	Status(ctx context.Context, addr, name string) (map[string]string, error)
	Children(ctx context.Context, agent string) ([]visor.Child, error)
}

// Observe returns the state of the wanted models and of all other clusters with a configuration, sorted by name and type.
// If name is not empty, it leaves out all but that model and its challenger. It calls all their servers and agents
// concurrently, unless the network is nil. With etcd, the number of its requests does not grow with the number of models.
func Observe(ctx context.Context, c coord.Coordinator, network Network, name string) ([]Observation, error) {
	listing, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	record, err := wanted.Read(listing, c)
	if err != nil {
		return nil, err
	}
	machines, err := wanted.Machines(listing, c)
	if err != nil {
		return nil, err
	}
	clusters, err := list(listing, c, record, name)
	if err != nil {
		return nil, err
	}
	reports, err := health.Read(listing, c)
	if err != nil {
		return nil, err
	}

	tree := c
	if name == "" {
		if tree, err = coord.Snapshot(listing, c, []string{coord.Models, coord.Proxies}, nil); err != nil {
			return nil, err
		}
	}

	machines = wanted.ByHealth(machines, reports)
	all := make([]Observation, len(clusters))
	for i, cluster := range clusters {
		if all[i], err = readRecords(ctx, manifest.Store{Coordinator: tree, Type: cluster.Type, Name: cluster.Name}); err != nil {
			return nil, err
		}
		all[i].reports = reports.Of(cluster.Type, cluster.Name)
		all[i].Name = record.Name(cluster.Type, cluster.Name)
		if record.Has(cluster.Type, cluster.Name) {
			all[i].Model, all[i].machines, all[i].leaving = record.Models[cluster.Name], machines, record.Leaving
		}
	}
	if network != nil {
		ask(ctx, network, all, machines)
	}
	return all, nil
}

// only returns the observation of the model with an id, or none.
func only(all []Observation, id string) []Observation {
	return slices.DeleteFunc(all, func(o Observation) bool { return o.Model.ID != id })
}

// list returns the clusters that Observe describes.
func list(ctx context.Context, c coord.Coordinator, record wanted.Record, name string) (all []backup.Cluster, err error) {
	for _, cluster := range wanted.Clusters(name) {
		if m, ok := record.Models[cluster]; ok {
			all = append(all, backup.Cluster{Type: m.Type, Name: cluster})
		}
	}
	if len(all) > 0 {
		return all, nil
	}
	configs, err := wanted.Configured(ctx, c)
	for _, config := range configs {
		all = append(all, backup.Cluster{Type: config.Type, Name: config.Name})
	}
	for name, m := range record.Models {
		all = append(all, backup.Cluster{Type: m.Type, Name: name})
	}
	all = slices.DeleteFunc(all, func(c backup.Cluster) bool { return name != "" && c.Name != name })
	slices.SortFunc(all, func(a, b backup.Cluster) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Type, b.Type)) })
	return slices.Compact(all), err
}

// ask adds the answers of servers and agents to observations.
func ask(ctx context.Context, network Network, all []Observation, machines []wanted.Machine) {
	calls := wait.NewPacedCalls()
	var mu sync.Mutex // guards the answers
	call := func(o Observation, addrs []string) {
		for _, addr := range addrs {
			calls.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, statusLimit)
				defer cancel()
				status, err := network.Status(ctx, addr, o.Cluster.Name)
				if err != nil && ctx.Err() != nil {
					err = fmt.Errorf("timeout after %v", statusLimit)
				}
				mu.Lock()
				defer mu.Unlock()
				o.answers[addr] = answer{status, err}
			})
		}
	}
	for _, o := range all {
		call(o, o.addresses())
	}

	var agents sync.WaitGroup
	children := make([][]visor.Child, len(machines))
	for i, m := range machines {
		if m.Stalled { // its agent would not answer
			continue
		}
		agents.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, statusLimit)
			defer cancel()
			children[i], _ = network.Children(ctx, m.Agent) // an error is ignored, because the agent's servers show the failure
			for _, o := range all {
				call(o, slices.DeleteFunc(o.unregistered(children[i]), func(addr string) bool { return slices.Contains(o.addresses(), addr) }))
			}
		})
	}
	agents.Wait()
	calls.Wait()

	ofAllMachines := slices.Concat(children...)
	for i := range all {
		all[i].children = ofAllMachines
	}
}

// readRecords returns an observation from the coordination service alone, without calling servers.
func readRecords(ctx context.Context, s manifest.Store) (o Observation, err error) {
	ctx, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	record, unreadable := s.Read(ctx)
	o = Observation{
		Cluster: backup.Cluster{Type: s.Type, Name: s.Name}, manifest: record.Manifest, unreadable: unreadable,
		answers: make(map[string]answer),
	}
	if o.registered, err = s.Registered(ctx); err != nil {
		return o, err
	}
	o.actives, err = coord.FetchNodes(ctx, s.Coordinator, coord.ActivesPath(s.Type, s.Name))
	return o, err
}

// unregistered returns the addresses of the cluster's servers among some children that have not registered.
func (o Observation) unregistered(children []visor.Child) (all []string) {
	for _, c := range children {
		if c.Type != o.Cluster.Type || c.Name != o.Cluster.Name {
			continue
		}
		id, err := coord.ParseIdentity(c.ID)
		if err == nil && !slices.ContainsFunc(o.registered, func(s manifest.Server) bool { return s.Identity == id }) {
			all = append(all, id.Addr())
		}
	}
	return all
}

// addresses returns the addresses of the registered servers and of the members that are away. The latter may be
// running, and restoring their models.
func (o Observation) addresses() (all []string) {
	for _, s := range o.registered {
		all = append(all, s.Identity.Addr())
	}
	for _, id := range o.manifest.Away(o.registered) {
		all = append(all, o.manifest.Roster[id].Address)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
