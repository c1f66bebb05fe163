package adaptive

import (
	"fmt"
	"math"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// example is what a test learns: a label and feature keys, each with the value 1.
type example struct {
	label string
	keys  []string
}

func vector(keys ...string) *fv.Vector {
	v := &fv.Vector{}
	for _, k := range keys {
		v.AppendString(k, 1)
	}
	v.SortMerge()
	return v
}

func (t *Table) learn(x example) {
	var s Scores
	v := vector(x.keys...)
	t.Score(v, &s)
	t.Separate(v, &s, t.Register([]byte(x.label)))
}

// contents returns all weights and sums by name.
func (t *Table) contents() map[string]float64 {
	all := map[string]float64{}
	for n := uint32(1); n < uint32(t.rows); n++ {
		r := t.at(n)
		all[r.key] = float64(r.seen)
		for _, c := range r.cells {
			all[r.key+" "+t.Name(c.label)] = float64(c.weight)
		}
	}
	return all
}

func near(a, b map[string]float64) error {
	for k := range a {
		if math.Abs(a[k]-b[k]) > 1e-5*(1+math.Abs(a[k])) {
			return fmt.Errorf("%s: %v and %v", k, a[k], b[k])
		}
	}
	for k := range b {
		if _, ok := a[k]; !ok && math.Abs(b[k]) > 1e-6 {
			return fmt.Errorf("%s: nothing and %v", k, b[k])
		}
	}
	return nil
}

type failer interface {
	Helper()
	Fatal(...any)
}

// folded returns the fold of diffs in the given order.
func folded(t failer, diffs ...[]byte) []byte {
	t.Helper()
	f := New(true).NewFold()
	for _, d := range diffs {
		r := mpack.NewReader(d)
		if err := f.Add(&r); err != nil {
			t.Fatal(err)
		}
	}
	return f.Append(nil)
}

func put(t failer, table *Table, diff []byte) {
	t.Helper()
	r := mpack.NewReader(diff)
	if ok, err := table.Put(&r); !ok || err != nil {
		t.Fatal(ok, err)
	}
}

func examples(t *rapid.T, name string) []example {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) example {
		return example{
			rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "label"),
			rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"p", "q", "r", "s", "t"}), 1, 4, rapid.ID).Draw(t, "keys"),
		}
	}), 0, 12).Draw(t, name)
}

// All servers have the same weights after a MIX, in whatever order the diffs
// arrive, and what they learned during the MIX is part of the next one.
func TestMix(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := New(true), New(true)
		for round := range 3 {
			for _, x := range examples(t, "a learns") {
				a.learn(x)
			}
			for _, x := range examples(t, "b learns") {
				b.learn(x)
			}
			before := a.contents()
			da, db := a.Diff(nil), b.Diff(nil)
			result := folded(t, da, db)
			during := examples(t, "a learns during the MIX")
			for _, x := range during {
				a.learn(x)
			}
			if round == 1 { // b alone: its weights do not change
				alone := b.contents()
				put(t, b, folded(t, db))
				if err := near(alone, b.contents()); err != nil {
					t.Fatal("a MIX of one node changed it: ", err)
				}
				a.Requeue()
				put(t, a, folded(t, db))
				if len(during) == 0 {
					if err := missing(before, a.contents()); err != nil {
						t.Fatal(err)
					}
				}
				continue
			}
			other := New(true)
			commit, err := unpack(b.Pack(nil), other, engine.FromPeer)
			if err != nil {
				t.Fatal(err)
			}
			commit()
			put(t, other, folded(t, db, da))
			put(t, a, result)
			put(t, b, result)
			if err := near(b.contents(), other.contents()); err != nil {
				t.Fatal("the order of the diffs matters: ", err)
			}
			if len(during) == 0 {
				if err := near(a.contents(), b.contents()); err != nil {
					t.Fatal("nodes differ after a MIX: ", err)
				}
			}
		}
		result := folded(t, a.Diff(nil), b.Diff(nil))
		put(t, a, result)
		put(t, b, result)
		if err := near(a.contents(), b.contents()); err != nil {
			t.Fatal("nodes differ after the last MIX: ", err)
		}
		if len(a.changed)+len(b.changed) > 0 {
			t.Fatal("changes are left")
		}
	})
}

// missing returns an error if a feature has disappeared.
func missing(before, after map[string]float64) error {
	for k := range before {
		if _, ok := after[k]; !ok {
			return fmt.Errorf("%s is lost", k)
		}
	}
	return nil
}

// Weights of a feature that only one server has seen are adopted as they are.
// Otherwise, each server counts by how much it has learned.
func TestMixWeighsByExperience(t *testing.T) {
	a, b := New(true), New(true)
	for range 3 {
		a.learn(example{"x", []string{"p"}})
	}
	a.learn(example{"y", []string{"p"}})
	b.learn(example{"x", []string{"q"}})
	want := a.contents()
	for k, v := range b.contents() {
		want[k] = v
	}
	result := folded(t, a.Diff(nil), b.Diff(nil))
	put(t, a, result)
	if err := near(want, a.contents()); err != nil {
		t.Error(err)
	}
}

func unpack(packed []byte, t *Table, from engine.Source) (func(), error) {
	r := mpack.NewReader(packed)
	return t.Unpack(&r, from)
}

func TestModel(t *testing.T) {
	a := New(true)
	a.learn(example{"x", []string{"p", "q"}})
	put(t, a, folded(t, a.Diff(nil)))
	a.learn(example{"y", []string{"q", "r"}})
	for _, shared := range []bool{true, false} {
		b := New(shared)
		commit, err := unpack(a.Pack(nil), b, engine.FromFile)
		if err != nil {
			t.Fatal(err)
		}
		commit()
		if err := near(a.contents(), b.contents()); err != nil {
			t.Errorf("shared %v: %v", shared, err)
		}
	}
	if !a.Delete([]byte("y")) || a.Delete([]byte("y")) {
		t.Error("y was not there once")
	}
	if _, ok := a.contents()["r y"]; ok {
		t.Error("a weight of a deleted label is left")
	}
}

// Values that are too large or too small change nothing, and numbers that are not
// finite are refused by name.
func TestExtremes(t *testing.T) {
	table := New(false)
	for _, x := range []float64{1e300, 1e160, 1e-160, 0} {
		v := &fv.Vector{}
		v.AppendString("p", x)
		var s Scores
		table.Score(v, &s)
		table.Separate(v, &s, table.Register([]byte("a")))
		table.Distinguish(v, &s, table.Register([]byte("b")))
	}
	for k, v := range table.contents() {
		if !finite(v) || v != 0 {
			t.Errorf("%s is %v", k, v)
		}
	}
	good := New(true)
	good.learn(example{"x", []string{"named"}})
	good.at(1).cells[0].weight = float32(math.Inf(1))
	r := mpack.NewReader(good.Diff(nil))
	if err := New(true).NewFold().Add(&r); err == nil || err.Error() != `diff of adaptive weights: feature "named" has a number that is not valid` {
		t.Errorf("error %v", err)
	}
}

func FuzzTable(f *testing.F) {
	a := New(true)
	a.learn(example{"x", []string{"p", "q"}})
	put(f, a, folded(f, a.Diff(nil)))
	a.learn(example{"y", []string{"p", "r"}})
	f.Add(a.Pack(nil))
	f.Add(a.Diff(nil))
	f.Add([]byte{0x95, 0x00, 0x92, 0x01, 0x00, 0xdd, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, b []byte) {
		table := New(true)
		table.learn(example{"x", []string{"p"}})
		table.Diff(nil)
		before := string(table.Pack(nil))
		r := mpack.NewReader(b)
		if ok, _ := table.Put(&r); !ok && string(table.Pack(nil)) != before {
			t.Error("a refused diff changed the table")
		}
		r = mpack.NewReader(b)
		if fold := table.NewFold(); fold.Add(&r) == nil {
			r = mpack.NewReader(fold.Append(nil))
			if _, err := readDiff(&r); err != nil {
				t.Errorf("the fold of a valid diff: %v", err)
			}
		}
		if commit, err := unpack(b, table, engine.FromFile); err == nil {
			commit()
			table.learn(example{"z", []string{"p", "q"}})
			if _, err := unpack(table.Pack(nil), New(true), engine.FromFile); err != nil {
				t.Errorf("the copy of a valid model: %v", err)
			}
		}
	})
}
