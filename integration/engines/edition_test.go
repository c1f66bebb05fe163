package engines

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	inprocess "github.com/jubatus/jubatus-go/learner/embedded"
	typed "github.com/jubatus/jubatus-go/rpc/client"
)

// A server and a proxy, by RPC and by HTTP, and an embedded engine give the same answer for the
// same row and model, however the row is spelled.
func TestSameAnswerByEveryWay(t *testing.T) {
	need.Long(t)
	t.Parallel()
	ctx, r := t.Context(), rand.New(rand.NewPCG(1, 2))
	// A MIX that overlaps with training could change the network after the model was saved.
	g := startQuietGroup(t, `{"edition": 2, "method": "adaptive", "columns": {"shop": "category", "id": "ignored"}}`, 1)
	server, proxy := typed.Dial(g.Servers[0].Addr), typed.Dial(g.Proxy.Addr)
	defer server.Close()
	defer proxy.Close()
	examples := make([]typed.Example, 200)
	for i := range examples {
		x, y := r.NormFloat64(), r.NormFloat64()
		examples[i] = typed.Example{Label: fmt.Sprint(x*y > 0),
			Data: typed.Datum{"x": x, "y": y, "shop": fmt.Sprint(i % 3), "tags": []string{"a", "b", "c"}[i%2:]}}
	}
	if _, err := server.Classifier(g.Name).Train(ctx, examples...); err != nil {
		t.Fatal(err)
	}
	paths, err := server.Classifier(g.Name).Save(ctx, "all")
	if err != nil {
		t.Fatal(err)
	}
	local, err := inprocess.Open(inprocess.Config{Type: "classifier", Model: paths[g.Servers[0].ID(t).String()]})
	if err != nil {
		t.Fatal(err)
	}
	defer local.Close()
	want, err := local.Classifier("").Classify(ctx, typed.Datum{"x": 1.5, "y": -1, "shop": "2", "tags": []string{"b", "c"}})
	if err != nil || len(want[0]) != 2 || want[0][0].Score == 0 {
		t.Fatal(want, err)
	}
	check := func(way string, got [][]typed.LabelScore, err error) {
		t.Helper()
		// A MIX rounds the weights.
		near := func(a, b typed.LabelScore) bool { return a.Label == b.Label && math.Abs(a.Score-b.Score) < 1e-5 }
		if err != nil || len(got) != 1 || !slices.EqualFunc(got[0], want[0], near) {
			t.Errorf("%s: %v, %v; want %v", way, got, err, want)
		}
	}
	poll.Until(t, "the proxy has the server", func() bool {
		_, err := proxy.Classifier(g.Name).GetLabels(ctx)
		return err == nil
	})
	row := typed.Datum{"x": "1.50", "y": -1, "shop": 2, "tags": []string{"C", "b"}, "id": "k1", "note": "new"}
	for way, c := range map[string]*typed.Client{"server by RPC": server, "proxy by RPC": proxy} {
		got, err := c.Classifier(g.Name).Classify(ctx, row)
		check(way, got, err)
	}
	body, err := json.Marshal(map[string]any(row))
	if err != nil {
		t.Fatal(err)
	}
	for way, addr := range map[string]string{"server by HTTP": g.Servers[0].Addr, "proxy by HTTP": g.Proxy.Addr} {
		answer, err := http.Post("http://"+addr+"/v1/"+g.Name+"/classify", "application/json", bytes.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		var got [][]typed.LabelScore
		err = json.NewDecoder(answer.Body).Decode(&got)
		check(way, got, errors.Join(err, answer.Body.Close()))
	}
}
