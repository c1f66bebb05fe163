package shared

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var (
	_ engine.Mixable  = (*Table[int64])(nil)
	_ engine.Requeuer = (*Table[int64])(nil)
)

type fataler interface {
	Helper()
	Fatal(...any)
}

// folded folds diffs, in that order, into one.
func folded(t fataler, m engine.Mixable, diffs ...[]byte) []byte {
	t.Helper()
	f := m.NewFold()
	for _, d := range diffs {
		r := mpack.NewReader(d)
		if err := f.Add(&r); err != nil {
			t.Fatal(err)
		}
	}
	return f.Append(nil)
}

func put(t fataler, m engine.Mixable, result []byte) {
	t.Helper()
	r := mpack.NewReader(result)
	if ok, err := m.Put(&r); !ok || err != nil {
		t.Fatal(ok, err)
	}
}

// texts is a table whose values are the texts that were appended to them, which
// shows their order.
func texts() *Table[string] {
	return New(Kind[string]{
		Merge:  func(earlier, later string) string { return earlier + later },
		Append: mpack.AppendRaw[string],
		Read:   (*mpack.Decoder).String,
	})
}

// naive is the simplest implementation of a table of texts.
type naive struct {
	common  map[string]string
	changes []change // that are not common
	sent    int      // how many of them the last diff had
}

type change struct{ id, text string }

func (n *naive) values() map[string]string {
	all := maps.Clone(n.common)
	for _, c := range n.changes {
		all[c.id] += c.text
	}
	return all
}

func (n *naive) remove(id string) {
	delete(n.common, id)
	is := func(c change) bool { return c.id == id }
	rest := slices.DeleteFunc(slices.Clone(n.changes[:n.sent]), is)
	n.changes = append(rest, slices.DeleteFunc(slices.Clone(n.changes[n.sent:]), is)...)
	n.sent = len(rest)
}

func (n *naive) put(result map[string]string, contributed bool) {
	if contributed {
		n.changes = n.changes[n.sent:]
	}
	n.sent = 0
	for id, text := range result {
		n.common[id] += text
	}
}

// A table does what the naive one does, whatever happens between sending a diff
// and receiving the result.
func TestTableEqualsNaive(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		ids := rapid.SampledFrom([]string{"", "a", "b", "c"})
		table, n := texts(), naive{common: map[string]string{}}
		var diff []byte
		for step := range rapid.IntRange(0, 40).Draw(r, "steps") {
			id := ids.Draw(r, "id")
			switch rapid.IntRange(0, 6).Draw(r, "action") {
			default:
				c := change{id, fmt.Sprint(step, " ")}
				*table.Own(table.Row([]byte(id))) += c.text
				n.changes = append(n.changes, c)
			case 0:
				if row := table.Find([]byte(id)); row >= 0 {
					table.Remove(row)
				}
				n.remove(id)
			case 1:
				diff = table.Diff(nil)
				n.sent = len(n.changes)
			case 2:
				if diff == nil {
					break
				}
				other := texts()
				*other.Own(other.Row([]byte(id))) += "other "
				result := folded(r, table, diff, other.Diff(nil))
				contributed := rapid.Bool().Draw(r, "contributed")
				if !contributed {
					table.Requeue()
					result = folded(r, table, other.Diff(nil))
				}
				put(r, table, result)
				n.put(textsIn(result), contributed)
				diff = nil
			}
			if got, want := all(table), n.values(); !maps.Equal(got, want) {
				r.Fatalf("after step %d the values are %q, want %q", step, got, want)
			}
			if got, want := textsIn(table.AppendCommon(nil)), n.common; !maps.Equal(got, want) {
				r.Fatalf("after step %d the common parts are %q, want %q", step, got, want)
			}
		}
	})
}

func all(t *Table[string]) map[string]string {
	m := map[string]string{}
	for _, id := range t.IDs() {
		m[id], _ = t.Value(t.Find([]byte(id)))
	}
	return m
}

func textsIn(b []byte) map[string]string {
	r, m := mpack.NewReader(b), map[string]string{}
	for _, e := range texts().read(mpack.Decode(&r)) {
		m[string(e.id)] = e.value
	}
	return m
}

// Servers have the same values after a MIX, whichever of them is first.
func TestMixCommutes(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		var nodes []*Counts
		for range rapid.IntRange(1, 4).Draw(r, "nodes") {
			nodes = append(nodes, NewCounts())
		}
		want := map[string]uint64{}
		for range rapid.IntRange(1, 3).Draw(r, "rounds") {
			var diffs [][]byte
			for _, n := range nodes {
				for _, label := range rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "c"}), 0, 5).Draw(r, "labels") {
					n.Add([]byte(label))
					want[label]++
				}
				diffs = append(diffs, n.Diff(nil))
			}
			result := folded(r, nodes[0], rapid.Permutation(diffs).Draw(r, "order")...)
			for _, n := range nodes {
				put(r, n, result)
			}
		}
		for i, n := range nodes {
			if got := countsOf(r, n); !maps.Equal(got, want) {
				r.Fatalf("node %d has %v, want %v", i, got, want)
			}
			if _, diff := n.Len(); diff > 0 {
				r.Fatalf("node %d has %d counts in its diff", i, diff)
			}
		}
	})
}

// A result without what was sent leaves it for the next MIX, even if the mixer
// did not notice.
func TestLateDiff(t *testing.T) {
	table := texts()
	*table.Own(table.Row([]byte("a"))) = "1"
	table.Diff(nil)
	put(t, table, mpack.AppendMapHeader(nil, 0))
	*table.Own(table.Row([]byte("a"))) += "2"
	diff := table.Diff(nil)
	if got := textsIn(diff); got["a"] != "12" {
		t.Errorf("the next diff is %q", got)
	}
	put(t, table, diff)
	if got := all(table); got["a"] != "12" {
		t.Errorf("the values are %q", got)
	}
}

func TestAccept(t *testing.T) {
	table := texts()
	for _, id := range []string{"common", "changed"} {
		*table.Own(table.Row([]byte(id))) = "old "
	}
	put(t, table, table.Diff(nil))
	*table.Own(table.Find([]byte("changed"))) = "own"
	table.Accept = func(_ []byte, text string) bool { return text != "refused" }
	result := mpack.AppendMapHeader(nil, 4)
	for _, id := range []string{"common", "changed", "new"} {
		result = mpack.AppendRaw(mpack.AppendRaw(result, id), "refused")
	}
	put(t, table, mpack.AppendRaw(mpack.AppendRaw(result, "other"), "accepted"))
	if got, want := all(table), map[string]string{"changed": "own", "other": "accepted"}; !maps.Equal(got, want) {
		t.Errorf("values are %q, want %q", got, want)
	}
}

// A peer's diff is not taken over, because the peer will share it itself.
func TestReadParts(t *testing.T) {
	table := texts()
	*table.Own(table.Row([]byte("a"))) = "1"
	put(t, table, table.Diff(nil))
	*table.Own(table.Row([]byte("a"))) = "2"
	packed := table.AppendDiff(table.AppendCommon(nil))
	for from, want := range map[engine.Source]string{engine.FromFile: "12", engine.FromPeer: "1"} {
		r, read := mpack.NewReader(packed), texts()
		d := mpack.Decode(&r)
		read.ReadCommon(d)
		read.ReadDiff(d, from)
		if d.Err() != nil {
			t.Fatal(d.Err())
		}
		into := texts()
		*into.Own(into.Row([]byte("b"))) = "1"
		into.Diff(nil)
		into.Replace(read)
		put(t, into, mpack.AppendMapHeader(nil, 0)) // drops nothing that was read
		if got := all(into); !maps.Equal(got, map[string]string{"a": want}) {
			t.Errorf("source %d: %q, want %q", from, got, want)
		}
	}
}
