package integration

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	typed "github.com/jubatus/jubatus-go/rpc/client"
)

// skewedServer starts a server that has learned prices in dollars, and has been asked about cents.
func skewedServer(t *testing.T, typ string) *server {
	t.Helper()
	s := taughtServer(t, typ)
	if typ == "bandit" {
		s.post(t, "/v1/register_arm", `"a"`)
	}

	update := markedUpdates[typ]
	for n := range 120 {
		row := fmt.Sprintf(`{"<i>price</i>": %d}`, 1+n*7%9)
		s.post(t, "/v1/"+update.method, strings.NewReplacer("ROW", row, "N", fmt.Sprint(n%2)).Replace(update.body))
	}

	query := map[string]string{
		"classifier": "classify", "regression": "predict", "anomaly": "calc_score", "bandit": "choose", "clustering": "get_nearest_cluster",
	}[typ]
	for n := range 256 {
		s.post(t, "/v1/"+query, fmt.Sprintf(`{"<i>price</i>": %d00}`, 2+n*3%8))
	}

	poll.Until(t, "the server warns", func() bool { return strings.Contains(s.out.String(), "<i>price</i>: "+skewOfPrices) })
	return s
}

const skewOfPrices = "queries have 200 to 900, examples 1 to 9"

func TestSkewIsReported(t *testing.T) {
	t.Parallel()
	for _, typ := range []string{"classifier", "regression", "anomaly", "bandit", "clustering"} {
		s := skewedServer(t, typ)
		for path, want := range map[string]string{
			"/v1/get_columns": `"skew":"` + skewOfPrices,
			"/metrics":        `jubatus_query_skew{cause="range",column="<i>price</i>"} 1`,
		} {
			if got := s.get(t, path); !strings.Contains(got, want) {
				t.Errorf("%s: %s lacks %s: %.500s", typ, path, want, got)
			}
		}

		// This call refuses surplus fields, as the clients of 1.5.0 do.
		c := typed.Dial(s.addr)
		if _, err := c.Classifier("").GetDropped(t.Context()); err != nil {
			t.Errorf("%s: %v", typ, err)
		}
		c.Close()
		s.stop(t)
	}
}

func TestEmptyPredictionSaysWhy(t *testing.T) {
	t.Parallel()
	for typ, example := range map[string]string{"classifier": `["a", {"x": 1}]`, "regression": `[1, {"x": 1}]`} {
		s := taughtServer(t, typ)
		expect := func(key, reason string) {
			t.Helper()
			answer := s.get(t, "/v1/predict?data="+url.QueryEscape(fmt.Sprintf("{%q: 1}", key)))
			_, got, _ := strings.Cut(answer, `"reason":"`)
			if !strings.HasPrefix(got, reason) || reason == "" && got != "" {
				t.Errorf("%s: %s, want the reason %q", typ, answer, reason)
			}
		}

		expect("x", "the model has learned no examples yet")
		s.post(t, "/v1/train", example)
		expect("x", "")
		expect("instances", `the model knows none of the datum's keys (\"instances\")`)
	}
}
