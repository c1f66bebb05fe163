package neighbors

import (
	"compress/gzip"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/compact"
)

// vector returns a vector of values for the features from 0 on.
func vector(values []float64) compact.Vector {
	var b compact.Builder
	for i, x := range values {
		b.Add(uint32(i), x)
	}
	return b.Vector().Clone()
}

// all returns the nearest rows of all.
func (x *Index) all(v *compact.Vector, limit int) (list []topk.Match) {
	d := make(compact.Dense, x.features)
	d.Set(v)
	var top topk.Smallest[float64]
	top.Reset(limit)
	for i := range x.rows.n {
		w := x.Vector(i)
		top.Add(max(0, v.Length2()+w.Length2()-2*(v.Unit*w.Unit*d.Dot(w))), uint32(i))
	}
	for _, m := range top.Sorted() {
		list = append(list, topk.Match{Row: int(m.Row), Score: m.X})
	}
	return list
}

// recall returns the share of the nearest rows that are found. Others count, too, if
// their squared distance is at most the largest of these times a factor.
func (x *Index) recall(queries []compact.Vector, limit int, factor float64) float64 {
	found, wanted := 0, 0
	var got []topk.Match
	for i := range queries {
		want := x.all(&queries[i], limit)
		got = x.Nearest(&queries[i], limit, got)
		wanted += len(want)
		if len(want) > 0 {
			last := want[len(want)-1].Score
			found += len(slices.DeleteFunc(got, func(m topk.Match) bool { return m.Score > factor*last }))
		}
	}
	if wanted == 0 {
		return 1
	}
	return float64(found) / float64(wanted)
}

// check verifies that every row is in one cell, and that cells are small.
func (x *Index) check(t *rapid.T) {
	n := x.postings.rows
	for number := range x.rows.n {
		r := x.rows.at(number)
		if r.place.Cell == inPostings && x.postings.slots[r.place.At].row != uint32(number) {
			t.Fatalf("row %d is not in its slot", number)
		}
	}
	const leastRows, mostRows = 32, 512
	for i := range x.cells.Len() {
		rows := x.cells.Members(i)
		if len(rows) > mostRows || len(rows) < leastRows && x.cells.Len() > 1 {
			t.Fatalf("a cell has %d rows", len(rows))
		}
		for place, number := range rows {
			if r := x.rows.Place(number); int(r.Cell) != i || int(r.At) != place {
				t.Fatalf("row %d is at %d of cell %d, want %d of %d", number, r.At, r.Cell, place, i)
			}
		}
		n += len(rows)
	}
	if n != x.rows.n {
		t.Fatalf("%d rows are in cells, want %d", n, x.rows.n)
	}
}

// Nearly all of the nearest rows are found, or others that are about as near, whatever
// they are like, and however they change.
func TestAgainstAll(t *testing.T) {
	const dims = 30
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(1, rapid.Uint64().Draw(t, "seed")))
		kinds := []func() []float64{
			func() []float64 { // a few words
				v := make([]float64, dims)
				for range 3 {
					v[r.IntN(dims)] = 1
				}
				return v
			},
			func() []float64 { // anywhere
				v := make([]float64, dims)
				for i := range v {
					v[i] = r.NormFloat64()
				}
				return v
			},
			func() []float64 { // a few points
				v := make([]float64, dims)
				v[r.IntN(3)] = 1
				return v
			},
			func() []float64 { // a small cluster that is far away
				v := make([]float64, dims)
				for i := range v {
					v[i] = 10 + r.NormFloat64()/100
				}
				return v
			},
			func() []float64 { return make([]float64, dims) },
			func() []float64 { // all orders of magnitude
				v, size := make([]float64, dims), math.Pow(10, r.Float64()*60-15)
				for i := range v {
					v[i] = r.NormFloat64() * size
				}
				return v
			},
		}
		x := &Index{}
		x.features = dims
		for range rapid.IntRange(1, 6).Draw(t, "steps") {
			kind := rapid.SampledFrom(kinds).Draw(t, "kind")
			n := rapid.IntRange(0, 700).Draw(t, "rows")
			switch rapid.IntRange(0, 3).Draw(t, "step") {
			case 0:
				for range min(n, x.Len()) {
					x.Remove(r.IntN(x.Len()))
				}
			case 1:
				for range min(n, x.Len()) {
					x.Set(r.IntN(x.Len()), vector(kind()), dims)
				}
			default:
				for range n {
					x.Set(x.Len(), vector(kind()), dims)
				}
			}
			x.check(t)
			var queries []compact.Vector
			for range 20 {
				queries = append(queries, vector(rapid.SampledFrom(kinds).Draw(t, "query")()))
			}
			// If a row is missed, so are all that are equal.
			if got := x.recall(queries, 10, 1.2); got < 0.75 {
				t.Fatalf("recall %v", got)
			}
			if got := x.Nearest(&queries[0], math.MaxInt, nil); len(got) != x.Len() {
				t.Fatalf("%d rows are found, want all %d", len(got), x.Len())
			}
		}
	})
}

// images returns Fashion-MNIST, of Debian's package dataset-fashion-mnist.
func images(t testing.TB, name string, n int) (list []compact.Vector) {
	t.Helper()
	f, err := os.Open("/usr/share/datasets/fashion-mnist/" + name + "-images-idx3-ubyte.gz")
	if err != nil {
		need.Missing(t, "install Debian's package dataset-fashion-mnist: "+err.Error())
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	const header = 16
	b := make([]byte, header+n*pixels)
	if _, err := io.ReadFull(z, b); err != nil {
		t.Fatal(err)
	}
	values := make([]float64, pixels)
	for image := range slices.Chunk(b[header:], pixels) {
		for i, x := range image {
			values[i] = float64(x)
		}
		list = append(list, vector(values))
	}
	return list
}

const pixels = 784

func fill(rows []compact.Vector) *Index {
	x := &Index{}
	for i, v := range rows {
		x.Set(i, v, pixels)
	}
	return x
}

func TestImages(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	x := fill(images(t, "train", 10000))
	if got := x.recall(images(t, "t10k", 200), 10, 1); got < 0.98 {
		t.Errorf("recall %v, want at least 0.98", got)
	}
}

func BenchmarkNearest(b *testing.B) {
	x, queries := fill(images(b, "train", 60000)), images(b, "t10k", 10000)
	recall := x.recall(queries[:200], 10, 1)
	var dst []topk.Match
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		dst = x.Nearest(&queries[i%len(queries)], 10, dst)
	}
	b.ReportMetric(recall, "recall")
}

func BenchmarkSet(b *testing.B) {
	rows := images(b, "train", 60000)
	x := fill(rows)
	r := rand.New(rand.NewPCG(1, 2))
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		x.Set(r.IntN(len(rows)), rows[i%len(rows)], pixels)
	}
}
