package sim

import (
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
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

// redundant reports whether an update must now reach the disks of two hosts, whichever server gets it.
func (s *schedule) redundant() bool {
	const reconnection = 2 * time.Second // how long servers may avoid each other after a fault

	var filtered bool
	s.network.change(func() { filtered = len(s.network.filters) > 0 })
	if filtered || s.outage || time.Since(s.healed) < reconnection || slices.ContainsFunc(s.machines, impaired) {
		return false
	}
	return len(s.withdrawn()) == 0 && len(s.hostsOf(s.knownAsActive)) > 1
}

// impaired reports whether a server runs, but may fail to send or to store a copy.
func impaired(m *machine) bool {
	return up(m) && (m.server.cut != nil || m.free != nil)
}

// knownAsActive reports whether a server is active, and the others have had time to notice that.
func (s *schedule) knownAsActive(m *machine) bool {
	if down(m) || m.server.stopping {
		return false
	}

	var since time.Time
	s.oracle.locked(func() { since = m.server.active })
	if since.IsZero() || time.Since(since) < noticing {
		return false
	}

	_, err := s.admin.Get(s.t.Context(), coord.ActivePath(s.engine.typ, name, coord.Identity{Host: "127.0.0.1", Port: m.port}))
	return err == nil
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
	lost := s.loseHost(victim.host)
	s.lost = true
	if s.random.IntN(2) == 0 {
		s.absent = lost
	}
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
