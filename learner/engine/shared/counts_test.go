package shared

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func countsOf(t fataler, c *Counts) map[string]uint64 {
	t.Helper()
	m := map[string]uint64{}
	r := mpack.NewReader(c.AppendAll(nil))
	for _, e := range c.read(mpack.Decode(&r)) {
		m[string(e.id)] = e.value
	}
	return m
}

func TestPeersModelHasItsLabels(t *testing.T) {
	peer, c := NewCounts(), NewCounts()
	peer.Enter([]byte("set"))
	peer.Add([]byte("trained"))
	r := mpack.NewReader(peer.Pack(nil))
	commit, err := c.Unpack(&r, engine.FromPeer)
	if err != nil {
		t.Fatal(err)
	}
	commit()
	if diff := cmp.Diff(map[string]uint64{"set": 0, "trained": 0}, countsOf(t, c)); diff != "" {
		t.Error(diff)
	}
}

func TestCounts(t *testing.T) {
	c := NewCounts()
	c.Add([]byte("a"))
	c.Add([]byte("a"))
	if !c.Enter([]byte("b")) || c.Enter([]byte("a")) {
		t.Error("Enter does not report new labels")
	}
	if !c.Delete([]byte("b")) || c.Delete([]byte("b")) {
		t.Error("Delete does not report known labels")
	}
	c.Add([]byte("")) // a label like any other
	want := map[string]uint64{"a": 2, "": 1}
	if diff := cmp.Diff(want, countsOf(t, c)); diff != "" {
		t.Error(diff)
	}
	again := NewCounts()
	r := mpack.NewReader(c.Pack(nil))
	commit, err := again.Unpack(&r, engine.FromFile)
	if err != nil {
		t.Fatal(err)
	}
	commit()
	if diff := cmp.Diff(want, countsOf(t, again)); diff != "" {
		t.Error(diff)
	}
	c.Clear()
	if len(countsOf(t, c)) != 0 {
		t.Error("there are counts after Clear")
	}
}

func TestCountsMix(t *testing.T) {
	a, b := NewCounts(), NewCounts()
	for _, l := range []string{"x", "x", "y"} {
		a.Add([]byte(l))
	}
	b.Add([]byte("x"))
	b.Enter([]byte("z"))
	mixed := folded(t, a, a.Diff(nil), b.Diff(nil))
	a.Add([]byte("y")) // during the mix
	b.Delete([]byte("x"))
	put(t, a, mixed)
	put(t, b, mixed)
	if diff := cmp.Diff(map[string]uint64{"x": 3, "y": 2, "z": 0}, countsOf(t, a)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(map[string]uint64{"x": 3, "y": 1, "z": 0}, countsOf(t, b)); diff != "" {
		t.Error(diff)
	}
	mixed = folded(t, a, a.Diff(nil), b.Diff(nil))
	put(t, a, mixed)
	put(t, b, mixed)
	if diff := cmp.Diff(countsOf(t, a), countsOf(t, b)); diff != "" {
		t.Error(diff)
	}
	if a.Version() != 2 {
		t.Errorf("version %d, want 2", a.Version())
	}
}

// A mix without what this server sent leaves its counts unmixed.
func TestCountsThatDidNotArrive(t *testing.T) {
	c := NewCounts()
	c.Add([]byte("a"))
	c.Diff(nil)
	put(t, c, mpack.AppendMapHeader(nil, 0))
	if got := c.Of([]byte("a")); got != 1 {
		t.Errorf("count %d, want 1", got)
	}
	if got, want := string(c.Diff(nil)), "\x81\xa1a\x01"; got != want {
		t.Errorf("diff %x, want %x", got, want)
	}
}

func TestCountsWrapAround(t *testing.T) {
	c := NewCounts()
	c.Add([]byte("a"))
	b := mpack.AppendMapHeader(nil, 1)
	b = mpack.AppendRaw(b, "a")
	b = mpack.AppendUint(b, math.MaxUint64)
	put(t, c, b)
	if got := c.Of([]byte("a")); got != 0 {
		t.Errorf("count %d, want 0", got)
	}
}

func TestCountsDropAndReset(t *testing.T) {
	c := NewCounts()
	c.Add([]byte("b"))
	c.Add([]byte("b"))
	c.Enter([]byte("a"))
	if got := c.IDs(); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("labels %q", got)
	}
	c.Drop([]byte("b"))
	c.Drop([]byte("c")) // is not there
	if c.Of([]byte("b")) != 1 || c.Find([]byte("c")) >= 0 {
		t.Errorf("counts %q", c.AppendAll(nil))
	}
	c.Reset()
	if got := string(c.AppendAll(nil)); got != "\x82\xa1a\x00\xa1b\x00" {
		t.Errorf("after Reset %q", got)
	}
	c.Add([]byte("b"))
	c.Drop([]byte("b"))
	if got := c.IDs(); !slices.Equal(got, []string{"a"}) {
		t.Errorf("after the last drop the labels are %q", got)
	}
}

func FuzzCounts(f *testing.F) {
	c := NewCounts()
	c.Add([]byte("a"))
	f.Add(c.Pack(nil))
	f.Add(c.Diff(nil))
	f.Add([]byte{0xdf, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, packed []byte) {
		c := NewCounts()
		r := mpack.NewReader(packed)
		if commit, err := c.Unpack(&r, engine.FromFile); err == nil {
			commit()
			c.Pack(nil)
		}
		before := c.Pack(nil)
		r = mpack.NewReader(packed)
		if _, err := c.Put(&r); err != nil && !bytes.Equal(c.Pack(nil), before) {
			t.Error("a result that is not valid has changed the counts")
		}
		c.AppendAll(nil)
	})
}
