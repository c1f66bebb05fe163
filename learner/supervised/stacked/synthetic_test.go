package stacked

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// classifierOf returns a linear model that has learned n data, with two labels in turn.
func classifierOf(t *testing.T, n int, fill func(i int, d *datum.Datum)) *Model {
	l := newLearner(t, Options{Linear: true})
	for i := range n {
		var d datum.Datum
		fill(i, &d)
		l.learn(&d, i%2)
	}
	return l.Model
}

func TestSyntheticDataResembleLearnedOnes(t *testing.T) {
	m := classifierOf(t, 100, func(i int, d *datum.Datum) {
		d.AddNum("x", float64(i))
		d.AddNum("twice", float64(2*i))
		d.AddString("price in $", []string{"low", "high"}[i%2])
	})

	data := m.ensemble.synthesize(64, 1)
	if len(data) != 64 {
		t.Fatalf("there are %d data, want 64", len(data))
	}
	for _, encoded := range data {
		var d datum.Datum
		if err := d.Decode(new(mpack.NewReader(encoded))); err != nil {
			t.Fatal(err)
		}

		numbers := map[string]float64{}
		for _, n := range d.Nums {
			numbers[string(n.Key)] = n.Value
		}
		if len(numbers) != 2 || numbers["twice"] != 2*numbers["x"] {
			t.Errorf("the numbers %v are not from one row", numbers)
		}
		if got := fmt.Sprintf("%s", d.Strings); got != "[{price in $  low}]" && got != "[{price in $  high}]" {
			t.Errorf("the strings are %s, want one category", got)
		}
	}
}

func TestSyntheticDataAreBounded(t *testing.T) {
	const words = 5000
	m := classifierOf(t, 4, func(i int, d *datum.Datum) {
		var text strings.Builder
		for word := range words {
			fmt.Fprint(&text, " w", word+i*words)
		}
		d.AddString("text", text.String())
	})

	if n := len(m.ensemble.synthesize(1024, 1)); n == 0 || n*words > mostSyntheticValues {
		t.Errorf("there are %d data with %d words each", n, words)
	}
}

// If synthetic rows cannot be kept, the reservoir still lacks rows after each attempt.
func TestRestockingStaysWithinTheBudget(t *testing.T) {
	m := classifierOf(t, 4, func(i int, d *datum.Datum) { d.AddNum("x", float64(i)) })
	for seed := range uint64(100) {
		m.rehearsal.restock(&m.ensemble, seed)
		m.rehearsal.reservoir = reservoir{}
	}
	if m.rehearsal.refitted == 0 || m.rehearsal.refitted > refitBudget+2*restockRows {
		t.Errorf("%v rows were made, want about the budget of %d", m.rehearsal.refitted, refitBudget)
	}
}
