package shape

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// feed gives n numbers to a tracker, with some feedback, and returns how often it has replaced its sample.
func feed(t *Tracker, r *rand.Rand, rows *float64, n int, o Feedback, number func() float64) (restarts int) {
	before := t.generation
	for range n {
		x, bin := number(), 0
		*rows++
		if t.Cuts() > 0 {
			_, bin = t.Place(x)
		}
		t.Follow(x, Priority(*rows, r.Uint64()), bin, o)
	}
	return int(t.generation - before)
}

func TestRanksAndFences(t *testing.T) {
	var s Tracker
	r, rows := rand.New(rand.NewPCG(1, 1)), 0.0
	feed(&s, r, &rows, 5000, Feedback{}, func() float64 { return []float64{r.NormFloat64() + 37, r.NormFloat64() + 37, -999}[r.IntN(3)] })
	if math.Abs(s.Raw.Mean-37) > 0.2 || math.Abs(s.Raw.Deviation-1) > 0.2 || s.Low < 0 || s.Least < 30 {
		t.Errorf("a frequent code has an influence: %+v from %v", s.Raw, s.Low)
	}
	before := -1.0
	for _, x := range []float64{-1e100, -999, 0, 35, 36, 37, 38, 39, 1e100} {
		rank, _ := s.Place(x)
		if rank < before || rank > 1 || x == 37 && math.Abs(rank-0.5) > 0.06 {
			t.Errorf("the rank of %v is %v, after %v", x, rank, before)
		}
		before = rank
	}
}

func TestRareTargetsAreNoOutliers(t *testing.T) {
	s := Tracker{Targets: true}
	r, rows := rand.New(rand.NewPCG(1, 1)), 0.0
	feed(&s, r, &rows, 5000, Feedback{}, func() float64 { return map[bool]float64{true: 1e4, false: 10 + r.Float64()}[r.IntN(30) == 0] })
	feed(&s, r, &rows, 1, Feedback{}, func() float64 { return 1e30 })
	if s.Most != 1e4 || s.High > 1e10 {
		t.Errorf("the largest target is %v, and the fence %v", s.Most, s.High)
	}
}

func TestConstantColumnVaries(t *testing.T) {
	var s Tracker
	r, rows := rand.New(rand.NewPCG(1, 1)), 0.0
	feed(&s, r, &rows, 50000, Feedback{}, func() float64 { return 0 })
	feed(&s, r, &rows, 1, Feedback{}, func() float64 { return 1 })
	if s.Raw.Score(1) < 5 {
		t.Errorf("the first 1 has the score %v", s.Raw.Score(1))
	}
}

func TestRestarts(t *testing.T) {
	for name, test := range map[string]struct {
		after    func(x, row float64) float64
		loss     float64
		restarts int
	}{
		"no change, but a higher loss":   {func(x, _ float64) float64 { return x }, 0.5, 0},
		"milliseconds":                   {func(x, _ float64) float64 { return 1000 * x }, 0.1, 1},
		"hundredths":                     {func(x, _ float64) float64 { return x / 100 }, 0.1, 1},
		"kilometers with a higher loss":  {func(x, _ float64) float64 { return 1.6 * x }, 0.3, 1},
		"larger numbers, the same loss":  {func(x, _ float64) float64 { return 1.6 * x }, 0.1, 0},
		"a slow trend":                   {func(x, row float64) float64 { return x + (row-10000)/500 }, 0.1, 0},
		"a few levels, such as the year": {func(float64, float64) float64 { return 2025 }, 0.5, 0},
	} {
		var s Tracker
		r, rows := rand.New(rand.NewPCG(1, 1)), 0.0
		usual := func() float64 { return 20 + 5*r.NormFloat64() }
		restarts := feed(&s, r, &rows, 10000, Feedback{Loss: 0.1}, usual)
		restarts += feed(&s, r, &rows, 5000, Feedback{Loss: test.loss, Contradicted: true}, func() float64 { return test.after(usual(), rows) })
		if z := s.Raw.Score(test.after(25, rows)); restarts != test.restarts || restarts > 0 && math.Abs(z-1) > 0.15 {
			t.Errorf("%s: %d restarts, and the score %v for one deviation", name, restarts, z)
		}
	}
}

// Without a contradiction, a shape keeps its earlier numbers. It makes room for a group only if that is predicted badly.
func TestGroupsShareAShape(t *testing.T) {
	for loss, want := range map[float64]float64{0.1: 0.05, 1: 0.5} {
		var s Tracker
		r, rows := rand.New(rand.NewPCG(1, 1)), 0.0
		feed(&s, r, &rows, 20000, Feedback{Loss: 0.1}, func() float64 { return 100 * r.Float64() })
		feed(&s, r, &rows, 800, Feedback{Loss: loss}, func() float64 { return 99 + r.Float64() })
		if rank, _ := s.Place(99); math.Abs(1-rank-want) > 0.06 || s.Least > 1 {
			t.Errorf("with the loss %v, the group has %.2f of the ranks, and the range begins at %v", loss, 1-rank, s.Least)
		}
	}
}

func TestFencesMoveForARareGroup(t *testing.T) {
	for _, s := range []Tracker{{Targets: true}, {}} {
		r, rows := rand.New(rand.NewPCG(1, 1)), 0.0
		usual := func() float64 { return 100 + 10*r.NormFloat64() }
		feed(&s, r, &rows, 10000, Feedback{}, usual)
		feed(&s, r, &rows, 20000, Feedback{}, func() float64 { return usual() * map[bool]float64{true: 100, false: 1}[r.IntN(25) == 0] })
		if s.Most < 10000 {
			t.Errorf("targets: %v; the range ends at %v, and the fence is at %v", s.Targets, s.Most, s.High)
		}
	}
}

// Servers agree after a MIX, also if one has restarted, and their shape has the numbers of all.
func TestMix(t *testing.T) {
	var nodes [3]Tracker
	r, rows := rand.New(rand.NewPCG(1, 1)), 0.0
	mix := func(want float64) {
		var sum Diff
		for i := range nodes {
			diff := nodes[i].Diff()
			encoded := mpack.NewReader(diff.Append(nil))
			sum.Add(ReadDiff(mpack.Decode(&encoded)), false)
		}
		for i := range nodes {
			nodes[i].Put(sum, true)
			if nodes[i].Shape != nodes[0].Shape || math.Abs(nodes[i].Raw.Mean/want-1) > 0.05 {
				t.Fatalf("node %d has %+v, and the first %+v; want the mean %v", i, nodes[i].Raw, nodes[0].Raw, want)
			}
		}
	}
	for i := range nodes {
		feed(&nodes[i], r, &rows, 2000, Feedback{}, func() float64 { return float64(10*i) + r.Float64() })
	}
	mix(10.5)
	feed(&nodes[1], r, &rows, 30000, Feedback{}, func() float64 { return float64(10*r.IntN(3)) + r.Float64() })
	feed(&nodes[1], r, &rows, 1000, Feedback{Loss: 1, Contradicted: true}, func() float64 { return 1000 + r.Float64() })
	mix(1000)

	var loaded Tracker
	encoded := mpack.NewReader(nodes[1].Append(nil, []byte("odd")))
	d := mpack.Decode(&encoded)
	if attached := loaded.Read(d); string(attached) != "odd\x00" || d.Err() != nil || loaded.Shape != nodes[1].Shape || !bytes.Equal(loaded.Append(nil, nil), nodes[1].Append(nil, nil)) {
		t.Errorf("the tracker differs after it was read: %v", d.Err())
	}
}

func TestLogarithm(t *testing.T) {
	for x := 1e-20; x < 1e200; x *= 1.0137 {
		if got := logarithm(x); math.Abs(got-math.Log(x)) > 1e-10 {
			t.Fatalf("the logarithm of %v is %v, want %v", x, got, math.Log(x))
		}
	}
}

// A new level, such as the next year, is no new unit, even if the model does worse from then on.
func TestNewLevelKeepsTheSample(t *testing.T) {
	var s Tracker
	r, rows := rand.New(rand.NewPCG(1, 1)), 0.0
	feed(&s, r, &rows, 3000, Feedback{Loss: 0.1}, func() float64 { return 2020 + float64(r.IntN(2)) })
	if n := feed(&s, r, &rows, 1000, Feedback{Loss: 1}, func() float64 { return 2022 }); n > 0 {
		t.Errorf("the sample was replaced %d times", n)
	}
}
