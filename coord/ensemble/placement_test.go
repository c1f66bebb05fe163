package ensemble

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
)

// Slots of the tests, besides slotA to slotD.
const (
	slotE = "10.0.0.5:2379"
	slotF = "10.0.0.6:2379"
)

func TestPlace(t *testing.T) {
	chosen := func(voters int, learner string, members ...Member) Ensemble {
		e := confirmed(members...)
		e.Voters, e.Learner, e.Wanted = voters, learner, nil
		for _, m := range members {
			if m.Address != learner {
				e.Wanted = append(e.Wanted, m.Address)
			}
		}
		return e
	}
	a, ab := []Member{voter(1, slotA)}, []Member{voter(1, slotA), voter(2, slotB)}
	four := append(all3(), voter(4, slotD))
	five := append(all3(), voter(4, slotD), voter(5, slotE))
	joining := chosen(3, "", all3()...)
	joining.Members = ab
	growing := chosen(3, "", voter(1, slotA), learner(2, slotB), learner(3, slotC))

	for name, c := range map[string]struct {
		ensemble Ensemble
		voters   int      // that this machine asks for
		down     []string // slots without a running member
		lost     []string // those for long
		offers   []string
		want     string // wanted slots and the learner
		number   int    // of voters
	}{
		"an ensemble changes nothing unless a member's machine offers itself": {
			ensemble: confirmed(all3()...), lost: []string{slotC}, offers: []string{slotD}, want: "ABC",
		},
		"an ensemble begins to choose its members":             {ensemble: confirmed(all3()...), voters: 3, want: "ABC", number: 3},
		"an ensemble of five that begins to choose keeps them": {ensemble: chosen(0, "", five...), voters: 3, want: "ABCDE", number: 5},

		"one machine has the only voter":           {ensemble: chosen(3, "", a...), offers: []string{slotA}, want: "A", number: 3},
		"the second machine gets a learner":        {ensemble: chosen(3, "", a...), offers: []string{slotA, slotB}, want: "A+B", number: 3},
		"with three machines, all get voters":      {ensemble: chosen(3, slotB, voter(1, slotA), learner(2, slotB)), offers: []string{slotA, slotB, slotC}, want: "ABC", number: 3},
		"the fourth machine is not needed":         {ensemble: chosen(3, "", all3()...), offers: []string{slotA, slotB, slotC, slotD}, want: "ABC", number: 3},
		"five voters on request":                   {ensemble: chosen(5, "", all3()...), offers: []string{slotD, slotE, slotF}, want: "ABCDE", number: 5},
		"four machines have three voters":          {ensemble: chosen(5, "", all3()...), offers: []string{slotD}, want: "ABC", number: 5},
		"a lower number is reached one by one":     {ensemble: chosen(3, "", five...), offers: []string{slotA, slotB, slotC, slotD, slotE}, want: "ACDE", number: 3},
		"two voters become one and a learner":      {ensemble: chosen(3, "", ab...), offers: []string{slotA, slotB}, want: "A", number: 3},
		"machines without offers keep their voter": {ensemble: chosen(3, "", ab...), offers: []string{slotA}, want: "AB", number: 3},

		"a voter that is down for a short time stays": {
			ensemble: chosen(3, "", all3()...), down: []string{slotC}, offers: []string{slotD}, want: "ABC", number: 3,
		},
		"a lost voter is replaced":                 {ensemble: chosen(3, "", all3()...), lost: []string{slotC}, offers: []string{slotD, slotE}, want: "ABD", number: 3},
		"a lost voter stays if no machine is free": {ensemble: chosen(3, "", all3()...), lost: []string{slotC}, offers: []string{slotA, slotB}, want: "ABC", number: 3},
		"lost voters are replaced one by one":      {ensemble: chosen(5, "", five...), lost: []string{slotB, slotD}, offers: []string{slotF}, want: "ACDEF", number: 5},
		"no voter is replaced if too few of the others run": {
			ensemble: chosen(5, "", five...), lost: []string{slotB, slotC, slotD}, offers: []string{slotF}, want: "ABCDE", number: 5,
		},
		"the excess voter of an even number is dropped if it is lost": {
			ensemble: chosen(5, "", four...), lost: []string{slotB}, offers: []string{slotE}, want: "ACD", number: 5,
		},
		"nothing else changes while a member joins": {
			ensemble: joining, down: []string{slotC}, offers: []string{slotD}, want: "ABC", number: 3,
		},
		"a machine that never joined is replaced": {
			ensemble: growing, lost: []string{slotC}, offers: []string{slotD}, want: "ABD", number: 3,
		},
		"a learner follows its machine to a new address": {ensemble: chosen(3, slotB, a...), offers: []string{slotC}, want: "A+C", number: 3},
		"a learner that is down for a short time stays": {
			ensemble: chosen(3, slotB, voter(1, slotA), learner(2, slotB)), down: []string{slotB}, offers: []string{slotC}, want: "A+B", number: 3,
		},
		"a lost learner is replaced": {
			ensemble: chosen(3, slotB, voter(1, slotA), learner(2, slotB)), lost: []string{slotB}, offers: []string{slotC}, want: "A+C", number: 3,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := observedState{self: slotA, targetVoters: c.voters, offeredSlots: c.offers, lostSlots: c.lost, answers: answers{}}
			for _, o := range c.offers {
				s.answers[o] = neverJoined(o)
			}
			for _, m := range c.ensemble.Members {
				if !slices.Contains(c.down, m.Address) && !slices.Contains(c.lost, m.Address) {
					s.answers[m.Address] = running(permanent(m.ID), c.ensemble)
				}
			}
			got := s.nextDesiredMembership(&c.ensemble)
			if text := letters(got); text != c.want || got.targetVoters != c.number {
				t.Errorf("%s with %d voters, want %s with %d", text, got.targetVoters, c.want, c.number)
			}
		})
	}
}

// letters returns the wanted slots of a placement, and after a + the learner.
func letters(p desiredMembership) string {
	text := ""
	for _, w := range p.addedSlots(&Ensemble{}) {
		if w == p.learner {
			text += "+"
		}
		text += string(rune('A' + w[len("10.0.0.")] - '1'))
	}
	return text
}

// An offer is not enough: the machine must answer, and be free.
func TestAvailable(t *testing.T) {
	e := confirmed(voter(1, slotA))
	e.Wanted, e.Ancestors = []string{slotA}, []ID{old, 50}
	s := observedState{self: slotA, offeredSlots: []string{slotA, slotB, slotC, slotD, slotE, slotF, "127.0.0.1:2379", "x:y"}, answers: answers{
		slotA: running(permanent(1), e),
		slotB: neverJoined(),
		slotC: stopped(permanent(3).of(other, slotC)),
		slotD: lostData(permanent(4).of(50, slotA)),
		slotE: running(permanent(5).of(other, slotE), Ensemble{ID: other}),
		// From outside the network, a loopback address is another machine.
		"127.0.0.1:2379": neverJoined(), "x:y": neverJoined(),
	}}
	if got, want := s.availableSlots(&e), []string{slotB, slotD}; !slices.Equal(got, want) {
		t.Errorf("%s, want %s", got, want)
	}
}

// cluster is a simple model of machines whose members follow a placement at
// once.
type cluster struct {
	Ensemble
	up   []bool
	long []bool // down for long
}

func machineAddress(i int) string { return fmt.Sprintf("10.0.0.%d:2379", i+1) }

func (c *cluster) situation() observedState {
	s := observedState{answers: answers{}}
	for i, up := range c.up {
		address := machineAddress(i)
		members := c.membersAt(address)
		switch {
		case !up:
			if c.long[i] && c.shouldHaveMemberAt(address) {
				s.lostSlots = append(s.lostSlots, address)
			}
			continue
		case len(members) > 0:
			s.answers[address] = running(permanent(members[0].ID), c.Ensemble)
		default:
			s.answers[address] = neverJoined(address)
		}
		s.offeredSlots = append(s.offeredSlots, address)
		if s.self == "" && len(members) > 0 && !members[0].Learner {
			s.self = address
		}
	}
	return s
}

// majority reports whether most voters run, and how many there are.
func (c *cluster) majority() (bool, int) {
	voters, up := c.voters(), 0
	for _, v := range voters {
		if c.up[v.ID-1] {
			up++
		}
	}
	return 2*up > len(voters), len(voters)
}

// follow changes the members as wanted, as next does.
func (c *cluster) follow(t *rapid.T) {
	for i, up := range c.up {
		if address := machineAddress(i); up && c.shouldHaveMemberAt(address) && len(c.membersAt(address)) == 0 {
			c.Members = append(c.Members, learner(ID(i+1), address))
		}
	}
	for range 2 * len(c.up) {
		s := c.situation()
		s.answers[s.self].Member.Leader = true
		s.record = s.answers[s.self].Record
		s.record.Address = s.self
		c.Confirmed = map[ID]string{}
		for _, m := range c.Members {
			c.Confirmed[m.ID] = m.Address
		}
		task := nextMaintenanceTask(s)
		switch task.taskKind {
		case taskPromoteLearner:
			c.member(task.member).Learner = false
		case taskRemoveMember:
			c.Members = slices.DeleteFunc(slices.Clone(c.Members), func(m Member) bool { return m.ID == task.member })
		default:
			return
		}
		if ok, n := c.majority(); !ok {
			t.Fatalf("no majority of %d voters after %s %s", n, task.taskKind, task.member)
		}
	}
}

// TestPlacement lets machines join, stop and return. While a majority runs, the
// ensemble keeps one through all of its own changes. It makes one change at a
// time, and none after a few if the machines stay as they are.
func TestPlacement(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 9).Draw(t, "machines")
		c := &cluster{up: make([]bool, n), long: make([]bool, n)}
		c.Ensemble = confirmed(voter(1, slotA))
		c.Wanted, c.Voters, c.up[0] = []string{slotA}, rapid.SampledFrom([]int{3, 5, 7}).Draw(t, "voters"), true
		for range rapid.IntRange(0, 40).Draw(t, "events") {
			i := rapid.IntRange(0, n-1).Draw(t, "machine")
			was := c.up[i]
			c.up[i], c.long[i] = !was, false
			if ok, _ := c.majority(); !ok {
				c.up[i] = was // what follows a loss of the majority is the operator's
				continue
			}
			if rapid.Bool().Draw(t, "for long") {
				for i := range c.long {
					c.long[i] = !c.up[i]
				}
			}
			c.settle(t)
		}
		for i := range c.up {
			c.up[i], c.long[i] = true, false
		}
		c.settle(t)
		if got, want := len(c.voters()), roundDownToOdd(min(n, c.Voters)); got != want || (c.Learner != "") != (n == 2) {
			t.Fatalf("%d of %d machines vote, want %d; the learner is %q", got, n, want, c.Learner)
		}
	})
}

// settle carries out changes until there are none.
func (c *cluster) settle(t *rapid.T) {
	for range 10 {
		c.follow(t)
		s := c.situation()
		p := s.nextDesiredMembership(&c.Ensemble)
		if p == c.desiredMembership() {
			return
		}
		added := p.addedSlots(&c.Ensemble)
		before := c.Wanted
		c.Learner, c.Wanted = p.learner, nil
		for _, a := range p.addedSlots(&Ensemble{}) {
			if a != p.learner {
				c.Wanted = append(c.Wanted, a)
			}
		}
		removed := slices.DeleteFunc(slices.Clone(before), c.shouldHaveVoterAt)
		if len(removed) > 1 || len(added) > 2 || len(added) > 1 && len(removed) > 0 {
			t.Fatalf("%s became %s in one change", before, c.Wanted)
		}
	}
	t.Fatalf("the slots change again and again: %s", c.Wanted)
}
