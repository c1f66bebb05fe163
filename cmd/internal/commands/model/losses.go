package model

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file finds the data that the removal of a machine would lose.

// losses describes what is lost with a machine that is gone. It returns an error if that is a whole model.
func (r *removal) losses() (text string, err error) {
	for _, cluster := range slices.Sorted(maps.Keys(r.site.record.Models)) {
		m := r.site.record.Models[cluster]
		name := r.site.record.Name(m.Type, cluster)
		store := manifest.Store{Coordinator: r.c, Type: m.Type, Name: cluster}
		ids, all, err := r.membersOn(store)
		if err != nil {
			return "", err
		}
		now, err := store.Read(r.ctx)
		if err != nil {
			return "", err
		}

		table, _ := service.Lookup(m.Type)
		onlyCopies := table != nil && table.Divided && !now.Dispensable(ids)
		switch {
		case m.Deleted:
		case m.Source != nil && m.Source.Machine == r.machine.Name && !m.Source.Export && !m.Source.Replace:
			return "", fmt.Errorf("the machine has the only copy of %s: start it again, or give the model up with jubatus model delete %[1]s", name)
		case all:
			return "", fmt.Errorf("the machine has the only copy of %s: start it again, or first give the model up with jubatus model delete %[1]s. "+
				"To keep it as an empty model instead: jubatus cluster forget --accept_loss %s/%s", name, m.Type, name)
		case len(ids) > 0 && (m.Fixed() || onlyCopies):
			text += name + " loses the data that only this machine has.\n"
		case len(ids) > 0:
			text += name + " loses updates only if this machine has answered them while no other one could store a copy.\n"
		}
	}
	return text, nil
}

// checkUnmanaged is like losses for the models that were not created with "jubatus model". No agent moves their
// data, so such data on the machine are an error unless the machine is gone.
func (r *removal) checkUnmanaged() (text string, err error) {
	configs, err := wanted.Configured(r.ctx, r.c)
	if err != nil {
		return "", err
	}
	for _, c := range configs {
		if r.site.record.Has(c.Type, c.Name) {
			continue
		}
		ids, all, err := r.membersOn(manifest.Store{Coordinator: r.c, Type: c.Type, Name: c.Name})
		name := shell.Quote(c.Type + "/" + c.Name)
		forget := "jubatus cluster forget " + name + " " + shell.Join(ids...)
		switch {
		case err != nil:
			return "", err
		case len(ids) == 0:
		case !r.departure.Gone:
			return "", fmt.Errorf("the machine's disk has data of %s, which was not created with jubatus model, and cannot move by itself: "+
				"run its servers there and elsewhere, and then stop those there with SIGTERM. To give the data up: %s", name, forget)
		case all:
			return "", fmt.Errorf("the machine has the only copy of %s: start it again, or first give the model up with "+
				"jubatus cluster forget --accept_loss %[1]s", name)
		default:
			text += name + " loses the data that only this machine has. Afterwards, run: " + forget + "\n"
		}
	}
	return text, nil
}

// membersOn returns the ids of a model's servers whose state directories are on the machine, and whether these are
// all its servers.
func (r *removal) membersOn(store manifest.Store) (ids []string, all bool, err error) {
	registered, err := store.Registered(r.ctx)
	if err != nil {
		return nil, false, err
	}
	now, err := store.Read(r.ctx)
	if err != nil {
		return nil, false, err
	}

	// The sessions of the machine's servers can outlast the session of its agent.
	name, address := r.machine.Name, r.departure.Host
	replaced := slices.ContainsFunc(r.site.connected, func(c wanted.Machine) bool { return c.Name != name && host(c.Agent) == address })
	registered = slices.DeleteFunc(registered, func(s manifest.Server) bool { return !replaced && s.Identity.Host == address })
	ids, all = r.departure.Members(now.Manifest, registered)
	return ids, all, nil
}

// reportDelay is how long the servers of a model may need to report which updates of a withdrawn server they have.
const reportDelay = 3 * time.Second

// checkFaulty returns an error if a machine is degraded and may have the only copy of some data, which could not move.
func (r *removal) checkFaulty() error {
	for end := time.Now().Add(reportDelay); ; time.Sleep(reportDelay / 10) {
		names, err := r.immovable(r.ctx, r.site.record)
		if err != nil || len(names) == 0 {
			return err
		}
		if time.Now().After(end) {
			return errors.New("nothing was changed, because " + repairOrGiveUp(r.machine.Name, names))
		}
	}
}

// nextStep says what to do about a removal that has begun, and meets an obstacle.
func (r *removal) nextStep(ctx context.Context, record wanted.Record) string {
	machine := r.machine.Name
	names, _ := r.immovable(ctx, record) // the caller reports a service that does not answer
	switch {
	case record.Leaving[machine].Gone:
		return "if that lasts, remove the cause"
	case len(names) > 0:
		return repairOrGiveUp(machine, names)
	}
	return "if that lasts, remove the cause, or keep the machine: jubatus machine remove --cancel " + shell.Quote(machine)
}

func repairOrGiveUp(machine string, models []string) string {
	return fmt.Sprintf("the machine %s has a fault, and may have data of %s that no other one has. Repair it; see jubatus cluster check. "+
		"Or give these data up, and stop it afterwards: jubatus machine remove --gone %s", machine, strings.Join(models, ", "), shell.Quote(machine))
}

// immovable returns the names of the models that may have data only on the machine. There are none unless it is degraded.
func (r *removal) immovable(ctx context.Context, record wanted.Record) (names []string, err error) {
	machines, err := wanted.Machines(ctx, r.c)
	if err != nil {
		return nil, err
	}
	reports, err := health.Read(ctx, r.c)
	if err != nil {
		return nil, err
	}
	machines = wanted.ByHealth(machines, reports)
	i := slices.IndexFunc(machines, func(m wanted.Machine) bool { return m.Name == r.machine.Name && m.Degraded })
	if i < 0 {
		return nil, nil
	}

	for _, cluster := range slices.Sorted(maps.Keys(record.Models)) {
		m := record.Models[cluster]
		store := manifest.Store{Coordinator: r.c, Type: m.Type, Name: cluster}
		registered, err := store.Registered(ctx)
		if err != nil {
			return nil, err
		}
		now, err := store.Read(ctx)
		if err != nil {
			return nil, err
		}

		h := wanted.Holdings{Manifest: now.Manifest, Registered: registered, Reports: reports.Of(m.Type, cluster)}
		if !m.Deleted && h.Immovable(m, machines[i]) {
			names = append(names, record.Name(m.Type, cluster))
		}
	}
	return names, nil
}
