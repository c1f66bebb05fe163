package server

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// learned is a part of what "jubatus learn" says as JSON.
type learned struct {
	Type    string
	Results []struct{ Learned, Test, Baseline learnedFigures }
}

type learnedFigures struct {
	Examples            int
	Accuracy, RMSE, MAE float64
}

// learnFile runs "jubatus learn" in a new folder.
func learnFile(t *testing.T, args ...string) learned {
	t.Helper()
	code, stdout, stderr := harness.RunProgram(t, "", "jubatus", append([]string{"learn", "--format", "json"}, args...)...)
	var l learned
	if err := json.Unmarshal([]byte(stdout), &l); err != nil || code != 0 || stderr != "" {
		t.Fatalf("%q: code %d, %v\n%s%s", args, code, err, stdout, stderr)
	}
	return l
}

// Real tables need nothing but the label.
func TestLearnRealData(t *testing.T) {
	need.System(t)
	t.Parallel()
	for _, test := range []struct {
		file, typ string
		args      []string
		best      float64 // the least accuracy or the largest error, in the test or while learning
	}{
		{"iris.csv", "classifier", []string{"--label", "5", "--test", "30%"}, 0.9},
		{"winequality-white.csv", "classifier", []string{"--label", "quality"}, 0.5},
		{"winequality-white.csv", "regression", []string{"--label", "quality", "--type", "regression", "--test", "30%"}, 0.78},
		{"baseball.csv", "regression", []string{"--label", "20"}, 1},
		{"electricity.csv", "classifier", []string{"--label", "class", "--keep_order"}, 0.84},
		{"fried.csv", "regression", []string{"--label", "11"}, 2},
	} {
		t.Run(test.file, func(t *testing.T) {
			path := dataFile(t, test.file)
			l := learnFile(t, append(test.args, path)...)
			figures := l.Results[0].Learned
			if tested := l.Results[0].Test; tested.Examples > 0 {
				figures = tested
			}
			t.Logf("%+v", l)
			if l.Type != test.typ || test.typ == "classifier" && figures.Accuracy < test.best || test.typ == "regression" && !(figures.RMSE < test.best) {
				t.Errorf("%+v, want a %s and %v", l, test.typ, test.best)
			}
		})
	}
}

// dataFile returns the path of a data set, which may be in the archive of streams.
func dataFile(t *testing.T, name string) string {
	t.Helper()
	archive, err := filepath.Abs(need.Data(t, "streams.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(filepath.Dir(archive), name)
	if _, err := os.Stat(path); err == nil {
		return path
	}
	f, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			t.Fatalf("there is no %s", name)
		}
		if err != nil {
			t.Fatal(err)
		}
		if filepath.Base(h.Name) == name {
			text, err := io.ReadAll(r)
			if err != nil {
				t.Fatal(err)
			}
			return harness.WriteFile(t, name, string(text))
		}
	}
}

// A server and a cluster learn the same way, and answer the request that is shown.
func TestLearnOnServers(t *testing.T) {
	t.Parallel()
	path := harness.WriteFile(t, "iris.csv", string(docs.Iris))
	s := harness.Serve(t, "jubaclassifier", `{"method": "adaptive"}`)
	l := learnFile(t, path, "--label", "species", "--server", s.Addr, "--test", "30%")
	if r := l.Results[0]; r.Test.Accuracy < 0.9 || r.Test.Examples != 45 || r.Learned.Examples != 150 {
		t.Errorf("%+v", l)
	}
	if labels := s.Command(t, "get_labels").(map[string]any); len(labels) != 3 {
		t.Errorf("the server has the labels %v", labels)
	}

	g := harness.StartGroup(t, harness.StartEmbedded(t).Location, `{"method": "adaptive"}`, 2)
	l = learnFile(t, path, "--label", "species", "--server", g.Proxy.Addr, "--name", g.Name)
	if r := l.Results[0]; r.Learned.Examples != 150 || r.Learned.Accuracy < 0.5 {
		t.Errorf("%+v", l)
	}

	for _, test := range []struct{ name, want string }{
		{"", "is a proxy without servers of a cluster named \"\"; --name sets the name"},
		{"nothing", "cluster named \"nothing\""},
	} {
		code, _, stderr := harness.RunProgram(t, "", "jubatus", "learn", path, "--label", "species", "--server", g.Proxy.Addr, "--name", test.name)
		if code != 1 || !strings.Contains(stderr, test.want) {
			t.Errorf("name %q: code %d, %s", test.name, code, stderr)
		}
	}
}
