package web

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
)

// A call asks for a result's optional field with a surplus true, and for its remark with a second one.
func TestGeneratedClientsGetOnlyTheFieldsThatTheyKnow(t *testing.T) {
	reportFlags := func(_ context.Context, r *rpc.Request, out []byte) ([]byte, error) {
		const encodedTrue = "\xc3"
		return out, fmt.Errorf("flags: %d", strings.Count(string(r.Params), encodedTrue))
	}
	agents := [...]string{
		"OpenAPI-Generator/1.2.0/java", "OpenAPI-Generator/1.4.0/java", "OpenAPI-Generator/1.5.0/java", "OpenAPI-Generator/1.6.0/java",
		"OpenAPI-Generator/1.0.0/python", // which names the version of its package
		"curl/1.5.0",
	}

	for _, c := range []struct {
		typ, method, body string
		flags             [len(agents)]int
	}{
		{"classifier", "predict", "{}", [...]int{0, 1, 1, 2, 2, 2}},
		{"classifier", "get_columns", "[]", [...]int{0, 1, 1, 2, 2, 2}},
		{"classifier", "get_evaluation", "[]", [...]int{0, 0, 1, 1, 1, 1}},
		{"regression", "get_evaluation", "[]", [...]int{0, 0, 1, 1, 1, 1}},
		{"regression", "predict", "{}", [...]int{0, 0, 0, 2, 2, 2}},
		{"bandit", "get_evaluation", "[]", [...]int{0, 0, 0, 1, 1, 1}},
		{"anomaly", "get_anomalies", "[]", [...]int{0, 0, 0, 1, 1, 1}},
	} {
		addr, _ := run(t, c.typ, Options{}, map[string]rpc.Handler{c.method: reportFlags})
		for i, agent := range agents {
			_, _, got := ask(t, addr, fmt.Sprintf("User-Agent: %s\nPOST /v1/%s %s", agent, c.method, c.body))
			if want := fmt.Sprint("flags: ", c.flags[i]); !strings.Contains(got, want) {
				t.Errorf("%s.%s by %s: got %s, want %s", c.typ, c.method, agent, got, want)
			}
		}
	}
}
