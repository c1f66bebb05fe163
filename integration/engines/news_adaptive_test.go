package engines

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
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
	files := harness.NewsFiles(t)
	config := harness.ReadFile(t, "docs/examples/classifier/adaptive.json")
	s := harness.Serve(t, "jubaclassifier", config)
	before := harness.CPU(t, s.Process.Pid)
	learnNews(t, s.Dial(t), files, "")
	one := newsAccuracy(t, s.Dial(t), files, "")
	used := harness.CPU(t, s.Process.Pid).Since(before)
	t.Logf("one server: %.4f right; CPU %v, resident %d MiB", one, used.Total(), harness.Memory(t, s.Process.Pid)>>20)
	if one < 0.84 {
		t.Errorf("%.4f right, want at least 0.84", one)
	}
	goal.Time(t, "CPU time for 20 Newsgroups with adaptive", used.Total(), harness.NewsCPU)
}

// learnNews trains a server, or a cluster through its proxy, with 20 Newsgroups.
func learnNews(t testing.TB, c *rpc.Client, files map[string][]byte, cluster string) {
	t.Helper()
	for label, text := range harness.Documents(t, files, "train.dat", harness.NewsTrained) {
		if _, err := c.Call(t.Context(), "train", harness.WithClusterName(t, cluster, harness.Labeled(label, text))); err != nil {
			t.Fatal(err)
		}
	}
}

// newsAccuracy returns the share of right answers to the test documents.
func newsAccuracy(t testing.TB, c *rpc.Client, files map[string][]byte, cluster string) float64 {
	t.Helper()
	right, total := 0, 0
	for label, text := range harness.Documents(t, files, "test.dat", harness.NewsTested) {
		result, err := c.Call(t.Context(), "classify", harness.WithClusterName(t, cluster, harness.Unlabeled(text)))
		if err != nil {
			t.Fatal(err)
		}
		total++
		if harness.BestLabel(t, result) == label {
			right++
		}
	}
	return float64(right) / float64(total)
}
