package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// savedEngine is a type of server whose clusters are saved and restored.
type savedEngine struct {
	typ, config string
	ring        bool
	learn       func(c harness.Client, round int)
	answers     func(c harness.Client) map[string]goldentest.Value
}

var savedClassifier = savedEngine{
	typ: "classifier", config: `{"method": "perceptron", "converter": ` + countedWords + `}`,
	learn: func(c harness.Client, _ int) {
		for i := range 30 {
			label := fmt.Sprint("label", i%3)
			c.Do("train", goldentest.List{goldentest.List{label, harness.TextDatum(fmt.Sprint(label, " word", i))}})
		}
	},
	answers: func(c harness.Client) map[string]goldentest.Value {
		return map[string]goldentest.Value{
			"labels": c.Do("get_labels"),
			"scores": c.Do("classify", goldentest.List{harness.TextDatum("word1 label1 word2"), harness.TextDatum("label2")}),
		}
	},
}

var savedStat = savedEngine{
	typ: "stat", config: `{"window_size": 1000}`, ring: true,
	learn: func(c harness.Client, round int) {
		for i := range 300 {
			c.Do("push", fmt.Sprint("key", i%40), float64(i*i%17+round))
		}
	},
	answers: func(c harness.Client) map[string]goldentest.Value {
		all := map[string]goldentest.Value{}
		for i := range 40 {
			key := fmt.Sprint("key", i)
			all[key] = goldentest.List{c.Do("sum", key), c.Do("stddev", key), c.Do("max", key)}
		}
		return all
	},
}

var savedGraph = savedEngine{
	typ: "graph", config: `{"method": "graph_wo_index", "parameter": {"damping_factor": 0.9, "landmark_num": 5}}`, ring: true,
	learn: func(c harness.Client, round int) {
		var nodes []string
		for i := range 20 {
			id := c.Do("create_node").(string)
			c.Do("update_node", id, goldentest.Map{{Key: "i", Value: fmt.Sprint(i)}})
			nodes = append(nodes, id)
		}
		for i := range 20 * min(round, 1) {
			c.Do("update_node", fmt.Sprint(i+1), goldentest.Map{{Key: "i", Value: fmt.Sprint(i, " in round ", round)}})
		}
		for i, id := range nodes {
			other := nodes[i*7%len(nodes)]
			c.Do("create_edge", id, goldentest.List{goldentest.Map{{Key: "to", Value: other}}, id, other})
		}
	},
	answers: func(c harness.Client) map[string]goldentest.Value {
		all := map[string]goldentest.Value{}
		for i := range 400 { // nodes and edges have different ids, the first of which is 1
			id := fmt.Sprint(i + 1)
			node, err := c.Try("get_node", id)
			if err != nil {
				continue
			}
			properties, edges := node.(goldentest.List)[0], node.(goldentest.List)[2].(goldentest.List)
			all["node "+id] = properties
			for _, edge := range edges {
				all[fmt.Sprint("edge ", edge)] = c.Do("get_edge", id, edge)
			}
		}
		return all
	},
}

var savedRecommender = savedEngine{
	typ: "recommender", config: `{"method": "inverted_index", "parameter": {}, "converter": {
		"string_rules": [{"key": "*", "type": "str", "sample_weight": "bin", "global_weight": "bin"}]}}`, ring: true,
	learn: func(c harness.Client, round int) {
		for i := range 40 {
			strings := goldentest.List{goldentest.List{"a", fmt.Sprint(i % 5)}, goldentest.List{"b", fmt.Sprint(i + round)}}
			c.Do("update_row", fmt.Sprint("row", i), goldentest.List{strings, goldentest.List{}, goldentest.List{}})
		}
	},
	answers: func(c harness.Client) map[string]goldentest.Value {
		all := map[string]goldentest.Value{}
		for i := range 40 {
			row := fmt.Sprint("row", i)
			all[row] = goldentest.List{c.Do("decode_row", row), c.Do("similar_row_from_id", row, int64(1))}
		}
		return all
	},
}

var savedClustering = savedEngine{
	typ: "clustering", config: `{"method": "kmeans", "parameter": {"k": 3, "seed": 0},
		"compressor_method": "simple", "compressor_parameter": {"bucket_size": 10},
		"converter": {"num_rules": [{"key": "*", "type": "num"}]}}`,
	learn: func(c harness.Client, round int) {
		for i := range 60 {
			c.Do("push", goldentest.List{goldentest.List{fmt.Sprint("point", i+100*round), numberDatum(float64(i%3*100 + i))}})
		}
	},
	answers: func(c harness.Client) map[string]goldentest.Value {
		all := map[string]goldentest.Value{}
		for _, cluster := range c.Do("get_core_members_light").(goldentest.List) {
			for _, member := range cluster.(goldentest.List) {
				id := member.(goldentest.List)[1].(string)
				if _, ok := all[id]; ok {
					c.T.Errorf("point %s is there twice", id)
				}
				all[id] = member.(goldentest.List)[0]
			}
		}
		return all
	},
}

var savedBandit = savedEngine{
	typ: "bandit", config: `{"method": "epsilon_greedy", "parameter": {"assume_unrewarded": false, "epsilon": 0.5}}`, ring: true,
	learn: func(c harness.Client, _ int) {
		for _, arm := range killedArms {
			c.Do("register_arm", arm)
		}
		for i := range 50 {
			c.Do("register_reward", killedPlayers[i%len(killedPlayers)], killedArms[i%len(killedArms)], float64(i))
		}
	},
	answers: func(c harness.Client) map[string]goldentest.Value {
		all := map[string]goldentest.Value{}
		for _, player := range killedPlayers {
			all[player] = c.Do("get_arm_info", player)
		}
		return all
	},
}

var savedAnomaly = savedEngine{
	typ: "anomaly", config: `{"method": "lof", "parameter": {"nearest_neighbor_num": 3, "reverse_nearest_neighbor_num": 5,
		"method": "inverted_index_euclid", "parameter": {}}, "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`, ring: true,
	learn: func(c harness.Client, _ int) {
		for i := range 30 {
			c.Do("add", numberDatum(float64(i*i)))
		}
	},
	answers: func(c harness.Client) map[string]goldentest.Value {
		ids := c.Do("get_all_rows").(goldentest.List)
		slices.SortFunc(ids, func(a, b goldentest.Value) int { return strings.Compare(a.(string), b.(string)) })
		return map[string]goldentest.Value{"rows": ids, "near": c.Do("calc_score", numberDatum(3)), "far": c.Do("calc_score", numberDatum(99))}
	},
}

var savedBurst = savedEngine{
	typ: "burst", config: harness.BurstConfig, ring: true,
	learn: func(c harness.Client, round int) {
		s := harness.BurstClient(c)
		if round == 0 {
			s.Watch(killedPlayers...)
		}
		for i := range 12 {
			s.AddBatch(12*round+i, killedPlayers, killedPlayers[i%4])
		}
	},
	answers: func(c harness.Client) map[string]goldentest.Value {
		all := map[string]goldentest.Value{"bursts": c.Do("get_all_bursted_results")}
		for _, keyword := range killedPlayers {
			all[keyword] = c.Do("get_result", keyword)
		}
		return all
	},
}

// numberDatum returns a datum with one number.
func numberDatum(x float64) goldentest.Value {
	return goldentest.List{goldentest.List{}, goldentest.List{goldentest.List{"x", x}}, goldentest.List{}}
}

// The servers of all clusters are destroyed, and others continue from a backup: with other
// addresses, and also more or fewer.
func TestBackup(t *testing.T) {
	need.System(t)
	t.Parallel()
	engines := []savedEngine{savedClassifier, savedStat, savedGraph, savedRecommender, savedClustering, savedBandit, savedAnomaly, savedBurst}
	file := filepath.Join(t.TempDir(), "backup.tar")
	before := make([]map[string]goldentest.Value, len(engines))
	t.Run("save", func(t *testing.T) { // all processes end with it
		s := harness.StartEmbedded(t)
		for i, e := range engines {
			g := harness.StartEngines(t, s, e.typ, e.config, 2, e.ring)
			c := g.Proxy.Client(t, g.Name)
			e.learn(c, 0)
			g.Servers[0].Mix(t)
			// Some data belong to another server now, and their former servers keep outdated copies.
			third := g.Start(t, "juba"+e.typ, porttest.Addr(t), "-n", g.Name, "-s", "0", "-i", "0")
			third.Active(t)
			poll.Until(t, "the proxy calls it", func() bool { return len(c.Do("get_status").(goldentest.Map)) == 3 })
			e.learn(c, 1)
			g.Servers[0].Mix(t)
			before[i] = e.answers(c)
		}
		s.Tool(t, "backup", file)
	})
	for _, n := range []int{1, 4} {
		t.Run(fmt.Sprint(n, " servers"), func(t *testing.T) {
			s := harness.StartEmbeddedAfter(t, func(location []string) {
				(&harness.Service{Location: location}).Tool(t, "restore", file)
			})
			var clients []harness.Client
			for _, e := range engines {
				g := harness.StartEngines(t, s, e.typ, e.config, n, e.ring)
				clients = append(clients, g.Proxy.Client(t, g.Name))
			}
			s.Tool(t, "load", file)
			for i, e := range engines {
				equal(t, e.typ, before[i], e.answers(clients[i]))
			}
		})
	}
}

// After a restore, a server of the old cluster returns. It has learned after the backup, and its
// model was cleared more often, but it takes over the restored model.
func TestReturnAfterRestore(t *testing.T) {
	need.System(t)
	t.Parallel()
	for _, e := range []savedEngine{savedClassifier, savedStat, savedGraph} {
		t.Run(e.typ, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "backup.tar")
			old := harness.StartEmbedded(t)
			g := harness.StartEngines(t, old, e.typ, e.config, 2, e.ring, "--state", "state")
			c := g.Proxy.Client(t, g.Name)
			e.learn(c, 0)
			g.Servers[0].Mix(t)
			before := e.answers(c)
			old.Tool(t, "backup", file)
			for range 3 {
				c.Do("clear")
				e.learn(c, 0)
				e.learn(c, 0)
				g.Servers[0].Mix(t)
			}
			for _, s := range g.Servers {
				harness.Kill(t, s.Program)
			}
			old.Stop()

			s := harness.StartEmbeddedAfter(t, func(location []string) {
				(&harness.Service{Location: location}).Tool(t, "restore", file)
			})
			next := harness.StartEngines(t, s, e.typ, e.config, 2, e.ring, "--state", "state")
			s.Tool(t, "load", file)
			state := filepath.Join(g.Servers[0].Dir, "state")
			back := next.Start(t, "juba"+e.typ, porttest.Addr(t), "-n", next.Name, "--state", state, "-s", "0", "-i", "0")
			back.Active(t)
			next.Servers[0].Mix(t)
			c = back.Client(t, next.Name)
			if e.typ == "stat" { // which does not move keys to servers that join
				for i := range 40 {
					if sum, err := c.Try("sum", fmt.Sprint("key", i)); err == nil {
						t.Errorf("the returned server has a key with the sum %v", sum)
					}
				}
				return
			}
			equal(t, e.typ, before, e.answers(c))
		})
	}
}

// A standalone server's model moves into a cluster and back.
func TestMoveModel(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for _, e := range []savedEngine{savedClassifier, savedStat, savedRecommender, savedGraph} {
		t.Run(e.typ, func(t *testing.T) {
			s := harness.StartEmbedded(t)
			alone := harness.Serve(t, "juba"+e.typ, e.config)
			c := alone.Client(t, "")
			e.learn(c, 0)
			want := e.answers(c)
			file := c.Do("save", "one").(goldentest.Map)[0].Value.(string)

			g := harness.StartEngines(t, s, e.typ, e.config, 3, e.ring)
			s.Tool(t, "load", file, e.typ+"/"+g.Name)
			c = g.Proxy.Client(t, g.Name)
			equal(t, e.typ, want, e.answers(c))
			if e.typ == "graph" { // whose ids this cluster has not generated
				for range 10 {
					id := c.Do("create_node").(string)
					if _, exists := want["node "+id]; exists {
						t.Errorf("a new node has the id %s, which exists", id)
					}
					c.Do("remove_node", id)
				}
			}

			saved, model := filepath.Join(t.TempDir(), "backup.tar"), filepath.Join(t.TempDir(), "one.jubatus")
			s.Tool(t, "backup", saved)
			(&harness.Service{}).Tool(t, "extract", saved, e.typ+"/"+g.Name, model)
			back := harness.Serve(t, "juba"+e.typ, e.config, "--model_file", model)
			equal(t, e.typ, want, e.answers(back.Client(t, "")))
		})
	}
}

// Servers with other mixers do not send their model. There is no backup that lacks it, unless one
// asks for that.
func TestBackupWithoutModel(t *testing.T) {
	t.Parallel()
	s := harness.StartEmbedded(t)
	harness.StartEngines(t, s, "nearest_neighbor", harness.ReadFile(t, "docs/examples/nearest_neighbor/lsh.json"), 2, true, "-x", "random_mixer")
	file := filepath.Join(t.TempDir(), "backup.tar")
	args := slices.Concat([]string{"cluster", "backup", file}, s.Location)
	if code, _, stderr := harness.RunProgram(t, "", "jubatus", args...); code != 1 || !strings.Contains(stderr, "--no_models") {
		t.Errorf("exit code %d, %s", code, stderr)
	}
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("there is a backup: %v", err)
	}
	s.Tool(t, "backup", file, "--no_models")
	if code, _, stderr := harness.RunProgram(t, "", "jubatus", slices.Concat([]string{"cluster", "load", file}, s.Location)...); code != 1 || !strings.Contains(stderr, "no models") {
		t.Errorf("exit code %d, %s", code, stderr)
	}
}

// equal makes sure that two clusters of a type give the same answers.
func equal(t *testing.T, typ string, want, got map[string]goldentest.Value) {
	t.Helper()
	if len(got) != len(want) {
		t.Errorf("%s: %d answers, want %d", typ, len(got), len(want))
	}
	for name, answer := range want {
		if err := goldentest.Compare(answer, got[name], goldentest.Set, 1e-9); err != nil {
			t.Errorf("%s: %s: %v", typ, name, err)
		}
	}
}
