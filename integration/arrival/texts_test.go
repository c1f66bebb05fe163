package arrival

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// tickets returns shuffled requests with ten labels. more adds other values to each.
func tickets(n int, seed uint64, more func(r *rand.Rand, d *datum.Datum)) (rows []row) {
	r, other := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
	for range n {
		label := r.IntN(10)
		d := request(r, label)
		more(other, &d)
		rows = append(rows, example(label, &d))
	}
	return rows
}

func nothing(*rand.Rand, *datum.Datum) {}

func TestTimeDoesNotDrownWords(t *testing.T) {
	begin(t)
	noise := func(r *rand.Rand, d *datum.Datum) {
		d.AddString("opened", time.Date(2024, 1, 1, 0, r.IntN(500000), 0, 0, time.UTC).Format(time.RFC3339))
		d.AddNum("amount", math.Exp(4+r.NormFloat64()))
	}

	alone, beside := start(t, classifier, recommended, 1), start(t, classifier, recommended, 1)
	alone.train(callRows, tickets(150, 1, nothing))
	beside.train(callRows, tickets(150, 1, noise))
	beside.expect("with a time and an amount", tickets(500, 2, noise), alone.measure(tickets(500, 2, nothing))+0.05)
}

func TestVectorBesideTextKeepsItsPace(t *testing.T) {
	begin(t)
	errorWith := func(amounts bool) float64 {
		r := rand.New(rand.NewPCG(1, 2))
		taught, test := course(r, clouds("v[%d]", 256, 4), 10, 20)
		for _, rows := range [][]row{taught, test} {
			for i := range rows {
				var d datum.Datum
				if err := d.Decode(new(mpack.NewReader(rows[i].encoded))); err != nil {
					t.Fatal(err)
				}
				d.Strings = request(r, 0).Strings // the same for all labels
				if amount := r.Float64(); amounts {
					d.AddNum("amount", amount)
				}
				rows[i].encoded = d.Append(nil)
			}
		}

		s := start(t, classifier, linear, 1)
		s.train(callRows, shuffled(rand.New(rand.NewPCG(3, 4)), taught))
		return s.measure(test)
	}

	plain, beside := errorWith(false), errorWith(true)
	if beside > plain+0.05 {
		t.Errorf("the error is %.3g with an amount, and %.3g without", beside, plain)
	}
}

// The text "true" is a number, and models with numbers have a larger constant.
func TestStrayNumberChangesNoOtherAnswers(t *testing.T) {
	begin(t)
	var word datum.Datum
	word.AddString("text", "true")
	stray := []row{example(0, &word)}
	rows, test := tickets(300, 1, nothing), tickets(100, 2, nothing)

	plain := start(t, classifier, recommended, 1)
	plain.train(1, rows)
	for _, at := range []int{0, 150, 300} {
		s := start(t, classifier, recommended, 1)
		s.train(1, slices.Concat(rows[:at], stray, rows[at:]))

		difference := 0.0
		for _, x := range test {
			difference += math.Abs(s.probability(x)-plain.probability(x)) / float64(len(test))
		}
		s.expectError(fmt.Sprint("the probabilities with the stray as row ", at), difference, 0.01)
	}
}
