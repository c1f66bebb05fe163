package cluster

import (
	"bytes"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Thirty-two servers on one machine have each learned a part of 20 Newsgroups. One MIX makes
// their models equal.
func TestMixOfManyServers(t *testing.T) {
	need.System(t)
	mixOfManyServers(t)
}

func BenchmarkGoalMixOfManyServers(b *testing.B) { mixOfManyServers(b) }

func mixOfManyServers(t testing.TB) {
	const servers = 32
	files := harness.NewsFiles(t)
	g := &harness.Group{Name: "test", Location: harness.StartEmbedded(t).Location}
	config := harness.WriteFile(t, "config.json", harness.AROWConfig(`"type": "space", "sample_weight": "bin", "global_weight": "bin"`))
	clients := make([]*rpc.Client, servers)
	for i := range clients {
		s := g.Start(t, "jubaclassifier", porttest.Addr(t), "-n", g.Name, "-d", t.TempDir(), "-f", config, "-s", "0", "-i", "0", "-Z", "30")
		g.Servers, clients[i] = append(g.Servers, s), s.Dial(t)
	}
	for _, s := range g.Servers {
		s.Active(t)
	}

	learned := 0
	for label, text := range harness.Documents(t, files, "train.dat", 1000) {
		if _, err := clients[learned%servers].Call(t.Context(), "train", harness.WithClusterName(t, g.Name, harness.Labeled(label, text))); err != nil {
			t.Fatal(err)
		}
		learned++
	}
	used := func() (sum time.Duration) {
		for _, s := range g.Servers {
			sum += harness.CPU(t, s.Process.Pid).Total()
		}
		return sum
	}
	before, began := used(), time.Now()
	result, err := clients[0].CallArgs(t.Context(), "do_mix")
	took := time.Since(began)
	if err != nil || !bytes.Equal(result, mpack.AppendBool(nil, true)) {
		t.Fatalf("do_mix returned % x, %v", result, err)
	}
	t.Logf("%d servers with %d documents mixed in %v and used %v of processor time", servers, learned, took.Round(time.Millisecond), used()-before)
	goal.Time(t, "a MIX of 32 servers on one machine", took, 15*time.Second)

	g.Same(t)
	version := g.Servers[0].Client(t, g.Name).Status().Get("model_version")
	for i, s := range g.Servers {
		if v := s.Client(t, g.Name).Status().Get("model_version"); v != version {
			t.Errorf("server %d has version %v of the model, the first %v", i, v, version)
		}
	}
	for _, text := range harness.Documents(t, files, "test.dat", 20) {
		var first goldentest.Value
		for i, c := range clients {
			answer, err := c.Call(t.Context(), "classify", harness.WithClusterName(t, g.Name, harness.Unlabeled(text)))
			if err != nil {
				t.Fatal(err)
			}
			scores, err := goldentest.Decode(answer)
			if err != nil {
				t.Fatal(err)
			}
			if i == 0 {
				first = scores
			} else if err := goldentest.Compare(first, scores, goldentest.Set, 0); err != nil {
				t.Errorf("server %d and the first classify differently: %v", i, err)
			}
		}
	}
}
