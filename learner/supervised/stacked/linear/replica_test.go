package linear

import (
	"math/rand/v2"
	"testing"
)

// A replica never has a wrong number, in whatever order its updates arrive, and one round trip completes it.
func TestReplica(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	m := New(1, false)
	var replica Replica
	var updates [3]Update
	for step := range 2000 {
		switch u := &updates[r.IntN(len(updates))]; r.IntN(20) {
		case 0:
			m.Evict(0, nil) // which removes the unused features
		case 1, 2, 3, 4:
			m.Fill(u)
		case 5, 6, 7, 8:
			replica.Apply(u)
		case 9:
			m.Fill(u)
			replica.Apply(u)
			if replica.Index().Len() != m.Index().Len() {
				t.Fatalf("step %d: the replica has %d of %d features", step, replica.Index().Len(), m.Index().Len())
			}
		default:
			id := m.Add(r.Uint64(), "key", "$", nil)
			m.tables[0].rows[id][weightAt] = float32(r.IntN(2))
		}

		if replica.Index().Numbering() != m.Index().Numbering() {
			continue
		}
		for _, hash := range replica.index.hashes {
			if got, want := replica.Index().Find(hash), m.Index().Find(hash); got != want {
				t.Fatalf("step %d: the replica has the number %d instead of %d", step, got, want)
			}
		}
	}
}
