package wanted

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// This file removes machines from the cluster. First their servers move to other machines (place.go), then their
// clients and their etcd members, and finally their certificates are revoked. A machine that is gone for good has
// nothing to hand over, so its certificate is revoked at once.

// Ensemble removes a machine from the coordination service, and revokes its access.
type Ensemble interface {
	// Release takes the next step to move the etcd member of the departing machine d to one of the machines in staying.
	// It reports whether the move is complete.
	Release(ctx context.Context, c coord.Coordinator, d Departure, staying []Machine) (done bool, err error)
	// Revoke revokes the certificate of the named machine.
	Revoke(ctx context.Context, c coord.Coordinator, machine string) error
}

// Gateway controls whether this machine accepts calls from clients.
type Gateway interface {
	// Ready returns nil if the machine accepts clients, and otherwise the reason why they should call another one.
	Ready() error
	// Vacate starts sending clients to other machines, and reports whether all have left.
	Vacate() (done bool)
	// Stay cancels Vacate, so that the machine accepts clients again.
	Stay()
}

// revocationDelay is an upper bound on how long a removed machine can still read the Record after its certificate was
// revoked. Such a machine sees that it is no longer listed as leaving, just as if its removal had been canceled. So a
// machine waits this long before it concludes that it stays.
const revocationDelay = time.Minute

// drainOrResumeGateway sends clients to other machines once this machine is being removed and has no servers or data
// left. It admits them again if the removal is canceled.
func (r *reconcileLoop) drainOrResumeGateway(record Record) {
	switch d, leaves := record.Leaving[r.Machine.Name]; {
	case r.Gateway == nil:
	case d.Drained:
		r.drainedAt = time.Now()
		r.Gateway.Vacate()
	case !leaves && time.Since(r.drainedAt) > revocationDelay:
		r.Gateway.Stay()
	}
}

// Uses returns the sorted names of the clusters that have servers or a source file on machine.
func (r Record) Uses(machine string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(r.Models)) {
		if m := r.Models[name]; m.Machines[machine] > 0 || m.Source != nil && m.Source.Machine == machine {
			names = append(names, name)
		}
	}
	return names
}

// Hosts returns the models that have servers or a source file on machine. Unlike Uses, it returns the names by which
// users know them, not those of their clusters.
func (r Record) Hosts(machine string) (names []string) {
	for _, cluster := range r.Uses(machine) {
		names = append(names, r.Name(r.Models[cluster].Type, cluster))
	}
	slices.Sort(names)
	return names
}

// isAddressOfDepartingMachine reports whether addr, a host:port, is on the departing machine.
func (d Departure) isAddressOfDepartingMachine(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err == nil && host == d.Host
}

// Members returns the ids of the members in the manifest m that were on the departing machine and are not registered.
// The result all is true if m has no other members.
func (d Departure) Members(m manifest.Manifest, registered manifest.Servers) (ids []string, all bool) {
	ids = slices.DeleteFunc(m.Away(registered), func(id string) bool { return !d.isAddressOfDepartingMachine(m.Roster[id].Address) })
	return ids, len(ids) > 0 && len(ids) == len(m.Roster)
}

// removableMembers returns the ids of the departing machine's unregistered servers that can be dropped from the
// manifest m. It returns none if m has no other members, because the model would then start again empty.
func (d Departure) removableMembers(m manifest.Manifest, registered manifest.Servers) []string {
	if ids, all := d.Members(m, registered); !all {
		return ids
	}
	return nil
}

// reportDrained marks this machine as drained if it is leaving, and holds no more data or clients. The caller has
// checked that it runs no server.
func (r *reconcileLoop) reportDrained(ctx context.Context, record Record) error {
	name := r.Machine.Name
	if d, leaves := record.Leaving[name]; !leaves || d.Drained || len(record.Uses(name)) > 0 {
		return nil
	}

	// Read each model's manifest without the cache. A cached manifest may not show yet that a server of this machine
	// has exited without handing over its data.
	for model, m := range record.Models {

		// This machine cannot be removed while it has archived versions of a model. It keeps them until the machines
		// with that model's servers have copied them.
		if m.Versions.ID != "" && r.History != nil && r.History.Holds(m.Versions.ID) {
			return nil
		}
		now, err := manifest.Store{Coordinator: r.c, Type: m.Type, Name: model}.Read(ctx)
		if err != nil || slices.ContainsFunc(r.Disks(m.Type, model), now.Has) {
			return err
		}
	}
	if r.Gateway != nil && !r.Gateway.Vacate() {
		return nil
	}
	return Update(ctx, r.c, func(now *Record) error {
		if now.markDrained(name) {
			r.drainedAt = time.Now()
		}
		return nil
	})
}

// advanceDepartures takes the next step for each machine that is leaving.
func (p *planner) advanceDepartures(ctx context.Context, r Record, machines []Machine) (err error) {
	for _, name := range slices.Sorted(maps.Keys(r.Leaving)) {
		var failed error
		switch d := r.Leaving[name]; {
		case len(r.Staying(machines)) == 0:
			// No connected machine could take over from the departing one, so the removal waits.
		case d.Drained || d.Gone:
			failed = p.advanceMachineRemoval(ctx, r, name, machines)
		case slices.ContainsFunc(machines, func(m Machine) bool { return m.Name == name && m.Stalled }):
			failed = p.markDrainedIfDiskHangs(ctx, r, name, machines)
		}
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("the machine %s: %w", name, failed))
		}
	}
	return err
}

// markDrainedIfDiskHangs marks the departing machine name, whose disk hangs, as drained once no model depends on it. A
// healthy machine marks itself, in reportDrained.
func (p *planner) markDrainedIfDiskHangs(ctx context.Context, r Record, name string, machines []Machine) error {
	if len(r.Uses(name)) > 0 {
		return nil
	}
	if done, err := p.areServersRemovedFromManifests(ctx, r, r.Leaving[name], r.Staying(machines)); !done {
		return err
	}
	return Update(ctx, p.c, func(now *Record) error {
		now.markDrained(name)
		return nil
	})
}

// markDrained marks machine as drained, and reports whether it did. It does nothing if the removal was canceled, or if
// a model uses the machine again.
func (r Record) markDrained(machine string) bool {
	d, leaves := r.Leaving[machine]
	if !leaves || len(r.Uses(machine)) > 0 {
		return false
	}
	d.Drained = true
	r.Leaving[machine] = d
	return true
}

// areServersRemovedFromManifests reports whether the servers of the departing machine d are gone from the members of
// all models' manifests. A member at the address of d counts as a server of d even if it is still registered, because a
// server's session can outlast its machine's. But if a machine in staying has taken over that address, the registered
// members there are taken to be that machine's.
func (p *planner) areServersRemovedFromManifests(ctx context.Context, r Record, d Departure, staying []Machine) (bool, error) {
	replaced := slices.ContainsFunc(staying, func(m Machine) bool { return d.isAddressOfDepartingMachine(m.Agent) })
	for name, m := range r.Models {
		store := manifest.Store{Coordinator: p.c, Type: m.Type, Name: name}
		var running manifest.Servers
		now, err := store.Read(ctx)
		if err == nil && replaced {
			running, err = store.Registered(ctx)
		}
		if ids, _ := d.Members(now.Manifest, running); err != nil || len(ids) > 0 {
			return false, err
		}
	}
	return true, nil
}

// advanceMachineRemoval takes the next step to remove the machine name, which has no data left or is gone for good. The
// steps are to move its etcd member to another machine, revoke its certificate, and delete its Departure.
func (p *planner) advanceMachineRemoval(ctx context.Context, r Record, name string, machines []Machine) error {
	d, staying := r.Leaving[name], r.Staying(machines)
	if d.Gone && !p.Removed(name) {
		if err := p.Ensemble.Revoke(ctx, p.c, name); err != nil {
			return err
		}
	}
	next := d
	released, err := p.Ensemble.Release(ctx, p.c, d, staying)
	next.Released, next.Obstacle = released, ""
	if err != nil {
		next.Obstacle = err.Error()
	}
	// Revoke the certificate only after an earlier round has stored d.Released. That gives a command on the departing
	// machine time to read that the etcd member has moved, before the machine loses its access.
	done := d.Released && released && len(r.Uses(name)) == 0
	if done && d.Gone {
		if done, err = p.areServersRemovedFromManifests(ctx, r, d, staying); err != nil {
			return err
		}
	}
	if done {
		if err := p.Ensemble.Revoke(ctx, p.c, name); err != nil {
			return err
		}
		// Keep the Departure in the record until this machine sees that the certificate is revoked, or the planner
		// would place servers on the removed machine again.
		done = p.Removed(name) || !slices.ContainsFunc(machines, func(m Machine) bool { return m.Name == name })
	}
	if done {
		p.Log.Info("the machine " + name + " was removed from the cluster")
	} else if next == d {
		return nil
	}
	return Update(ctx, p.c, func(now *Record) error {
		// Do not overwrite a removal that was canceled or changed meanwhile.
		if now.Leaving[name] == d {
			now.Leaving[name] = next
			if done {
				delete(now.Leaving, name)
			}
		}
		return nil
	})
}
