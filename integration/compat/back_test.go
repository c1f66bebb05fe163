package compat

// This file opens the data of the present program with the latest release.

import (
	"bytes"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// The latest release opens each model file. It gives the same answers with a state directory, or refuses that as a later
// format and leaves it alone. If this fails, a format has changed without a new version.
func TestEarlierReleasesOpenNewData(t *testing.T) {
	t.Parallel()
	old := latest.program(t)
	w := writer{program: current(t)}
	for _, table := range service.Services() {
		w.samples = append(w.samples, w.recommended(t, table.Type))
	}
	linear := `{"edition": 1, "method": "PA", "converter": "auto", "parameter": {"sensitivity": 0.1}}`
	w.samples = append(w.samples, sample{"regression", "PA", linear}, sample{"classifier", "edition2", `{"edition": 2, "method": "adaptive"}`})

	w.eachSample(t, t.TempDir(), func(t *testing.T, s sample, dir string) {
		calls := newScript(t, s)
		// SIGTERM leaves a checkpoint, and SIGKILL a journal.
		for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
			server, c := w.withState(t, s, dir)
			sendAll(t, c, calls.updates("", 20))
			saveTo(t, c, dir)
			server.stop(t, signal)
		}
		record(t, dir, calls.reads(""), w.stateOpener(s, dir))

		writer{program: old}.standalone(t, s.engine, "-m", filepath.Join(dir, modelFile))
		expectAnswersOrLaterFormat(t, old, s.engine, copyDir(t, dir))
	})
}

func expectAnswersOrLaterFormat(t *testing.T, old program, engine, dir string) {
	before := tarOf(t, dir)
	server := old.listen(t, "juba"+engine, porttest.Reserve(t, 1), "-f", filepath.Join(dir, configFile), "--state", filepath.Join(dir, stateDir))
	refused := false
	waitUntil(t, "the server is ready or has ended", func() bool {
		select {
		case <-server.done:
			refused = true
		default:
		}
		return refused || isReady(server.addr)
	})

	if !refused {
		expectAnswers(t, dial(t, server.addr), dir)
		return
	}
	if !strings.Contains(string(readFile(t, server.log)), "has format version") {
		t.Error("the server has ended without naming a later format")
	}
	if !bytes.Equal(before, tarOf(t, dir)) {
		t.Error("the server has changed the directory that it refuses")
	}
}

// The manual's way back keeps what a cluster has learned before and after its upgrade.
func TestWayBack(t *testing.T) {
	t.Parallel()
	old := latest.program(t)
	manual := string(readFile(t, root, "docs/guides/upgrade.md"))

	upgraded := program{current(t).path, old.home}
	follow := func(p program, beginning string) {
		t.Helper()
		line := regexp.MustCompile(`(?m)^\$ jubatus (` + regexp.QuoteMeta(beginning) + `.*)$`).FindStringSubmatch(manual)
		if line == nil {
			t.Fatalf("the manual lacks the command %q", beginning)
		}
		p.run(t, strings.Fields(line[1]))
	}
	agent, slot := porttest.Reserve(t, gatewayOffset+1), porttest.Reserve(t, 2)
	gateway := address(agent + gatewayOffset)
	up := func(p program) *process {
		machine := p.start(t, agent, "up", "--address", host, "--port", agent, "--coord_port", slot, "--gateway_port", agent+gatewayOffset)
		machine.await(t, "the gateway listens", func() bool { return isOpen(gateway) })
		waitForCommand(t, "the machine is connected", func() bool {
			list, _ := p.try("machine", "list")
			return strings.Contains(list, " running")
		})
		return machine
	}
	expect := func(labels string) {
		t.Helper()
		waitUntil(t, "the labels are "+labels, func() bool {
			_, got := request("GET", "http://"+gateway+"/v1/mail/get_labels")
			return strings.TrimSpace(got) == labels
		})
	}

	expectSum := func(p program, sum string) {
		t.Helper()
		waitForCommand(t, "the sum is "+sum, func() bool {
			got, _ := p.try("call", gateway, "times", "sum", `"key"`)
			return strings.TrimSpace(got) == sum
		})
	}

	machine := up(old)
	old.run(t, "model", "create", "times", "--type", "stat")
	old.run(t, "call", gateway, "times", "push", `"key"`, "1.5")
	old.run(t, "model", "create", "mail", "--type", "classifier")
	old.run(t, "call", gateway, "mail", "train", `[["before", {"x": 1}]]`)
	follow(old, "cluster backup before-upgrade.tar")
	machine.stop(t, syscall.SIGTERM)

	machine = up(upgraded)
	expect(`{"before":1}`)
	upgraded.run(t, "call", gateway, "mail", "train", `[["after", {"x": 2}]]`)
	follow(upgraded, "model export mail latest.jubatus")
	expectSum(upgraded, "1.5")
	upgraded.run(t, "call", gateway, "times", "push", `"key"`, "2")
	upgraded.run(t, "model", "export", "times", "times.jubatus")
	machine.stop(t, syscall.SIGTERM)

	up(old)
	follow(old, "cluster restore --force before-upgrade.tar")
	expect(`{"before":1}`)
	follow(old, "cluster load latest.jubatus classifier/mail")
	expect(`{"after":1,"before":1}`)
	expectSum(old, "1.5")
	old.run(t, "cluster", "load", "times.jubatus", "stat/times")
	expectSum(old, "3.5")
}
