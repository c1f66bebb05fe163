package bench

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// This file measures how much sooner several servers reach the error of one. They need more rows for that, so the
// rate of rows overstates their advantage. Times are CPU times, as in scaling_test.go.

// labeledDatum is an encoded datum with its label.
type labeledDatum struct {
	label string
	datum []byte
}

// longJob is the CPU time for which the standalone server learns. A job that one server ends sooner needs no cluster.
var longJob = flag.Duration("job", time.Minute, "the CPU time of one server in BenchmarkGoalScalingAtEqualError")

// Fully loaded servers reach the log loss of a standalone one in less CPU time of the busiest.
func BenchmarkGoalScalingAtEqualError(b *testing.B) {
	const config = `{"edition":3,"method":"adaptive"}`
	for _, s := range sources {
		b.Run(s.name, func(b *testing.B) {
			var alone progress
			// The sub-benchmarks end their servers before the next ones start.
			b.Run("1", func(b *testing.B) { alone = newTeam(s, startAlone(b, config)).learnFor(*longJob) })
			if alone.rows == 0 {
				b.Skip("the pattern must select the standalone server, too, as in ScalingAtEqualError/clicks/'^(1|8)$'")
			}
			for _, n := range []int{2, 4, 8} {
				b.Run(fmt.Sprint(n), func(b *testing.B) {
					together := newTeam(s, startLearners(b, config, n)...).reach(alone)
					what := fmt.Sprintf("speed-up of %d servers at a log loss of %.4f on %s (%v; alone %v)", n, alone.loss, s.name, together, alone)
					goal.Report(what, alone.busiest/together.busiest)
				})
			}
		})
	}
}

// progress is what servers have spent, and the log loss that they have reached.
type progress struct {
	rows          float64 // of all servers
	busiest, mean float64 // seconds of CPU time
	loss          float64
}

func (p progress) String() string {
	return fmt.Sprintf("%.0f rows in %.1f s, %.1f s on average", p.rows, p.busiest, p.mean)
}

// interpolate estimates the progress at a loss between those of before and after. A learning curve is about straight
// in the logarithm of the effort.
func interpolate(before, after progress, loss float64) progress {
	share := (before.loss - loss) / (before.loss - after.loss)
	between := func(x, y float64) float64 { return x * math.Pow(y/x, share) }
	return progress{between(before.rows, after.rows), between(before.busiest, after.busiest), between(before.mean, after.mean), loss}
}

// team is the servers of one model, with their source of rows.
type team struct {
	source
	servers []learner
	random  *rand.Rand
	tested  []labeledDatum
	rows    int

	began []time.Duration // the CPU time of each server before its first row
}

func newTeam(s source, servers ...learner) *team {
	const tested = 20_000
	t := &team{source: s, servers: servers, random: rand.New(rand.NewPCG(1, 2))}
	for range tested {
		label, datum := s.next(t.random)
		t.tested = append(t.tested, labeledDatum{label, datum})
	}
	for _, server := range servers {
		t.began = append(t.began, familyTime(server.b, server.pid))
	}
	return t
}

// used returns the CPU seconds of each server.
func (t *team) used() (seconds []float64) {
	for i, s := range t.servers {
		seconds = append(seconds, (familyTime(s.b, s.pid) - t.began[i]).Seconds())
	}
	return seconds
}

// train gives each server some calls with new rows.
func (t *team) train(calls int) {
	examples := make([][]byte, perCall)
	for range calls {
		for _, s := range t.servers {
			for i := range examples {
				examples[i] = harness.Example(t.next(t.random))
			}
			s.call("train", examples...)
			t.rows += perCall
		}
	}
}

// measure returns the present progress. The time for that does not count.
func (t *team) measure() progress {
	used, last := t.used(), len(t.servers)-1
	p := progress{rows: float64(t.rows), busiest: slices.Max(used)}
	for _, seconds := range used {
		p.mean += seconds / float64(len(used))
	}

	p.loss = t.servers[last].logLoss(t.tested)
	t.began[last] += time.Duration((t.used()[last] - used[last]) * float64(time.Second))
	return p
}

// learnFor trains a single server until it has used some CPU time.
func (t *team) learnFor(job time.Duration) progress {
	for t.used()[0] < job.Seconds() && !t.servers[0].b.Failed() {
		t.train(100)
	}
	return t.measure()
}

// reach learns until the log loss has fallen to that of a standalone server.
//
// The servers mix as the default schedule would if each had a core of its own: once a second, or whenever their rows have
// grown by a quarter, but so that rounds take at most a fifth of the time. One server keeps the lock and leads all rounds,
// until it passes that on after a minute.
func (t *team) reach(alone progress) progress {
	const mostRows, firstMeasured = 4, 0.1 // as multiples of those of the standalone server
	secondsPerCall := alone.busiest / alone.rows * perCall

	var before progress
	for round := 0.0; float64(t.rows) < mostRows*alone.rows; {
		quarter := float64(t.rows/perCall/len(t.servers)) / 4 * secondsPerCall
		t.train(1 + int(max(min(quarter, 1), 4*round)/secondsPerCall))

		trained := t.used()
		leader := int(slices.Max(trained)/time.Minute.Seconds()) % len(t.servers)
		t.servers[leader].mix()
		round = t.used()[leader] - trained[leader]
		if float64(t.rows) < firstMeasured*alone.rows {
			continue
		}

		after := t.measure()
		switch {
		case after.loss > alone.loss:
			before = after
		case before.rows == 0:
			return after
		default:
			return interpolate(before, after, alone.loss)
		}
	}

	t.servers[0].b.Fatalf("after %v, the log loss is %.4f, want %.4f (alone %v)", before, before.loss, alone.loss, alone)
	return before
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
