package engines

import (
	"fmt"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func recommenderConfig(method, parameter string) string {
	return fmt.Sprintf(`{
  "method": %q,
  "parameter": %s,
  "converter": {"num_rules": [{"key": "*", "type": "num"}]}
}
`, method, parameter)
}

// recommend adds a row for each player to a recommender.
func (c *rowsClient) recommend(list []player) {
	c.t.Helper()
	for _, p := range list {
		if got := c.call("update_row", mpack.AppendRaw(nil, p.name), p.append(nil)); string(got) != "\xc3" {
			c.t.Fatalf("update_row of %s: %x", p.name, got)
		}
	}
}

// similarTo returns the rows that are most similar to the row of a player.
func (c *rowsClient) similarTo(name string, n uint64) (ids []string, scores []float64) {
	c.t.Helper()
	return c.scoredRows(c.call("similar_row_from_id", mpack.AppendRaw(nil, name), mpack.AppendUint(nil, n)))
}

// numbersIn returns the numbers of a datum by key.
func (c *rowsClient) numbersIn(answer []byte) map[string]float64 {
	c.t.Helper()
	var d datum.Datum
	r := mpack.NewReader(answer)
	if err := d.Decode(&r); err != nil {
		c.t.Fatal(err)
	}
	numbers := map[string]float64{}
	for _, n := range d.Nums {
		numbers[string(n.Key)] = n.Value
	}
	return numbers
}

func (c *rowsClient) checkDecoded(p *player) {
	c.t.Helper()
	decoded := c.numbersIn(c.call("decode_row", mpack.AppendRaw(nil, p.name)))
	if len(decoded) != len(p.numbers) {
		c.t.Errorf("of %s %d numbers are known, not %d", p.name, len(decoded), len(p.numbers))
	}
	for j, x := range p.numbers {
		if got := decoded[fmt.Sprint("column", j)]; got != x {
			c.t.Errorf("number %d of %s is %v, not %v", j, p.name, got, x)
		}
	}
}

// For every batter, the ten most similar rows are those nearest by exact
// distance. Missing values of a row are completed by the mean. A server that
// starts with the saved model gives the same results.
func TestRecommendPlayers(t *testing.T) {
	t.Parallel()
	list := players(t)
	config := recommenderConfig("inverted_index_euclid", "{}")
	s := harness.Serve(t, "jubarecommender", config)
	c := &rowsClient{t: t, c: s.Dial(t)}
	c.recommend(list)
	if got := c.ids(); !slices.Equal(got, names(list)) {
		t.Fatalf("rows are %q", got)
	}
	const near = 10
	ask := func(name string) []byte {
		return c.call("similar_row_from_id", mpack.AppendRaw(nil, name), []byte{near})
	}
	var answers [][]byte
	for _, p := range list {
		ids, scores := c.similarTo(p.name, near)
		if want := p.similar(list)[:near]; !slices.Equal(ids, want) {
			t.Errorf("similar to %s: %q, want %q", p.name, ids, want)
		}
		if scores[0] < -1e-6 || !slices.IsSortedFunc(scores, func(a, b float64) int {
			if a > b {
				return -1
			}
			return 1
		}) {
			t.Errorf("similar to %s by %v", p.name, scores)
		}
		c.checkDecoded(&p)
		answers = append(answers, ask(p.name))
	}
	// 128 of the 140 batters are in the mean.
	mean := c.numbersIn(c.call("complete_row_from_datum", (&player{}).append(nil)))
	for key, x := range mean {
		if math.Abs(x) > 0.5 {
			t.Errorf("the mean of %s is %v", key, x)
		}
	}
	if len(mean) != len(list[0].numbers) {
		t.Errorf("completed %d numbers", len(mean))
	}
	c.call("save", mpack.AppendRaw(nil, "season"))
	s.Stop(t)
	models, err := os.ReadDir(s.ModelDir)
	if err != nil || len(models) != 1 {
		t.Fatalf("saved: %v, %v", models, err)
	}
	again := harness.Serve(t, "jubarecommender", config, "-m", s.ModelDir+"/"+models[0].Name())
	c = &rowsClient{t: t, c: again.Dial(t)}
	for i, p := range list {
		if got := ask(p.name); string(got) != string(answers[i]) {
			t.Errorf("similar to %s after a restart: %x, before %x", p.name, got, answers[i])
		}
	}
	if got := c.call("clear_row", mpack.AppendRaw(nil, list[0].name)); string(got) != "\xc3" {
		t.Errorf("clear_row: %x", got)
	}
	if got := c.ids(); !slices.Equal(got, names(list[1:])) {
		t.Errorf("%d rows after one was cleared", len(got))
	}
	again.Stop(t)
}

// Two servers behind a proxy: every row is on both servers. After a MIX, each
// row is still most similar to itself, and if a server is killed, no row is
// lost.
func TestRecommendPlayersCluster(t *testing.T) {
	need.CI(t)
	t.Parallel()
	list := players(t)
	for _, m := range []struct{ method, parameter string }{
		{"cosine", "{}"},
		{"inverted_index", "{}"},
		{"lsh", `{"hash_num": 256}`},
		{"nearest_neighbor_recommender", `{"method": "lsh", "parameter": {"hash_num": 256}}`},
	} {
		t.Run(m.method, func(t *testing.T) {
			s := harness.StartEmbedded(t)
			g := &harness.Group{Name: "players", Location: s.Location}
			config := harness.WriteFile(t, "config.json", recommenderConfig(m.method, m.parameter))
			var clients []*rowsClient
			for range 2 {
				server := g.Start(t, "jubarecommender", porttest.Addr(t), "-n", g.Name, "-d", t.TempDir(), "-f", config, "-s", "0", "-i", "0")
				g.Servers = append(g.Servers, server)
				clients = append(clients, &rowsClient{t: t, c: server.Dial(t), name: g.Name})
			}
			for _, server := range g.Servers {
				server.Active(t)
			}
			proxy := g.Start(t, "jubarecommender_proxy", porttest.Addr(t))
			through := &rowsClient{t: t, c: proxy.Dial(t), name: g.Name}
			through.recommend(list)
			check := func(clients []*rowsClient) {
				t.Helper()
				for i, c := range clients {
					if got := c.ids(); !slices.Equal(got, names(list)) {
						t.Fatalf("client %d: %d rows of %d", i, len(got), len(list))
					}
					for _, p := range list[:30] {
						if ids, scores := c.similarTo(p.name, 1); ids[0] != p.name || math.Abs(scores[0]-1) > 1e-9 {
							t.Errorf("client %d: similar to %s is %q by %v", i, p.name, ids, scores)
						}
						c.checkDecoded(&p)
					}
				}
			}
			check(append(clients, through))
			g.Servers[0].Mix(t)
			check(append(clients, through))

			// After a MIX, all servers have rows that only one has received.
			clients[1].call("update_row", mpack.AppendRaw(nil, "new"), list[0].append(nil))
			if ids, _ := clients[0].similar(&list[0], 2); slices.Contains(ids, "new") {
				t.Errorf("known before the mix: %q", ids)
			}
			g.Servers[0].Mix(t)
			if ids, _ := clients[0].similar(&list[0], 2); !slices.Contains(ids, "new") {
				t.Errorf("not known after the mix: %q", ids)
			}

			harness.Kill(t, g.Servers[0].Program)
			poll.Until(t, "the proxy has removed the killed server", func() bool {
				_, err := through.c.CallArgs(t.Context(), "get_all_rows", g.Name)
				_, err2 := through.c.CallArgs(t.Context(), "decode_row", g.Name, list[0].name)
				return err == nil && err2 == nil
			})
			for i := range list {
				through.checkDecoded(&list[i])
				if ids, _ := through.similarTo(list[i].name, 3); !slices.Contains(ids, list[i].name) {
					t.Errorf("similar to %s: %q", list[i].name, ids)
				}
			}
		})
	}
}
