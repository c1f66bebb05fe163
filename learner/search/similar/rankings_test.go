package similar

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/learner/search/knn"
)

// draw draws a vector of some of three features.
func draw(r *rapid.T, least int, values ...float64) *fv.Vector {
	v := &fv.Vector{}
	features := []string{"a", "b", "c"}
	for _, key := range rapid.SliceOfNDistinct(rapid.SampledFrom(features), least, 3, rapid.ID[string]).Draw(r, "keys") {
		v.AppendString(key, rapid.SampledFrom(values).Draw(r, "value"))
	}
	return v
}

func same(a, b []topk.Match) bool {
	return slices.EqualFunc(a, b, func(a, b topk.Match) bool {
		return a.Row == b.Row && (a.Score == b.Score || a.Score != a.Score && b.Score != b.Score)
	})
}

// Rankings of signatures are always equal to the results of searches.
func TestRankingsOfSignatures(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		method := rapid.SampledFrom([]string{"lsh", "minhash", "euclid_lsh"}).Draw(r, "method")
		bits := rapid.SampledFrom([]int{3, 64, 70}).Draw(r, "bits")
		x, err := knn.New(method, parse(t, fmt.Sprintf(`{"hash_num":%d}`, bits)), "", "")
		if err != nil {
			t.Fatal(err)
		}
		limit := rapid.SampledFrom([]int{1, 2, 3, 4, maxKept + 1}).Draw(r, "limit")
		k := NewRankings(knn.NewMeasurer(x), limit)
		set := func(r *rapid.T, id string) {
			var q signature.Query
			x.Hash(draw(r, 0, 1, 2, -1, 1e-170, 1e160, 1e308), &q)
			if err := x.Set([]byte(id), &q); err != nil {
				r.Fatal(err)
			}
			row, _ := x.Find([]byte(id))
			n := rapid.IntRange(0, 7).Draw(r, "n")
			if got, want := k.Set(row, n, nil), x.Nearest(&q, n, nil); !same(got, want) {
				r.Fatalf("set %s: %v, want %v", id, got, want)
			}
		}
		next := 0
		r.Repeat(map[string]func(*rapid.T){
			"add": func(r *rapid.T) { set(r, fmt.Sprint(next)); next++ },
			"set": func(r *rapid.T) { set(r, fmt.Sprint(rapid.IntRange(0, next).Draw(r, "id"))) },
			"remove": func(r *rapid.T) {
				id := fmt.Append(nil, rapid.IntRange(0, next).Draw(r, "id"))
				row, ok := x.Find(id)
				x.Remove(id)
				if ok && rapid.IntRange(0, 3).Draw(r, "unnoticed") > 0 {
					k.Removed(row)
				}
			},
			"": func(r *rapid.T) {
				for row := range x.Len() {
					if rapid.IntRange(0, 2).Draw(r, "skip") == 0 {
						continue
					}
					var q signature.Query
					x.Of(row, &q)
					if got, want := k.Nearest(row), x.Nearest(&q, limit, nil); !same(got, want) {
						r.Fatalf("row %d: %v, want %v", row, got, want)
					}
				}
			},
		})
	})
}

// Rankings by original features are always equal to the results of searches.
func TestRankingsOfOriginals(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		x := build(t, "inverted_index_euclid", "{}")
		limit := rapid.IntRange(1, 4).Draw(r, "limit")
		k := x.Rankings(limit)
		search := func(id []byte, limit int) []topk.Match {
			list := x.SimilarTo(id, limit, &Search{})
			for i := range list {
				list[i].Score = x.Distance(list[i].Score)
			}
			return list
		}
		values := []float64{0, 1, 2, -1, 0.1, 3}
		set := func(r *rapid.T, id string) {
			update(t, x, id, draw(r, 1, values...))
			row, ok := x.Rows.Find([]byte(id))
			if !ok {
				return // it has no feature that is not 0
			}
			n := rapid.IntRange(0, 7).Draw(r, "n")
			if got, want := k.Set(row, n, nil), search([]byte(id), n); !same(got, want) {
				r.Fatalf("set %s: %v, want %v", id, got, want)
			}
		}
		next := 0
		r.Repeat(map[string]func(*rapid.T){
			"add": func(r *rapid.T) { set(r, fmt.Sprint(next)); next++ },
			"set": func(r *rapid.T) { set(r, fmt.Sprint(rapid.IntRange(0, next).Draw(r, "id"))) },
			"remove": func(r *rapid.T) {
				id := fmt.Append(nil, rapid.IntRange(0, next).Draw(r, "id"))
				row, ok := x.Rows.Find(id)
				x.Remove(id)
				if ok && rapid.IntRange(0, 3).Draw(r, "unnoticed") > 0 {
					k.Removed(row)
				}
			},
			"foreign": func(r *rapid.T) { // a row that has no original, as by MIX
				var q signature.Query
				x.Rows.Hash(draw(r, 1, values...), &q)
				if err := x.Rows.Set(fmt.Append(nil, next), &q); err != nil {
					r.Fatal(err)
				}
				next++
			},
			"": func(r *rapid.T) {
				for row, id := range x.Rows.All {
					if rapid.IntRange(0, 2).Draw(r, "skip") == 0 {
						continue
					}
					if got, want := k.Nearest(row), search(id, limit); !same(got, want) {
						r.Fatalf("row %s: %v, want %v", id, got, want)
					}
				}
			},
		})
	})
}
