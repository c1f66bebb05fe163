package sim

import (
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
)

// These faults leave a host's sessions intact.

// degradation is such a fault of a host. Some of them only concern its link to one other host.
type degradation struct {
	name  string
	apply func(s *schedule, host, other string)
}

var degradations = []degradation{
	{"a hung disk", func(s *schedule, host, _ string) { s.hangDisks(host) }},
	{"ports that drop", func(s *schedule, host, _ string) { s.closePorts(host, dropping) }},
	{"ports that reject", func(s *schedule, host, _ string) { s.closePorts(host, rejecting) }},
	{"a wrong MTU", func(s *schedule, host, _ string) { s.closePorts(host, droppingLarge) }},
	{"no inbound connections", func(s *schedule, host, _ string) {
		for _, other := range s.otherHosts(host) {
			s.network.setFilter(route{other, host}, dropping)
		}
	}},
	{"a broken link", func(s *schedule, host, other string) { s.cutLink(host, other, dropping) }},
	{"a one-way link", func(s *schedule, host, other string) { s.network.setFilter(route{other, host}, dropping) }},
	{"no outbound connections", func(s *schedule, host, _ string) {
		for _, other := range s.otherHosts(host) {
			s.network.setFilter(route{host, other}, dropping)
		}
	}},
}

// slowdowns are degradations for which no server has to withdraw.
var slowdowns = []degradation{
	{"a slow disk", func(s *schedule, host, _ string) { s.slowDisks(host) }},
	{"peers with slow disks", func(s *schedule, host, _ string) { s.slowDisks(s.otherHosts(host)...) }},
}

func (s *schedule) otherHosts(host string) (others []string) {
	for _, m := range s.machines {
		if m.host != host && !slices.Contains(others, m.host) {
			others = append(others, m.host)
		}
	}
	return others
}

func (s *schedule) cutLink(a, b string, f filter) {
	s.network.setFilter(route{a, b}, f)
	s.network.setFilter(route{b, a}, f)
}

func (s *schedule) closePorts(host string, f filter) {
	for _, other := range s.otherHosts(host) {
		s.cutLink(host, other, f)
	}
}

func (s *schedule) hangDisks(host string) {
	for _, m := range s.machines {
		if m.host == host && up(m) && m.free == nil {
			m.free = disktest.Hang(m.folder)
			s.filled = true
		}
	}
}

// slowDisks gives the disks of some hosts a delay that is shorter or longer than the timeouts of copies.
func (s *schedule) slowDisks(hosts ...string) {
	delay := []time.Duration{700 * time.Millisecond, 1500 * time.Millisecond, 4 * time.Second}[s.random.IntN(3)]
	for _, m := range s.machines {
		if slices.Contains(hosts, m.host) && up(m) && m.free == nil {
			m.free = disktest.Slow(m.folder, delay)
			s.filled = true
		}
	}
}

// degrade is the step that gives a random host a random degradation.
func (s *schedule) degrade() {
	m := s.pick(up)
	if m == nil {
		return
	}

	other := "elsewhere"
	if others := s.otherHosts(m.host); len(others) > 0 {
		other = others[s.random.IntN(len(others))]
	}
	all := slices.Concat(degradations, slowdowns)
	s.inflict(all[s.random.IntN(len(all))], m.host, other)
}

// degradeAmongAll is degrade while all servers run, and lasts until one may withdraw. Single steps rarely lead there.
func (s *schedule) degradeAmongAll() {
	for range s.machines {
		s.startServer()
	}
	time.Sleep(2 * time.Second)

	s.degrade()
	for range 3 {
		s.update()
		time.Sleep(2 * time.Second)
	}
}

func (s *schedule) inflict(d degradation, host, other string) {
	s.note("host %s has %s (other host: %s)", host, d.name, other)
	s.oracle.fault(1)
	d.apply(s, host, other)
}

// endsStalemate reports whether a server adds a third host while the only two may miss each other. Each of these has
// acknowledged updates alone, and one can now withdraw. Its updates are then missing until it returns.
func (s *schedule) endsStalemate(starting *machine) bool {
	hosts := map[string]bool{}
	for _, m := range s.machines {
		if up(m) {
			hosts[m.host] = true
		}
	}

	var filtered bool
	s.network.change(func() { filtered = len(s.network.filters) > 0 })
	return filtered && len(hosts) == 2 && !hosts[starting.host]
}

// The beginnings of the lines that a server logs when it withdraws and returns.
const (
	withdraws = "this server withdraws"
	returns   = "this server returns"
)

// withdrawn returns the addresses of the servers that have withdrawn and not returned.
func (s *schedule) withdrawn() (addrs []string) {
	for _, m := range s.machines {
		if up(m) && m.server.log.count(withdraws) > m.server.log.count(returns) {
			addrs = append(addrs, m.addr())
		}
	}
	return addrs
}
