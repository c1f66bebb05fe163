package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
)

// clusterName is the name of the clusters in fixtures. It must be escaped in file names.
const clusterName = "kept:1"

// inClusters has the configurations of which clusters are written. Backups have the first of each engine.
var inClusters = []string{
	"anomaly/tails", "anomaly/lof", "bandit/adaptive", "burst/baseline", "classifier/adaptive", "classifier/arow", "clustering/adaptive",
	"clustering/kmeans", "graph/exact", "graph/graph_wo_index", "nearest_neighbor/euclid", "recommender/items",
	"recommender/inverted_index", "regression/adaptive_linear", "stat/keys", "weight/auto",
}

func (w writer) sample(t testing.TB, path string) sample {
	i := slices.IndexFunc(w.samples, func(s sample) bool { return s.engine+"/"+s.name == path })
	if i < 0 {
		t.Fatalf("the release has no configuration %s", path)
	}
	return w.samples[i]
}

// found starts a new ensemble at the port that fixtures have.
func (w writer) found(t testing.TB, dir string) *ensemble {
	if !areFree(storedSlot, 2) || !areFree(storedServer, 30) {
		t.Fatalf("the ports from %d and from %d must be free", storedSlot, storedServer)
	}
	return w.startEnsemble(t, storedSlot, dir)
}

// configure writes the configuration of a cluster to the ensemble, and to dir.
func (e *ensemble) configure(t testing.TB, s sample, dir string) {
	e.run(t, "jubaconfig", "-c", "write", "-t", s.engine, "-n", clusterName, "-f", writeFile(t, []byte(s.config), dir, configFile), e.list)
}

// keepEnsemble copies the directory of an ensemble, whose servers have ended, while its
// member is still running. That is what a crash leaves.
func keepEnsemble(t testing.TB, from, to string) {
	for _, name := range filesIn(t, from) {
		if filepath.Ext(name) != ".tmp" && name != "log" { // etcd's next log file is empty
			writeFile(t, readFile(t, from, name), to, name)
		}
	}
}

// coordination writes an ensemble that has a configuration and has issued ids.
func (w writer) coordination(t *testing.T, dir string) {
	e := w.found(t, t.TempDir())
	e.configure(t, w.sample(t, "graph/graph_wo_index"), dir)
	var noState []string
	if *writeFormat > 1 { // format 1 has no state directories
		noState = []string{"--state", "none"}
	}
	server := e.listen(t, "jubagraph", storedServer, e.list, "--coord_slot", "none", "-n", clusterName, "-d", t.TempDir(), noState)
	c := server.awaitSave(t)
	var id string
	for range 5 {
		server.await(t, "the server issues an id", func() bool {
			text, err := newExchange(t, "create_node", clusterName).send(t.Context(), c)
			id = strings.Trim(string(text), `"`)
			return err == nil
		})
	}
	writeFile(t, []byte(id), dir, lastIDFile)
	server.stop(t, syscall.SIGTERM)
	keepEnsemble(t, e.dir, filepath.Join(dir, coordDir))
}

// pair is a cluster of two servers and a proxy.
type pair struct {
	script
	servers []*process
	proxy   caller
}

// startPair starts a cluster at two ports, and lets it learn and mix.
func (e *ensemble) startPair(t testing.TB, s sample, port int, dir string) pair {
	e.configure(t, s, dir)
	p := pair{script: newScript(t, s)}
	for i := range 2 {
		p.servers = append(p.servers, e.server(t, s.engine, clusterName, port+i))
		mix(t, p.servers...)
	}
	p.proxy = dial(t, e.proxy(t, s.engine).ready(t).addr)
	p.learn(20)
	mix(t, p.servers...)
	return p
}

// restartEach restarts one server after the other. Each misses updates, and gets the rows
// or nodes when it returns.
func (e *ensemble) restartEach(t testing.TB, p pair) {
	for i := range p.servers {
		p.servers[i].stop(t, syscall.SIGTERM)
		sendAll(t, dial(t, p.servers[1-i].addr), p.updates(clusterName, 6))
		p.servers[i] = e.server(t, p.engine, clusterName, storedServer+i)
		mix(t, p.servers[1-i], p.servers[i])
	}
}

func (p pair) learn(n int) { sendAll(p.t, p.proxy, p.updates(clusterName, n)) }

// handOver stores a value or a node on the first server only, and copies it to the second,
// as servers do when they compare their data. It returns calls that read it.
func (p pair) handOver() []exchange {
	t, from, to := p.t, dial(p.t, p.servers[0].addr), dial(p.t, p.servers[1].addr)
	none := []any{}
	switch p.handOverMethod() {
	case "put_nodes_here":
		call[bool](t, from, "create_node_here", clusterName, "900")
		call[bool](t, from, "update_node", clusterName, "900", map[string]string{"handed": "over"})
		call[bool](t, to, "put_nodes_here", clusterName, call[any](t, from, "get_nodes_here", clusterName, []int{900}), none, none)
		return []exchange{newExchange(t, "get_node", "", "900")}
	case "put_rows_here":
		call[bool](t, to, "update_row", clusterName, "900", []any{none, [][]any{{"n1", 2.5}}, none}) // it ignores unknown rows
		call[bool](t, from, "update_row", clusterName, "900", []any{none, [][]any{{"n0", 1.5}}, none})
		call[bool](t, to, "put_rows_here", clusterName, 0, call[any](t, from, "get_rows_here", clusterName, []string{"900"}))
		return []exchange{newExchange(t, "decode_row", "", "900")}
	}
	return nil
}

// handOverMethod returns the method with which handOver copies data, if any. Its calls
// are those of edition 1.
func (p pair) handOverMethod() string {
	if p.hasEdition() {
		return ""
	}
	return map[string]string{"graph": "put_nodes_here", "recommender": "put_rows_here"}[p.engine]
}

func (p pair) kill() {
	for _, s := range p.servers {
		check(p.t, s.cmd.Process.Signal(syscall.SIGSTOP)) // so that none notices the end of the other
	}
	for _, s := range p.servers {
		s.stop(p.t, syscall.SIGKILL)
	}
}

// members writes the state directories of servers in clusters.
func (w writer) members(t *testing.T, dir string) {
	paths := inClusters
	if *writeEdition > 0 {
		paths = nil
		for _, s := range w.samples {
			paths = append(paths, s.engine+"/"+s.name)
		}
	}
	for _, path := range paths {
		t.Run(path, func(t *testing.T) {
			s, e := w.sample(t, path), w.found(t, t.TempDir())
			p := e.startPair(t, s, storedServer, t.TempDir())
			e.restartEach(t, p)
			p.learn(10)
			mix(t, p.servers...)
			p.learn(5)
			records, reads := "", append(p.reads(""), p.handOver()...)
			p.kill()
			for i, state := range glob(t, e.dir, "servers", "*", host+"_*") {
				dir := filepath.Join(dir, path+"_"+string(rune('a'+i)))
				check(t, os.CopyFS(filepath.Join(dir, stateDir), os.DirFS(state)))
				segments := glob(t, state, "journal-*")
				records += string(readFile(t, segments[len(segments)-1])) // since the last checkpoint
				recordRelearned(t, s, dir, reads, w.modelOpener(s.engine, w.replay(t, dir)))
			}
			for _, method := range []string{"get_diff", "put_diff", p.handOverMethod()} {
				if !strings.Contains(records, method) {
					t.Errorf("no journal has a record of %s", method)
				}
			}
		})
	}
}

// cluster writes the directory of a machine whose servers were killed.
func (w writer) cluster(t *testing.T, dir string) {
	var calls []exchange
	t.Run("crash", func(t *testing.T) {
		e := w.found(t, t.TempDir())
		p := e.startPair(t, w.sample(t, "classifier/arow"), storedServer, dir)
		call[bool](t, p.proxy, "clear", clusterName) // which begins an epoch
		p.learn(20)
		mix(t, p.servers...)
		e.restartEach(t, p)           // which writes checkpoints, so that MIX raises the floor
		for _, s := range p.servers { // each has updates that only its journal has
			sendAll(t, dial(t, s.addr), p.updates(clusterName, 10))
		}
		p.kill()
		waitForCommand(t, "the servers' sessions have expired", func() bool {
			status, _ := w.try("jubactl", "-c", "status", "-s", "jubaclassifier", "-t", "classifier", "-n", clusterName, e.list)
			return status != "" && !strings.Contains(status, fmt.Sprint("_", storedServer)) && !strings.Contains(status, fmt.Sprint("_", storedServer+1))
		})
		node, err := e.tree(t).Get(t.Context(), coord.Root+"/actors/classifier/"+clusterName+"/floor")
		check(t, err)
		writeFile(t, node.Data, dir, manifestFile)
		keepEnsemble(t, e.dir, filepath.Join(dir, coordDir))
		calls = []exchange{newExchange(t, "get_labels", clusterName)}
	})
	record(t, dir, calls, func(t *testing.T) caller {
		_, c := w.resumeCluster(t, copyDir(t, dir))
		return c
	})
	w.expectRefusal(t, copyDir(t, dir))
}

// backup writes the backup of a cluster of each engine.
func (w writer) backup(t *testing.T, dir string) {
	e, archive := w.found(t, t.TempDir()), filepath.Join(dir, backupFile)
	pairs := map[string]pair{}
	for _, path := range inClusters {
		if s := w.sample(t, path); pairs[s.engine].servers == nil {
			pairs[s.engine] = e.startPair(t, s, storedServer+2*len(pairs), filepath.Join(dir, "clusters", s.engine, "kept"))
		}
	}
	writeFile(t, []byte(call[string](t, pairs["graph"].proxy, "create_node", clusterName)), dir, lastIDFile)
	w.run(t, "cluster", "backup", e.list, archive)
	for engine, p := range pairs {
		w.recordModel(t, engine, w.extract(t, archive, engine), filepath.Join(dir, "clusters", engine, "kept"), p.reads(""))
	}
}

// foundMachine runs "jubatus up" with the directory and the ports that fixtures have.
func (w *writer) foundMachine(t *testing.T, options ...string) (agent *process) {
	check(t, os.Mkdir(storedHome, 0o700))
	t.Cleanup(func() { check(t, os.RemoveAll(storedHome)) })
	w.home = storedHome
	return w.start(t, storedAgent, "up", "--address", host, "--port", storedAgent, "--coord_port", storedSlot,
		"--gateway_port", storedAgent+gatewayOffset, options).ready(t)
}

// up writes the directory of "jubatus up", with a server, a token and two clients'
// certificates, of which one is revoked.
func (w writer) up(t *testing.T, dir string) {
	agent := w.foundMachine(t)
	s := w.sample(t, "classifier/adaptive_linear")
	w.run(t, "jubaconfig", "-c", "write", "-t", s.engine, "-n", clusterName, "-f", writeFile(t, []byte(s.config), dir, configFile))
	w.run(t, "jubactl", "-c", "start", "-s", "juba"+s.engine, "-t", s.engine, "-n", clusterName, "-N", 1)
	token := tokenPattern.FindString(w.run(t, "token", "add", "--role", "write", "--name", "shop"))
	writeFile(t, []byte(token), dir, tokenFile)
	for _, name := range []string{validClient, revokedClient} {
		w.run(t, "cert", "issue", "--role", "write", "--name", name, filepath.Join(dir, name))
	}
	w.run(t, "cert", "remove", revokedClient)
	machine := filepath.Join(storedHome, machineDir)
	agent.await(t, "the agent has written the token and the revocation", func() bool {
		tokens, _ := os.ReadFile(filepath.Join(machine, "tls", "tokens"))
		revoked, _ := os.ReadFile(filepath.Join(machine, "tls", "revoked"))
		return strings.Contains(string(tokens), "shop") && strings.Contains(string(revoked), revokedClient)
	})
	agent.await(t, "the server is ready", func() bool { return isReady(address(storedAgent + 1)) })
	calls := newScript(t, s)
	sendAll(t, dial(t, address(storedAgent+1)), calls.updates(clusterName, 20))
	mix(t, &process{addr: address(storedAgent + 1)}) // which rounds weights
	agent.stop(t, syscall.SIGTERM)
	keepEnsemble(t, machine, filepath.Join(dir, machineDir))
	record(t, dir, calls.reads(clusterName), func(t *testing.T) caller {
		server, _ := w.resumeMachine(t, copyDir(t, dir))
		return dial(t, server)
	})
}
