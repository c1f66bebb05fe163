package nearestneighbor_test

import (
	"fmt"
	"math/rand/v2"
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
	lenient := withRows(t, `{"edition": 3, "method": "euclid"}`, row)
	strict := withRows(t, `{"edition": 3, "method": "cosine", "parameter": {"strict": true}}`, row)
	empty := withRows(t, `{"edition": 3, "method": "cosine", "parameter": {"strict": true}}`)

	for name, c := range map[string]struct {
		query client.Datum
		found int
	}{
		"another key":          {client.Datum{"embedding": v}, 0},
		"a vector in a string": {client.Datum{"v": fmt.Sprint(v)}, 0},
		"a word for a number":  {client.Datum{"views": "many"}, 0},
		"a missing value":      {client.Datum{"views": "N/A"}, 0},
		"nothing":              {client.Datum{}, 0},
		"zeros":                {client.Datum{"v": make([]float64, 32)}, 1},
		"a new word":           {client.Datum{"title": "refund"}, 1},
		"one known key":        {client.Datum{"views": "0", "likes": 1}, 1},
	} {
		if got, err := lenient.NeighborRowFromDatum(t.Context(), c.query, 1); err != nil || len(got) != c.found {
			t.Errorf("%s finds %v, %v; want %d rows", name, got, err, c.found)
		}
		_, err := strict.SimilarRowFromDatum(t.Context(), c.query, 1)
		if refused := strings.Contains(fmt.Sprint(err), "get_columns"); refused != (c.found == 0) {
			t.Errorf("%s has the error %v in a strict model", name, err)
		}
		if _, err := empty.SimilarRowFromDatum(t.Context(), c.query, 1); err != nil {
			t.Errorf("%s fails without rows: %v", name, err)
		}
	}
}
