package engines

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	typed "github.com/jubatus/jubatus-go/rpc/client"
)

func TestSkewIsReported(t *testing.T) {
	t.Parallel()
	for _, typ := range []string{"classifier", "regression", "anomaly", "bandit", "clustering"} {
		s := harness.SkewedServer(t, typ)
		for path, want := range map[string]string{
			"/v1/get_columns": `"skew":"` + harness.SkewOfPrices,
			"/metrics":        `jubatus_query_skew{cause="range",column="<i>price</i>"} 1`,
		} {
			if got := s.Get(t, path); !strings.Contains(got, want) {
				t.Errorf("%s: %s lacks %s: %.500s", typ, path, want, got)
			}
		}

		// This call refuses surplus fields, as the clients of 1.5.0 do.
		c := typed.Dial(s.Addr)
		if _, err := c.Classifier("").GetDropped(t.Context()); err != nil {
			t.Errorf("%s: %v", typ, err)
		}
		c.Close()
		s.Stop(t)
	}
}

func TestEmptyPredictionSaysWhy(t *testing.T) {
	t.Parallel()
	for typ, example := range map[string]string{"classifier": `["a", {"x": 1}]`, "regression": `[1, {"x": 1}]`} {
		s := harness.TaughtServer(t, typ)
		expect := func(key, reason string) {
			t.Helper()
			answer := s.Get(t, "/v1/predict?data="+url.QueryEscape(fmt.Sprintf("{%q: 1}", key)))
			_, got, _ := strings.Cut(answer, `"reason":"`)
			if !strings.HasPrefix(got, reason) || reason == "" && got != "" {
				t.Errorf("%s: %s, want the reason %q", typ, answer, reason)
			}
		}

		expect("x", "the model has learned no examples yet")
		s.Post(t, "/v1/train", example)
		expect("x", "")
		expect("instances", `the model knows none of the datum's keys (\"instances\")`)
	}
}
