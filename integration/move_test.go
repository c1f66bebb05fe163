package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/calltest"
	"github.com/jubatus/jubatus-go/internal/testkit/goldentest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/zktest"
)

// randomEngine returns an example configuration that learns random updates, and is asked with all methods that read.
func randomEngine(t *testing.T, typ, example string, ring bool) savedEngine {
	return savedEngine{
		typ: typ, config: read(t, "docs/examples/"+typ+"/"+example+".json"), ring: ring,
		learn: func(c engineClient, round int) {
			calls := calltest.New(typ, uint64(round))
			for range 40 {
				// The original's nearest neighbors have no clear_row.
				if call := calls.Update(); call.Method.Name != "clear" && call.Method.Name != "clear_row" {
					c.do(call.Method.Name, argumentsOf(call)...)
				}
			}
		},
		answers: func(engineClient) map[string]goldentest.Value { return map[string]goldentest.Value{} },
	}
}

func argumentsOf(call calltest.Call) goldentest.List {
	args, _ := goldentest.Decode(call.Args())
	return args.(goldentest.List)
}

// allAnswers adds those to random calls of each method that reads.
func (e savedEngine) allAnswers(c engineClient) map[string]goldentest.Value {
	all := e.answers(c)
	if e.typ == "clustering" { // whose clusters depend on the order of the points
		return all
	}
	calls := calltest.New(e.typ, 9)
	for i := range 10 {
		for _, call := range calls.Reads() {
			answer, err := c.try(call.Method.Name, argumentsOf(call)...)
			if call.Method.Name == "get_node" && err == nil { // whose two owners already know different incoming edges
				answer = slices.Delete(answer.(goldentest.List), 1, 2)
			}
			all[fmt.Sprint(call.Method.Name, " ", i)] = goldentest.Map{{Key: "answer", Value: answer}, {Key: "failed", Value: err != nil}}
		}
	}
	return all
}

// chapter9 returns the command in the manual's move from the original that begins with a text, adapted to a cluster.
func chapter9(t *testing.T, beginning string, replacements ...string) string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, "docs/manual/9-upgrade.md"), "\n## Move from the original Jubatus\n")
	found := regexp.MustCompile(`(?m)^\$ (` + regexp.QuoteMeta(beginning) + `.*)$`).FindStringSubmatch(section)
	if found == nil {
		t.Fatalf("the manual has no command %q", beginning)
	}
	return strings.NewReplacer(replacements...).Replace(found[1])
}

// movingModel is a cluster on ZooKeeper.
type movingModel struct {
	savedEngine
	*group
	want map[string]goldentest.Value
}

// save saves the model as the manual says, and returns the file of each server.
func (m *movingModel) save(t *testing.T, user *reader) (files []string) {
	t.Helper()
	user.enter(t, chapter9(t, "jubactl -c save", "graph", m.typ, "friends", m.name))
	for _, s := range m.servers {
		dir := s.Args[slices.Index(s.Args, "-d")+1]
		files = append(files, filepath.Join(dir, fmt.Sprintf("%s_%s_move.jubatus", s.id(t), m.typ)))
	}
	return files
}

// replace starts a server in place of one that has stopped, as the manual says.
func (m *movingModel) replace(t *testing.T, i int, file string) {
	t.Helper()
	args := strings.Fields(chapter9(t, "jubagraph -n", "/tmp/192.168.0.1_9199_graph_move.jubatus", file, "graph", m.typ, "friends", m.name,
		"--daemon", "-s 0 -i 0"))
	m.servers[i] = new(group).start(t, args[0], m.servers[i].addr, args[1:]...)
	m.servers[i].active(t)
	c := m.proxy.client(t, m.name)
	poll.Until(t, "the proxy calls all servers", func() bool {
		status, err := c.try("get_status")
		return err == nil && len(status.(goldentest.Map)) == len(m.servers)
	})
}

// Three servers of each engine move from ZooKeeper to three machines of "jubatus up", in each way that the manual has.
func TestLeaveZooKeeper(t *testing.T) {
	need.System(t)
	need.Shell(t)
	if !aloneInOwnNetwork(t) {
		return
	}
	x := startNetwork(t, 3)
	first := x.machines[0]
	user := &reader{dir: first.dir, bin: x.bin} // on the old machine, which shares a folder with the first new one
	fullWindows := savedStat
	fullWindows.config = `{"window_size": 45}`
	old := serviceOf(t, zktest.StartAt(t, 2181))
	var models []*movingModel
	for _, e := range []savedEngine{
		savedAnomaly, savedBandit, savedBurst, savedClassifier, savedClustering, savedGraph, savedRecommender, fullWindows,
		randomEngine(t, "nearest_neighbor", "euclid_lsh", true), randomEngine(t, "regression", "arow", false), randomEngine(t, "weight", "tfidf", false),
	} {
		m := &movingModel{savedEngine: e, group: startEngines(t, old, e.typ, e.config, 3, e.ring)}
		models = append(models, m)
		c := m.proxy.client(t, m.name)
		m.learn(c, 0)
		m.servers[0].mix(t)
		m.learn(c, 1) // which is not mixed
		for _, file := range m.save(t, user) {
			if err := os.Rename(file, filepath.Join(first.dir, filepath.Base(file))); err != nil {
				t.Fatal(err)
			}
		}
	}
	join := ""
	for _, m := range x.machines {
		join = nextMachine.FindStringSubmatch(m.run(t, "sh", "-c", chapter9(t, "jubatus up --gateway_port")+" "+join))[1]
	}
	compare := func(t *testing.T, m *movingModel, at *machine, name string) {
		t.Helper()
		gateway := &server{addr: at.ip + ":9199"}
		equal(t, name, m.want, m.allAnswers(gateway.client(t, name)))
	}

	user.enter(t, chapter9(t, "jubatus cluster backup --zookeeper"))
	first.run(t, "sh", "-c", chapter9(t, "jubatus cluster restore"))
	for i, m := range models {
		m.want = m.allAnswers(m.proxy.client(t, m.name))
		compare(t, m, x.machines[i%3], m.name)
	}
	if id := (&server{addr: first.ip + ":9199"}).client(t, "graphs").do("create_node").(string); len(id) < 3 {
		t.Errorf("a new node has the id %s, which the old cluster may have used", id)
	}
	first.run(t, "jubatus", "cluster", "check")

	for _, m := range models {
		t.Run(m.typ, func(t *testing.T) {
			t.Parallel()
			name := m.name + "-saved"
			create := chapter9(t, "jubatus model create friends", "friends", name, "graph", m.typ) + " --servers 1"
			if out := first.run(t, "sh", "-c", create); strings.Contains(out, "warning") {
				t.Error(out)
			}
			compare(t, m, first, name)

			for i, file := range m.save(t, user) {
				m.servers[i].stop(t)
				m.replace(t, i, file)
			}
			got := m.allAnswers(m.proxy.client(t, m.name))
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
	old := external(t)
	g := startEngines(t, old, "stat", savedStat.config, 2, true)
	c := g.proxy.client(t, g.name)
	savedStat.learn(c, 0)
	want := savedStat.answers(c)
	stopped := g.servers[0]
	stopped.stop(t)
	advice := regexp.MustCompile(`WARN.*--state DIR --model_file (\S+)`).FindStringSubmatch(stopped.out.String())
	if advice == nil {
		t.Fatal("the server has not said where its data are")
	}
	file := filepath.Join(t.TempDir(), "old.tar")
	backup := append([]string{"cluster", "backup", file}, old.location...)
	says(t, 1, stopped.addr+" is not running", backup...)
	says(t, 0, "lacks the data of "+stopped.addr, append(backup, "--accept_loss")...)
	up := startSingle(t)
	says(t, 0, "--gateway_port "+strings.TrimPrefix(g.proxy.addr, "127.0.0.1:"), "cluster", "restore", file)

	g.start(t, "jubastat", stopped.addr, "-n", g.name, "--state", "state", "--model_file", advice[1]).active(t)
	says(t, 0, "model of 2 servers", backup...)
	says(t, 1, "--force", "cluster", "restore", file)
	says(t, 0, "loaded into", "cluster", "restore", file, "--force")
	equal(t, "stat", want, savedStat.answers((&server{addr: up.gateway}).client(t, g.name)))
}

// A client that calls the port of one model's server with the name of another trains neither, until the gateway takes that port.
func TestPortOfAnotherModel(t *testing.T) {
	t.Parallel()
	up := startSingle(t)
	for _, name := range []string{"mail", "news"} {
		says(t, 0, "answers", "model", "create", name, "--type", "classifier")
	}
	status := (&server{addr: up.gateway}).client(t, "mail").do("get_status").(goldentest.Map)
	_, port, _ := strings.Cut(status[0].Key.(string), "_")
	direct := &server{addr: "127.0.0.1:" + port}
	example := func(label string) goldentest.Value { return goldentest.List{goldentest.List{label, textDatum("goal")}} }
	for _, name := range []string{"news", "classifier/news"} {
		if _, err := direct.client(t, name).try("train", example("sport")); !strings.Contains(fmt.Sprint(err), "--gateway_port "+port) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, name := range []string{"mail", "", "anything"} {
		direct.client(t, name).do("train", example("spam"))
	}

	(&server{process: up.process}).stop(t)
	up.gateway = direct.addr
	up.options = append(up.options, "--gateway_port", port)
	up.start(t)
	for _, name := range []string{"mail", "news"} {
		poll.Until(t, name+" answers", func() bool {
			status, _ := up.request("/v1/"+name+"/get_labels", "")
			return status == 200
		})
	}
	direct.client(t, "news").do("train", example("sport"))
	up.answers(t, "/v1/news/get_labels", "", 200, `{"sport":1}`)
	up.answers(t, "/v1/mail/get_labels", "", 200, `{"spam":3}`)
}
