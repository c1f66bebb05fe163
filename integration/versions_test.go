package integration

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// historyOf returns the versions of the model with a name, or of the server at an address.
func historyOf(t testing.TB, model string) (all []versions.Version) {
	t.Helper()
	if err := json.Unmarshal([]byte(says(t, 0, "[", "model", "history", model, "--format", "json")), &all); err != nil {
		t.Fatal(err)
	}
	return all
}

// versionWith waits for a version with some examples, and returns the number of the last one.
func versionWith(t testing.TB, model string, examples uint64) (number string) {
	t.Helper()
	poll.Until(t, fmt.Sprint("a version has ", examples, " examples"), func() bool {
		for _, v := range historyOf(t, model) {
			if v.Examples == examples {
				number = fmt.Sprint(v.Number)
			}
		}
		return number != ""
	})
	return number
}

func TestVersionsOfServe(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s := quickServer(t, "classifier", "--keep_every", "1s")
	call := func(args ...string) { t.Helper(); says(t, 0, "", append([]string{"call", s.addr, ""}, args...)...) }
	train := func(label string, n int) {
		t.Helper()
		pair := fmt.Sprintf(`[%q, {"text": "cheap pills"}], [%q, {"text": "see you"}]`, label+"1", label+"2")
		call("train", "["+strings.Repeat(pair+",", n/2-1)+pair+"]")
	}
	has := func(want string) {
		t.Helper()
		if got := labelsOf(t, s); got != want {
			t.Fatalf("the labels are %s, want %s", got, want)
		}
	}
	const first, both = `{"a1":500,"a2":500}`, `{"a1":500,"a2":500,"b1":1,"b2":1}`
	train("a", 1000)
	good := versionWith(t, s.addr, 1000)
	call("save", `"early"`)
	train("b", 2)
	kill(t, s.process)

	s = quickServer(t, "classifier") // which remembers the options
	says(t, 0, "To undo that", "model", "rollback", s.addr, "--to", good, "--yes")
	has(first)
	undo := versionWith(t, s.addr, 1002)
	for _, replace := range [][]string{{"clear"}, {"load", `"early"`}} {
		says(t, 0, "is back", "model", "rollback", s.addr, "--to", undo, "--yes")
		train("c", 2)
		call(replace...)
		file := filepath.Join(t.TempDir(), "present.jubatus")
		says(t, 0, map[string]string{"clear": "with 0 examples", "load": "with 1000 examples"}[replace[0]], "model", "export", s.addr, file)
		says(t, 0, "is back", "model", "rollback", s.addr, "--to", versionWith(t, s.addr, 1004), "--yes")
		has(strings.Replace(both, "}", `,"c1":1,"c2":1}`, 1))
	}
	says(t, 0, "is back", "model", "rollback", s.addr, "--to", good, "--yes")
	train("a", 2000)
	// A scheduled version from during that call can have all its examples, and be followed by another with as many.
	// After an export, none follows until the model changes.
	says(t, 0, "with 3000 examples", "model", "export", s.addr, filepath.Join(t.TempDir(), "good.jubatus"))
	good = versionWith(t, s.addr, 3000)
	call("train", "["+strings.Repeat(`["a2", {"text": "cheap pills"}], ["a1", {"text": "see you"}],`, 300)+`["a1", {"text": "x"}]]`)
	poll.Until(t, "the warning names the version", func() bool { return strings.Contains(s.out.String(), "the last version before that is "+good+"\n") })

	file := filepath.Join(t.TempDir(), "undo.jubatus")
	says(t, 0, "with 1002 examples", "model", "export", s.addr, file, "--at", undo)
	says(t, 1, "needs the gateway", "model", "try", s.addr, "--from", file)
	s.stop(t)
	s = quickServer(t, file)
	has(both)
	for _, to := range []string{"last", file, "last"} {
		train("wrong", 2)
		says(t, 0, "is back", "model", "rollback", s.addr, "--to", to, "--yes")
		has(both)
	}
	if log := s.out.String(); !strings.Contains(log, "a version every 1h, for 7d") {
		t.Errorf("a new model does not have the default policy:\n%s", log)
	}
	s.stop(t)

	s = quickServer(t, "classifier", "--keep_for", "0")
	says(t, 1, "keeps no versions", "model", "rollback", s.addr, "--to", good, "--yes")
	if left := historyOf(t, s.addr); len(left) > 0 {
		t.Errorf("--keep_for 0 has left %v", left)
	}
	s.stop(t)

	state := filepath.Join(t.TempDir(), "state") // of a model that has never kept versions
	serve(t, "jubaclassifier", `{"method": "adaptive"}`, "--state", state).stop(t)
	says(t, 0, "keeps no versions", "model", "history", quickServer(t, "classifier", "--state", state).addr)
}

// When another program fills the disk at once, the journal takes the space of the versions.
func TestFullDiskDeletesVersions(t *testing.T) {
	need.System(t)
	t.Parallel()
	if !ownNetwork(t) { // which has its own mounts, too
		return
	}
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=32m"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(disk, syscall.MNT_DETACH) }) // the namespace ends anyway
	s := serve(t, "jubaclassifier", arowWords, "--state", filepath.Join(disk, "state"), "--keep_every", "1s")
	train := func(datum []byte) {
		t.Helper()
		if err := callRaw(s.addr, request("train", listOf(pair("a", datum))), timeout); err != nil {
			t.Fatal(err)
		}
	}
	train(numDatum(wordsOf(0, 20_000)...))
	for n := range uint64(3) {
		versionWith(t, s.addr, n+1)
		train(numDatum("x"))
	}
	versionWith(t, s.addr, 4)
	before := historyOf(t, s.addr)

	// A running server could notice the shortage during the write, and delete its versions before the disk is full.
	signal(t, s, syscall.SIGSTOP)
	err := os.WriteFile(filepath.Join(disk, "other"), make([]byte, 32<<20), 0o600)
	signal(t, s, syscall.SIGCONT)
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal("the disk is not full", err)
	}

	for range 10 {
		train(strDatum("ignored", strings.Repeat("x", int(before[0].Size/10))))
	}
	poll.Until(t, "the versions are gone", func() bool { return len(historyOf(t, s.addr)) == 0 })
	says(t, 1, "no version", "model", "rollback", s.addr, "--to", fmt.Sprint(before[0].Number), "--yes")
	if err := os.Remove(filepath.Join(disk, "other")); err != nil {
		t.Fatal(err)
	}
	if next, _ := strconv.ParseUint(versionWith(t, s.addr, 14), 10, 64); next <= before[len(before)-1].Number {
		t.Errorf("the number %d is used again", next)
	}
}

const arowWords = `{"method": "AROW", "parameter": {"regularization_weight": 1}, "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`

// wordsOf returns n different words, which other values of block do not have.
func wordsOf(block, n int) []string {
	words := make([]string, n)
	for i := range words {
		words[i] = fmt.Sprintf("w%dx%d", block, i)
	}
	return words
}

// challengerOf returns the process id of the only server of a model's challenger.
func challengerOf(t testing.TB, name string) int {
	t.Helper()
	var models []struct {
		Name    string
		Servers []string
	}
	if err := json.Unmarshal([]byte(says(t, 0, "", "model", "list", "--format", "json")), &models); err != nil {
		t.Fatal(err)
	}
	for _, m := range models {
		var status map[string]map[string]string
		if m.Name == name+"@challenger" && json.Unmarshal([]byte(says(t, 0, "pid", "call", m.Servers[0], "", "get_status")), &status) == nil {
			for _, server := range status {
				pid, _ := strconv.Atoi(server["pid"])
				return pid
			}
		}
	}
	t.Fatalf("%v has no challenger of %s", models, name)
	return 0
}

// freeze stops a process until thaw is called.
func freeze(t testing.TB, pid int) (thaw func()) {
	t.Helper()
	if pid <= 0 || syscall.Kill(pid, syscall.SIGSTOP) != nil {
		t.Fatalf("the process %d cannot be stopped", pid)
	}
	thaw = func() { _ = syscall.Kill(pid, syscall.SIGCONT) } // it may have ended
	t.Cleanup(thaw)
	return thaw
}

// After a promotion, the name means the new model for gateways, proxies, tokens, backups and restarts.
func TestPromotedModel(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s := startSingle(t)
	says(t, 0, "m answers", "model", "create", "m", "--type", "classifier", "--config", writeFile(t, "arow.json", arowWords))
	s.teach(t, 2, "old", "older")
	says(t, 0, "learns from", "model", "try", "m", "--config", writeFile(t, "new.json", says(t, 0, "adaptive", "config", "classifier")))
	thaw := freeze(t, challengerOf(t, "m"))
	s.teach(t, 600, "spam", "ham")
	says(t, 0, `"copied":0`, "model", "compare", "m", "--format", "json")
	thaw()
	poll.Until(t, "the challenger is better", func() bool {
		s.teach(t, 600, "spam", "ham")
		return strings.Contains(says(t, 0, "ACCURACY", "model", "compare", "m"), "The challenger is better")
	})
	s.answers(t, "/metrics", "", http.StatusOK, `jubatus_challenger_updates_total{model="m",outcome="executed"}`)

	proxy := &server{addr: porttest.Addr(t)}
	_, port, _ := strings.Cut(proxy.addr, ":")
	proxy.process = launch(t, "jubaclassifier_proxy", "-b", "127.0.0.1", "-p", port, "--coord_slot", "none")
	proxy.await(t)
	says(t, 1, "--yes answers", "model", "promote", "m")
	says(t, 0, "answers for m now", "model", "promote", "m", "--yes")
	promoted := func() {
		t.Helper()
		poll.Until(t, "the gateway answers", func() bool { status, _ := s.request("/v1/m/get_labels", ""); return status == http.StatusOK })
		for _, addr := range []string{s.gateway, proxy.addr} {
			poll.Until(t, addr+" answers", func() bool { code, _, _ := result(t, "", "jubatus", "call", addr, "m", "get_labels"); return code == 0 })
			if labels := says(t, 0, "spam", "call", addr, "m", "get_labels"); strings.Contains(labels, "old") {
				t.Fatalf("%s answers with the earlier model: %s", addr, labels)
			}
		}
		s.answers(t, "/cluster?name=m", "", http.StatusOK, `"server"`)
	}
	promoted()

	_, status := s.request("/v1/m/get_status", "")
	id := regexp.MustCompile(`127.0.0.1_\d+`).FindString(status)
	answering := &single{gateway: strings.Replace(id, "_", ":", 1)}
	if _, out, _ := result(t, "", "jubactl", "-c", "save", "-s", "jubaclassifier", "-t", "classifier", "-n", "m"); !strings.Contains(out, id+"...ok") {
		t.Errorf("%s answers, and jubactl prints: %s", id, out)
	}
	s.answers(t, "/targets", "", http.StatusOK, answering.gateway+`"],"labels":{"__scheme__":"https","cluster":"m",`)
	auth := []string{"Authorization", "Bearer " + strings.TrimSpace(says(t, 0, "", "token", "add", "--model", "m"))}
	poll.Until(t, "the server accepts the token", func() bool {
		status, _ := answering.request("/v1/get_labels", "", auth...)
		return status == http.StatusOK
	})

	backup := filepath.Join(t.TempDir(), "backup.tar")
	says(t, 0, "classifier/m@challenger: configuration and model", "cluster", "backup", backup)
	says(t, 0, "deleted", "model", "try", "m", "--stop")
	says(t, 0, "left out, because the trial has ended", "cluster", "load", backup)
	says(t, 0, "copy answers", "model", "create", "copy", "--from", writeBackupOf(t, "classifier/m"))
	promoted()
	says(t, 0, "m@challenger answers with the model of the backup", "cluster", "restore", "--force", backup)
	promoted()
	says(t, 0, "is back", "model", "rollback", "m", "--to", "1", "--yes") // to the model from before the promotion
	s.answers(t, "/v1/m/get_labels", "", http.StatusOK, `"older":1`)
	says(t, 1, "a promotion undoes that", "model", "promote", "m", "--yes")
	says(t, 0, "with the configuration that it was learned with", "cluster", "load", backup, "classifier/m")
	promoted()
}

// writeBackupOf returns a backup that has the model of one cluster.
func writeBackupOf(t *testing.T, cluster string) string {
	file := filepath.Join(t.TempDir(), "one.tar")
	says(t, 0, "saved", "cluster", "backup", file, cluster)
	return file
}
