package integration

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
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
	code, stdout, stderr := result(t, "", "jubatus", append([]string{"learn", "--format", "json"}, args...)...)
	var l learned
	if err := json.Unmarshal([]byte(stdout), &l); err != nil || code != 0 || stderr != "" {
		t.Fatalf("%q: code %d, %v\n%s%s", args, code, err, stdout, stderr)
	}
	return l
}

// Real tables need nothing but the label.
func TestLearnRealData(t *testing.T) {
	need.NoRace(t, longScenario)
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
			return writeFile(t, name, string(text))
		}
	}
}

// A server and a cluster learn the same way, and answer the request that is shown.
func TestLearnOnServers(t *testing.T) {
	t.Parallel()
	path := writeFile(t, "iris.csv", string(docs.Iris))
	s := serve(t, "jubaclassifier", `{"method": "adaptive"}`)
	l := learnFile(t, path, "--label", "species", "--server", s.addr, "--test", "30%")
	if r := l.Results[0]; r.Test.Accuracy < 0.9 || r.Learned.Examples != 105 {
		t.Errorf("%+v", l)
	}
	if labels := s.command(t, "get_labels").(map[string]any); len(labels) != 3 {
		t.Errorf("the server has the labels %v", labels)
	}

	g := startGroup(t, embedded(t).location, `{"method": "adaptive"}`, 2)
	l = learnFile(t, path, "--label", "species", "--server", g.proxy.addr, "--name", g.name)
	if r := l.Results[0]; r.Learned.Examples != 150 || r.Learned.Accuracy < 0.5 {
		t.Errorf("%+v", l)
	}

	for _, test := range []struct{ name, want string }{
		{"", "is a proxy without servers of a cluster named \"\"; --name sets the name"},
		{"nothing", "cluster named \"nothing\""},
	} {
		code, _, stderr := result(t, "", "jubatus", "learn", path, "--label", "species", "--server", g.proxy.addr, "--name", test.name)
		if code != 1 || !strings.Contains(stderr, test.want) {
			t.Errorf("name %q: code %d, %s", test.name, code, stderr)
		}
	}
}

// Ten times the rows take at most twelve times the CPU time, and predict needs little memory for a file of 1 GB.
func BenchmarkGoalFiles(b *testing.B) {
	dir := b.TempDir()
	run := func(args ...string) (cpu time.Duration, peak int64) {
		command := exec.Command(binary(b), args...)
		command.Dir = dir
		if err := command.Run(); err != nil {
			b.Fatalf("%q: %v", args, err)
		}
		return command.ProcessState.UserTime() + command.ProcessState.SystemTime(), int64(command.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) << 10
	}
	table := func(name string, rows int) {
		f, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			b.Fatal(err)
		}
		w := bufio.NewWriter(f)
		fmt.Fprintln(w, "x,y,color,note,label")
		for i := range rows {
			fmt.Fprintf(w, "%d,%d,c%d,%s,%t\n", i*7%101, i*13%89, i%5, strings.Repeat("x", 480), i*7%101 > 50)
		}
		if err := errors.Join(w.Flush(), f.Close()); err != nil {
			b.Fatal(err)
		}
	}
	table("small.csv", 200_000)
	table("large.csv", 2_000_000)
	for _, command := range [][]string{{"learn", "--label", "label", "--out", "model"}, {"predict", "model.jubatus"}} {
		small, _ := run(append(command, "small.csv")...)
		large, peak := run(append(command, "large.csv")...)
		goal.Time(b, command[0]+": CPU time for ten times the rows", large, 12*small)
		if command[0] == "predict" {
			goal.Share(b, "predict: memory for a file of 1 GB, as a share of 100 MB", float64(peak)/100e6, 1)
		}
	}
}
