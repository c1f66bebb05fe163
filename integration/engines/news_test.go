package engines

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
)

// accuracy is the reason why tests with whole data sets do not run with the race detector.
const accuracy = "it checks accuracy, with one call at a time"

// The tutorial: 20 Newsgroups, trained once and tested, document by document
// over one connection.
func TestTwentyNewsgroups(t *testing.T) {
	need.CI(t)
	need.NoRace(t, accuracy)
	t.Parallel()
	twentyNewsgroups(t)
}

func BenchmarkGoalTwentyNewsgroups(b *testing.B) { twentyNewsgroups(b) }

func twentyNewsgroups(t testing.TB) {
	files := harness.NewsFiles(t)
	s := harness.Serve(t, "jubaclassifier", harness.TutorialConfig)
	c := s.Dial(t)
	before := harness.CPU(t, s.Process.Pid)

	began := time.Now()
	for label, text := range harness.Documents(t, files, "train.dat", harness.NewsTrained) {
		if _, err := c.Call(t.Context(), "train", harness.Labeled(label, text)); err != nil {
			t.Fatal(err)
		}
	}
	trained := time.Now()
	right, total := 0, 0
	for label, text := range harness.Documents(t, files, "test.dat", harness.NewsTested) {
		result, err := c.Call(t.Context(), "classify", harness.Unlabeled(text))
		if err != nil {
			t.Fatal(err)
		}
		total++
		if harness.BestLabel(t, result) == label {
			right++
		}
	}
	used := harness.CPU(t, s.Process.Pid).Since(before)
	t.Logf("%d of %d right: accuracy %.4f; training %v, testing %v, server CPU %v (%v of it in the kernel), resident %d MiB",
		right, total, float64(right)/float64(total), trained.Sub(began).Round(time.Millisecond),
		time.Since(trained).Round(time.Millisecond), used.Total(), used.System, harness.Memory(t, s.Process.Pid)>>20)
	s.Stop(t)
	if total != harness.NewsTested || right < harness.NewsRight-harness.NewsTolerance || right > harness.NewsRight+harness.NewsTolerance {
		t.Errorf("%d of %d right, want %d±%d of %d", right, total, harness.NewsRight, harness.NewsTolerance, harness.NewsTested)
	}
	goal.Time(t, "CPU time for 20 Newsgroups with PA", used.Total(), harness.NewsCPU)
}

// newsMethods returns the configurations with which clusters learn 20 Newsgroups.
func newsMethods(t testing.TB) map[string]string {
	return map[string]string{
		"PA":       harness.TutorialConfig,
		"AROW":     strings.NewReplacer(`"PA"`, `"AROW"`, `"parameter": {}`, `"parameter": {"regularization_weight": 1.0}`).Replace(harness.TutorialConfig),
		"adaptive": harness.ReadFile(t, "docs/examples/classifier/adaptive.json"),
	}
}

// newsAlone returns the accuracy of a server that has learned all of 20 Newsgroups.
func newsAlone(t testing.TB, files map[string][]byte, config string) float64 {
	s := harness.Serve(t, "jubaclassifier", config)
	defer s.Stop(t)
	learnNews(t, s.Dial(t), files, "")
	return newsAccuracy(t, s.Dial(t), files, "")
}

// startQuietGroup starts n servers that mix only on request, and waits for the MIXes that
// belong to their start, such as the first commit.
func startQuietGroup(t testing.TB, config string, n int) *harness.Group {
	t.Helper()
	service := harness.StartEmbedded(t)
	g := harness.StartGroup(t, service.Location, config, n, "-s", "0", "-i", "0")
	store := manifest.Store{Coordinator: service.Tree(t), Type: "classifier", Name: g.Name}
	poll.Until(t, "all servers are in a committed manifest", func() bool {
		r, err := store.Read(t.Context())
		return err == nil && len(r.Roster) == len(g.Servers) && !r.Uncommitted
	})
	for _, s := range g.Servers {
		s.Mix(t) // after any MIX that this server has begun
	}
	return g
}

// learnInTurns gives the first n documents to the servers in turns, with a MIX after each
// period of documents and at the end. The model does not depend on the machine's speed.
func learnInTurns(t testing.TB, g *harness.Group, files map[string][]byte, n, period int) {
	t.Helper()
	var clients []*rpc.Client
	for _, s := range g.Servers {
		clients = append(clients, s.Dial(t))
	}
	learned := 0
	for label, text := range harness.Documents(t, files, "train.dat", n) {
		if _, err := clients[learned%len(clients)].Call(t.Context(), "train", harness.WithClusterName(t, g.Name, harness.Labeled(label, text))); err != nil {
			t.Fatal(err)
		}
		if learned++; learned%period == 0 || learned == n {
			g.Servers[0].Mix(t)
		}
	}
}

// Three servers that mix after 512 updates each lose less than a point against one that
// learns everything.
func TestTwentyNewsgroupsShared(t *testing.T) {
	need.System(t)
	t.Parallel()
	files := harness.NewsFiles(t)
	for method, one := range map[string]float64{"PA": 0.709, "AROW": 0.751, "adaptive": 0.861} {
		t.Run(method, func(t *testing.T) {
			config := newsMethods(t)[method]
			g := startQuietGroup(t, config, 3)
			learnInTurns(t, g, files, harness.NewsTrained, 3*512)
			three := newsAccuracy(t, g.Proxy.Dial(t), files, g.Name)
			t.Logf("one server: %.4f right, three: %.4f", one, three)
			if three < one-0.01 {
				t.Errorf("three servers: %.4f right, want at least %.4f", three, one-0.01)
			}
		})
	}
}

// With default settings, the accuracy of a cluster depends on how often the machine has
// time for a MIX.
func BenchmarkGoalTwentyNewsgroupsShared(b *testing.B) {
	files := harness.NewsFiles(b)
	for method, config := range newsMethods(b) {
		b.Run(method, func(b *testing.B) {
			one := newsAlone(b, files, config)
			g := harness.StartGroup(b, harness.StartEmbedded(b).Location, config, 3)
			learnNews(b, g.Proxy.Dial(b), files, g.Name)
			g.Servers[0].Mix(b)
			three := newsAccuracy(b, g.Proxy.Dial(b), files, g.Name)
			goal.Share(b, fmt.Sprintf("accuracy that three servers lose with %s (one: %.3f, three: %.3f)", method, one, three), one-three, 0.01)
		})
	}
}

// A server that learns all of these documents answers 58.1 % correctly, and one that
// learns a third of them 38 %.
const (
	clusterTrained = 3000
	clusterTested  = 1500
	clusterRight   = 881 // ± 2, because rounding depends on the order of the servers
)

// Three servers learn the beginning of 20 Newsgroups, each a third of it. After
// one MIX, all give the same results with the expected accuracy.
func TestTwentyNewsgroupsCluster(t *testing.T) {
	need.CI(t)
	need.NoRace(t, accuracy)
	t.Parallel()
	files := harness.NewsFiles(t)
	g := startQuietGroup(t, harness.TutorialConfig, 3)
	learnInTurns(t, g, files, clusterTrained, clusterTrained)
	g.Same(t)
	clients := []*rpc.Client{g.Proxy.Dial(t)}
	for _, s := range g.Servers {
		clients = append(clients, s.Dial(t))
	}
	right := make([]int, len(clients))
	tested := 0
	for label, text := range harness.Documents(t, files, "test.dat", clusterTested) {
		tested++
		var first []byte
		for i, c := range clients {
			answer, err := c.Call(t.Context(), "classify", harness.WithClusterName(t, g.Name, harness.Unlabeled(text)))
			if err != nil {
				t.Fatal(err)
			}
			if i == 0 {
				first = bytes.Clone(answer)
			}
			if harness.BestLabel(t, answer) == label {
				right[i]++
			}
			if harness.BestLabel(t, answer) != harness.BestLabel(t, first) {
				t.Errorf("document %d is %s to one and %s to another", tested, harness.BestLabel(t, answer), harness.BestLabel(t, first))
			}
		}
	}
	if right[0] < clusterRight-2 || right[0] > clusterRight+2 {
		t.Errorf("%d of %d right, want %d", right[0], tested, clusterRight)
	}
}
