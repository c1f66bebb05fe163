package wanted

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// This file decides on which machines the servers of a model run.

const (
	// reconnect is how long a machine may be absent before a new one takes its place. Sessions end
	// when the coordination service is away, and it takes a moment until all have new ones.
	reconnect = 15 * time.Second
	// novice is how long a machine counts as new.
	novice = time.Hour
)

// fleet is what is known about the machines.
type fleet struct {
	load         map[string]int           // of the connected ones: servers of all models
	novices      map[string]bool          // connected ones that have joined lately
	absent       map[string]time.Duration // the others that have servers, and for how long
	replaceAfter time.Duration
}

// census is what is known about the servers of a model.
type census struct {
	registered, active int
	away               map[string]time.Duration // members of the roster without a session by id, and for how long
}

// place returns the next numbers of a model's servers on each machine.
//
// Missing servers are added at once. One is removed only while all others are active, so that it can hand
// over what it has, and a server moves by adding one first. A machine that was replaced stays in the result
// until the roster has forgotten its servers: if it returns, these may have the only copy of the model.
func place(m Model, f fleet, c census) map[string]int {
	next := maps.Clone(m.Machines)
	if next == nil {
		next = map[string]int{}
	}
	connected, expected := 0, 0
	for name, n := range next {
		switch absent, is := f.absent[name]; {
		case !is:
			connected += n
		case !f.replaces(m, c, absent):
			expected += n
		case len(c.away) == 0 && c.active >= m.Servers:
			delete(next, name)
		}
	}
	// ranked returns the connected machines, from the emptiest to the fullest.
	load := func(name string) int { return f.load[name] + next[name] - m.Machines[name] }
	ranked := func() []string {
		return slices.SortedFunc(maps.Keys(f.load), func(a, b string) int {
			return cmp.Or(cmp.Compare(next[a], next[b]), cmp.Compare(load(a), load(b)), cmp.Compare(a, b))
		})
	}
	emptiest := func() (string, bool) {
		all := slices.DeleteFunc(ranked(), func(name string) bool { return load(name) >= MaxServers })
		return append(all, "")[0], len(all) > 0
	}
	for range m.Servers - connected - expected {
		if name, ok := emptiest(); ok {
			next[name]++
		}
	}
	if m.Fixed() || connected < m.Servers || expected > 0 || c.registered != connected || c.active != connected || len(c.away) > 0 {
		return next
	}
	fullest := ranked()[len(f.load)-1]
	if connected > m.Servers {
		if next[fullest]--; next[fullest] == 0 {
			delete(next, fullest)
		}
	} else if name, ok := emptiest(); ok && next[fullest] > next[name]+1 {
		next[name]++
	}
	return next
}

// removed is the absence of a machine that was removed from the cluster.
const removed = time.Duration(1<<63 - 1)

// replaces reports whether the servers of a machine that has been absent for a time are started elsewhere.
// A new machine without a server of the model is taken for the replacement.
func (f fleet) replaces(m Model, c census, absent time.Duration) bool {
	switch {
	case m.Fixed():
		return absent == removed
	case absent >= f.replaceAfter:
		return true
	case absent < reconnect || c.active == 0:
		return false
	}
	for name := range f.novices {
		if m.Machines[name] == 0 {
			return true
		}
	}
	return false
}

// forgettable returns the members of a model's roster that have been replaced. If the data are divided,
// each part has two owners, so nothing is lost with one server.
func forgettable(m Model, c census, divided bool, after time.Duration) (ids []string) {
	if m.Fixed() || c.active < m.Servers || divided && len(c.away) > 1 {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(c.away)) {
		if c.away[id] >= after {
			ids = append(ids, id)
		}
	}
	return ids
}
