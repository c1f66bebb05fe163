package delay

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// courseOf returns the direction after 5,000 values of one class, and whether any of the later half has refuted it.
func courseOf(value func(row float64) float64) (direction float64, refuted bool) {
	var c Course
	var s Sampler
	var sorted []float64
	rank := func(x float64) float64 {
		below, _ := slices.BinarySearch(sorted, x)
		return float64(below) / float64(len(sorted))
	}

	r := rand.New(rand.NewPCG(1, 0))
	for row := range 5000 {
		x := value(float64(row))
		at, _ := slices.BinarySearch(sorted, x)
		sorted = slices.Insert(sorted, at, x)
		if s.Draws(0, r.Uint64()) {
			c.Add(0, x, rank)
		}
		refuted = refuted || row >= 2500 && c.Refuted()
	}
	return c.Direction(), refuted
}

func TestCourses(t *testing.T) {
	var r *rand.Rand
	for name, c := range map[string]struct {
		value     func(row float64) float64
		direction float64
		refuted   bool
	}{
		"serial number":   {func(row float64) float64 { return row }, 1, false},
		"countdown":       {func(row float64) float64 { return -row }, -1, false},
		"day number":      {func(row float64) float64 { return math.Floor(row / 400) }, 1, false},
		"random delays":   {func(row float64) float64 { return row - 200*r.ExpFloat64() }, 1, false},
		"some are 0":      {func(row float64) float64 { return row * float64(min(r.IntN(30), 1)) }, 1, false},
		"starts again":    {func(row float64) float64 { return math.Mod(row, 4000) }, 1, false},
		"constant":        {func(float64) float64 { return 1 }, 0, false},
		"noise":           {func(float64) float64 { return r.NormFloat64() }, 0, true},
		"a cycle":         {func(row float64) float64 { return math.Mod(row, 1700) - row/100 }, 0, false},
		"seasons":         {func(row float64) float64 { return math.Sin(row / 500) }, 0, true},
		"sorted at first": {func(row float64) float64 { return min(row, 500) * max(r.Float64(), min(500-row, 1)) }, 0, true},
	} {
		r = rand.New(rand.NewPCG(2, 0))
		if direction, refuted := courseOf(c.value); direction != c.direction || refuted != c.refuted {
			t.Errorf("%s: the direction is %v, and refuted is %v", name, direction, refuted)
		}
	}
}

func TestSamplerDrawsFewRowsOfTheLeader(t *testing.T) {
	var s Sampler
	r := rand.New(rand.NewPCG(1, 0))
	draw := func(rows int, share float64) (drawn [2]int) {
		for range rows {
			if class := rare(share)(r, 0); s.Draws(class, r.Uint64()) {
				drawn[class]++
			}
		}
		return drawn
	}
	draw(5000, 0.1)
	if drawn := draw(5000, 0.1); drawn[0] < 100 || drawn[0] > 200 || drawn[1] > 0 {
		t.Errorf("it draws %v of 5,000 rows", drawn)
	}
	if drawn := draw(50, 1); drawn[1] < 24 {
		t.Errorf("it draws %d of a run of 50 rare rows", drawn[1])
	}
}

// The first batch of a loaded model is a step if it has passed the rows of its file.
func TestCourseBeyondMissedRows(t *testing.T) {
	for rank, want := range map[float64]float64{1: 1, 0.5: 0} {
		var c Course
		for row := range clockScore * batchSize {
			c.Add(0, float64(row), func(float64) float64 { return rank })
		}
		if c.Direction() != want {
			t.Errorf("at the rank %v, the direction is %v", rank, c.Direction())
		}
	}
}
