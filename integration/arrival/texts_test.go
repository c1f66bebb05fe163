package arrival

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/datum"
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
