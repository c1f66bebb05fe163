package ensemble

import (
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// offering starts a machine that offers itself, with a list of slots. If none are
// given, it founds an ensemble or joins that of the first machine.
func (m *machines) offering(i int, list ...Slot) *process {
	m.t.Helper()
	switch {
	case len(list) > 0:
	case i == 0:
		list = m.slots[:1]
	default:
		list = []Slot{m.slots[0], m.slots[i]}
	}
	args := []string{String(list), m.dirs[i], m.slots[i].Addr(), "1s"}
	if m.certs[i] != nil {
		args = append(args, m.certs[i].Dir())
	}
	return spawn(m.t, args...)
}

// placed waits until some slots vote, one has a learner, or none if it is
// negative, and no other slot has a member. It returns how long that took.
func (m *machines) placed(learner int, voters ...int) time.Duration {
	m.t.Helper()
	var want []Slot
	for _, i := range voters {
		want = append(want, m.slots[i])
	}
	copied := ""
	if learner >= 0 {
		copied = m.slots[learner].String()
	}
	took := poll.Until(m.t, "voters "+String(want), func() bool {
		s := Look(m.t.Context(), m.certs[0], want)
		if s.Ensemble == nil || !slices.Equal(s.Ensemble.Wanted, sortedAddresses(want)) || s.Ensemble.Learner != copied {
			return false
		}
		settled, _ := s.Settled()
		return settled && len(s.Ensemble.Members) == len(s.Ensemble.desiredMemberSlots())
	})
	m.t.Logf("voters %s, learner %q: after %v", String(want), copied, took.Round(time.Millisecond))
	return took
}

// Machines with certificates join one after another. One that is killed is
// replaced, and is a client when it returns.
func TestOffers(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := newMachines(t, 4)
	m.certify()
	first := m.offering(0)
	first.expect(t, "hosting")
	create(t, m.client(m.slots[0]), "/p", coord.Persistent)
	m.offering(1)
	m.placed(1, 0)
	m.offering(2)
	m.placed(-1, 0, 1, 2)
	fourth := m.offering(3)
	c := m.client()
	poll.Until(t, "four offers", func() bool {
		offers, err := c.Offers(soon(t))
		return err == nil && len(offers) == 4
	})
	m.placed(-1, 0, 1, 2)

	first.kill()
	if took := m.placed(-1, 1, 2, 3); took > unwantedSlotPause {
		t.Errorf("the members did not wake the fourth machine: it votes after %v", took)
	}
	if n, err := m.client(m.slots[3]).Get(soon(t), "/p"); err != nil || string(n.Data) != "x" {
		t.Errorf("read %q, %v", n.Data, err)
	}
	m.offering(0, m.slots...)
	poll.Until(t, "the first machine's return", func() bool {
		offers, err := c.Offers(soon(t))
		return err == nil && slices.Contains(offers, m.slots[0].String())
	})
	m.placed(-1, 1, 2, 3)

	// One that the operator removes is not taken again until it is restarted.
	remove := func(i int, voters ...int) {
		t.Helper()
		if err := m.survey(m.certs[0], voters...).Change(t.Context(), nil, m.slots[i:i+1]); err != nil {
			t.Fatal(err)
		}
	}
	remove(3, 1, 2, 3)
	m.placed(-1, 0, 1, 2)
	remove(0, 0, 1, 2)
	poll.Until(t, "a voter and a learner", func() bool {
		e := Look(t.Context(), m.certs[0], m.slots).Ensemble
		return e != nil && len(e.Wanted) == 1 && e.Learner != "" && len(e.Members) == 2
	})
	fourth.kill()
	m.offering(3, m.slots...)
	m.placed(-1, 1, 2, 3)
}

// Of two machines, the one with the only voter is lost.
func TestRecoverFromLearner(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := newMachines(t, 2)
	first := m.offering(0)
	first.expect(t, "hosting")
	c := m.client(m.slots[0])
	m.createIDs(c)
	create(t, c, "/p", coord.Persistent)
	last := m.nextID(c)
	m.offering(1)
	m.placed(1, 0)
	poll.Until(t, "a copy of the data", func() bool {
		a := Ask(t.Context(), nil, sortedAddresses(m.slots[1:]))[m.slots[1].String()]
		return a != nil && a.Member != nil && len(a.Member.Ensemble.Wanted) > 0
	})

	first.kill()
	poll.Until(t, "no majority", func() bool { return Look(t.Context(), nil, m.slots).Ensemble == nil })
	if _, err := Recover(t.Context(), m.config(1, m.slots), m.slots[:1]); err != nil {
		t.Fatal(err)
	}
	m.placed(-1, 1)
	c = m.client(m.slots[1])
	if n, err := c.Get(soon(t), "/p"); err != nil || string(n.Data) != "x" {
		t.Errorf("read %q, %v", n.Data, err)
	}
	if id := m.nextID(c); id < last+1<<20 {
		t.Errorf("id %d after %d", id, last)
	}

	// The first machine was not lost after all. It founds nothing.
	m.offering(0, m.slots...)
	m.placed(0, 1)
}
