package integration

import (
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/rpc"
)

// The configuration that "jubatus config classifier" prints is much better than
// the tutorial's.
func TestTwentyNewsgroupsAdaptive(t *testing.T) {
	need.System(t)
	t.Parallel()
	twentyNewsgroupsAdaptive(t)
}

func BenchmarkGoalTwentyNewsgroupsAdaptive(b *testing.B) { twentyNewsgroupsAdaptive(b) }

func twentyNewsgroupsAdaptive(t testing.TB) {
	files := newsFiles(t)
	config := read(t, "docs/examples/classifier/adaptive.json")
	s := serve(t, "jubaclassifier", config)
	before := cpu(t, s.Process.Pid)
	learnNews(t, s.dial(t), files, "")
	one := newsAccuracy(t, s.dial(t), files, "")
	used := cpu(t, s.Process.Pid).since(before)
	t.Logf("one server: %.4f right; CPU %v, resident %d MiB", one, used.total(), memory(t, s.Process.Pid)>>20)
	if one < 0.84 {
		t.Errorf("%.4f right, want at least 0.84", one)
	}
	goal.Time(t, "CPU time for 20 Newsgroups with adaptive", used.total(), newsCPU)
}

// learnNews trains a server, or a cluster through its proxy, with 20 Newsgroups.
func learnNews(t testing.TB, c *rpc.Client, files map[string][]byte, cluster string) {
	t.Helper()
	for label, text := range documents(t, files, "train.dat", newsTrained) {
		if _, err := c.Call(t.Context(), "train", renamed(t, cluster, labeled(label, text))); err != nil {
			t.Fatal(err)
		}
	}
}

// newsAccuracy returns the share of right answers to the test documents.
func newsAccuracy(t testing.TB, c *rpc.Client, files map[string][]byte, cluster string) float64 {
	t.Helper()
	right, total := 0, 0
	for label, text := range documents(t, files, "test.dat", newsTested) {
		result, err := c.Call(t.Context(), "classify", renamed(t, cluster, unlabeled(text)))
		if err != nil {
			t.Fatal(err)
		}
		total++
		if best(t, result) == label {
			right++
		}
	}
	return float64(right) / float64(total)
}
