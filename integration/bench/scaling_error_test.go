package bench

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// This file measures how much sooner several servers reach the error of one. They need more rows for that, so the
// rate of rows overstates their advantage. Times are CPU times, as in scaling_test.go.

// labeledDatum is an encoded datum with its label.
type labeledDatum struct {
	label string
	datum []byte
}

// dataSet is a data set, with the number of rows that the standalone server learns.
type dataSet struct {
	learned, tested []labeledDatum
	alone           int
}

// clickSet returns generated clicks.
func clickSet(*testing.B) dataSet {
	const alone, most, tested = 500_000, 2_100_000, 20_000
	random := rand.New(rand.NewPCG(1, 2))
	rows := make([]labeledDatum, tested+most)
	for i := range rows {
		rows[i].label, rows[i].datum = nextClick(random)
	}
	return dataSet{rows[tested:], rows[:tested], alone}
}

// newsSet returns all texts of 20 Newsgroups, in a random order.
func newsSet(b *testing.B) dataSet {
	const alone, tested = 8000, 3000
	var rows []labeledDatum
	for _, list := range []string{"train.dat", "test.dat"} {
		for label, text := range harness.Documents(b, harness.NewsFiles(b), list, math.MaxInt) {
			rows = append(rows, labeledDatum{label, harness.StrDatum("text", string(text))})
		}
	}

	rand.New(rand.NewPCG(1, 2)).Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	return dataSet{rows[tested:], rows[:tested], alone}
}

// Fully loaded servers reach the log loss of a standalone one in less CPU time of the busiest.
func BenchmarkGoalScalingAtEqualError(b *testing.B) {
	for _, s := range []struct {
		name string
		load func(*testing.B) dataSet
	}{{"clicks", clickSet}, {"texts", newsSet}} {
		b.Run(s.name, func(b *testing.B) {
			set := s.load(b)
			for _, n := range []int{2, 4, 8} {
				b.Run(fmt.Sprint(n), func(b *testing.B) { reportEqualError(b, s.name, set, n) })
			}
		})
	}
}

// reportEqualError prints the median of three races between one server and n.
func reportEqualError(b *testing.B, name string, set dataSet, n int) {
	const config = `{"edition":3,"method":"adaptive"}`
	type race struct{ alone, together progress }
	speedUp := func(r race) float64 { return r.alone.seconds / r.together.seconds }

	races := make([]race, 3)
	for i := range races {
		// The sub-benchmarks end their servers before the next ones start.
		finished := b.Run("race", func(b *testing.B) {
			alone := newTeam(startAlone(b, config)).learn(set.learned[:set.alone], set.tested)
			races[i] = race{alone, newTeam(startLearners(b, config, n)...).reach(set, alone.loss)}
		})
		if !finished {
			return
		}
	}

	slices.SortFunc(races, func(x, y race) int { return cmp.Compare(speedUp(x), speedUp(y)) })
	median := races[len(races)/2]
	what := fmt.Sprintf("speed-up of %d servers at a log loss of %.4f on %s (%v; alone %v)", n, median.alone.loss, name, median.together, median.alone)
	goal.Figure(what, speedUp(median))
}

// progress is what servers have spent, and the log loss that they have reached.
type progress struct {
	rows    float64 // of all servers
	seconds float64 // of CPU time, of the busiest server
	loss    float64
}

func (p progress) String() string { return fmt.Sprintf("%.0f rows in %.2f s", p.rows, p.seconds) }

// interpolate estimates the progress at a loss between those of before and after. A learning curve is about straight
// in the logarithm of the effort.
func interpolate(before, after progress, loss float64) progress {
	share := (before.loss - loss) / (before.loss - after.loss)
	between := func(x, y float64) float64 { return x * math.Pow(y/x, share) }
	return progress{between(before.rows, after.rows), between(before.seconds, after.seconds), loss}
}

// team is the servers of one model, with what they have spent on learning and MIX.
type team struct {
	servers []learner
	used    []time.Duration // by server
	rows    int
}

func newTeam(servers ...learner) *team {
	return &team{servers: servers, used: make([]time.Duration, len(servers))}
}

// reach learns until the log loss has fallen to loss. The servers mix whenever their rows have doubled. The default
// schedule depends on the clock, which means nothing while they share a machine.
func (t *team) reach(set dataSet, loss float64) progress {
	const firstRows = 64 // of each server, after which the default schedule also mixes
	before := t.learn(set.learned[:firstRows*len(t.servers)], set.tested)
	for t.rows < len(set.learned) {
		end := min(2*t.rows, len(set.learned))
		after := t.learn(set.learned[t.rows:end], set.tested)
		if after.loss <= loss {
			return interpolate(before, after, loss)
		}
		before = after
	}

	t.servers[0].b.Fatalf("after all %d rows, the log loss is %.4f, want %.4f", t.rows, before.loss, loss)
	return before
}

// learn gives each server an equal share of rows, mixes, and measures the log loss for tested.
func (t *team) learn(rows, tested []labeledDatum) progress {
	var began []time.Duration
	for _, s := range t.servers {
		began = append(began, familyTime(s.b, s.pid))
	}

	n := len(t.servers)
	for i, s := range t.servers {
		s.train(rows[i*len(rows)/n : (i+1)*len(rows)/n])
	}
	if n > 1 {
		t.servers[0].mix()
	}
	time.Sleep(200 * time.Millisecond) // for what is left to do, such as collecting garbage

	t.rows += len(rows)
	for i, s := range t.servers {
		t.used[i] += familyTime(s.b, s.pid) - began[i]
	}
	return progress{float64(t.rows), slices.Max(t.used).Seconds(), t.servers[n-1].logLoss(tested)}
}

func (l learner) train(rows []labeledDatum) {
	for part := range slices.Chunk(rows, perCall) {
		var examples [][]byte
		for _, row := range part {
			examples = append(examples, harness.Example(row.label, row.datum))
		}
		l.call("train", examples...)
	}
}

// logLoss returns the mean log loss for rows. Probabilities count as at least 0.001.
func (l learner) logLoss(rows []labeledDatum) float64 {
	sum := 0.0
	for part := range slices.Chunk(rows, perCall) {
		var data [][]byte
		for _, row := range part {
			data = append(data, row.datum)
		}

		var answers [][]goclient.LabelScore
		if err := msgpack.Unmarshal(l.call("classify", data...), &answers); err != nil {
			l.b.Fatal(err)
		}
		for i, scores := range answers {
			sum -= math.Log(max(probabilityOf(part[i].label, scores), 0.001))
		}
	}
	return sum / float64(len(rows))
}

// probabilityOf returns the softmax of a label's score.
func probabilityOf(label string, scores []goclient.LabelScore) float64 {
	own, total := 0.0, 0.0
	for _, s := range scores {
		total += math.Exp(s.Score)
		if s.Label == label {
			own = math.Exp(s.Score)
		}
	}
	return own / total
}
