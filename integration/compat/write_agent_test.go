package compat

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
)

// agent writes the files of an agent on ZooKeeper and of its server, which were both killed. The server has been restarted
// once, so its first rows are in a checkpoint and in the file "unshared". The others are only in the journal.
//
// In format 6, servers have no state directories. There, the server is not restarted, and that file has all its rows.
func (w writer) agent(t *testing.T, dir string) {
	check(t, os.Mkdir(storedHome, 0o700))
	t.Cleanup(func() { os.RemoveAll(storedHome) })
	check(t, os.Mkdir(filepath.Join(storedHome, dataDir), 0o700))
	writeFile(t, []byte(`{"method": "inverted_index", `+numberRules+`}`), storedHome, configFile)

	a := w.newZooKeeperAgent(t, storedHome, storedAgent)
	var reads []exchange
	addRows := func(server caller) {
		for range 5 {
			id := fmt.Sprint("row", len(reads))
			call[bool](t, server, "update_row", clusterName, id, numberDatum(id))
			reads = append(reads, newExchange(t, "decode_row", clusterName, id))
		}
	}

	agent := a.startAgent(t, agentDir)
	a.run(t, "jubactl", "-c", "start", "-s", "jubarecommender", "-t", "recommender", "-n", clusterName, "-N", 1,
		"--datadir", filepath.Join(storedHome, dataDir), a.where)
	server := a.awaitServer(t, agent)
	addRows(server)
	last := syscall.SIGTERM
	if *writeFormat > 6 {
		stopUnsupervised(t, agent, server, syscall.SIGTERM)
		agent = a.startAgent(t, agentDir)
		server = a.awaitServer(t, agent)
		addRows(server)
		last = syscall.SIGKILL
	}
	record(t, dir, reads, func(*testing.T) caller { return server })
	stopUnsupervised(t, agent, server, last)
	writeJSON(t, a.modified(t), dir, modifiedFile)

	for _, name := range filesIn(t, storedHome) {
		content := readFile(t, storedHome, name)
		if filepath.Dir(name) == agentDir { // the agent's state has ZooKeeper's address
			content = bytes.ReplaceAll(content, []byte(a.where[1]), []byte(address(storedSlot)))
		}
		writeFile(t, content, dir, name)
	}
}

// stopUnsupervised kills an agent, and then ends its server with a signal. So the agent's state still lists the server as running.
func stopUnsupervised(t *testing.T, agent *process, server caller, signal syscall.Signal) {
	agent.stop(t, syscall.SIGKILL)

	for _, status := range call[map[string]map[string]string](t, server, "get_status", clusterName) {
		pid, err := strconv.Atoi(status["pid"])
		check(t, err)
		check(t, syscall.Kill(pid, signal))
		waitUntil(t, "the server has ended", func() bool { return syscall.Kill(pid, 0) != nil })
	}
}
