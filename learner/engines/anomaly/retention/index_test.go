package retention

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const usual, ample = 2000, 1_000_000

var today = time.Unix(1_700_000_000, 0)

// counts is a table that counts the updates of each id since its admission.
type counts struct {
	*Index
	rows map[string]int
}

func newCounts(limit int) counts {
	rows := map[string]int{}
	c := counts{New(usual, func(id string) { delete(rows, id) }), rows}
	c.SetLimit(limit)
	c.SetTime(today)
	return c
}

func name(i int) []byte { return []byte(strconv.Itoa(i)) }

func (c counts) add(i int) {
	if c.Touch(name(i)) {
		c.rows[string(name(i))]++
	}
}

// turns updates a range of ids in order, several times.
func (c counts) turns(n, from, to int) {
	for range n {
		for i := from; i < to; i++ {
			c.add(i)
		}
	}
}

// having returns how many of a range of ids have at least some updates.
func (c counts) having(updates, from, to int) (n int) {
	for i := from; i < to; i++ {
		if c.rows[string(name(i))] >= updates {
			n++
		}
	}
	return n
}

func TestIDsInTurnsAreKept(t *testing.T) {
	const turns = 24
	random := rand.New(rand.NewPCG(1, 2))
	unique := ample
	for pattern, turn := range map[string]func(c counts, ids int){
		"in order": func(c counts, ids int) { c.turns(1, 0, ids) },
		"shuffled": func(c counts, ids int) {
			for _, i := range rand.New(rand.NewPCG(c.clock, 1)).Perm(ids) {
				c.add(i)
			}
		},
		"in batches": func(c counts, ids int) {
			for i := range ids {
				c.turns(2, i, i+1)
			}
		},
		"with MIX": func(c counts, ids int) {
			for i := range ids {
				c.add(i)
				if earlier := name(i - 500); c.rows[string(earlier)] > 0 {
					c.Merge(earlier, 1)
				}
			}
		},
		"among unique ids": func(c counts, ids int) {
			for i := range ids {
				c.add(i)
				unique += 1 + random.IntN(9)
				c.add(unique)
			}
		},
	} {
		for _, ids := range []int{usual + 1, 3 * usual} {
			c := newCounts(ample)
			for range turns {
				turn(c, ids)
			}
			if kept := c.having(turns/2, 0, ids); kept < ids*99/100 || c.Len() > 4*ids {
				t.Errorf("%s: %d of %d ids are kept, in a table of %d", pattern, kept, ids, c.Len())
			}
		}
	}
}

func TestRareIDsTakeNoMoreRoom(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	zipf := rand.NewZipf(random, 1.1, 10, ample)
	for _, test := range []struct {
		name     string
		id       func(i int) int
		reported bool
	}{
		{"unique", func(i int) int { return i }, false},
		{"sessions", func(i int) int { return i / 20 }, false},
		{"combinations", func(int) int { return random.IntN(10 * usual) }, true},
		{"customers", func(int) int { return int(zipf.Uint64()) }, true},
	} {
		c := newCounts(ample)
		for i := range 100 * usual {
			c.add(test.id(i))
		}
		if lost := c.Losses(); c.Len() > usual*11/10 || lost.Refused > 0 || (lost.Evicted > 0) != test.reported {
			t.Errorf("%s: there are %d ids, with the losses %+v", test.name, c.Len(), lost)
		}
	}
}

func TestIrregularIDsAreKeptOnceTheyAreMature(t *testing.T) {
	need.Extra(t)
	const ids = 3 * usual
	c, random := newCounts(ample), rand.New(rand.NewPCG(5, 6))
	for range (mature + 40) * ids {
		c.add(random.IntN(ids))
	}
	if kept := c.having(establishing, 0, ids); kept < ids*99/100 {
		t.Errorf("%d of %d ids are kept", kept, ids)
	}
}

func TestFullTableReplacesOnlySilentIDs(t *testing.T) {
	const limit, turns = usual * 3 / 2, 30
	c := newCounts(limit)
	c.turns(turns, 0, usual)
	c.turns(turns, 0, 2*limit)
	first, all := c.having(2*turns, 0, usual), c.having(establishing, 0, 2*limit)
	if first != usual || all != limit || c.Losses().Refused < establishing*limit {
		t.Fatalf("%d of the first ids are kept, and %d in all, with the losses %+v", first, all, c.Losses())
	}

	c.turns(2*silentGaps+turns, limit, 2*limit)
	if kept := c.having(establishing, limit, 2*limit); kept != limit || c.Len() != limit {
		t.Errorf("%d of the remaining ids are kept, in a table of %d", kept, c.Len())
	}
}

func TestMatureIDsAreKeptForADay(t *testing.T) {
	const ids = usual + 100
	c := newCounts(ample)
	for i := range ids {
		c.turns(mature, i, i+1)
	}
	c.turns(1, ids, 3*ids)
	if kept := c.having(mature, 0, ids); kept != ids {
		t.Errorf("%d of %d ids are kept", kept, ids)
	}

	c.SetTime(today.Add(26 * time.Hour))
	c.turns(1, 3*ids, 5*ids)
	if kept := c.having(mature, 0, ids); kept > 0 || c.Len() != usual {
		t.Errorf("%d ids are left on the next day, in a table of %d", kept, c.Len())
	}
}

// A full table does not keep silent ids for a day, because it would refuse all new ones meanwhile.
func TestFullTableReplacesMatureIDs(t *testing.T) {
	const limit = 20
	c := newCounts(limit)
	for i := range limit {
		c.turns(mature, i, i+1)
	}
	c.turns(usual, limit-1, limit) // so that all other ids are silent

	c.add(limit)
	if c.having(1, limit, limit+1) != 1 || c.Len() != limit {
		t.Errorf("the new id is missing from a table of %d, with the losses %+v", c.Len(), c.Losses())
	}
}

func unpack(t *testing.T, into, from engine.Part) {
	t.Helper()
	r := mpack.NewReader(from.Pack(nil))
	commit, err := into.Unpack(&r, engine.FromFile)
	if err != nil {
		t.Fatal(err)
	}
	commit()
}

func TestPlainContinuesAnLRU(t *testing.T) {
	var got, want []string
	index := New(50, func(id string) { got = append(got, id) })
	lru := unlearner.NewLRU(50, func(id []byte) bool { return len(id) == 0 })
	lru.Touch(nil)
	for i := range 49 {
		lru.Touch(name(i))
	}
	lru.OnEvict(func(id string) { want = append(want, id) })
	unpack(t, index, lru)

	random := rand.New(rand.NewPCG(7, 8))
	for range 10_000 {
		id := name(random.IntN(55))
		lru.Touch(id)
		index.Touch(id)
	}
	if len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("the %d evictions differ from the %d of an LRU", len(got), len(want))
	}
	unpack(t, lru, index)
}

func TestUnpackedIndexMakesTheSameDecisions(t *testing.T) {
	const limit = usual * 3 / 2
	steady, restarted := newCounts(limit), newCounts(limit)
	for turn := range 20 {
		steady.turns(1, 10*turn, 2*usual)
		restarted.turns(1, 10*turn, 2*usual)

		next := newCounts(ample)
		unpack(t, next, restarted)
		restarted = next
	}
	if !bytes.Equal(steady.Pack(nil), restarted.Pack(nil)) {
		t.Error("the indexes differ")
	}
}

func FuzzUnpack(f *testing.F) {
	c := newCounts(5)
	c.turns(20, 0, 4)
	f.Add(c.Pack(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		c, r := newCounts(5), mpack.NewReader(b)
		commit, err := c.Unpack(&r, engine.FromFile)
		if err != nil {
			return
		}
		commit()
		c.turns(2, 0, 10)
		unpack(t, newCounts(5), c)
	})
}
