package history

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const amounts Series = 7

// at lets a table's clock reach a time, which takes two examples.
func at(t *Table, time float64) {
	t.Advance(time)
	t.Advance(time)
}

func count(t *Table, id ID, span int) float64 {
	p, _ := t.Past(id, Examples)
	return p.Sums()[span]
}

func near(a, b float64) bool { return math.Abs(a-b) <= 1e-4*max(math.Abs(a), math.Abs(b)) }

func TestSumsFade(t *testing.T) {
	var table Table
	for i, amount := range []float64{10, 40} {
		at(&table, float64(i)*2*day)
		table.Add(1, Examples, 1)
		table.Add(1, amounts, amount)
	}
	at(&table, 4*day)

	examples, _ := table.Past(1, Examples)
	sums, _ := table.Past(1, amounts)
	if n, mean := examples.Sums()[Days], sums.Per(&examples)[Days]; !near(n, 0.75) || !near(mean, 30) {
		t.Errorf("the count is %v and the mean %v, want 0.75 and 30", n, mean)
	}
	if _, known := table.Past(2, Examples); known {
		t.Error("another id has a past")
	}
}

func TestWrongTimesDoNoLastingHarm(t *testing.T) {
	const minute, century = 60, 36500 * day
	for wrong, mostLost := range map[int]float64{1: minute, 100: longestStep} {
		var c clock
		for i := range 3 * generation {
			time := float64(i) * minute
			if 10 <= i && i < 10+wrong {
				time += century
			}
			c.advance(time)
		}
		if c.now > 3*generation*minute+mostLost+float64(wrong)*minute {
			t.Errorf("%d wrong times: %v days have passed", wrong, c.now/day)
		}

		before := c.now
		for i := range 100 {
			c.advance(float64(3*generation+i) * minute)
		}
		if c.now-before != 100*minute {
			t.Errorf("%d wrong times: 100 minutes now take %v", wrong, (c.now-before)/minute)
		}
	}
}

// mix lets some tables share their sums. during is called between the diffs and the result, which lacks the last table's if it is late.
func mix(t *testing.T, tables []*Table, room float64, late bool, during func()) {
	var sum Diff
	for i, table := range tables {
		d := mpack.Decode(new(mpack.NewReader(table.Diff(room).Append(nil))))
		if diff := ReadDiff(d); d.Err() != nil {
			t.Fatal(d.Err())
		} else if !late || i < len(tables)-1 {
			sum.Add(diff)
		}
	}
	during()
	for i, table := range tables {
		table.Put(&sum, !late || i < len(tables)-1)
	}
}

func TestEachExampleCountsOnceInACluster(t *testing.T) {
	var alone Table
	nodes := []*Table{{Shared: true}, {Shared: true}, {Shared: true}}
	r := rand.New(rand.NewPCG(1, 1))
	learn := func() {
		for range 100 {
			id := ID(r.IntN(20))
			alone.Add(id, Examples, 1)
			nodes[r.IntN(3)].Add(id, Examples, 1)
		}
	}
	for round := range 10 {
		for _, table := range append(nodes, &alone) {
			at(table, float64(round)*day)
		}
		learn()
		mix(t, nodes, 0, round%3 == 0, learn)
	}

	// A server that has copied a peer's model does not count the peer's unshared sums twice.
	d := mpack.Decode(new(mpack.NewReader(nodes[0].Pack(nil))))
	nodes = append(nodes, new(Unpack(d, true, true)))
	mix(t, nodes, 0, false, func() {})
	for id := range ID(20) {
		for i, node := range nodes {
			if got, want := count(node, id, Days), count(&alone, id, Days); !near(got, want) {
				t.Errorf("node %d counts %v for the id %d, want %v", i, got, id, want)
			}
		}
	}
}

func TestFloodOfIDs(t *testing.T) {
	const room, regulars = 100_000, 100
	nodes := []*Table{{Shared: true}, {Shared: true}}
	next := ID(regulars)
	for range 20 {
		for i := range 5000 {
			id := ID(i)
			if i >= regulars {
				next++
				id = next
			}
			if nodes[0].Admits(id, room) {
				nodes[0].Add(id, Examples, 1)
				nodes[0].Add(id, amounts, 1)
			}
		}
		if size := nodes[0].Bytes(); size > 1.3*room {
			t.Fatalf("the table has %v bytes", size)
		}
		mix(t, nodes, room, false, func() {})
	}

	if !bytes.Equal(nodes[0].Pack(nil), nodes[1].Pack(nil)) || nodes[0].Evicted() == 0 {
		t.Errorf("the nodes differ after %v evictions", nodes[0].Evicted())
	}
	for id := range ID(regulars) {
		if sums, _ := nodes[1].Past(id, amounts); count(nodes[1], id, Years) != 20 || sums.Sums()[Years] != 20 {
			t.Fatalf("the regular id %d has lost examples", id)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	table := Table{Shared: true}
	table.Tick()
	table.Add(1, amounts, 3)
	f.Add(table.Pack(nil))
	f.Add(table.Diff(100).Append(nil))
	f.Fuzz(func(t *testing.T, packed []byte) {
		d := mpack.Decode(new(mpack.NewReader(packed)))
		table := Unpack(d, false, false)
		if d.Err() != nil {
			table = Table{}
			d = mpack.Decode(new(mpack.NewReader(packed)))
			if diff := ReadDiff(d); d.Err() == nil {
				table.Put(diff, true)
			}
		}

		table.Add(1, amounts, 1)
		sums, _ := table.Past(1, amounts)
		if x := sums.Sums()[Days]; math.IsNaN(x) || math.IsInf(x, 0) {
			t.Errorf("a sum is %v", x)
		}
	})
}
