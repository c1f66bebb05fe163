package cells

import (
	"math/rand/v2"
	"testing"
)

// nearestSketch is a Selection of one row, which counts the candidates.
type nearestSketch struct {
	rows       []Sketch
	query      *Sketch
	row        uint32
	distance2  float32
	candidates int
}

func (s *nearestSketch) Consider(row uint32) bool {
	s.candidates++
	d2 := sum2(s.rows[row][:], s.query[:])
	if d2 >= s.distance2 {
		return false
	}
	s.row, s.distance2 = row, d2
	return true
}

func (s *nearestSketch) Bound() float32 { return s.distance2 }

func TestAListProposesFewCandidates(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	blur := func(s Sketch, by float64) Sketch {
		for i := range s {
			s[i] += float32(by * r.NormFloat64())
		}
		return s
	}
	var list List
	rows := make([]Sketch, 1000)
	for row := range rows {
		rows[row] = blur(origin, 1)
		list.Set(row, &rows[row])
	}

	for _, want := range []uint32{0, 500, 999} {
		search := Search{Sketch: blur(rows[want], 0.5)}
		got := nearestSketch{rows: rows, query: &search.Sketch, distance2: infinity}
		list.Visit(&search, 1, &got)
		if got.row != want || got.candidates > 10 {
			t.Errorf("the search for row %d finds row %d among %d candidates", want, got.row, got.candidates)
		}
	}
}
