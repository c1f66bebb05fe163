package engines

import (
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// forArm64 runs a command of go for arm64. Inlining stays on, because it decides which operations the compiler fuses.
func forArm64(t *testing.T, command string, args ...string) {
	t.Helper()
	need.System(t)
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("compares arm64 with this machine, which must have Linux and amd64")
	}
	need.Tools(t, "qemu-aarch64")
	cmd := exec.CommandContext(t.Context(), "go", append([]string{command, "-gcflags=all=-dwarf=false", "-ldflags=-w"}, args...)...)
	cmd.Dir = harness.Path(".")
	cmd.Env = append(os.Environ(), "GOARCH=arm64", "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// buildForArm64 returns the path of the program for arm64.
func buildForArm64(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "jubatus")
	forArm64(t, "build", "-o", program, "./cmd/jubatus")
	return program
}

// emulate starts a server of that program under qemu-user.
func emulate(t *testing.T, program, command, addr string, args ...string) *harness.Server {
	t.Helper()
	s := &harness.Server{Addr: addr, Program: &harness.Program{Done: make(chan struct{})}}
	host, port, _ := strings.Cut(addr, ":")
	s.Cmd = exec.Command("qemu-aarch64", append([]string{program, command, "-b", host, "-p", port}, args...)...)
	s.Env = harness.Environment(t)
	s.Stdout, s.Stderr = &s.Out, &s.Out

	s.Launch(t)
	s.Await(t)
	return s
}

// The NEON kernels give the bits of the Go versions.
func TestArm64Kernels(t *testing.T) {
	t.Parallel()
	forArm64(t, "test", "-exec", "qemu-aarch64", "./learner/kernels/layers", "./learner/supervised/stacked/linear")
	forArm64(t, "test", "-exec", "qemu-aarch64", "-run", "^Test(Dot|Differ)", "./learner/search/index/points", "./learner/search/index/cells")
}

// A server on arm64 opens a model file and replays a journal from this machine, and then gives its answers.
func TestArm64OpensOurData(t *testing.T) {
	t.Parallel()
	program := buildForArm64(t)
	state := filepath.Join(t.TempDir(), "state")
	random := rand.New(rand.NewPCG(1, 2))
	var examples []goclient.Example
	var queries []goclient.Datum
	for range 1000 {
		c, d := harness.NewClick(random), goclient.Datum{}
		for name, value := range c.Columns {
			d[name] = value
		}
		examples = append(examples, goclient.Example{Label: strconv.FormatBool(c.Clicked), Data: d})
		queries = append(queries, d)
	}
	classify := func(s *harness.Server) [][]goclient.LabelScore {
		c := goclient.Dial(s.Addr)
		defer c.Close()
		var scores [][]goclient.LabelScore
		poll.Until(t, "the server is ready", func() bool {
			var err error
			scores, err = c.Classifier("").Classify(t.Context(), queries[:100]...)
			return err == nil
		})
		return scores
	}
	own := harness.Serve(t, "jubaclassifier", harness.RecommendedConfig("classifier"), "--state", state)
	c := goclient.Dial(own.Addr)
	defer c.Close()
	if _, err := c.Classifier("").Train(t.Context(), examples[:500]...); err != nil {
		t.Fatal(err)
	}
	saved, err := c.Classifier("").Save(t.Context(), "half")
	if err != nil {
		t.Fatal(err)
	}
	half := classify(own)
	if _, err := c.Classifier("").Train(t.Context(), examples[500:]...); err != nil {
		t.Fatal(err)
	}
	whole := classify(own)
	if err := own.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	own.Exit(t)

	for _, test := range []struct {
		want [][]goclient.LabelScore
		args []string
	}{
		{half, []string{"-m", slices.Collect(maps.Values(saved))[0]}},
		{whole, []string{"-f", harness.WriteFile(t, "config.json", harness.RecommendedConfig("classifier")), "--state", state}},
	} {
		s := emulate(t, program, "jubaclassifier", porttest.Addr(t), test.args...)
		worst := 0.0
		for i, scores := range classify(s) {
			for j, want := range test.want[i] {
				worst = max(worst, math.Abs(scores[j].Score-want.Score))
			}
		}
		t.Logf("with %s, scores differ by up to %.2g", test.args[0], worst)
		if !(worst < 1e-5) { // outside of the kernels, arm64 fuses multiplications and additions
			t.Errorf("with %s, a score differs by %g", test.args[0], worst)
		}
	}
}
