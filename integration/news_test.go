package integration

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The configuration of the original's tutorial.
const tutorial = `{
  "method": "PA",
  "converter": {
    "string_filter_types": {"detag": {"method": "regexp", "pattern": "<[^>]*>", "replace": ""}},
    "string_filter_rules": [{"key": "message", "type": "detag", "suffix": "-detagged"}],
    "string_rules": [{"key": "message-detagged", "type": "space", "sample_weight": "bin", "global_weight": "bin"}]
  },
  "parameter": {}
}
`

// What the original makes of it, on the kind of machine named in
// docs/performance.md.
const (
	newsRight     = 5343 // of newsTested
	newsTolerance = 15
	newsTrained   = 11314
	newsTested    = 7532
	// The original takes 14.5 s on idle processors, and up to 31 s on shared
	// ones. The goal is a fifth of that.
	newsCPU = 5800 * time.Millisecond
)

// accuracy is the reason why tests with whole data sets do not run with the race detector.
const accuracy = "it checks accuracy, with one call at a time"

// The tutorial: 20 Newsgroups, trained once and tested, document by document
// over one connection.
func TestTwentyNewsgroups(t *testing.T) {
	need.NoRace(t, accuracy)
	t.Parallel()
	twentyNewsgroups(t)
}

func BenchmarkGoalTwentyNewsgroups(b *testing.B) { twentyNewsgroups(b) }

func twentyNewsgroups(t testing.TB) {
	files := newsFiles(t)
	s := serve(t, "jubaclassifier", tutorial)
	c := s.dial(t)
	before := cpu(t, s.Process.Pid)

	began := time.Now()
	for label, text := range documents(t, files, "train.dat", newsTrained) {
		if _, err := c.Call(t.Context(), "train", labeled(label, text)); err != nil {
			t.Fatal(err)
		}
	}
	trained := time.Now()
	right, total := 0, 0
	for label, text := range documents(t, files, "test.dat", newsTested) {
		result, err := c.Call(t.Context(), "classify", unlabeled(text))
		if err != nil {
			t.Fatal(err)
		}
		total++
		if best(t, result) == label {
			right++
		}
	}
	used := cpu(t, s.Process.Pid).since(before)
	t.Logf("%d of %d right: accuracy %.4f; training %v, testing %v, server CPU %v (%v of it in the kernel), resident %d MiB",
		right, total, float64(right)/float64(total), trained.Sub(began).Round(time.Millisecond),
		time.Since(trained).Round(time.Millisecond), used.total(), used.system, memory(t, s.Process.Pid)>>20)
	s.stop(t)
	if total != newsTested || right < newsRight-newsTolerance || right > newsRight+newsTolerance {
		t.Errorf("%d of %d right, want %d±%d of %d", right, total, newsRight, newsTolerance, newsTested)
	}
	goal.Time(t, "CPU time for 20 Newsgroups with PA", used.total(), newsCPU)
}

// labeled returns the params of train for one document.
func labeled(label string, text []byte) []byte {
	b := mpack.AppendArrayHeader(make([]byte, 0, len(text)+64), 2)
	b = mpack.AppendRaw(b, "")
	b = mpack.AppendArrayHeader(b, 1)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendRaw(b, label)
	return message(b, text)
}

// unlabeled returns the params of classify for one document.
func unlabeled(text []byte) []byte {
	b := mpack.AppendArrayHeader(make([]byte, 0, len(text)+64), 2)
	b = mpack.AppendRaw(b, "")
	b = mpack.AppendArrayHeader(b, 1)
	return message(b, text)
}

func message(b, text []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendArrayHeader(b, 1)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendRaw(b, "message")
	b = mpack.AppendRaw(b, text)
	b = mpack.AppendArrayHeader(b, 0)
	return mpack.AppendArrayHeader(b, 0)
}

// best returns the label with the highest score, the first in case of a tie.
func best(t testing.TB, result []byte) string {
	t.Helper()
	r := mpack.NewReader(result)
	if err := r.Tuple(1); err != nil {
		t.Fatal(err)
	}
	n, err := r.ArrayHeader()
	if err != nil {
		t.Fatal(err)
	}
	var label string
	var top float64
	for i := range n {
		if err := r.Tuple(2); err != nil {
			t.Fatal(err)
		}
		name, nameErr := r.String()
		score, scoreErr := r.Float64()
		if err := errors.Join(nameErr, scoreErr); err != nil {
			t.Fatal(err)
		}
		if i == 0 || score > top {
			label, top = name, score
		}
	}
	return label
}

// documents yields the labels and texts of the first n documents in a list. It
// converts the files from Latin-1 to UTF-8.
func documents(t testing.TB, files map[string][]byte, list string, n int) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		lines := bufio.NewScanner(bytes.NewReader(files[list]))
		for i := 0; i < n && lines.Scan(); i++ {
			label, name, ok := strings.Cut(lines.Text(), ",")
			text, found := files[path.Clean(name)]
			if !ok || !found {
				t.Fatalf("%s: no file for %q", list, lines.Text())
			}
			if !yield(label, utf8FromLatin1(text)) {
				return
			}
		}
	}
}

func utf8FromLatin1(text []byte) []byte {
	b := make([]byte, 0, len(text)+len(text)/8)
	for _, c := range text {
		b = append(b, string(rune(c))...)
	}
	return b
}

// newsFiles returns the files of 20 Newsgroups, which all tests share.
func newsFiles(t testing.TB) map[string][]byte {
	t.Helper()
	need.Long(t)
	archive := need.Data(t, "20news-bydate.tar.gz")
	news.once.Do(func() { news.files, news.err = untar(archive) })
	if news.err != nil {
		t.Fatal(news.err)
	}
	return news.files
}

var news struct {
	once  sync.Once
	files map[string][]byte
	err   error
}

func untar(name string) (map[string][]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	files := map[string][]byte{}
	archive := tar.NewReader(z)
	for {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if h.Typeflag != tar.TypeReg {
			continue
		}
		text, err := io.ReadAll(archive)
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", name, h.Name, err)
		}
		files[path.Clean(h.Name)] = text
	}
}

// newsMethods returns the configurations with which clusters learn 20 Newsgroups.
func newsMethods(t testing.TB) map[string]string {
	return map[string]string{
		"PA":       tutorial,
		"AROW":     strings.NewReplacer(`"PA"`, `"AROW"`, `"parameter": {}`, `"parameter": {"regularization_weight": 1.0}`).Replace(tutorial),
		"adaptive": read(t, "docs/examples/classifier/adaptive.json"),
	}
}

// newsAlone returns the accuracy of a server that has learned all of 20 Newsgroups.
func newsAlone(t testing.TB, files map[string][]byte, config string) float64 {
	s := serve(t, "jubaclassifier", config)
	defer s.stop(t)
	learnNews(t, s.dial(t), files, "")
	return newsAccuracy(t, s.dial(t), files, "")
}

// startQuietGroup starts n servers that mix only on request, and waits for the MIXes that
// belong to their start, such as the first commit.
func startQuietGroup(t testing.TB, config string, n int) *group {
	t.Helper()
	service := embedded(t)
	g := startGroup(t, service.location, config, n, "-s", "0", "-i", "0")
	store := manifest.Store{Coordinator: service.tree(t), Type: "classifier", Name: g.name}
	poll.Until(t, "all servers are in a committed manifest", func() bool {
		r, err := store.Read(t.Context())
		return err == nil && len(r.Roster) == len(g.servers) && !r.Uncommitted
	})
	for _, s := range g.servers {
		s.mix(t) // after any MIX that this server has begun
	}
	return g
}

// learnInTurns gives the first n documents to the servers in turns, with a MIX after each
// period of documents and at the end. The model does not depend on the machine's speed.
func (g *group) learnInTurns(t testing.TB, files map[string][]byte, n, period int) {
	t.Helper()
	var clients []*rpc.Client
	for _, s := range g.servers {
		clients = append(clients, s.dial(t))
	}
	learned := 0
	for label, text := range documents(t, files, "train.dat", n) {
		if _, err := clients[learned%len(clients)].Call(t.Context(), "train", renamed(t, g.name, labeled(label, text))); err != nil {
			t.Fatal(err)
		}
		if learned++; learned%period == 0 || learned == n {
			g.servers[0].mix(t)
		}
	}
}

// Three servers that mix after 512 updates each lose less than a point against one that
// learns everything.
func TestTwentyNewsgroupsShared(t *testing.T) {
	need.System(t)
	t.Parallel()
	files := newsFiles(t)
	for method, one := range map[string]float64{"PA": 0.709, "AROW": 0.751, "adaptive": 0.861} {
		t.Run(method, func(t *testing.T) {
			config := newsMethods(t)[method]
			g := startQuietGroup(t, config, 3)
			g.learnInTurns(t, files, newsTrained, 3*512)
			three := newsAccuracy(t, g.proxy.dial(t), files, g.name)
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
	files := newsFiles(b)
	for method, config := range newsMethods(b) {
		b.Run(method, func(b *testing.B) {
			one := newsAlone(b, files, config)
			g := startGroup(b, embedded(b).location, config, 3)
			learnNews(b, g.proxy.dial(b), files, g.name)
			g.servers[0].mix(b)
			three := newsAccuracy(b, g.proxy.dial(b), files, g.name)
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
	need.NoRace(t, accuracy)
	t.Parallel()
	files := newsFiles(t)
	g := startQuietGroup(t, tutorial, 3)
	g.learnInTurns(t, files, clusterTrained, clusterTrained)
	g.same(t)
	clients := []*rpc.Client{g.proxy.dial(t)}
	for _, s := range g.servers {
		clients = append(clients, s.dial(t))
	}
	right := make([]int, len(clients))
	tested := 0
	for label, text := range documents(t, files, "test.dat", clusterTested) {
		tested++
		var first []byte
		for i, c := range clients {
			answer, err := c.Call(t.Context(), "classify", renamed(t, g.name, unlabeled(text)))
			if err != nil {
				t.Fatal(err)
			}
			if i == 0 {
				first = bytes.Clone(answer)
			}
			if best(t, answer) == label {
				right[i]++
			}
			if best(t, answer) != best(t, first) {
				t.Errorf("document %d is %s to one and %s to another", tested, best(t, answer), best(t, first))
			}
		}
	}
	if right[0] < clusterRight-2 || right[0] > clusterRight+2 {
		t.Errorf("%d of %d right, want %d", right[0], tested, clusterRight)
	}
}
