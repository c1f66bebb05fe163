package compat

// This file opens what an agent and its server store on ZooKeeper.

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
)

// The names of files in the fixture of an agent.
const (
	agentDir     = "visor"         // its --state_dir
	dataDir      = "data"          // its server's --datadir, with the file "unshared"
	modifiedFile = "modified.json" // the modification time of that file, which archives do not keep
)

// After a crash of both, an agent starts its server with the same state directory, which has rows that no other file has.
// The directory also records that the model descends from the file "unshared", so the server replaces that file.
// A server of format 6 had no such directory, so its successor begins with that file.
func TestAgentOnZooKeeper(t *testing.T) {
	eachFormat(t, "agent", func(t *testing.T, dir string) {
		p := current(t)
		a := p.newZooKeeperAgent(t, dir, porttest.Reserve(t, 2))
		a.relocate(t)
		unshared := a.unsharedFile(t)
		var modified time.Time
		readJSON(t, &modified, dir, modifiedFile)
		check(t, os.Chtimes(unshared, modified, modified))

		agent := a.startAgent(t, agentDir)
		expectAnswers(t, a.awaitServer(t, agent), dir)

		agent.stop(t, syscall.SIGTERM)
		if a.modified(t).Equal(modified) {
			t.Error("the server has not replaced", unshared)
		}
	})
}

// zooKeeperAgent is an agent with one server of a recommender. Their files are in the program's home.
type zooKeeperAgent struct {
	program
	port  int      // the server has the next one
	where []string // the option --zookeeper
}

// newZooKeeperAgent starts a ZooKeeper with the configuration in dir.
func (p program) newZooKeeperAgent(t testing.TB, dir string, port int) zooKeeperAgent {
	a := zooKeeperAgent{program{p.path, dir}, port, []string{"--zookeeper", zktest.Start(t).Addr()}}
	a.run(t, "jubaconfig", "-c", "write", "-t", "recommender", "-n", clusterName, "-f", configFile, a.where)
	return a
}

func (a zooKeeperAgent) startAgent(t testing.TB, stateDir string) *process {
	return a.listen(t, "jubavisor", a.port, a.where, "--state_dir", filepath.Join(a.home, stateDir), "--allow", a.home).ready(t)
}

func (a zooKeeperAgent) awaitServer(t testing.TB, agent *process) caller {
	server := address(a.port + 1)
	agent.await(t, "the agent's server is ready", func() bool { return isReady(server) })
	return dial(t, server)
}

// unsharedFile returns the path of that file. It must be the only one, so none has been set aside.
func (a zooKeeperAgent) unsharedFile(t testing.TB) string {
	t.Helper()
	names := filesIn(t, filepath.Join(a.home, dataDir))
	if len(names) != 1 {
		t.Fatalf("the saved files are %q, want only the file unshared", names)
	}
	return filepath.Join(a.home, dataDir, names[0])
}

// modified returns the modification time of the file "unshared".
func (a zooKeeperAgent) modified(t testing.TB) time.Time {
	t.Helper()
	info, err := os.Stat(a.unsharedFile(t))
	check(t, err)
	return info.ModTime()
}

// relocate gives a fixture its present ports and path. It also gets the present boot id, because after a reboot an
// agent on ZooKeeper starts no servers.
func (a zooKeeperAgent) relocate(t testing.TB) {
	ports := portMap{storedAgent: a.port, storedAgent + 1: a.port + 1}
	ports.rename(t, a.home)

	const probe = "probe" // the directory of an agent that only records this id
	a.startAgent(t, probe).stop(t, syscall.SIGTERM)
	name := strings.Replace(address(a.port), ":", "_", 1) + ".json"
	var present struct{ Boot string }
	readJSON(t, &present, a.home, probe, name)

	home, err := json.Marshal(a.home)
	check(t, err)
	text := ports.replace(string(readFile(t, a.home, agentDir, name)))
	text = bootPattern.ReplaceAllString(text, present.Boot)
	text = strings.NewReplacer(storedHome, strings.Trim(string(home), `"`), address(storedSlot), a.where[1]).Replace(text)
	writeFile(t, []byte(text), a.home, agentDir, name)
}
