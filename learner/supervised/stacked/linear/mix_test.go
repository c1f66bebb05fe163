package linear

import (
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// copyOf returns what a peer gets of some models if common is set, and otherwise what a restart restores.
func copyOf(t *testing.T, m *Models, common bool) *Models {
	r := mpack.NewReader(m.Pack(nil))
	d := mpack.Decode(&r)
	other := Unpack(d, 1, m.labels, true, common)
	if d.Err() != nil {
		t.Fatal(d.Err())
	}
	return other
}

// A model was loaded with one label, and has met a second one. Its copies must agree on the rival like the model itself.
func TestCopiesAgreeOnTheRival(t *testing.T) {
	original := New(1, true)
	original.AddLabel(0)
	id := original.Add(1, "key", "$", nil)
	original.tables[0].rows[id] = row{squaresAt: 1, weightAt: -2, countAt: 1}
	original.AddLabel(1)

	all := map[string]*Models{"the original": original, "a peer": copyOf(t, original, true), "a restart": copyOf(t, original, false)}
	for name, m := range all {
		m.AddLabel(2)
		m.Put(m.newDiff(0), []int{0, 2, 1}, false, func() {}) // another server's label comes first

		// Once the servers agree, the order of a result no longer matters.
		m = copyOf(t, m, true)
		m.Put(m.newDiff(0), []int{0, 1, 2}, false, func() {})
		m.Put(m.newDiff(0), []int{0, 2, 1}, false, func() {})

		weights := map[int]float32{}
		m.tables[0].each(id, func(label int, weight, _ float32) { weights[label] = weight })
		if weights[0] != 1 || weights[1] != 0 || weights[2] != -1 {
			t.Errorf("%s has the weights %v", name, weights)
		}
		if m.changes.provisional() {
			t.Errorf("%s still waits for a rival", name)
		}
	}
}
