package mix

import (
	"slices"
	"strings"
	"testing"
)

// This file checks the rules for a kept lock in every order of steps, on a model without clocks. It has two
// servers of this release, one of an earlier release, which queues for the lock, and one of the original, which
// tries it and gives up at once.

const (
	earlierServer  = 2
	originalServer = 3
)

// lockRules are the rules of tenure.go that a check can turn off.
type lockRules struct {
	watches         bool // a keeper leads no further round once it has seen another node in the lock
	needsDescribed  bool // only a round in which all servers have described their diffs continues a tenure
	answersThenMark bool // a keeper answers requests before it marks its node
	deletesByName   bool // a request deletes the node that it has asked about, not any node of that server
}

type lockPhase uint8

const (
	resting lockPhase = iota
	asking            // has read a marked node, and calls its keeper
	denied            // was told, or has found, that the keeper does not have that node
	queued
	working  // has the lock, and uses it
	marking  // has done one of the two steps that begin a tenure
	keeping  // between two rounds of a tenure
	mixing   // a round of a tenure
	crashed  // its node stays until its session expires
	unlisted // a server of the original that has not registered yet
)

type lockServer struct {
	phase     lockPhase
	answers   bool // requests about its node
	marked    bool // its node names it as the keeper
	stale     bool // the node that it asks about has been deleted since
	contested bool // its watch has reported another node
	described bool // all diffs of its latest round
}

type lockWorld struct {
	servers  [4]lockServer
	queue    string // the owners of the lock's nodes, in order
	bypassed int    // rounds of a tenure that began although its keeper could know of another server's need
}

func (w lockWorld) holder(i int) bool { return strings.HasPrefix(w.queue, string(rune('0'+i))) }

// release deletes the node of a server.
func (w lockWorld) release(i int) lockWorld {
	if w.holder(i) {
		w.bypassed = 0
	}
	w.queue = strings.ReplaceAll(w.queue, string(rune('0'+i)), "")
	w.servers[i].marked = false
	if i < earlierServer {
		other := &w.servers[1-i]
		other.stale = other.phase == asking || other.phase == denied
	}
	return w
}

func (w lockWorld) with(i int, change func(*lockServer)) lockWorld {
	change(&w.servers[i])
	return w
}

func (w lockWorld) enter(i int, phase lockPhase) lockWorld {
	w.servers[i].phase = phase
	return w
}

func (w lockWorld) rest(i int) lockWorld {
	w = w.release(i)
	w.servers[i] = lockServer{}
	return w
}

func (w lockWorld) enqueue(i int) lockWorld {
	if strings.ContainsRune(w.queue, rune('0'+i)) { // the node of its process before a crash
		return w.enter(i, resting)
	}
	w.queue += string(rune('0' + i))
	w.servers[i] = lockServer{phase: queued}
	return w
}

// steps returns the worlds that one step of a server can lead to.
func (w lockWorld) steps(i int, rules lockRules) (next []lockWorld) {
	s := w.servers[i]
	switch {
	case s.phase == unlisted:
		return []lockWorld{w.enter(i, resting)}
	case s.phase == resting && i == originalServer && w.queue != "":
		return nil // its node is gone again before a keeper reads the lock
	case s.phase == resting:
		next = append(next, w.enqueue(i))
	case s.phase == queued && w.holder(i):
		next = append(next, w.enter(i, working))
	case s.phase == working:
		next = append(next, w.rest(i))
	}
	if i < earlierServer {
		next = append(next, w.requestSteps(i, rules)...)
		next = append(next, w.tenureSteps(i, rules)...)
	}
	return next
}

// requestSteps are those of a server that finds the lock kept by the other one.
func (w lockWorld) requestSteps(i int, rules lockRules) []lockWorld {
	s, keeper := w.servers[i], w.servers[1-i]
	switch {
	case s.phase == resting && keeper.marked:
		return []lockWorld{w.enter(i, asking)}
	case s.phase == asking && keeper.answers && !s.stale: // it leads a round, or does not answer in time
		return []lockWorld{w.enter(i, resting), w.enqueue(i)}
	case s.phase == asking:
		return []lockWorld{w.enter(i, denied)}
	case s.phase == denied && s.stale && rules.deletesByName:
		return []lockWorld{w.enqueue(i)}
	case s.phase == denied:
		return []lockWorld{w.release(1 - i).enqueue(i)}
	}
	return nil
}

// tenureSteps are those of a server that may keep the lock, or crash while it does.
func (w lockWorld) tenureSteps(i int, rules lockRules) []lockWorld {
	s := w.servers[i]
	originalListed := w.servers[originalServer].phase != unlisted
	switch s.phase {
	case working:
		return []lockWorld{w.with(i, func(s *lockServer) {
			*s = lockServer{phase: marking, answers: rules.answersThenMark, marked: !rules.answersThenMark, described: !originalListed}
		})}
	case marking:
		return []lockWorld{w.with(i, func(s *lockServer) {
			*s = lockServer{phase: keeping, answers: true, marked: true, described: s.described}
		})}
	case keeping:
		next := []lockWorld{
			w.rest(i),
			w.with(i, func(s *lockServer) { *s = lockServer{phase: crashed, marked: s.marked} }),
			w.with(i, func(s *lockServer) { s.contested = len(w.queue) > 1 }),
		}
		facts := lockTenureState{needsLockOnlyToShareUpdates: true, allDiffsCurrent: s.described || !rules.needsDescribed, contested: s.contested && rules.watches}
		if facts.mayKeepLock() {
			if s.contested || originalListed {
				w.bypassed++
			}
			next = append(next, w.with(i, func(s *lockServer) { s.phase, s.described = mixing, !originalListed }))
		}
		return next
	case mixing:
		return []lockWorld{w.enter(i, keeping)}
	case crashed: // it restarts, or its session expires
		return []lockWorld{w.enter(i, resting), w.rest(i)}
	}
	return nil
}

// fault returns what is wrong with a world, or nothing.
func (w lockWorld) fault() string {
	for i, s := range w.servers {
		if slices.Contains([]lockPhase{working, keeping, mixing}, s.phase) && !w.holder(i) {
			return "two masters"
		}
	}
	if w.bypassed > 1 {
		return "starvation"
	}
	return ""
}

// exploreLock returns the first fault in a reachable world.
func exploreLock(rules lockRules) (fault string) {
	start := lockWorld{}.enter(originalServer, unlisted)
	seen := map[lockWorld]bool{start: true}
	for open := []lockWorld{start}; len(open) > 0; open = open[1:] {
		if fault := open[0].fault(); fault != "" {
			return fault
		}
		for i := range start.servers {
			for _, next := range open[0].steps(i, rules) {
				if !seen[next] {
					seen[next] = true
					open = append(open, next)
				}
			}
		}
	}
	return ""
}

// With all rules, there is one master at a time, and a keeper that can know of another server's need begins at
// most one more round. Each rule is needed for that.
func TestModelOfKeptLock(t *testing.T) {
	for _, test := range []struct {
		name   string
		weaken func(*lockRules)
		fault  string
	}{
		{"all rules", func(*lockRules) {}, ""},
		{"no watch", func(r *lockRules) { r.watches = false }, "starvation"},
		{"kept beside the original", func(r *lockRules) { r.needsDescribed = false }, "starvation"},
		{"marked first", func(r *lockRules) { r.answersThenMark = false }, "two masters"},
		{"any node of the keeper is deleted", func(r *lockRules) { r.deletesByName = false }, "two masters"},
	} {
		rules := lockRules{watches: true, needsDescribed: true, answersThenMark: true, deletesByName: true}
		test.weaken(&rules)
		if got := exploreLock(rules); got != test.fault {
			t.Errorf("%s: found %q, want %q", test.name, got, test.fault)
		}
	}
}
