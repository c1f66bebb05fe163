package integration

import (
	"bytes"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/goldentest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Thirty-two servers on one machine have each learned a part of 20 Newsgroups. One MIX makes
// their models equal.
func TestMixOfManyServers(t *testing.T) {
	need.System(t)
	t.Parallel()
	mixOfManyServers(t)
}

func BenchmarkGoalMixOfManyServers(b *testing.B) { mixOfManyServers(b) }

func mixOfManyServers(t testing.TB) {
	const servers = 32
	files := newsFiles(t)
	g := &group{name: "test", location: embedded(t).location}
	config := writeFile(t, "config.json", arow(`"type": "space", "sample_weight": "bin", "global_weight": "bin"`))
	clients := make([]*rpc.Client, servers)
	for i := range clients {
		s := g.start(t, "jubaclassifier", porttest.Addr(t), "-n", g.name, "-d", t.TempDir(), "-f", config, "-s", "0", "-i", "0", "-Z", "30")
		g.servers, clients[i] = append(g.servers, s), s.dial(t)
	}
	for _, s := range g.servers {
		s.active(t)
	}

	learned := 0
	for label, text := range documents(t, files, "train.dat", 1000) {
		if _, err := clients[learned%servers].Call(t.Context(), "train", renamed(t, g.name, labeled(label, text))); err != nil {
			t.Fatal(err)
		}
		learned++
	}
	used := func() (sum time.Duration) {
		for _, s := range g.servers {
			sum += cpu(t, s.Process.Pid).total()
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

	g.same(t)
	version := g.servers[0].client(t, g.name).status().Get("model_version")
	for i, s := range g.servers {
		if v := s.client(t, g.name).status().Get("model_version"); v != version {
			t.Errorf("server %d has version %v of the model, the first %v", i, v, version)
		}
	}
	for _, text := range documents(t, files, "test.dat", 20) {
		var first goldentest.Value
		for i, c := range clients {
			answer, err := c.Call(t.Context(), "classify", renamed(t, g.name, unlabeled(text)))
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
