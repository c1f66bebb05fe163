package engines

import (
	"encoding/csv"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// flowers are irises in random order, each four measurements. These are rounded to
// a millimeter, which makes many distances equal: the nearest neighbors would
// depend on the order in which a server receives the data. Additional digits
// prevent that.
func flowers(t testing.TB) (list []goldentest.Value) {
	t.Helper()
	f, err := os.Open(need.Data(t, "iris.csv"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	lines, err := csv.NewReader(f).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for _, line := range lines {
		if len(line) < 4 {
			continue
		}
		var x [4]float64
		for j := range x {
			if x[j], err = strconv.ParseFloat(line[j], 64); err != nil {
				t.Fatal(err)
			}
			x[j] += 0.01 * rng.Float64()
		}
		list = append(list, flower(x))
	}
	rng.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

func flower(x [4]float64) goldentest.Value {
	numbers := goldentest.List{}
	for j, name := range []string{"sepal length", "sepal width", "petal length", "petal width"} {
		numbers = append(numbers, goldentest.List{name, x[j]})
	}
	return goldentest.List{goldentest.List{}, numbers, goldentest.List{}}
}

// oddities do not look like any iris, although each measurement alone could be
// an iris's.
func oddities() []goldentest.Value {
	return []goldentest.Value{
		flower([4]float64{4.5, 4.2, 6.5, 0.2}),
		flower([4]float64{7.7, 2.2, 1.2, 0.2}),
		flower([4]float64{7.5, 4.3, 1.3, 2.4}),
		flower([4]float64{4.4, 4.2, 6.6, 2.4}),
		flower([4]float64{5.0, 2.0, 1.1, 2.5}),
		flower([4]float64{7.9, 2.1, 2.5, 0.1}),
	}
}

// anomalyConfig returns the documentation's example of a method with fewer
// neighbors, for small data sets.
func anomalyConfig(method string) string {
	nested := `"inverted_index_euclid", "parameter": {}`
	if method == "light_lof" {
		nested = `"euclid_lsh", "parameter": {"hash_num": 512}`
	}
	return fmt.Sprintf(`{
  "method": %q,
  "parameter": {"nearest_neighbor_num": 10, "reverse_nearest_neighbor_num": 30, "method": %s},
  "converter": {"num_rules": [{"key": "*", "type": "num"}]}
}
`, method, nested)
}

func scoresOf(c harness.Client, list []goldentest.Value) (scores []float64) {
	c.T.Helper()
	for _, d := range list {
		scores = append(scores, c.Do("calc_score", d).(float64))
	}
	return scores
}

// After learning irises one by one, the server detects data that are not irises
// among new ones, also after a restart.
func TestOddFlowers(t *testing.T) {
	t.Parallel()
	list := flowers(t)
	known, unknown := list[:120], list[120:]
	for _, method := range []string{"lof", "light_lof"} {
		t.Run(method, func(t *testing.T) {
			s := harness.Serve(t, "jubaanomaly", anomalyConfig(method))
			c := s.Client(t, "")
			for i, d := range known {
				if got := c.Do("add", d).(goldentest.List); got[0] != fmt.Sprint(i) {
					t.Fatalf("flower %d has the id %v", i, got[0])
				}
			}
			usual, odd := scoresOf(c, unknown), scoresOf(c, oddities())
			t.Logf("flowers score %.2f at most, what is none %.2f at least", slices.Max(usual), slices.Min(odd))
			if slices.Max(usual) > 2 || slices.Min(odd) < slices.Max(usual)*1.2 {
				t.Errorf("flowers score %.2f, what is none %.2f", usual, odd)
			}
			// Adding them does not make flowers outliers.
			for _, d := range oddities() {
				if score := c.Do("add", d).(goldentest.List)[1].(float64); score < slices.Max(usual) {
					t.Errorf("added, %s scores %v", goldentest.Show(d), score)
				}
			}
			usual = scoresOf(c, unknown)
			if slices.Max(usual) > 2 {
				t.Errorf("then flowers score %.2f", usual)
			}

			c.Do("save", "flowers")
			s.Stop(t)
			models, err := os.ReadDir(s.ModelDir)
			if err != nil || len(models) != 1 {
				t.Fatalf("saved: %v, %v", models, err)
			}
			again := harness.Serve(t, "jubaanomaly", anomalyConfig(method), "-m", s.ModelDir+"/"+models[0].Name())
			c = again.Client(t, "")
			for i, score := range scoresOf(c, unknown) {
				if math.Abs(score-usual[i]) > 1e-12 {
					t.Errorf("after a restart flower %d scores %v, before %v", i, score, usual[i])
				}
			}
			if id := c.Do("add", known[0]).(goldentest.List)[0]; id != fmt.Sprint(len(known)+len(oddities())) {
				t.Errorf("after a restart the next id is %v", id)
			}
			again.Stop(t)
		})
	}
}

// Three servers behind a proxy: a flower is stored on two servers. After a MIX,
// all servers have all flowers and return the same scores. If a server is
// killed before it has shared its flowers, each is still on another server,
// which shares it.
func TestOddFlowersCluster(t *testing.T) {
	need.CI(t)
	t.Parallel()
	list := flowers(t)
	for _, method := range []string{"lof", "light_lof"} {
		t.Run(method, func(t *testing.T) {
			s := harness.StartEmbedded(t)
			g := &harness.Group{Name: "flowers", Location: s.Location}
			config := harness.WriteFile(t, "config.json", anomalyConfig(method))
			var clients []harness.Client
			for range 3 {
				server := g.Start(t, "jubaanomaly", porttest.Addr(t), "-n", g.Name, "-d", t.TempDir(), "-f", config, "-s", "0", "-i", "0")
				g.Servers = append(g.Servers, server)
				clients = append(clients, server.Client(t, g.Name))
			}
			for _, server := range g.Servers {
				server.Active(t)
			}
			ring := coordtest.Ring(t, s.Tree(t), coord.RingPath("anomaly", g.Name))
			proxy := g.Start(t, "jubaanomaly_proxy", porttest.Addr(t))
			through := proxy.Client(t, g.Name)

			var ids []string
			add := func(list []goldentest.Value) {
				t.Helper()
				for _, d := range list {
					ids = append(ids, through.Do("add", d).(goldentest.List)[0].(string))
				}
			}
			add(list[:60])
			for i, c := range clients {
				var want []string
				for _, id := range ids {
					if slices.Contains(ring.Successors(nil, []byte(id), 2), g.Servers[i].ID(t)) {
						want = append(want, id)
					}
				}
				slices.Sort(want)
				if got := c.Rows(); !slices.Equal(got, want) {
					t.Errorf("server %d has the flowers %v, the ring gives it %v", i, got, want)
				}
			}
			g.Servers[0].Mix(t)
			all := slices.Sorted(slices.Values(ids))
			want := scoresOf(clients[0], list[60:70])
			for i, c := range append(clients, through) {
				if got := c.Rows(); !slices.Equal(got, all) {
					t.Errorf("after the mix, %d: %d flowers of %d", i, len(got), len(all))
				}
				for j, score := range scoresOf(c, list[60:70]) {
					if math.Abs(score-want[j]) > 1e-9 {
						t.Errorf("after the mix, %d: flower %d scores %v, not %v", i, j, score, want[j])
					}
				}
			}

			add(list[60:120])
			harness.Kill(t, g.Servers[0].Program)
			left := append(clients[1].Rows(), clients[2].Rows()...)
			for _, id := range ids {
				if !slices.Contains(left, id) {
					t.Errorf("flower %s was lost with the server", id)
				}
			}
			poll.Until(t, "the others have shared their flowers", func() bool {
				g.Servers[1].Mix(t)
				return len(clients[1].Rows()) == len(ids) && len(clients[2].Rows()) == len(ids)
			})
			poll.Until(t, "the proxy has removed the killed server", func() bool {
				_, err := through.Try("add", list[120])
				return err == nil
			})
			// Statistics that were computed from only some of the flowers are
			// less accurate than those of a server with all flowers.
			usual, odd := scoresOf(clients[1], list[120:]), scoresOf(clients[2], oddities())
			if average(odd) < 1.1*average(usual) {
				t.Errorf("flowers score %.2f, what is none %.2f", usual, odd)
			}
		})
	}
}

// Three servers behind a proxy return the same scores for a series as one server,
// although each point arrives at any of them.
func TestSeriesInCluster(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for _, edition := range []string{"1", "2"} {
		t.Run("edition "+edition, func(t *testing.T) { seriesInCluster(t, `{"edition": `+edition+`, "method": "tails"}`) })
	}
}

func seriesInCluster(t *testing.T, text string) {
	t.Parallel()
	s := harness.StartEmbedded(t)
	g := &harness.Group{Name: "series", Location: s.Location}
	config := harness.WriteFile(t, "config.json", text)
	for range 3 {
		server := g.Start(t, "jubaanomaly", porttest.Addr(t), "-n", g.Name, "-d", t.TempDir(), "-f", config)
		g.Servers = append(g.Servers, server)
	}
	for _, server := range g.Servers {
		server.Active(t)
	}
	through := g.Start(t, "jubaanomaly_proxy", porttest.Addr(t)).Client(t, g.Name)
	one := harness.Serve(t, "jubaanomaly", text).Client(t, "")
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range 1000 {
		value := rng.NormFloat64()
		if i == 900 {
			value = 20
		}
		d := goldentest.List{goldentest.List{}, goldentest.List{goldentest.List{"x", value}}, goldentest.List{}}
		got := through.Do("add", d).(goldentest.List)[1].(float64)
		want := one.Do("add", d).(goldentest.List)[1].(float64)
		if math.Abs(got-want) > 1e-9 || i == 900 && got < 3 {
			t.Fatalf("point %d scores %v, with one server %v", i, got, want)
		}
	}
}

func average(values []float64) float64 {
	sum := 0.0
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}
