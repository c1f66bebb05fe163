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
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
)

// This file removes machines. Their servers move first (place.go), then their clients and members, and then their
// certificates are revoked. A machine that is gone loses its certificate at once.

// Ensemble is what a machine has in the cluster besides servers.
type Ensemble interface {
	// Release takes the next step to move the member of a leaving machine to one of those that stay, and
	// reports whether that is complete.
	Release(ctx context.Context, c coord.Coordinator, d Departure, staying []Machine) (done bool, err error)
	// Revoke revokes the certificate of a machine.
	Revoke(ctx context.Context, c coord.Coordinator, machine string) error
}

// Gateway is where a machine receives its clients.
type Gateway interface {
	// Ready returns why clients should call another machine, or nil.
	Ready() error
	// Vacate begins to send them there, and reports whether that is complete.
	Vacate() (done bool)
	// Stay undoes that.
	Stay()
}

// revocationDelay is longer than a removed machine can still read the record, which no longer lists it as leaving.
const revocationDelay = time.Minute

// updateGateway keeps clients away from a machine that is drained, and admits them if its removal is canceled.
func (r *reconcileLoop) updateGateway(record Record) {
	switch d, leaves := record.Leaving[r.Machine.Name]; {
	case r.Gateway == nil:
	case d.Drained:
		r.drainedAt = time.Now()
		r.Gateway.Vacate()
	case !leaves && time.Since(r.drainedAt) > revocationDelay:
		r.Gateway.Stay()
	}
}

// Uses returns the sorted clusters that have servers or their source on a machine.
func (r Record) Uses(machine string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(r.Models)) {
		if m := r.Models[name]; m.Machines[machine] > 0 || m.Source != nil && m.Source.Machine == machine {
			names = append(names, name)
		}
	}
	return names
}

// Hosts is like Uses, and returns the names by which users know the models.
func (r Record) Hosts(machine string) (names []string) {
	for _, cluster := range r.Uses(machine) {
		names = append(names, r.Name(r.Models[cluster].Type, cluster))
	}
	slices.Sort(names)
	return names
}

// isOnHost reports whether an address is on the machine.
func (d Departure) isOnHost(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err == nil && host == d.Host
}

// Members returns the ids of the servers in a roster that were on the machine and are away, and whether
// the roster has no others.
func (d Departure) Members(m manifest.Manifest, registered manifest.Servers) (ids []string, all bool) {
	ids = slices.DeleteFunc(m.Away(registered), func(id string) bool { return !d.isOnHost(m.Roster[id].Address) })
	return ids, len(ids) > 0 && len(ids) == len(m.Roster)
}

// forgettableMembers returns the members on a machine that is gone, unless the model would begin empty without them.
func (d Departure) forgettableMembers(m manifest.Manifest, registered manifest.Servers) []string {
	if ids, all := d.Members(m, registered); !all {
		return ids
	}
	return nil
}

// reportDrained records that nothing is left on this machine, if it is leaving. It runs no server.
func (r *reconcileLoop) reportDrained(ctx context.Context, record Record) error {
	name := r.Machine.Name
	if d, leaves := record.Leaving[name]; !leaves || d.Drained || len(record.Uses(name)) > 0 {
		return nil
	}
	for model, m := range record.Models { // without the cache, which may not know yet that a server has failed to leave
		if m.Versions.ID != "" && r.History != nil && r.History.Holds(m.Versions.ID) { // until the model's machines have them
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
		case d.Drained || d.Gone:
			failed = p.advanceRemoval(ctx, r, name, machines)
		case slices.ContainsFunc(machines, func(m Machine) bool { return m.Name == name && m.Stalled }):
			failed = p.drainStalled(ctx, r, name, machines)
		}
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("the machine %s: %w", name, failed))
		}
	}
	return err
}

// drainStalled is reportDrained for a machine whose agent cannot do that.
func (p *planner) drainStalled(ctx context.Context, r Record, name string, machines []Machine) error {
	if len(r.Uses(name)) > 0 {
		return nil
	}
	if done, err := p.rostersHaveForgotten(ctx, r, r.Leaving[name], r.Staying(machines)); !done {
		return err
	}
	return Update(ctx, p.c, func(now *Record) error {
		now.markDrained(name)
		return nil
	})
}

// markDrained records that nothing is left on a machine, unless it stays or is in use again. It reports whether it has.
func (r Record) markDrained(machine string) bool {
	d, leaves := r.Leaving[machine]
	if !leaves || len(r.Uses(machine)) > 0 {
		return false
	}
	d.Drained = true
	r.Leaving[machine] = d
	return true
}

// rostersHaveForgotten reports whether no roster has a server of a machine that is gone. Their sessions can outlast the
// machine's, so a registered one counts too, unless another machine has the address now.
func (p *planner) rostersHaveForgotten(ctx context.Context, r Record, d Departure, staying []Machine) (bool, error) {
	replaced := slices.ContainsFunc(staying, func(m Machine) bool { return d.isOnHost(m.Agent) })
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

// advanceRemoval takes the next step for a machine that has nothing more to hand over.
func (p *planner) advanceRemoval(ctx context.Context, r Record, name string, machines []Machine) error {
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
	// A command on the machine itself can read that it is released before it loses its access.
	done := d.Released && released && len(r.Uses(name)) == 0
	if done && d.Gone {
		if done, err = p.rostersHaveForgotten(ctx, r, d, staying); err != nil {
			return err
		}
	}
	if done {
		if err := p.Ensemble.Revoke(ctx, p.c, name); err != nil {
			return err
		}
		// Keep the departure until the revocation is visible here, or the planner would place servers on the machine again.
		done = p.Removed(name) || !slices.ContainsFunc(machines, func(m Machine) bool { return m.Name == name })
	}
	if done {
		p.Log.Info("the machine " + name + " was removed from the cluster")
	} else if next == d {
		return nil
	}
	return Update(ctx, p.c, func(now *Record) error {
		if now.Leaving[name] == d {
			now.Leaving[name] = next
			if done {
				delete(now.Leaving, name)
			}
		}
		return nil
	})
}
