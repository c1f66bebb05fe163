package nearestneighbor_test

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// withRows returns a model whose ids are the indexes of the rows.
func withRows(t testing.TB, config string, rows ...client.Datum) client.NearestNeighbor {
	t.Helper()
	c, err := embedded.Open(embedded.Config{Type: "nearest_neighbor", Text: config})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	model := c.NearestNeighbor("")
	for i, row := range rows {
		if err := model.SetRow(t.Context(), fmt.Sprint(i), row); err != nil {
			t.Fatal(err)
		}
	}
	return model
}

func embedding(r *rand.Rand, length int) []float64 {
	v := make([]float64, length)
	for i := range v {
		v[i] = r.NormFloat64() / 6
	}
	return v
}

func TestQueryMustShareAColumn(t *testing.T) {
	v := embedding(rand.New(rand.NewPCG(1, 1)), 32)
	row := client.Datum{"v": v, "views": 3, "title": "how to replace a lost card"}
	usual := withRows(t, `{"edition": 3, "method": "euclid"}`, row)
	strict := withRows(t, `{"edition": 3, "method": "cosine", "parameter": {"strict": true}}`, row)
	empty := withRows(t, `{"edition": 3, "method": "cosine", "parameter": {"strict": true}}`)

	for name, c := range map[string]struct {
		query client.Datum
		found int
	}{
		"another key":          {client.Datum{"embedding": v}, 0},
		"a nested vector":      {client.Datum{"v": []any{v}}, 0},
		"a vector in a string": {client.Datum{"v": fmt.Sprint(v)}, 0},
		"a word for a number":  {client.Datum{"views": "many"}, 0},
		"a missing value":      {client.Datum{"views": "N/A"}, 0},
		"nothing":              {client.Datum{}, 0},
		"zeros":                {client.Datum{"v": make([]float64, 32)}, 1},
		"a new word":           {client.Datum{"title": "refund"}, 1},
		"one known key":        {client.Datum{"views": "0", "likes": 1}, 1},
	} {
		for _, model := range []client.NearestNeighbor{usual, strict} {
			got, err := model.NeighborRowFromDatum(t.Context(), c.query, 1)
			if refused := strings.Contains(fmt.Sprint(err), "get_columns"); refused != (c.found == 0) || len(got) != c.found {
				t.Errorf("%s finds %v, %v; want %d rows", name, got, err, c.found)
			}
		}
		if _, err := empty.SimilarRowFromDatum(t.Context(), c.query, 1); err != nil {
			t.Errorf("%s fails without rows: %v", name, err)
		}
	}
}

func TestNamesDoNotChangeNeighbors(t *testing.T) {
	rows := documents(40, 32)
	neighbors := func(suffix, word string) []client.RowScore {
		var renamed []client.Datum
		for i, row := range rows {
			d := client.Datum{"mail" + suffix: fmt.Sprint(i%4, word)}
			for key, value := range row {
				d[key+suffix] = value
			}
			renamed = append(renamed, d)
		}
		model := withRows(t, `{"method": "euclid"}`, renamed...)
		byID, err := model.NeighborRowFromID(t.Context(), "0", 9)
		if err != nil {
			t.Fatal(err)
		}
		partial, err := model.NeighborRowFromDatum(t.Context(), only(renamed, "v"+suffix, "title"+suffix)[0], 9)
		if err != nil {
			t.Fatal(err)
		}
		return append(byID, partial...)
	}

	same := func(a, b client.RowScore) bool { return a.ID == b.ID && math.Abs(a.Score-b.Score) < 1e-4 }
	for _, c := range [][3]string{{" ($)"}, {"$"}, {"@str"}, {"@standard"}, {"", "@standard", "@other"}, {"", "@b#c/d", "-b-c-d"}} {
		if got, want := neighbors(c[0], c[1]), neighbors("", c[2]); !slices.EqualFunc(got, want, same) {
			t.Errorf("%q: got %v, want %v", c, got, want)
		}
	}
}

func documents(n, length int) (rows []client.Datum) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range n {
		rows = append(rows, client.Datum{
			"v": embedding(r, length), "views": r.IntN(1000), "tenant": fmt.Sprint("t", i%3),
			"created": fmt.Sprintf("2024-%02d-01", 1+r.IntN(12)),
			"title":   fmt.Sprintf("w%d w%d w%d w%d w%d", r.IntN(9), r.IntN(30), r.IntN(30), r.IntN(90), r.IntN(90)),
		})
	}
	return rows
}

// only returns rows without their other columns.
func only(rows []client.Datum, keys ...string) (reduced []client.Datum) {
	for _, row := range rows {
		row = maps.Clone(row)
		maps.DeleteFunc(row, func(key string, _ any) bool { return !slices.Contains(keys, key) })
		reduced = append(reduced, row)
	}
	return reduced
}

// A query has the neighbors that it would have if the rows lacked the other columns, too.
func TestMetadataDoNotCount(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 3))
	for _, c := range []struct {
		method string
		rows   int // more than 256 have an index
		keys   []string
		images bool // whether rows have a second vector
	}{
		{"euclid", 300, []string{"v"}, false},
		{"cosine", 300, []string{"v"}, true},
		{"cosine", 100, []string{"v", "tenant"}, false},
		{"euclid", 100, []string{"v", "views"}, true},
		{"euclid", 100, []string{"v", "title"}, false},
	} {
		all := documents(c.rows+5, 32)
		for i := 0; c.images && i < len(all); i += 2 {
			all[i]["image"] = embedding(r, 40)
		}
		all[0] = client.Datum{"created": "2024-01-01"} // which has nothing to compare
		config := fmt.Sprintf(`{"edition": 3, "method": %q}`, c.method)
		reduced := only(all, c.keys...)
		full, plain := withRows(t, config, all[:c.rows]...), withRows(t, config, reduced[:c.rows]...)

		for _, query := range reduced[c.rows:] {
			want, err := plain.NeighborRowFromDatum(t.Context(), query, c.rows)
			if err != nil {
				t.Fatal(err)
			}
			want = slices.DeleteFunc(want, func(m client.RowScore) bool { return m.ID == "0" })[:5]
			got, err := full.NeighborRowFromDatum(t.Context(), query, 5)
			same := func(a, b client.RowScore) bool { return a.ID == b.ID && math.Abs(a.Score-b.Score) < 1e-4 }
			if err != nil || !slices.EqualFunc(got, want, same) {
				t.Errorf("%v: got %v, %v; want %v", c, got, err, want)
			}
		}
	}
}

func BenchmarkVectorBesideMetadata(b *testing.B) {
	rows := documents(20_000, 384)
	model := withRows(b, `{"edition": 3, "method": "euclid"}`, rows...)
	for b.Loop() {
		if _, err := model.NeighborRowFromDatum(b.Context(), client.Datum{"v": rows[0]["v"]}, 10); err != nil {
			b.Fatal(err)
		}
	}
}
