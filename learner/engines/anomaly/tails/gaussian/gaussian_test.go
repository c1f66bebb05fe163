package gaussian

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A fit recovers a sum despite missing numbers, glitches and a constant, and is the same after it has been stored.
func TestFit(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	usual := func() []float64 {
		a, b := 100+r.NormFloat64(), r.NormFloat64()
		return []float64{a, b, a + b + r.NormFloat64()/10}
	}
	rows := make([][]float64, 1000)
	for i := range rows {
		rows[i] = append([]float64{7}, usual()...)
		if bad, ok := map[int]float64{0: math.NaN(), 1: math.NaN(), 2: 1e20}[i%31]; ok {
			rows[i][1+i%3] = bad
		}
	}

	fitted, used := Fit(rows)
	d := mpack.Decode(new(mpack.NewReader(fitted.Append(nil))))
	m := Read(d)
	if d.Err() != nil || !slices.Equal(used, []int{1, 2, 3}) || !slices.Equal(m.precision.cells, fitted.precision.cells) {
		t.Fatalf("the columns are %v, and the stored model is %v: %v", used, m, d.Err())
	}

	var s Scratch
	mean := 0.0
	for range 1000 {
		distance, _ := m.Distance(usual(), &s)
		mean += distance / 1000
	}
	if math.Abs(mean-1) > 0.15 {
		t.Errorf("the mean distance of usual rows is %v", mean)
	}
	if worst := m.Misfits([]float64{100, 0, 103}, &s)[0]; worst.Column != 2 || math.Abs(worst.Expected-100) > 0.05 {
		t.Errorf("the worst number is %+v", worst)
	}
	if distance, ok := m.Distance([]float64{101, math.NaN(), 102}, &s); !ok || math.Abs(distance-1) > 0.2 {
		t.Errorf("a row with a missing number has the distance %v, %t", distance, ok)
	}
}
