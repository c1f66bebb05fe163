package arrival

import (
	"bytes"
	"encoding/csv"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

var sweep = flag.Bool("sweep", false, "run all cases of TestLabelByLabel")

// A subject returns a source of rows with a label.
type subject func(r *rand.Rand, label int) func(*rand.Rand) row

func example(label int, d *datum.Datum) row {
	return row{label: fmt.Sprint("label", label), encoded: d.Append(nil)}
}

// request returns a text with frequent words, and with some of its label, which shares them with the neighboring labels.
func request(r *rand.Rand, label int) (d datum.Datum) {
	text := ""
	for range 3 {
		text += fmt.Sprintf(" often%d rarely%d own%d", int(2*r.ExpFloat64()), r.IntN(300), 8*label+int(4*r.ExpFloat64()))
	}
	d.AddString("text", text)
	return d
}

func requests(_ *rand.Rand, label int) func(*rand.Rand) row {
	return func(r *rand.Rand) row { return example(label, new(request(r, label))) }
}

// clouds returns the subject of points around a random center. key is a format for the number of a coordinate.
func clouds(key string, size int, spread float64) subject {
	return func(r *rand.Rand, label int) func(*rand.Rand) row {
		center := make([]float64, size)
		for i := range center {
			center[i] = 0.5 + r.NormFloat64()
		}
		return func(r *rand.Rand) row {
			var d datum.Datum
			for i, x := range center {
				d.AddNum(fmt.Sprintf(key, i), x+spread*r.NormFloat64())
			}
			return example(label, &d)
		}
	}
}

var subjects = map[string]subject{"texts": requests, "numbers": clouds("x%d", 6, 0.45)}

// course returns some examples of each label, one label after another, and test rows in the same order.
func course(r *rand.Rand, of subject, labels, examples int) (taught, test []row) {
	for label := range labels {
		source := of(r, label)
		taught = append(taught, generate(r, examples, source)...)
		test = append(test, generate(r, max(200/labels, 5), source)...)
	}
	return taught, test
}

func shuffled(r *rand.Rand, rows []row) []row {
	rows = slices.Clone(rows)
	r.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	return rows
}

// teaching is a way to send the rows of a course.
type teaching struct {
	name    string
	servers int
	send    func(s *servers, rows []row)
}

func inCallsOf(size int) teaching {
	return teaching{fmt.Sprint("calls of ", size), 1, func(s *servers, rows []row) { s.train(size, rows) }}
}

// compareWithShuffled reports the ways of teaching that lose more than some points against shuffled rows, on the
// average of some courses.
func compareWithShuffled(t *testing.T, points float64, courses int, next func(*rand.Rand) (taught, test []row), ways ...teaching) {
	r := begin(t)
	lost := make([]float64, len(ways))
	for range courses {
		taught, test := next(r)
		errorAfter := func(way teaching, rows []row) float64 {
			s := start(t, classifier, recommended, way.servers)
			way.send(s, rows)
			return s.measure(test)
		}

		mixed := shuffled(r, taught)
		alone := errorAfter(inCallsOf(callRows), mixed)
		for i, way := range ways {
			baseline := alone
			if way.servers > 1 { // they lose something in any order
				baseline = errorAfter(way, mixed)
			}
			lost[i] += 100 * (errorAfter(way, taught) - baseline) / float64(courses)
		}
	}

	for i, way := range ways {
		t.Logf("%s: %.1f points", way.name, lost[i])
		if lost[i] > points {
			t.Errorf("%s: %.1f points are lost, want at most %v", way.name, lost[i], points)
		}
	}
}

func TestLabelByLabel(t *testing.T) {
	t.Parallel()
	type size struct{ labels, examples int }
	sizes := need.Sample([]size{{5, 10}}, []size{{3, 35}, {5, 10}, {10, 3}, {50, 5}})
	if *sweep {
		sizes = nil
		for _, labels := range []int{2, 3, 5, 10, 20, 50} {
			for _, examples := range []int{1, 2, 3, 5, 10, 35, 100, 500} {
				if labels*examples <= 2000 {
					sizes = append(sizes, size{labels, examples})
				}
			}
		}
	}

	for name, of := range subjects {
		for _, n := range sizes {
			t.Run(fmt.Sprintf("%s/%dx%d", name, n.labels, n.examples), func(t *testing.T) {
				courses := max(400/(n.labels*n.examples), 3)
				next := func(r *rand.Rand) (taught, test []row) { return course(r, of, n.labels, n.examples) }
				compareWithShuffled(t, 5, courses, next, inCallsOf(1), inCallsOf(n.examples), inCallsOf(25), inCallsOf(callRows))
			})
		}
	}
}

// Averaged weights would hardly know the last labels.
func TestLastLabelsAreLearned(t *testing.T) {
	need.CI(t)
	begin(t)
	const labels, examples = 40, 25
	for config, limit := range map[string]float64{recommended: 0.2, linear: 0.4} {
		taught, _ := course(rand.New(rand.NewPCG(1, 2)), subjects["numbers"], labels, examples)
		s := start(t, classifier, config, 1)
		s.train(examples, taught)
		s.expect(config, taught[len(taught)-3*examples:], limit)
	}
}

func TestIrisSpeciesBySpecies(t *testing.T) {
	text, err := os.ReadFile("../../docs/iris.csv")
	if err != nil {
		t.Fatal(err)
	}
	table, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}

	var flowers []row
	for _, fields := range table[1:] {
		var d datum.Datum
		for i, field := range fields[:4] {
			x, _ := strconv.ParseFloat(field, 64)
			d.AddNum(table[0][i], x)
		}
		flowers = append(flowers, row{label: fields[4], encoded: d.Append(nil)})
	}

	compareWithShuffled(t, 5, 5, func(r *rand.Rand) (taught, test []row) {
		for species := range slices.Chunk(flowers, 50) {
			species = shuffled(r, species)
			taught = append(taught, species[:35]...)
			test = append(test, species[35:]...)
		}
		return taught, test
	}, inCallsOf(1), inCallsOf(35))
}

// These servers have kept none of the rows of the earlier labels, or only some.
func TestLabelByLabelWithoutEarlierRows(t *testing.T) {
	need.Extra(t)
	t.Parallel()
	const labels, examples = 6, 15
	inTurns := func(size int, between func(*servers)) func(*servers, []row) {
		return func(s *servers, rows []row) {
			for part := range slices.Chunk(rows, size) {
				s.train(size, part)
				between(s)
			}
		}
	}

	for name, of := range subjects {
		t.Run(name, func(t *testing.T) {
			compareWithShuffled(t, 10, 4, func(r *rand.Rand) (taught, test []row) { return course(r, of, labels, examples) },
				teaching{"a load after each label", 1, inTurns(examples, (*servers).reload)},
				teaching{"a load within a label", 1, inTurns(labels*examples/2+5, (*servers).reload)},
				teaching{"three servers that mix after each label", 3, inTurns(examples, func(s *servers) { s.Mix() })},
				teaching{"three servers with single calls", 3, inCallsOf(1).send},
			)
		})
	}
}

func TestEachServerGetsOneLabel(t *testing.T) {
	const labels, examples = 3, 35
	compareWithShuffled(t, 5, 4, func(r *rand.Rand) (taught, test []row) { return course(r, requests, labels, examples) },
		teaching{"one call for each server", labels, inCallsOf(examples).send})
}

func TestAddedLabelDoesNotTakeOver(t *testing.T) {
	r := begin(t)
	for _, c := range []struct {
		name   string
		of     subject
		labels int // with the added one
		loaded bool
		limit  float64 // of the error that the other labels gain
	}{
		{"texts, served", requests, 3, false, 0.05}, // neighboring labels share words
		{"texts, loaded", requests, 3, true, 0.08},
		{"many texts, loaded", requests, 20, true, 0.03},
		{"numbers, served", subjects["numbers"], 3, false, 0.03},
		{"numbers, loaded", subjects["numbers"], 3, true, 0.03},
		{"vectors, served", clouds("v[%d]", 64, 1.5), 6, false, 0.03},
		{"vectors, loaded", clouds("v[%d]", 64, 1.5), 6, true, 0.06},
	} {
		const examples = 80
		taught, test := course(r, c.of, c.labels, examples)
		old, oldTests := len(taught)-examples, len(test)-len(test)/c.labels
		s := start(t, classifier, recommended, 1)
		s.train(callRows, shuffled(r, taught[:old]))
		before := s.measure(test[:oldTests])
		if c.loaded {
			s.reload()
		}

		s.train(1, taught[old:])
		s.expect(c.name+", the other labels", test[:oldTests], before+c.limit)
		s.expect(c.name+", the added label", test[oldTests:], 0.21)
	}
}

// Checkpoints fall into lessons with real and with synthetic rows, and replay continues from each to the same bytes.
func TestReplayOfLessonsIsExact(t *testing.T) {
	r := begin(t)
	for name, of := range subjects {
		for _, n := range []int{1, 2} {
			taught, _ := course(r, of, 6, 12)
			s := start(t, classifier, recommended, n)
			s.train(12, taught[:24])
			s.learned(mixRows)
			s.reload()

			for part := range slices.Chunk(taught[24:], 16) {
				s.Checkpoint()
				s.train(4, part)
				s.learned(mixRows / 2)
				live, replayed := s.Engines[0], s.Replay(t, 0)
				if !bytes.Equal(engine.AppendState(live.Pack(nil), live), engine.AppendState(replayed.Pack(nil), replayed)) {
					t.Fatalf("%s, %d servers: the replay differs after %d calls", name, n, s.turn)
				}
			}
		}
	}
}
