package handover

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/rpc"
)

// This file decides whether an owner that was bypassed reaches enough members to catch up.

// silenceError lists the ids of the members that could not be reached.
type silenceError []string

func (silenceError) Error() string { return "running members do not answer" }

func unanswered(err error) bool { return err != nil && !errors.As(err, new(*rpc.RemoteError)) }

// suffices reports whether the running members, without the silent ones, have all updates that have bypassed an owner.
// While three machines run, each acknowledged update is on two of them, so one may be silent.
func suffices(m manifest.Manifest, owner string, running manifest.Servers, silent []string) bool {
	if len(silent) == 0 {
		return true
	}

	machine := func(id string) string { return m.Ring.Machines[id] }
	several := slices.ContainsFunc(running, func(s manifest.Server) bool { return machine(s.ID) != machine(owner) })
	if !several {
		machine = func(id string) string { return id }
	}

	lost := machine(silent[0])
	onlyOne := !slices.ContainsFunc(silent, func(id string) bool { return machine(id) != lost })
	third := slices.ContainsFunc(running, func(s manifest.Server) bool {
		return machine(s.ID) != lost && machine(s.ID) != machine(owner)
	})
	return onlyOne && third
}

// reachEnough probes the other members, and returns nil as soon as those that have answered have all updates; see suffices.
func (d *driver) reachEnough(ctx context.Context) error {
	m := d.Member.Placement().Manifest
	others, _ := d.registered(ctx) // after an error, the result has all members
	others = slices.DeleteFunc(others, func(s manifest.Server) bool { return s.ID == d.id || !m.Has(s.ID) })

	var silent []string
	for _, s := range others {
		silent = append(silent, s.ID)
	}

	ctx, cancel := context.WithTimeout(ctx, barrierLimit)
	defer cancel()
	var calls sync.WaitGroup
	var mu sync.Mutex // guards silent
	for _, s := range others {
		calls.Go(func() {
			if unanswered(d.askWitness(ctx, s)) {
				return
			}

			mu.Lock()
			defer mu.Unlock()
			silent = slices.DeleteFunc(silent, func(id string) bool { return id == s.ID })
			if suffices(m, d.id, others, silent) {
				cancel()
			}
		})
	}
	calls.Wait()

	if !suffices(m, d.id, others, silent) {
		return silenceError(silent)
	}
	return nil
}
