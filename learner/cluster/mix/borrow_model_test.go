package mix

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// This file visits every state of a small cluster in which holders borrow. Server 0 makes the updates, and may be lost in
// any state.
// Any other server may hold copies, and may borrow them before any diff, which is far more often than a real one does.
// Rounds overlap, and their results arrive late, twice or never. Servers are killed, write checkpoints and copy models.

const (
	borrowServers = 3
	borrowUpdates = 2
	borrowRounds  = 2
)

// tally says how often something contains each update.
type tally [borrowUpdates]int8

func (t tally) plus(o tally, sign int8) tally {
	for i := range t {
		t[i] += sign * o[i]
	}
	return t
}

// updatesIn returns the updates whose numbers are greater than after, and at most last.
func updatesIn(after, last int8) (t tally) {
	for i := after; i < last; i++ {
		t[i] = 1
	}
	return t
}

// sharedPart is what MIX has produced. name is the number of its round, and has what its version vector says.
type sharedPart struct {
	name, has int8
	content   tally
}

type borrowServer struct {
	down         bool
	model, disk  sharedPart
	own          int8  // its diff goes up to this update
	unshared     tally // what its diff contains
	after, holds int8  // its copies
	sentDiff
}

// sentDiff is the last diff since the last result.
type sentDiff struct {
	sent              tally
	sentOwn, sentLast int8
	sentIn            [borrowRounds]bool // the rounds that have this or an earlier one
}

type borrowDiff struct {
	present bool
	of      sharedPart
	own     int8
	content tally
}

type borrowRound struct {
	diffs    [borrowServers]borrowDiff
	folded   bool
	included [borrowServers]bool
	base     int8
	result   sharedPart
}

type borrowState struct {
	servers      [borrowServers]borrowServer
	rounds       [borrowRounds]borrowRound
	made, acked  int8
	lowWaterMark int8
	kills        int8
}

// borrowRules are the bounds of a search, and the rules that it leaves out.
type borrowRules struct {
	rounds, kills int8

	combinesOverlaps, acceptsOverlaps, storesBorrowed, dropsAtMix bool
}

// replay makes a server's unshared part what its journal has beyond its model. Borrowed changes are gone.
func (x *borrowState) replay(i int) {
	s := &x.servers[i]
	s.own, s.unshared = 0, tally{}
	if i == 0 {
		s.own, s.unshared = x.made, updatesIn(s.model.has, x.made)
	}
	s.sentDiff = sentDiff{}
}

func (x *borrowState) borrow(i int) {
	s := &x.servers[i]
	has := max(s.model.has, s.own)
	if s.holds > has && s.after <= has {
		s.unshared, s.own = s.unshared.plus(updatesIn(has, s.holds), 1), s.holds
	}
}

func (x *borrowState) get(i int, k int8) {
	s := &x.servers[i]
	s.sent, s.sentOwn, s.sentIn[k], s.sentLast = s.unshared, s.own, true, k
	x.rounds[k].diffs[i] = borrowDiff{true, s.model, s.own, s.unshared}
}

// fold combines the diffs of a round that belong to the model of the first one, which wins any overlap.
func (x *borrowState) fold(k int8, first int, r borrowRules) {
	base := x.rounds[k].diffs[first].of
	next := borrowRound{folded: true, base: base.name, result: sharedPart{k + 1, base.has, base.content}}
	for n := range borrowServers {
		i := (first + n) % borrowServers
		d := x.rounds[k].diffs[i]
		overlaps := min(d.own, next.result.has) > base.has
		if !d.present || d.of.name != base.name || overlaps && !r.combinesOverlaps {
			continue
		}
		next.included[i], next.result.has = true, max(next.result.has, d.own)
		next.result.content = next.result.content.plus(d.content, 1)
	}
	x.rounds[k] = next
}

func (x *borrowState) put(i int, k int8, r borrowRules) {
	s, round := &x.servers[i], &x.rounds[k]
	hasOwn := round.included[i] && s.sentIn[k]
	shared := s.model.has
	if hasOwn {
		shared = max(shared, s.sentOwn)
	}

	fits := s.model.name == round.base && (!round.included[i] || hasOwn && s.sentLast == k)
	overlaps := min(s.own, round.result.has) > shared
	if !fits || overlaps && !r.acceptsOverlaps {
		return
	}
	if hasOwn {
		s.unshared = s.unshared.plus(s.sent, -1)
	}

	s.model = round.result
	s.sentDiff = sentDiff{}
	if r.dropsAtMix && s.holds <= s.model.has {
		s.after, s.holds = 0, 0
	}
}

// hold copies the unacknowledged updates to a server, with those before them that it lacks.
func (x *borrowState) hold(i int) {
	s := &x.servers[i]
	if s.holds < x.acked && s.holds < s.model.has {
		s.after = min(s.model.has, x.acked)
	}
	s.holds, x.acked = x.made, x.made
}

type borrowStep struct {
	name   string
	server int
	round  int8
	state  borrowState
}

func (x borrowState) steps(r borrowRules) (all []borrowStep) {
	step := func(name string, i int, k int8, change func(y *borrowState, s *borrowServer)) {
		y := x
		if change(&y, &y.servers[i]); y != x {
			all = append(all, borrowStep{name, i, k, y})
		}
	}

	onAllDisks := int8(borrowUpdates)
	for i, s := range x.servers {
		if s.down {
			step("start", i, 0, func(y *borrowState, s *borrowServer) { s.down = false })
		}
		for k := range r.rounds {
			if x.rounds[k].diffs[i].present && x.rounds[k].diffs[i].of.has >= x.lowWaterMark {
				step("fold on the model of", i, k, func(y *borrowState, _ *borrowServer) { y.fold(k, i, r) })
			}
		}
		if s.down {
			continue
		}

		// Without kills, checkpoints would only multiply the states.
		onAllDisks = min(onAllDisks, s.model.has)
		if r.kills > 0 {
			onAllDisks = min(onAllDisks, s.disk.has)
		}
		x.stepsOfServer(i, r, step)
	}

	// The checker of the low-water mark's own protocol has shown that no model below it is used afterwards.
	survives := slices.ContainsFunc(x.servers[1:], func(s borrowServer) bool { return !s.down })
	if survives && onAllDisks > x.lowWaterMark {
		step("raise the floor", 0, 0, func(y *borrowState, _ *borrowServer) {
			y.lowWaterMark = onAllDisks
			for i := range y.servers {
				if s := &y.servers[i]; s.holds <= y.lowWaterMark {
					s.after, s.holds = 0, 0
				}
			}
		})
	}
	return all
}

func (x borrowState) stepsOfServer(i int, r borrowRules, step func(string, int, int8, func(*borrowState, *borrowServer))) {
	s := x.servers[i]
	switch {
	case i == 0 && x.made < borrowUpdates:
		step("update", i, 0, func(y *borrowState, s *borrowServer) {
			s.unshared[y.made]++
			y.made++
			s.own = y.made
		})
	case i > 0 && x.acked < x.made && !x.servers[0].down:
		step("hold", i, 0, func(y *borrowState, _ *borrowServer) { y.hold(i) })
	}

	step("checkpoint", i, 0, func(_ *borrowState, s *borrowServer) {
		borrowed := i > 0 && s.unshared != tally{}
		switch {
		case r.kills == 0:
		case !borrowed:
			s.disk = s.model
		case r.storesBorrowed:
			s.disk = sharedPart{s.model.name, s.model.has, s.model.content.plus(s.unshared, 1)}
		}
	})
	if x.kills < r.kills {
		step("kill", i, 0, func(y *borrowState, s *borrowServer) {
			y.kills++
			s.down, s.model = true, s.disk
			y.replay(i)
		})
	}
	for j, donor := range x.servers {
		if !donor.down && donor.model.name != s.model.name && donor.model.has >= x.lowWaterMark {
			step("copy the model of "+"012"[j:j+1]+" to", i, 0, func(y *borrowState, s *borrowServer) {
				s.model = donor.model
				y.replay(i)
			})
		}
	}

	for k := range r.rounds {
		round := x.rounds[k]
		mayBegin := k == 0 || x.rounds[k-1] != borrowRound{}
		switch {
		case round.folded:
			step("put", i, k, func(y *borrowState, _ *borrowServer) { y.put(i, k, r) })
		case mayBegin && !round.diffs[i].present:
			step("get", i, k, func(y *borrowState, _ *borrowServer) { y.get(i, k) })
			step("borrow and get", i, k, func(y *borrowState, _ *borrowServer) {
				y.borrow(i)
				y.get(i, k)
			})
		}
	}
}

// fault returns what is wrong with a state, now or after recovering with any admissible model, with or without server 0.
func (x borrowState) fault(r borrowRules) string {
	for i, s := range x.servers {
		if all := s.model.content.plus(s.unshared, 1); slices.Max(all[:]) > 1 {
			return fmt.Sprintf("server %d has an update twice", i)
		}
	}

	for first := range 2 {
		for _, s := range x.servers[first:] {
			if s.model.has < x.lowWaterMark {
				continue
			}
			content := x.recovered(s.model, first, r)
			for u, n := range content {
				if n > 1 || n == 0 && u < int(x.acked) {
					return fmt.Sprintf("servers %d to 2 end with update %d %d times", first, u+1, n)
				}
			}
		}
	}
	return ""
}

// recovered returns the content after the servers from first on have copied a model, and mixed until nothing is left.
func (x borrowState) recovered(model sharedPart, first int, r borrowRules) tally {
	for range 2 {
		x.rounds[0] = borrowRound{}
		for i := first; i < borrowServers; i++ {
			x.servers[i].model = model
			x.replay(i)
			x.borrow(i)
			x.get(i, 0)
		}

		// The diff with the most changes wins, as in withoutOverlaps.
		largest := first
		for i, d := range x.rounds[0].diffs {
			if d.own > x.rounds[0].diffs[largest].own {
				largest = i
			}
		}
		x.fold(0, largest, r)
		model = x.rounds[0].result
	}
	return model.content
}

// searchBorrowing returns the number of states, and the shortest steps to a fault if there is one.
func searchBorrowing(r borrowRules) (states int, fault string) {
	type visit struct {
		borrowStep
		parent int
	}
	queue, seen := []visit{{parent: -1}}, map[borrowState]bool{{}: true}
	for at := 0; at < len(queue); at++ {
		if fault := queue[at].state.fault(r); fault != "" {
			lines := []string{fault}
			for v := queue[at]; v.parent >= 0; v = queue[v.parent] {
				lines = append(lines, fmt.Sprintf("%s %d (round %d)", v.name, v.server, v.round))
			}
			slices.Reverse(lines)
			return len(seen), strings.Join(lines, "\n")
		}

		for _, s := range queue[at].state.steps(r) {
			if !seen[s.state] {
				seen[s.state] = true
				queue = append(queue, visit{s, at})
			}
		}
	}
	return len(seen), ""
}

func TestModelOfBorrowing(t *testing.T) {
	bounds := []borrowRules{{rounds: 1, kills: 1}}
	if need.Torturing() {
		bounds = []borrowRules{{rounds: 1, kills: 3}, {rounds: 2}}
	}

	for _, r := range bounds {
		states, fault := searchBorrowing(r)
		t.Logf("%d rounds and %d kills: %d states", r.rounds, r.kills, states)
		if fault != "" {
			t.Error(fault)
		}
	}
}

func TestModelOfBorrowingNeedsEachRule(t *testing.T) {
	for name, r := range map[string]borrowRules{
		"the master combines overlapping diffs":  {combinesOverlaps: true},
		"a server accepts an overlapping result": {acceptsOverlaps: true},
		"a checkpoint has borrowed changes":      {storesBorrowed: true},
		"a holder drops what a MIX has brought":  {dropsAtMix: true},
	} {
		r.rounds, r.kills = 1, 1
		if _, fault := searchBorrowing(r); fault == "" {
			t.Errorf("nothing goes wrong if %s", name)
		}
	}
}
