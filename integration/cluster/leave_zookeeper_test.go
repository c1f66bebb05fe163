package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
)

// randomEngine returns an example configuration that learns random updates, and is asked with all methods that read.
func randomEngine(t *testing.T, typ, example string, ring bool) savedEngine {
	return savedEngine{
		typ: typ, config: harness.ReadFile(t, "docs/examples/"+typ+"/"+example+".json"), ring: ring,
		learn: func(c harness.Client, round int) {
			calls := calltest.New(typ, uint64(round))
			for range 40 {
				// The original's nearest neighbors have no clear_row.
				if call := calls.Update(); call.Method.Name != "clear" && call.Method.Name != "clear_row" {
					c.Do(call.Method.Name, argumentsOf(call)...)
				}
			}
		},
		answers: func(harness.Client) map[string]goldentest.Value { return map[string]goldentest.Value{} },
	}
}

func argumentsOf(call calltest.Call) goldentest.List {
	args, _ := goldentest.Decode(call.Args())
	return args.(goldentest.List)
}

// allAnswers adds those to random calls of each method that reads.
func (e savedEngine) allAnswers(c harness.Client) map[string]goldentest.Value {
	all := e.answers(c)
	if e.typ == "clustering" { // whose clusters depend on the order of the points
		return all
	}
	calls := calltest.New(e.typ, 9)
	for i := range 10 {
		for _, call := range calls.Reads() {
			answer, err := c.Try(call.Method.Name, argumentsOf(call)...)
			if call.Method.Name == "get_node" && err == nil { // whose two owners already know different incoming edges
				answer = slices.Delete(answer.(goldentest.List), 1, 2)
			}
			all[fmt.Sprint(call.Method.Name, " ", i)] = goldentest.Map{{Key: "answer", Value: answer}, {Key: "failed", Value: err != nil}}
		}
	}
	return all
}

// migrationCommand returns the command of the guide for users of Jubatus 1.1 that begins with a text, adapted to a cluster.
func migrationCommand(t *testing.T, beginning string, replacements ...string) string {
	t.Helper()
	guide := harness.ReadFile(t, "docs/guides/jubatus-1.1.md")
	found := regexp.MustCompile(`(?m)^\$ (` + regexp.QuoteMeta(beginning) + `.*)$`).FindStringSubmatch(guide)
	if found == nil {
		t.Fatalf("the manual has no command %q", beginning)
	}
	return strings.NewReplacer(replacements...).Replace(found[1])
}

// movingModel is a cluster on ZooKeeper.
type movingModel struct {
	savedEngine
	*harness.Group
	want map[string]goldentest.Value
}

// save saves the model as the manual says, and returns the file of each server.
func (m *movingModel) save(t *testing.T, user *harness.ManualReader) (files []string) {
	t.Helper()
	user.Enter(t, migrationCommand(t, "jubactl -c save", "graph", m.typ, "friends", m.Name))
	for _, s := range m.Servers {
		dir := s.Args[slices.Index(s.Args, "-d")+1]
		files = append(files, filepath.Join(dir, fmt.Sprintf("%s_%s_move.jubatus", s.ID(t), m.typ)))
	}
	return files
}

// replace starts a server in place of one that has stopped, as the manual says.
func (m *movingModel) replace(t *testing.T, i int, file string) {
	t.Helper()
	args := strings.Fields(migrationCommand(t, "jubagraph -n", "/tmp/192.168.0.1_9199_graph_move.jubatus", file, "graph", m.typ, "friends", m.Name,
		"--daemon", "-s 0 -i 0"))
	m.Servers[i] = new(harness.Group).Start(t, args[0], m.Servers[i].Addr, args[1:]...)
	m.Servers[i].Active(t)
	c := m.Proxy.Client(t, m.Name)
	poll.Until(t, "the proxy calls all servers", func() bool {
		status, err := c.Try("get_status")
		return err == nil && len(status.(goldentest.Map)) == len(m.Servers)
	})
}

// Three servers of each engine move from ZooKeeper to three machines of "jubatus up", in each way that the manual has.
func TestLeaveZooKeeper(t *testing.T) {
	need.System(t)
	need.Shell(t)
	if !harness.OwnNetwork(t) {
		return
	}
	x := harness.StartNetwork(t, 3)
	first := x.Machines[0]
	user := &harness.ManualReader{Dir: first.Dir, Bin: x.Bin} // on the old machine, which shares a folder with the first new one
	fullWindows := savedStat
	fullWindows.config = `{"window_size": 45}`
	old := harness.ServiceOf(t, zktest.StartAt(t, 2181))
	var models []*movingModel
	for _, e := range []savedEngine{
		savedAnomaly, savedBandit, savedBurst, savedClassifier, savedClustering, savedGraph, savedRecommender, fullWindows,
		randomEngine(t, "nearest_neighbor", "euclid_lsh", true), randomEngine(t, "regression", "arow", false), randomEngine(t, "weight", "tfidf", false),
	} {
		m := &movingModel{savedEngine: e, Group: harness.StartEngines(t, old, e.typ, e.config, 3, e.ring)}
		models = append(models, m)
		c := m.Proxy.Client(t, m.Name)
		m.learn(c, 0)
		m.Servers[0].Mix(t)
		m.learn(c, 1) // which is not mixed
		for _, file := range m.save(t, user) {
			if err := os.Rename(file, filepath.Join(first.Dir, filepath.Base(file))); err != nil {
				t.Fatal(err)
			}
		}
	}
	join := ""
	for _, m := range x.Machines {
		join = harness.NextMachine.FindStringSubmatch(m.Run(t, "sh", "-c", migrationCommand(t, "jubatus up --gateway-port")+" --invite "+join))[1]
	}
	compare := func(t *testing.T, m *movingModel, at *harness.Machine, name string) {
		t.Helper()
		gateway := &harness.Server{Addr: at.IP + ":9199"}
		equal(t, name, m.want, m.allAnswers(gateway.Client(t, name)))
	}

	user.Enter(t, migrationCommand(t, "jubatus cluster backup --zookeeper"))
	first.Run(t, "sh", "-c", migrationCommand(t, "jubatus cluster restore"))
	for i, m := range models {
		m.want = m.allAnswers(m.Proxy.Client(t, m.Name))
		compare(t, m, x.Machines[i%3], m.Name)
	}
	if id := (&harness.Server{Addr: first.IP + ":9199"}).Client(t, "graphs").Do("create_node").(string); len(id) < 3 {
		t.Errorf("a new node has the id %s, which the old cluster may have used", id)
	}
	first.Run(t, "jubatus", "cluster", "check")

	for _, m := range models {
		t.Run(m.typ, func(t *testing.T) {
			t.Parallel()
			name := m.Name + "-saved"
			create := migrationCommand(t, "jubatus model create friends", "friends", name, "graph", m.typ) + " --servers 1"
			if out := first.Run(t, "sh", "-c", create); strings.Contains(out, "warning") {
				t.Error(out)
			}
			compare(t, m, first, name)

			for i, file := range m.save(t, user) {
				m.Servers[i].Stop(t)
				m.replace(t, i, file)
			}
			got := m.allAnswers(m.Proxy.Client(t, m.Name))
			if m.typ == "anomaly" { // which computes the densities of the rows again that its owners compare
				m.want = map[string]goldentest.Value{"rows": m.want["rows"]}
				got = map[string]goldentest.Value{"rows": got["rows"]}
			}
			equal(t, "replaced servers", m.want, got)
		})
	}
}

// A server on ZooKeeper saves the data that only it has when it stops, and no backup is made without them.
func TestStoppedPart(t *testing.T) {
	need.System(t)
	t.Parallel()
	old := harness.StartZooKeeper(t)
	g := harness.StartEngines(t, old, "stat", savedStat.config, 2, true)
	c := g.Proxy.Client(t, g.Name)
	savedStat.learn(c, 0)
	want := savedStat.answers(c)
	stopped := g.Servers[0]
	stopped.Stop(t)
	advice := regexp.MustCompile(`WARN.*--state DIR --model_file (\S+)`).FindStringSubmatch(stopped.Out.String())
	if advice == nil {
		t.Fatal("the server has not said where its data are")
	}
	file := filepath.Join(t.TempDir(), "old.tar")
	backup := append([]string{"cluster", "backup", file}, old.Location...)
	harness.ExpectOutput(t, 1, stopped.Addr+" is not running", backup...)
	harness.ExpectOutput(t, 0, "lacks the data of "+stopped.Addr, append(backup, "--accept_loss")...)
	up := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "--gateway_port "+strings.TrimPrefix(g.Proxy.Addr, "127.0.0.1:"), "cluster", "restore", file)

	g.Start(t, "jubastat", stopped.Addr, "-n", g.Name, "--state", "state", "--model_file", advice[1]).Active(t)
	harness.ExpectOutput(t, 0, "model of 2 servers", backup...)
	harness.ExpectOutput(t, 1, "--force", "cluster", "restore", file)
	harness.ExpectOutput(t, 0, "loaded into", "cluster", "restore", file, "--force")
	equal(t, "stat", want, savedStat.answers((&harness.Server{Addr: up.Gateway}).Client(t, g.Name)))
}

// A client that calls the port of one model's server with the name of another trains neither, until the gateway takes that port.
func TestPortOfAnotherModel(t *testing.T) {
	need.CI(t)
	t.Parallel()
	up := harness.StartLocalMachine(t)
	for _, name := range []string{"mail", "news"} {
		harness.ExpectOutput(t, 0, "answers", "model", "create", name, "--type", "classifier")
	}
	status := (&harness.Server{Addr: up.Gateway}).Client(t, "mail").Do("get_status").(goldentest.Map)
	_, port, _ := strings.Cut(status[0].Key.(string), "_")
	direct := &harness.Server{Addr: "127.0.0.1:" + port}
	example := func(label string) goldentest.Value {
		return goldentest.List{goldentest.List{label, harness.TextDatum("goal")}}
	}
	for _, name := range []string{"news", "classifier/news"} {
		if _, err := direct.Client(t, name).Try("train", example("sport")); !strings.Contains(fmt.Sprint(err), "--gateway_port "+port) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, name := range []string{"mail", "", "anything"} {
		direct.Client(t, name).Do("train", example("spam"))
	}

	(&harness.Server{Program: up.Program}).Stop(t)
	up.Gateway = direct.Addr
	up.Options = append(up.Options, "--gateway_port", port)
	up.Start(t)
	for _, name := range []string{"mail", "news"} {
		poll.Until(t, name+" answers", func() bool {
			status, _ := up.Request("/v1/"+name+"/get_labels", "")
			return status == 200
		})
	}
	direct.Client(t, "news").Do("train", example("sport"))
	up.Answers(t, "/v1/news/get_labels", "", 200, `{"sport":1}`)
	up.Answers(t, "/v1/mail/get_labels", "", 200, `{"spam":3}`)
}
