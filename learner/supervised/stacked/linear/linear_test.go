package linear

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestKernelsRoundLikeGo(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	random := func(n int) (list []float32) {
		for range n {
			list = append(list, float32(r.NormFloat64()*math.Exp(3*r.NormFloat64())))
		}
		return list
	}
	for n := 0; n <= 160; n += lanes {
		var rows []row
		for range 50 {
			x := random(4)
			rows = append(rows, row{x[0] * x[0], x[1], x[2], x[3] * x[3]})
		}
		var ids []uint32
		var runs []run
		xs, sums, cells, factors := random(n), random(40), random(500), Factors(random(len(Factors{})))
		for _, x := range xs {
			ids, runs = append(ids, r.Uint32N(50)), append(runs, run{r.Uint64N(400), lanes * (1 + r.Uint32N(5)), x})
		}
		results := func(k kernels) []float32 {
			rows, sums, cells := slices.Clone(rows), slices.Clone(sums), slices.Clone(cells)
			gains, rates, products := make([]float32, n), make([]float32, n), make([]float32, 300)
			sum, total := k.sum(rows, ids, xs), k.rates(rows, ids, xs, gains, rates, pace{0.3, 2, 0.5})
			k.move(rows, ids, gains, rates, -0.7, 90)
			k.gather(sums, cells, runs)
			k.scatter(sums, cells, runs)
			k.products(products, &factors, n/lanes, 0.2)
			all := slices.Concat(sum[:], []float32{total}, gains, rates, sums, cells, products[:n/lanes*(n/lanes-1)/2])
			for _, r := range rows {
				all = append(all, r[:]...)
			}
			return all
		}
		if !slices.Equal(results(portable), results(fastest)) {
			t.Errorf("the results for %d features differ", n)
		}
	}
}

// A table has the weights of a map, whether its cells are sparse or dense, and needs little more memory.
func TestCells(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	const features = 40
	tab, want, labels := table{wide: true}, map[[2]int]float32{}, 3
	tab.grow(features)
	for step := range 6000 {
		if step%2000 == 1999 {
			labels *= 20
		}
		id, label := r.IntN(1+r.IntN(features)), r.IntN(1+r.IntN(labels))
		tab.add(uint32(id), label, labels, 1, 2)
		if step%500 != 0 {
			want[[2]int{id, label}]++
			continue
		}
		tab.erase(label)
		for id := range features {
			delete(want, [2]int{id, label})
		}
		encoded := mpack.NewReader(tab.append(nil))
		d := mpack.Decode(&encoded)
		tab = readTable(d, features, labels)
		if d.Err() != nil {
			t.Fatal(d.Err())
		}
	}
	found := 0
	for id := range features {
		tab.each(uint32(id), func(label int, weight, lag float32) {
			if w := want[[2]int{id, label}]; weight != w || lag != 2*w {
				t.Errorf("feature %d has %v and %v for label %d, want %v", id, weight, lag, label, w)
			} else if w > 0 {
				found++
			}
		})
	}
	if found != len(want) || len(tab.cells) > 20*found {
		t.Errorf("%d of %d weights take %d numbers", found, len(want), len(tab.cells))
	}
}
