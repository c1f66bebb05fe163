package linear

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/rows"
)

// The sample from which large counts grow does not depend on the random factor of a process's hash tables.
func TestLargeCountsAreDeterministic(t *testing.T) {
	defer func(spread uint64) { rows.Spread = spread }(rows.Spread)
	const examples = 10000
	var first []float32
	for run, spread := range []uint64{0x2545f4914f6cdd1d, 0xd1342543de82ef95} {
		rows.Spread = spread
		m := New(1, false)
		id := m.Add(1, "key", "$", nil)
		m.tables[0].rows[id][countAt] = exactCount
		for i := range examples {
			m.begin(0, &Vector{IDs: []uint32{id}}, float64(exactCount+i))
			if run == 0 {
				first = append(first, m.Count(id))
			} else if m.Count(id) != first[i] {
				t.Fatalf("after %d examples, the count is %v, but it was %v", i+1, m.Count(id), first[i])
			}
		}
		if added := m.Count(id) - exactCount; added < 0.8*examples || added > 1.2*examples {
			t.Errorf("%d examples have added %v", examples, added)
		}
	}
}
