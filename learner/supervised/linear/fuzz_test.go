package linear

import (
	"runtime"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// used returns how much memory a function allocates.
func used(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// bound returns the maximum memory for n hostile bytes: a fixed amount plus a
// multiple of n.
func bound(n int) uint64 { return 4<<20 + 2000*uint64(n) }

func FuzzUnpack(f *testing.F) {
	table := NewLinear(Options{Shared: true, Variance: true})
	assign(table, "a", "f", 1, 0.5)
	exchange(f, table)
	assign(table, "b", "f", 1, 0.5)
	packed := table.Pack(nil)
	f.Add(packed)
	f.Add(packed[:len(packed)/2])
	f.Add([]byte{0x94, 0x80, 0x93, 0x80, 0x80, 0x00, 0x80, 0x91, 0x00})
	f.Add([]byte{0xdd, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, packed []byte) {
		for _, o := range []Options{{}, {Shared: true, Variance: true}} {
			cost := used(func() {
				table := NewLinear(o)
				r := mpack.NewReader(packed)
				commit, err := table.Unpack(&r, engine.FromFile)
				if err != nil {
					return
				}
				commit()
				again := NewLinear(o)
				unpack(t, again, table.Pack(nil), false)
				if again.Len() != table.Len() || again.Labels() != table.Labels() {
					t.Errorf("%d features and %d labels became %d and %d",
						table.Len(), table.Labels(), again.Len(), again.Labels())
				}
			})
			if cost > bound(len(packed)) {
				t.Errorf("%d bytes allocated %d", len(packed), cost)
			}
		}
	})
}

func FuzzPut(f *testing.F) {
	f.Add(diffOf(1, 0, "f a 1 0.5 0", "g b 1 1 0"))
	f.Add(diffOf(1, 0, "f a 1 0.5 0")[:12])
	f.Add([]byte{0x92, 0x01, 0x92, 0xdd, 0xff, 0xff, 0xff, 0xff})
	compact := NewLinear(Options{Shared: true, Variance: true})
	assign(compact, "a", "f", 1, 0.5)
	assign(compact, "b", "ff", 1, 0.5)
	f.Add(compact.AppendCompact(nil))
	f.Fuzz(func(t *testing.T, mixed []byte) {
		cost := used(func() {
			table := NewLinear(Options{Shared: true, Variance: true})
			assign(table, "a", "f", 1, 0.5)
			table.Diff(nil)
			assign(table, "a", "f", 2, 0.25)
			before := string(table.Pack(nil))
			r := mpack.NewReader(mixed)
			ok, err := table.Put(&r)
			if (err != nil || !ok) && string(table.Pack(nil)) != before {
				t.Error("a refused diff changed the table")
			}
			fold := table.NewFold()
			r = mpack.NewReader(mixed)
			if err := fold.Add(&r); err == nil {
				fold.Append(nil)
				r = mpack.NewReader(fold.(engine.Compact).AppendCompact(nil))
				if _, err := parseDiff(&r); err != nil {
					t.Errorf("the compact format is not valid: %v", err)
				}
			}
		})
		if cost > bound(len(mixed)) {
			t.Errorf("%d bytes allocated %d", len(mixed), cost)
		}
	})
}
