package sim

import (
	"context"
	"slices"
	"time"
)

// This file has the steps in which a host loses its power or is lost.

// hostsOf returns the hosts that have a machine with a property.
func (s *schedule) hostsOf(has func(*machine) bool) (hosts []string) {
	for _, m := range s.machines {
		if has(m) && !slices.Contains(hosts, m.host) {
			hosts = append(hosts, m.host)
		}
	}
	return hosts
}

// spansHosts reports whether the roster has servers on several hosts, so that an update must reach two. While the coordination
// service is stopped, the roster cannot change.
func (w *world) spansHosts() bool {
	ctx, cancel := context.WithTimeout(w.t.Context(), 10*latency)
	defer cancel()
	r, err := w.store().Read(ctx)
	if err != nil {
		return w.spanned.Load()
	}

	hosts := map[string]bool{}
	for id, member := range r.Roster {
		if r.Ring.Copies == 0 || r.Owner(id) {
			hosts[member.Machine] = true
		}
	}
	w.spanned.Store(len(hosts) > 1)
	return len(hosts) > 1
}

// failPower kills the servers of a host. Its disks then have only what was synced.
func (s *schedule) failPower(host string) {
	s.note("host %s loses its power", host)
	for range s.killHost(host) {
		s.oracle.fault(1)
	}
	for _, m := range s.machines {
		if m.host == host {
			s.disks.CutPower(m.folder)
		}
	}
}

func (s *schedule) failPowerOfHost() { s.failPower(s.machines[s.random.IntN(len(s.machines))].host) }

func (s *schedule) failPowerOfAll() {
	for _, host := range s.hostsOf(func(*machine) bool { return true }) {
		s.failPower(host)
	}
}

// loseHost takes the machines of a host out of the cluster, and returns them with their disks.
func (s *schedule) loseHost(host string) (lost []*machine) {
	s.failPower(host)
	s.note("host %s is lost", host)

	var remaining []*machine
	for _, m := range s.machines {
		if m.host != host {
			remaining = append(remaining, m)
			continue
		}
		s.freeDisk(m)
		s.oracle.loseDisk(m.addr())
		lost = append(lost, m)
	}
	s.machines, s.spare, s.nightly = remaining, false, nil
	return lost
}

// mayLoseHost reports whether two hosts have the model of the last comparison.
func (s *schedule) mayLoseHost() bool { return s.spare && s.spread }

// loseMachine loses a host just after it may have answered some updates. Half of such hosts return.
func (s *schedule) loseMachine() {
	victim := s.pick(up)
	if victim == nil || !s.mayLoseHost() {
		return
	}

	for range 3 {
		s.updateAt(victim.addr())
		time.Sleep(time.Duration(s.random.Int64N(int64(20 * latency))))
	}
	if !s.spansHosts() { // the other hosts have left since the last comparison
		return
	}
	lost := s.loseHost(victim.host)
	s.lost = true
	if s.random.IntN(2) == 0 {
		s.absent = lost
	}
}

// loseMachineWhileDegraded loses any one host, after updates that have met a slow disk or a broken link.
func (s *schedule) loseMachineWhileDegraded() {
	if !s.mayLoseHost() {
		return
	}

	s.degrade()
	for range 1 + s.random.IntN(6) {
		s.update()
		time.Sleep(time.Duration(s.random.Int64N(int64(2 * time.Second))))
	}
	s.loseMachine()
}

// returnMachine starts the servers of a lost host again.
func (s *schedule) returnMachine() {
	for _, m := range s.absent {
		s.note("%d returns with its disk", m.port)
		s.machines = append(s.machines, m)
		if hasState(m) {
			s.startOn(m)
		}
	}
	s.absent = nil
}
