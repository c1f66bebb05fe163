package trend

import (
	"math"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The hashes collide in the table.
const area, seconds, constant = 1, 257, 513

// plane returns the fit of 10·area + seconds/1000, for areas from least on.
func plane(least, width float64) *Fit {
	f, r := new(Fit), rand.New(rand.NewPCG(1, 1))
	for range 500 {
		a, s := least+width*r.Float64(), 1.7e9+1e5*r.Float64()
		f.Learn([]Value{{area, a}, {seconds, s}, {constant, 0.1}}, 10*a+s/1000, 1)
	}
	return f
}

func checkSlopes(t *testing.T, f *Fit) {
	t.Helper()
	for column, want := range map[uint64]float64{area: 10, seconds: 0.001, constant: 0, 7: 0} {
		if got, _ := f.Line(column); math.Abs(got-want) > 1e-4*want {
			t.Errorf("the slope of column %d is %v, want %v", column, got, want)
		}
	}
}

func TestSlopesInAnyUnit(t *testing.T) { checkSlopes(t, plane(30, 100)) }

// Neither server has seen the area vary.
func TestMergeFindsTheSlopeBetweenNodes(t *testing.T) {
	var sum Fit
	sum.Merge(plane(30, 0), 1)
	sum.Merge(plane(90, 0), 0.5)
	checkSlopes(t, &sum)
}

func TestEqualColumnsShareASlope(t *testing.T) {
	var f Fit
	for row := range 2000 {
		var values []Value
		for column := range uint64(2 * maxColumns) {
			values = append(values, Value{column, float64(row)})
		}
		f.Learn(values, maxColumns*float64(row), 1)
	}
	first, _ := f.Line(0)
	surplus, _ := f.Line(maxColumns)
	if math.Abs(first-1) > 1e-3 || surplus != 0 {
		t.Errorf("the slopes are %v and %v, want 1 and 0", first, surplus)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(plane(30, 100).Append(nil))
	f.Fuzz(func(t *testing.T, encoded []byte) {
		d := mpack.Decode(new(mpack.NewReader(encoded)))
		fit := Read(d)
		if d.Err() != nil {
			return
		}
		if again := Read(mpack.Decode(new(mpack.NewReader(fit.Append(nil))))); !reflect.DeepEqual(fit, again) {
			t.Errorf("%v is read as %v", fit, again)
		}
		fit.Merge(plane(0, 1), 0.5)
		if slope, _ := fit.Line(area); math.IsNaN(slope) {
			t.Error("the slope is NaN")
		}
	})
}
