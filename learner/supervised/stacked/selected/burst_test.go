package selected

import (
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A stream returns its rows.
type stream func(r *rand.Rand, i int) Row

func class(second bool) int {
	if second {
		return 1
	}
	return 0
}

func independent(share float64, prompt bool) stream {
	return func(r *rand.Rand, _ int) Row { return Row{class(r.Float64() < share), prompt, !prompt, r.Float64(), 0} }
}

func nightly(r *rand.Rand, i int) Row { return Row{class(i%1000 >= 900), true, false, r.Float64(), 0} }
func sensor(_ *rand.Rand, i int) Row {
	return Row{class(i%1000 >= 900), true, false, math.Sin(float64(i) / 100), 0}
}
func sessions(r *rand.Rand, i int) Row {
	return Row{i / 12 % 5, true, false, r.Float64(), 0}
}
func longNights(r *rand.Rand, i int) Row  { return Row{i / 200 % 2, true, false, r.Float64(), 0} }
func manyClasses(r *rand.Rand, _ int) Row { return Row{Class: r.IntN(300), Bulk: true} }

func TestBursts(t *testing.T) {
	for name, c := range map[string]struct {
		before, then stream
		rows         int
		least, most  int // of them in bursts. By chance, a short one begins at most every e⁸ rows
	}{
		"no change":            {independent(0.06, false), independent(0.06, false), 20000, 0, 100},
		"many classes":         {manyClasses, manyClasses, 5000, 0, 10},
		"a run in a batch":     {independent(0.06, false), independent(1, false), 100, 90, 100},
		"a run, one by one":    {independent(0.06, false), independent(1, true), 100, 85, 100},
		"a very long run":      {independent(0.06, false), independent(1, false), 5000, 4990, 5000},
		"mostly one class":     {independent(0.06, false), independent(0.8, false), 1000, 980, 1000},
		"a lasting change":     {independent(0.06, true), independent(0.8, true), 5000, 600, 1000},
		"nights are no habit":  {nightly, nightly, 1000, 850, 1000},
		"short runs are one":   {sessions, sessions, 5000, 0, 0},
		"long runs never are":  {longNights, longNights, 2000, 1800, 2000},
		"a batch has no habit": {sessions, independent(1, false), 100, 80, 100},
		"measurements":         {sensor, sensor, 5000, 0, 0},
	} {
		var d Detector
		r, bursts := rand.New(rand.NewPCG(1, 1)), 0
		for i := range 10000 {
			d.Add(c.before(r, i))
		}
		for i := range c.rows {
			if d.Add(c.then(r, i)) == Burst {
				bursts++
			}
		}
		if bursts < c.least || bursts > c.most {
			t.Errorf("%s: %d of %d rows are in bursts, want %d to %d", name, bursts, c.rows, c.least, c.most)
		}
		if read := Read(mpack.Decode(new(mpack.NewReader(d.Append(nil))))); !reflect.DeepEqual(read, d) {
			t.Errorf("%s: the detector differs after it was read", name)
		}
	}
}

func TestNewClasses(t *testing.T) {
	// counted returns the number of rows in bursts, among 1,000 with some classes. A series has smooth positions.
	counted := func(class func(r *rand.Rand, i int) int, series bool) (bursts int) {
		var d Detector
		r, counts := rand.New(rand.NewPCG(1, 1)), map[int]float64{}
		var arrived []int // a model numbers its labels in this order
		for i := range 1000 {
			label := class(r, i)
			if !slices.Contains(arrived, label) {
				arrived = append(arrived, label)
			}
			row := Row{Class: slices.Index(arrived, label), Prompt: series, Position: float64(i)}
			counts[row.Class]++
			row.Count = counts[row.Class]
			if d.Add(row) == Burst {
				bursts++
			}
		}
		return bursts
	}

	for name, c := range map[string]struct {
		class       func(r *rand.Rand, i int) int
		series      bool
		least, most int
	}{
		"shuffled":            {func(r *rand.Rand, _ int) int { return r.IntN(50) }, false, 0, 20},
		"rare ones":           {func(r *rand.Rand, _ int) int { return max(r.IntN(100)-90, 0) }, false, 0, 10},
		"one after another":   {func(_ *rand.Rand, i int) int { return i / 4 }, false, 740, 1000},
		"in smooth steps":     {func(_ *rand.Rand, i int) int { return i / 4 }, true, 740, 760},
		"five at a time":      {func(r *rand.Rand, i int) int { return i/25*5 + r.IntN(5) }, false, 900, 1000},
		"a series that turns": {func(_ *rand.Rand, i int) int { return i / 10 % 20 }, true, 170, 190},
	} {
		if bursts := counted(c.class, c.series); bursts < c.least || bursts > c.most {
			t.Errorf("%s: %d rows are in bursts, want %d to %d", name, bursts, c.least, c.most)
		}
	}
}

// A few rows of a rare class are strong evidence, but the rows around them balance them.
func TestRareClassNeedsALongerRun(t *testing.T) {
	var d Detector
	d.Start([]float64{5000, 5000, 20})
	for i := range 20 {
		inBurst := d.Add(Row{Class: 2, Count: float64(21 + i)}) == Burst
		if i < 8 && inBurst || i > 12 && !inBurst {
			t.Errorf("row %d: in a burst: %v", i, inBurst)
		}
	}
}

func TestDeletedClassCausesNoBurst(t *testing.T) {
	var d Detector
	d.Start([]float64{500, 500, 9000})
	d.Delete(2)
	r := rand.New(rand.NewPCG(1, 1))
	for i := range 200 {
		if d.Add(independent(0.5, false)(r, i)) == Burst {
			t.Fatalf("row %d is in a burst", i)
		}
	}
}
