package engines

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// An arm64 server and an amd64 server share a model. They round differently, but neither loses an update, nor takes the
// other's data for different from its own. Each is also killed once, and rejoins with a replay of its journal.
func TestArm64SharesModels(t *testing.T) {
	need.Torture(t)
	program := buildForArm64(t)
	service := harness.StartEmbedded(t)

	t.Run("classifier", func(t *testing.T) {
		p := startMixedPair(t, service, program, "classifier", harness.RecommendedConfig("classifier"))
		p.shareClassifier(t)
	})
	for _, method := range []string{"items", "cosine", "euclid", "euclid_lsh"} {
		t.Run(method, func(t *testing.T) {
			p := startMixedPair(t, service, program, "recommender", harness.ReadFile(t, "docs/examples/recommender/"+method+".json"))
			p.shareRecommender(t)
		})
	}
}

// mixedPair is a proxy, an amd64 server and an arm64 server. These mix only on request.
type mixedPair struct {
	*harness.Group
	start [2]func() *harness.Server
}

func startMixedPair(t *testing.T, s *harness.Service, program, typ, config string) *mixedPair {
	p := &mixedPair{Group: &harness.Group{Name: fmt.Sprint("model", porttest.Reserve(t, 1)), Location: s.Location}}
	path := harness.WriteFile(t, "config.json", config)
	options := func() []string {
		return []string{"-n", p.Name, "-f", path, "-d", t.TempDir(), "--state", t.TempDir(), "-s", "0", "-i", "0", "-t", "3600"}
	}

	native, nativeOptions := porttest.Addr(t), options()
	p.start[0] = func() *harness.Server { return p.Start(t, "juba"+typ, native, nativeOptions...) }
	emulated, emulatedOptions := porttest.Addr(t), append(options(), s.Location...)
	p.start[1] = func() *harness.Server { return emulate(t, program, "juba"+typ, emulated, emulatedOptions...) }

	for _, start := range p.start {
		server := start()
		server.Active(t)
		p.Servers = append(p.Servers, server)
	}
	p.Proxy = p.Start(t, "juba"+typ+"_proxy", porttest.Addr(t))
	return p
}

const mixedRounds = 6

// run calls update before each MIX. The servers take turns as the master, and each is killed once with unshared updates.
// A server may copy the model when it starts, but not later, and it never needs to copy a row.
func (p *mixedPair) run(t *testing.T, update func()) {
	expectNoCopies := func(s *harness.Server) {
		_, sinceActive, _ := strings.Cut(s.Out.String(), "active created: ")
		if n := strings.Count(sinceActive, copiedModel); n > 0 {
			t.Errorf("%s has copied the model %d times while it was active", s.Addr, n)
		}
		if n := callsOf(t, s, "get_rows_here"); n > 0 {
			t.Errorf("rows were copied from %s in %d calls", s.Addr, n)
		}
	}
	if !strings.Contains(p.Servers[1].Out.String(), copiedModel) {
		t.Fatal("the log does not show that the second server has copied the empty model")
	}

	for round := range mixedRounds {
		update()

		i := round % 2
		if round == 2 || round == 3 {
			expectNoCopies(p.Servers[i])
			harness.Kill(t, p.Servers[i].Program)
			p.Servers[i] = p.start[i]()
			p.Servers[i].Active(t)
			p.awaitComparisons(t)
		}
		p.Servers[i].Mix(t)
	}

	for _, s := range p.Servers {
		expectNoCopies(s)
	}
}

// copiedModel is in the log of a server that has copied another one's model.
const copiedModel = "got model(serialized data)"

// callsOf returns how many calls of a method a server has answered.
func callsOf(t *testing.T, s *harness.Server, method string) (sum int) {
	line := regexp.MustCompile(`(?m)^jubatus_rpc_calls_total\{.*method="` + method + `".*\} (\d+)$`)
	for _, match := range line.FindAllStringSubmatch(s.Get(t, "/metrics"), -1) {
		n, _ := strconv.Atoi(match[1]) // it has only digits
		sum += n
	}
	return sum
}

// awaitComparisons waits until no server compares its rows with the other's, or has yet to.
func (p *mixedPair) awaitComparisons(t *testing.T) {
	busy := regexp.MustCompile(`(?m)^jubatus_ring_(collecting|incomplete)\S* 1$`)
	for _, s := range p.Servers {
		poll.Until(t, "the comparison has ended", func() bool { return !busy.MatchString(s.Get(t, "/metrics")) })
	}
}

// agree requires equal results from both servers, up to the rounding of float32.
func agree[T any](t *testing.T, p *mixedPair, ask func(c *goclient.Client) (T, error)) T {
	t.Helper()
	var results [2]T
	for i, s := range p.Servers {
		var err error
		if results[i], err = ask(dialServer(t, s)); err != nil {
			t.Fatal(err)
		}
	}

	if diff := cmp.Diff(results[0], results[1], cmpopts.EquateApprox(1e-4, 1e-5)); diff != "" {
		t.Errorf("(-amd64 +arm64):\n%s", diff)
	}
	return results[0]
}

func dialServer(t *testing.T, s *harness.Server) *goclient.Client {
	c := goclient.Dial(s.Addr)
	t.Cleanup(func() { c.Close() })
	return c
}

func (p *mixedPair) shareClassifier(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	sent := map[string]uint64{}
	var queries []goclient.Datum
	p.run(t, func() {
		for _, s := range p.Servers {
			examples := make([]goclient.Example, 200)
			for i := range examples {
				click := harness.NewClick(random)
				data := goclient.Datum{"price": random.NormFloat64()}
				for name, value := range click.Columns {
					data[name] = value
				}
				examples[i] = goclient.Example{Label: strconv.FormatBool(click.Clicked), Data: data}
				sent[examples[i].Label]++
			}
			if _, err := dialServer(t, s).Classifier(p.Name).Train(t.Context(), examples...); err != nil {
				t.Fatal(err)
			}
			queries = append(queries, examples[0].Data)
		}
	})

	counted := agree(t, p, func(c *goclient.Client) (map[string]uint64, error) {
		return c.Classifier(p.Name).GetLabels(t.Context())
	})
	if diff := cmp.Diff(sent, counted); diff != "" {
		t.Errorf("examples (-sent +counted):\n%s", diff)
	}
	agree(t, p, func(c *goclient.Client) ([][]goclient.LabelScore, error) {
		return c.Classifier(p.Name).Classify(t.Context(), queries...)
	})
}

func (p *mixedPair) shareRecommender(t *testing.T) {
	const users, films = 40, 60
	random := rand.New(rand.NewPCG(1, 2))
	proxy := dialServer(t, p.Proxy).Recommender(p.Name)
	p.awaitComparisons(t)
	sent := map[string]goclient.Datum{}
	p.run(t, func() {
		for user := range users {
			id, film := fmt.Sprint("user", user), fmt.Sprint("film", random.IntN(films))
			rating := 1 + 4*random.Float64()
			if err := proxy.UpdateRow(t.Context(), id, goclient.Datum{film: rating}); err != nil {
				t.Fatal(err)
			}
			if sent[id] == nil {
				sent[id] = goclient.Datum{}
			}
			sent[id][film] = rating
		}
	})
	if callsOf(t, p.Servers[0], "list_rows_here") == 0 {
		t.Error("the servers have not compared their rows")
	}

	for id, want := range sent {
		row := agree(t, p, func(c *goclient.Client) (goclient.Datum, error) {
			return c.Recommender(p.Name).DecodeRow(t.Context(), id)
		})
		if diff := cmp.Diff(want, row, cmpopts.EquateApprox(1e-6, 0)); diff != "" {
			t.Errorf("%s (-sent +stored):\n%s", id, diff)
		}

		// A map lets tied rows change places.
		agree(t, p, func(c *goclient.Client) (map[string]float64, error) {
			rows, err := c.Recommender(p.Name).SimilarRowFromID(t.Context(), id, users)
			scores := map[string]float64{}
			for _, r := range rows {
				scores[r.ID] = r.Score
			}
			return scores, err
		})
	}
}
