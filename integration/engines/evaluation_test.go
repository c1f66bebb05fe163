package engines

import (
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	jubatus "github.com/jubatus/jubatus-go/rpc/client"
)

// In a cluster, a label reaches the server that made the prediction, and a proxy
// returns the sum of all servers' evaluations.
func TestEvaluationOfCluster(t *testing.T) {
	t.Parallel()
	g := harness.StartGroup(t, harness.StartEmbedded(t).Location, harness.ClusterConfig, 3, "--interval_sec", "0", "--interval_count", "0")
	dial := func(addr string) jubatus.Classifier {
		t.Helper()
		c := jubatus.Dial(addr)
		t.Cleanup(c.Close)
		return c.Classifier(g.Name)
	}
	proxy := dial(g.Proxy.Addr)
	const n = 60
	right := uint64(0)
	issuers := map[string]int{}
	for i := range n {
		p, err := proxy.Predict(t.Context(), jubatus.Datum{"x": float64(i%2*2 - 1)})
		if err != nil {
			t.Fatal(err)
		}
		server, _, _ := strings.Cut(p.ID, "-")
		issuers[server]++
		label := fmt.Sprint("label", i%2)
		ok, err := proxy.Label(t.Context(), p.ID, label)
		if err != nil || ok != (p.Label == label) {
			t.Fatalf("the label of %+v is %s: %v, %v", p, label, ok, err)
		}
		if ok {
			right++
		}
	}
	if _, err := proxy.Label(t.Context(), "127.0.0.1_1-7f", "label0"); err == nil || !strings.Contains(err.Error(), "has left the cluster") {
		t.Errorf("the id of another server: %v", err)
	}
	all, err := proxy.GetEvaluation(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var sum jubatus.ClassifierWindow
	for _, s := range g.Servers {
		own, err := dial(s.Addr).GetEvaluation(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if want := issuers[s.ID(t).String()]; own.Examples != uint64(want) {
			t.Errorf("%s got %d labels and made %d predictions", s.Addr, own.Examples, want)
		}
		sum.LogLoss += own.LogLoss * float64(own.Examples) / n
	}
	if all.Examples != n || all.Right != right || len(issuers) != 3 || math.Abs(all.LogLoss-sum.LogLoss) > 1e-9 {
		t.Errorf("%d of %d right, loss %v; want %d of %d, %v; issued by %v", all.Right, all.Examples, all.LogLoss, right, n, sum.LogLoss, issuers)
	}

	// HTTP returns the same, and each server returns the sum.
	for _, url := range []string{
		g.Proxy.Addr + "/v1/" + g.Name + "/get_evaluation", g.Proxy.Addr + "/evaluation", g.Servers[2].Addr + "/evaluation",
	} {
		if got, want := overHTTP(t, url), fmt.Sprintf(`{"examples":%d,"right":%d,`, n, right); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", url, got, want)
		}
	}
}

// All servers have learned easy examples. Then one of them gets 500 that no model could answer, and the others are idle.
func TestWindowBesideIdleServers(t *testing.T) {
	t.Parallel()
	g := harness.StartGroup(t, harness.StartEmbedded(t).Location, harness.ClusterConfig, 3, "--interval_sec", "0", "--interval_count", "0")
	train := func(addr, label string, n int) {
		t.Helper()
		c := jubatus.Dial(addr)
		defer c.Close()
		examples := slices.Repeat([]jubatus.Example{{Label: label, Data: jubatus.Datum{"x": 1.0}}}, n)
		if _, err := c.Classifier(g.Name).Train(t.Context(), examples...); err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range g.Servers {
		train(s.Addr, "usual", 1)
		train(s.Addr, "usual", 500)
	}

	// Each server measures the ages of its examples when it answers, and the servers do not answer at the same
	// moment. So the others must have been idle for longer than their answers can be apart.
	time.Sleep(2 * time.Second)
	train(g.Servers[0].Addr, "new", 500)

	for _, url := range []string{
		g.Proxy.Addr + "/v1/" + g.Name + "/get_evaluation", g.Proxy.Addr + "/evaluation", g.Servers[2].Addr + "/evaluation",
	} {
		if got, want := overHTTP(t, url), `"last_500":{"examples":500,"right":0,`; !strings.Contains(got, want) {
			t.Errorf("%s: %.1000s, want %s", url, got, want)
		}
	}
}

// overHTTP returns what a server answers over HTTP.
func overHTTP(t *testing.T, url string) string {
	t.Helper()
	r, err := http.Get("http://" + url)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

func TestEvaluationIsOff(t *testing.T) {
	t.Parallel()
	s := harness.Serve(t, "jubaclassifier", strings.Replace(harness.ClusterConfig, "{", `{"evaluate": false, `, 1))
	if got := overHTTP(t, s.Addr+"/evaluation"); strings.TrimSpace(got) != "null" {
		t.Errorf("got %s", got)
	}
}
