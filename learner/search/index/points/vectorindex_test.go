package points

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

var centered = embedding(func(int) float64 { return 0 })

// article has an embedding, and two numbers that outweigh it.
func article(r *rand.Rand, i int) datum {
	d := centered(r, i)
	d["day@standard"], d["views@standard"] = float64(i), r.ExpFloat64()
	return d
}

// only returns the features whose names begin with one of some prefixes.
func (d datum) only(prefixes ...string) datum {
	kept := maps.Clone(d)
	maps.DeleteFunc(kept, func(name string, _ float64) bool {
		return !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	})
	return kept
}

// scanned returns the nearest rows to a partial query, without the help of an index.
func (c *Column) scanned(query datum) []topk.Match {
	defer func(all []*vectorIndex) { c.vectorIndexes = all }(c.vectorIndexes)
	c.vectorIndexes = nil
	return c.nearest(query.vector(), true, 10, nil)
}

// expectIndexed checks that an index of the vector v has all rows, and finds nearly the same as a scan.
func expectIndexed(t *testing.T, c *Column, queries []datum) {
	t.Helper()
	key, _ := c.features.keys.Find([]byte("v[]"))
	if x := c.vectorIndexOf(key); x == nil || x.codes.Len() != c.Len() {
		t.Fatal("the vector has no complete index")
	}

	for _, columns := range [][]string{{"v["}, {"v[", "views"}} {
		found := 0
		for _, row := range queries {
			query := row.only(columns...)
			got := c.nearest(query.vector(), true, 10, nil)
			for _, want := range c.scanned(query) {
				if slices.Contains(got, want) {
					found++
				}
			}
		}
		if all := 10 * len(queries); found < all*97/100 {
			t.Errorf("queries with the columns %q find %d of %d neighbors", columns, found, all)
		}
	}
}

func TestVectorsBesideOtherColumnsAreIndexed(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	const rows, queries = 700, 15
	for name, g := range map[string]generator{
		"numbers": article,
		"a text":  func(r *rand.Rand, i int) datum { return words(r, article(r, i), "") },
		"another vector": func(r *rand.Rand, i int) datum {
			d := article(r, i)
			for name, x := range centered(r, i) {
				d["image_"+name] = 10 * x
			}
			return d
		},
		"rows without the vector": func(r *rand.Rand, i int) datum {
			if i%3 > 0 && i < rows {
				return article(r, i).only("day", "views")
			}
			return article(r, i)
		},
		"only in the last row": func(r *rand.Rand, i int) datum {
			if i < rows-1 {
				return centered(r, i)
			}
			return article(r, i)
		},
	} {
		for _, cosine := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", cosine ", cosine), func(t *testing.T) {
				data := generate(g, rows+queries)
				c := fill(cosine, data[:rows])
				expectIndexed(t, c, data[rows:])

				for row := range rows / 4 {
					c.Remove(2 * row)
					c.Set(2*row+1, data[row].vector())
				}
				expectIndexed(t, c, data[rows:])
				expectIndexed(t, reload(t, c), data[rows:])
			})
		}
	}
}

func TestAVectorAloneHasOneIndex(t *testing.T) {
	if c := fill(false, generate(centered, 2*few)); len(c.vectorIndexes) > 0 {
		t.Error("the vector has a second index")
	}
}

func TestAVectorIndexFollowsADrift(t *testing.T) {
	c := fill(false, generate(func(r *rand.Rand, i int) datum {
		d := article(r, i)
		if i > few {
			d["v[0]@num"] += 50
		}
		return d
	}, 4*few))
	if c.vectorIndexes[0].hasDrifted() {
		t.Error("the origin is still among the first rows")
	}
}

func BenchmarkVectorBesideOtherColumns(b *testing.B) {
	const rows, queries = 50_000, 64
	for name, g := range map[string]generator{"alone": centered, "beside": article} {
		data := generate(g, rows+queries)
		c := fill(false, data[:rows])
		b.Run(name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				c.nearest(data[rows+i%queries].only("v[").vector(), true, 10, nil)
			}
		})
	}
}
