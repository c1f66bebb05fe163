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
	"math"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/race"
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

// The tutorial: 20 Newsgroups, trained once and tested, document by document
// over one connection.
func TestTwentyNewsgroups(t *testing.T) {
	archive := data(t, "20news-bydate.tar.gz")
	files, err := untar(archive)
	if err != nil {
		t.Fatal(err)
	}
	s := serve(t, "jubaclassifier", tutorial)
	c := s.dial(t)
	before := cpu(t, s.Process.Pid)

	began := time.Now()
	for label, text := range documents(t, files, "train.dat", enough(newsTrained)) {
		if _, err := c.Call(t.Context(), "train", labeled(label, text)); err != nil {
			t.Fatal(err)
		}
	}
	trained := time.Now()
	right, total := 0, 0
	for label, text := range documents(t, files, "test.dat", enough(newsTested)) {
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
	if race.Enabled {
		return
	}
	if total != newsTested || right < newsRight-newsTolerance || right > newsRight+newsTolerance {
		t.Errorf("%d of %d right, want %d±%d of %d", right, total, newsRight, newsTolerance, newsTested)
	}
	if used.total() > newsCPU {
		t.Errorf("the server used %v of CPU, want at most %v", used.total(), newsCPU)
	}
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

// enough returns how many of n documents to use in a test: all, or a tenth with
// the race detector, which makes tests ten times slower.
func enough(n int) int {
	if race.Enabled {
		return n / 10
	}
	return n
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

// Three servers behind a proxy are as accurate as one that learns everything. They are usually
// more accurate, depending on how often a busy machine has time for a MIX.
func TestTwentyNewsgroupsShared(t *testing.T) {
	onlyInCI(t)
	t.Parallel()
	files, err := untar(data(t, "20news-bydate.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	arow := strings.NewReplacer(`"PA"`, `"AROW"`, `"parameter": {}`, `"parameter": {"regularization_weight": 1.0}`).Replace(tutorial)
	for method, config := range map[string]string{"PA": tutorial, "AROW": arow} {
		t.Run(method, func(t *testing.T) {
			s := serve(t, "jubaclassifier", config)
			learnNews(t, s.dial(t), files, "")
			one := newsAccuracy(t, s.dial(t), files, "")
			g := startGroup(t, embedded(t).location, config, 3)
			learnNews(t, g.proxy.dial(t), files, g.name)
			g.servers[0].mix(t)
			three := newsAccuracy(t, g.proxy.dial(t), files, g.name)
			t.Logf("one server: %.4f right, three: %.4f", one, three)
			if !race.Enabled && three < one-0.01 {
				t.Errorf("three servers: %.4f right, want at least %.4f", three, one-0.01)
			}
		})
	}
}

// Each server receives a random third of the documents, so the accuracy varies:
// from 0.535 to 0.604 in 20 runs. A single server that learns all documents
// has 0.581, and one that learns a third has 0.38.
const (
	clusterTrained = 3000
	clusterTested  = 1500
	clusterRight   = 0.575
	clusterSpread  = 0.06 // three standard deviations
)

// Three servers behind a proxy learn 20 Newsgroups, each a third of it. After
// one MIX, all give the same results with the expected accuracy.
func TestTwentyNewsgroupsCluster(t *testing.T) {
	t.Parallel()
	files, err := untar(data(t, "20news-bydate.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	g := startGroup(t, embedded(t).location, tutorial, 3, "-s", "0", "-i", "0")
	proxy := g.proxy.dial(t)
	for label, text := range documents(t, files, "train.dat", enough(clusterTrained)) {
		if _, err := proxy.Call(t.Context(), "train", renamed(t, g.name, labeled(label, text))); err != nil {
			t.Fatal(err)
		}
	}
	g.servers[0].mix(t)
	g.same(t)
	clients := []*rpc.Client{proxy}
	for _, s := range g.servers {
		clients = append(clients, s.dial(t))
	}
	right := make([]int, len(clients))
	tested := 0
	for label, text := range documents(t, files, "test.dat", enough(clusterTested)) {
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
	accuracy := float64(right[0]) / float64(tested)
	t.Logf("right through the proxy and at each server: %v of %d, accuracy %.4f", right, tested, accuracy)
	if race.Enabled {
		return
	}
	if math.Abs(accuracy-clusterRight) > clusterSpread {
		t.Errorf("accuracy %.4f, want %.3f±%.2f", accuracy, clusterRight, clusterSpread)
	}
}
