package harness

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// TaughtServer starts a server with a starter configuration and makes calls, each a method and its arguments.
func TaughtServer(t *testing.T, typ string, calls ...[]any) *Server {
	t.Helper()
	config, _ := docs.Starter(typ)
	s := Serve(t, "juba"+typ, strings.Replace(string(config), `"assume_unrewarded": true`, `"assume_unrewarded": false`, 1))
	for _, call := range calls {
		if !PostJSON(t.Context(), fmt.Sprint("http://", s.Addr, "/v1/", call[0]), call[1]) {
			t.Fatal(call[0], " was refused")
		}
	}
	return s
}

// MarkedUpdates has the method that learns a ROW with the number N, and its body, for each engine with columns.
var MarkedUpdates = map[string]struct{ Method, Body string }{
	"anomaly":          {"add", `ROW`},
	"bandit":           {"train", `[["a", N, ROW]]`},
	"classifier":       {"train", `[["N", ROW]]`},
	"clustering":       {"push", `[["N", ROW]]`},
	"nearest_neighbor": {"set_row", `["N", ROW]`},
	"recommender":      {"update_row", `["N", ROW]`},
	"regression":       {"train", `[[N, ROW]]`},
	"weight":           {"update", `ROW`},
}

// SkewedServer starts a server that has learned prices in dollars, and has been asked about cents.
func SkewedServer(t *testing.T, typ string) *Server {
	t.Helper()
	s := TaughtServer(t, typ)
	if typ == "bandit" {
		s.Post(t, "/v1/register_arm", `"a"`)
	}

	update := MarkedUpdates[typ]
	for n := range 120 {
		row := fmt.Sprintf(`{"<i>price</i>": %d}`, 1+n*7%9)
		s.Post(t, "/v1/"+update.Method, strings.NewReplacer("ROW", row, "N", fmt.Sprint(n%2)).Replace(update.Body))
	}

	query := map[string]string{
		"classifier": "classify", "regression": "predict", "anomaly": "calc_score", "bandit": "choose", "clustering": "get_nearest_cluster",
	}[typ]
	for n := range 256 {
		s.Post(t, "/v1/"+query, fmt.Sprintf(`{"<i>price</i>": %d00}`, 2+n*3%8))
	}

	poll.Until(t, "the server warns", func() bool { return strings.Contains(s.Out.String(), "<i>price</i>: "+SkewOfPrices) })
	return s
}

// SkewOfPrices is what SkewedServer reports.
const SkewOfPrices = "queries have 200 to 900, examples 1 to 9"
