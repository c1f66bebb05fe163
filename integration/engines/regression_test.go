package engines

import (
	"encoding/csv"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// wine contains the measurements of a white wine and its rated quality.
type wine struct {
	datum   datum.Datum
	quality float64
}

// wines reads the white wines in random order, each measurement brought to
// mean 0 and deviation 1, with a constant beside them.
func wines(t testing.TB) []wine {
	t.Helper()
	f, err := os.Open(need.Data(t, "winequality-white.csv"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r := csv.NewReader(f)
	r.Comma = ';'
	lines, err := r.ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	names, lines := lines[0], lines[1:]
	numbers := make([][]float64, len(lines))
	for i, line := range lines {
		for _, field := range line {
			x, err := strconv.ParseFloat(field, 64)
			if err != nil {
				t.Fatal(err)
			}
			numbers[i] = append(numbers[i], x)
		}
	}
	last := len(names) - 1
	list := make([]wine, len(lines))
	for j, name := range names[:last] {
		var sum, squares float64
		for _, x := range numbers {
			sum += x[j]
			squares += x[j] * x[j]
		}
		n := float64(len(numbers))
		mean := sum / n
		deviation := math.Sqrt(squares/n - mean*mean)
		for i, x := range numbers {
			list[i].datum.AddNum(name, (x[j]-mean)/deviation)
		}
	}
	for i := range list {
		list[i].datum.AddNum("constant", 1)
		list[i].quality = numbers[i][last]
	}
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

const (
	winesTrained = 4000
	winesAtOnce  = 50
)

// taster is a client of a regression server or proxy.
type taster struct {
	t    testing.TB
	c    *rpc.Client
	name string
}

func (c *taster) call(method string, list []wine, element func(b []byte, w *wine) []byte) mpack.Reader {
	c.t.Helper()
	params := mpack.AppendArrayHeader(nil, 2)
	params = mpack.AppendRaw(params, c.name)
	params = mpack.AppendArrayHeader(params, len(list))
	for i := range list {
		params = element(params, &list[i])
	}
	result, err := c.c.Call(c.t.Context(), method, params)
	if err != nil {
		c.t.Fatalf("%s: %v", method, err)
	}
	return mpack.NewReader(slices.Clone(result))
}

func (c *taster) train(list []wine) {
	c.t.Helper()
	for some := range slices.Chunk(list, winesAtOnce) {
		r := c.call("train", some, func(b []byte, w *wine) []byte {
			b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 2), w.quality)
			return w.datum.Append(b)
		})
		if n, err := r.Int64(); err != nil || n != int64(len(some)) {
			c.t.Fatalf("train: %d, %v", n, err)
		}
	}
}

func (c *taster) estimate(list []wine) (estimates []float64) {
	c.t.Helper()
	for some := range slices.Chunk(list, winesAtOnce) {
		r := c.call("estimate", some, func(b []byte, w *wine) []byte { return w.datum.Append(b) })
		if err := r.Tuple(len(some)); err != nil {
			c.t.Fatal(err)
		}
		for range some {
			x, err := r.Float64()
			if err != nil {
				c.t.Fatal(err)
			}
			estimates = append(estimates, x)
		}
	}
	return estimates
}

// deviation returns the root mean squared error.
func deviation(list []wine, estimates []float64) float64 {
	sum := 0.0
	for i, w := range list {
		sum += (estimates[i] - w.quality) * (estimates[i] - w.quality)
	}
	return math.Sqrt(sum / float64(len(list)))
}

// regressionConfig returns the documentation's example of a method.
func regressionConfig(t testing.TB, method string) string {
	t.Helper()
	text, err := os.ReadFile(harness.Path("docs/examples/regression/" + method + ".json"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The error of always predicting the mean is 0.886, that of linear regression
// by least squares is 0.75, and nearest neighbors are better. A saved model
// gives the same results after loading.
func TestWines(t *testing.T) {
	t.Parallel()
	list := wines(t)
	tested := list[winesTrained:]
	for _, test := range []struct {
		method string
		limit  float64
	}{
		{"pa1", 0.85}, {"arow", 0.85}, {"nn_euclid_lsh", 0.75}, {"euclidean", 0.72}, {"cosine", 0.72},
	} {
		t.Run(test.method, func(t *testing.T) {
			config := regressionConfig(t, test.method)
			if test.method == "pa1" {
				// Ratings are noisy, so no single wine may change much.
				config = strings.Replace(config, `"regularization_weight": 1.0`, `"regularization_weight": 0.01`, 1)
			}
			s := harness.Serve(t, "jubaregression", config)
			c := &taster{t: t, c: s.Dial(t)}
			if got := c.estimate(tested[:1]); got[0] != 0 {
				t.Errorf("%v before all learning", got[0])
			}
			before := harness.CPU(t, s.Process.Pid)
			c.train(list[:winesTrained])
			trained := harness.CPU(t, s.Process.Pid)
			estimates := c.estimate(tested)
			predicted := harness.CPU(t, s.Process.Pid)
			off := deviation(tested, estimates)
			t.Logf("off by %.4f; server CPU %v for %d to learn, %v for %d to estimate", off,
				trained.Since(before).Total(), winesTrained, predicted.Since(trained).Total(), len(tested))
			if off > test.limit {
				t.Errorf("off by %.4f, want at most %.2f", off, test.limit)
			}
			if _, err := c.c.CallArgs(t.Context(), "save", "", "wines"); err != nil {
				t.Fatal(err)
			}
			if _, err := c.c.CallArgs(t.Context(), "clear", ""); err != nil {
				t.Fatal(err)
			}
			if _, err := c.c.CallArgs(t.Context(), "load", "", "wines"); err != nil {
				t.Fatal(err)
			}
			if again := c.estimate(tested); !slices.Equal(again, estimates) {
				t.Error("the loaded model estimates otherwise")
			}
			s.Stop(t)
		})
	}
}

// Two servers behind a proxy each learn about half of the wines. After one MIX,
// both servers and the proxy give the same, accurate results.
func TestWinesCluster(t *testing.T) {
	need.CI(t)
	t.Parallel()
	list := wines(t)
	tested := list[winesTrained:]
	for _, test := range []struct {
		method string
		limit  float64
		alike  float64 // fraction of the estimates
	}{
		// Of equally near wines, the servers may use different ones, depending
		// on the order in which they were added.
		{"arow", 0.85, 1}, {"nn_euclid_lsh", 0.75, 0.97},
	} {
		t.Run(test.method, func(t *testing.T) {
			g := &harness.Group{Name: "wines", Location: harness.StartEmbedded(t).Location}
			config := harness.WriteFile(t, "config.json", regressionConfig(t, test.method))
			var clients []*taster
			for range 2 {
				s := g.Start(t, "jubaregression", porttest.Addr(t), "-n", g.Name, "-d", t.TempDir(), "-f", config, "-s", "0", "-i", "0")
				g.Servers = append(g.Servers, s)
				clients = append(clients, &taster{t: t, c: s.Dial(t), name: g.Name})
			}
			for _, s := range g.Servers {
				s.Active(t)
			}
			proxy := g.Start(t, "jubaregression_proxy", porttest.Addr(t))
			through := &taster{t: t, c: proxy.Dial(t), name: g.Name}
			through.train(list[:winesTrained])
			if a, b := clients[0].estimate(tested), clients[1].estimate(tested); slices.Equal(a, b) {
				t.Error("both have the same model before a MIX")
			}
			g.Servers[0].Mix(t)
			first := clients[0].estimate(tested)
			off := deviation(tested, first)
			t.Logf("off by %.4f", off)
			if off > test.limit {
				t.Errorf("off by %.4f, want at most %.2f", off, test.limit)
			}
			for name, c := range map[string]*taster{"the second server": clients[1], "the proxy": through} {
				same := 0
				for i, x := range c.estimate(tested) {
					if math.Abs(x-first[i]) <= 1e-9 {
						same++
					}
				}
				if share := float64(same) / float64(len(tested)); share < test.alike {
					t.Errorf("%s estimates %.3f of the wines as the first server does", name, share)
				}
			}
		})
	}
}

// The program accepts every documented configuration.
func TestRegressionExamples(t *testing.T) {
	t.Parallel()
	examplesAccepted(t, "regression", 12)
}

func examplesAccepted(t *testing.T, engine string, least int) {
	t.Helper()
	paths, err := filepath.Glob(harness.Path(fmt.Sprintf("docs/examples/%s/*.json", engine)))
	if err != nil || len(paths) < least {
		t.Fatalf("%d examples, %v", len(paths), err)
	}
	for _, path := range paths {
		code, stdout, stderr := harness.RunProgram(t, "", "juba"+engine, "-f", path, "-T")
		if code != 0 || !strings.Contains(stdout+stderr, "Configuration OK") {
			t.Errorf("%s: code %d, %s%s", path, code, stdout, stderr)
		}
	}
}
