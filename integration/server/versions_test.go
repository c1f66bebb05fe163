package server

import (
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

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// versionWith waits for a version with some examples, and returns the number of the last one.
func versionWith(t testing.TB, model string, examples uint64) (number string) {
	t.Helper()
	poll.Until(t, fmt.Sprint("a version has ", examples, " examples"), func() bool {
		for _, v := range harness.HistoryOf(t, model) {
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
	s := harness.QuickServer(t, "classifier", "--keep_every", "1s")
	call := func(args ...string) {
		t.Helper()
		harness.ExpectOutput(t, 0, "", append([]string{"call", s.Addr, ""}, args...)...)
	}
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
	good := versionWith(t, s.Addr, 1000)
	call("save", `"early"`)
	train("b", 2)
	harness.Kill(t, s.Program)

	s = harness.QuickServer(t, "classifier") // which remembers the options
	harness.ExpectOutput(t, 0, "To undo that", "model", "rollback", s.Addr, "--to", good, "--yes")
	has(first)
	undo := versionWith(t, s.Addr, 1002)
	for _, replace := range [][]string{{"clear"}, {"load", `"early"`}} {
		harness.ExpectOutput(t, 0, "is back", "model", "rollback", s.Addr, "--to", undo, "--yes")
		train("c", 2)
		call(replace...)
		file := filepath.Join(t.TempDir(), "present.jubatus")
		harness.ExpectOutput(t, 0, map[string]string{"clear": "with 0 examples", "load": "with 1000 examples"}[replace[0]], "model", "export", s.Addr, file)
		harness.ExpectOutput(t, 0, "is back", "model", "rollback", s.Addr, "--to", versionWith(t, s.Addr, 1004), "--yes")
		has(strings.Replace(both, "}", `,"c1":1,"c2":1}`, 1))
	}
	harness.ExpectOutput(t, 0, "is back", "model", "rollback", s.Addr, "--to", good, "--yes")
	train("a", 2000)
	// A scheduled version from during that call can have all its examples, and be followed by another with as many.
	// After an export, none follows until the model changes.
	harness.ExpectOutput(t, 0, "with 3000 examples", "model", "export", s.Addr, filepath.Join(t.TempDir(), "good.jubatus"))
	good = versionWith(t, s.Addr, 3000)
	call("train", "["+strings.Repeat(`["a2", {"text": "cheap pills"}], ["a1", {"text": "see you"}],`, 300)+`["a1", {"text": "x"}]]`)
	poll.Until(t, "the warning names the version", func() bool { return strings.Contains(s.Out.String(), "the last version before that is "+good+"\n") })

	file := filepath.Join(t.TempDir(), "undo.jubatus")
	harness.ExpectOutput(t, 0, "with 1002 examples", "model", "export", s.Addr, file, "--at", undo)
	harness.ExpectOutput(t, 1, "needs the gateway", "model", "try", s.Addr, "--from", file)
	s.Stop(t)
	s = harness.QuickServer(t, file)
	has(both)
	for _, to := range []string{"last", file, "last"} {
		train("wrong", 2)
		harness.ExpectOutput(t, 0, "is back", "model", "rollback", s.Addr, "--to", to, "--yes")
		has(both)
	}
	if log := s.Out.String(); !strings.Contains(log, "a version every 1h, for 7d") {
		t.Errorf("a new model does not have the default policy:\n%s", log)
	}
	s.Stop(t)

	s = harness.QuickServer(t, "classifier", "--keep_for", "0")
	harness.ExpectOutput(t, 1, "keeps no versions", "model", "rollback", s.Addr, "--to", good, "--yes")
	if left := harness.HistoryOf(t, s.Addr); len(left) > 0 {
		t.Errorf("--keep_for 0 has left %v", left)
	}
	s.Stop(t)

	state := filepath.Join(t.TempDir(), "state") // of a model that has never kept versions
	harness.Serve(t, "jubaclassifier", `{"method": "adaptive"}`, "--state", state).Stop(t)
	harness.ExpectOutput(t, 0, "keeps no versions", "model", "history", harness.QuickServer(t, "classifier", "--state", state).Addr)
}

// When another program fills the disk at once, the journal takes the space of the versions.
func TestFullDiskDeletesVersions(t *testing.T) {
	need.System(t)
	t.Parallel()
	if !harness.OwnNetwork(t) { // which has its own mounts, too
		return
	}
	disk := t.TempDir()
	disktest.MountSmall(t, disk, 32)
	s := harness.Serve(t, "jubaclassifier", harness.ClusterConfig, "--state", filepath.Join(disk, "state"), "--keep_every", "1s")
	train := func(datum []byte) {
		t.Helper()
		if err := harness.CallRaw(s.Addr, harness.Request("train", harness.ListOf(harness.Example("a", datum))), harness.Timeout); err != nil {
			t.Fatal(err)
		}
	}
	train(harness.NumDatum(harness.WordsOf(0, 20_000)...))
	for n := range uint64(3) {
		versionWith(t, s.Addr, n+1)
		train(harness.NumDatum("x"))
	}
	versionWith(t, s.Addr, 4)
	before := harness.HistoryOf(t, s.Addr)

	// A running server could notice the shortage during the write, and delete its versions before the disk is full.
	harness.Signal(t, s, syscall.SIGSTOP)
	err := os.WriteFile(filepath.Join(disk, "other"), make([]byte, 32<<20), 0o600)
	harness.Signal(t, s, syscall.SIGCONT)
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal("the disk is not full", err)
	}

	for range 10 {
		train(harness.StrDatum("ignored", strings.Repeat("x", int(before[0].Size/10))))
	}
	poll.Until(t, "the versions are gone", func() bool { return len(harness.HistoryOf(t, s.Addr)) == 0 })
	harness.ExpectOutput(t, 1, "no version", "model", "rollback", s.Addr, "--to", fmt.Sprint(before[0].Number), "--yes")
	if err := os.Remove(filepath.Join(disk, "other")); err != nil {
		t.Fatal(err)
	}
	if next, _ := strconv.ParseUint(versionWith(t, s.Addr, 14), 10, 64); next <= before[len(before)-1].Number {
		t.Errorf("the number %d is used again", next)
	}
}

// After a promotion, the name means the new model for gateways, proxies, tokens, backups and restarts.
func TestPromotedModel(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "m answers", "model", "create", "m", "--type", "classifier", "--config", harness.WriteFile(t, "arow.json", harness.ClusterConfig))
	s.Teach(t, 2, "old", "older")
	harness.ExpectOutput(t, 0, "learns from", "model", "try", "m", "--config", harness.WriteFile(t, "new.json", harness.ExpectOutput(t, 0, "adaptive", "config", "classifier")))
	thaw := harness.Freeze(t, harness.ChallengerOf(t, "m"))
	s.Teach(t, 600, "spam", "ham")
	harness.ExpectOutput(t, 0, `"copied":0`, "model", "compare", "m", "--format", "json")
	thaw()
	poll.Until(t, "the challenger is better", func() bool {
		s.Teach(t, 600, "spam", "ham")
		return strings.Contains(harness.ExpectOutput(t, 0, "ACCURACY", "model", "compare", "m"), "The challenger is better")
	})
	s.Answers(t, "/metrics", "", http.StatusOK, `jubatus_challenger_updates_total{model="m",outcome="executed"}`)

	proxy := &harness.Server{Addr: porttest.Addr(t)}
	_, port, _ := strings.Cut(proxy.Addr, ":")
	proxy.Program = harness.Launch(t, "jubaclassifier_proxy", "-b", "127.0.0.1", "-p", port, "--coord_slot", "none")
	proxy.Await(t)
	harness.ExpectOutput(t, 1, "--yes answers", "model", "promote", "m")
	harness.ExpectOutput(t, 0, "answers for m now", "model", "promote", "m", "--yes")
	promoted := func() {
		t.Helper()
		poll.Until(t, "the gateway answers", func() bool { status, _ := s.Request("/v1/m/get_labels", ""); return status == http.StatusOK })
		for _, addr := range []string{s.Gateway, proxy.Addr} {
			poll.Until(t, addr+" answers", func() bool {
				code, _, _ := harness.RunProgram(t, "", "jubatus", "call", addr, "m", "get_labels")
				return code == 0
			})
			if labels := harness.ExpectOutput(t, 0, "spam", "call", addr, "m", "get_labels"); strings.Contains(labels, "old") {
				t.Fatalf("%s answers with the earlier model: %s", addr, labels)
			}
		}
		s.Answers(t, "/cluster?name=m", "", http.StatusOK, `"server"`)
	}
	promoted()

	_, status := s.Request("/v1/m/get_status", "")
	id := regexp.MustCompile(`127.0.0.1_\d+`).FindString(status)
	answering := &harness.LocalMachine{Gateway: strings.Replace(id, "_", ":", 1)}
	if _, out, _ := harness.RunProgram(t, "", "jubactl", "-c", "save", "-s", "jubaclassifier", "-t", "classifier", "-n", "m"); !strings.Contains(out, id+"...ok") {
		t.Errorf("%s answers, and jubactl prints: %s", id, out)
	}
	s.Answers(t, "/targets", "", http.StatusOK, answering.Gateway+`"],"labels":{"__scheme__":"https","cluster":"m",`)
	auth := []string{"Authorization", "Bearer " + strings.TrimSpace(harness.ExpectOutput(t, 0, "", "token", "add", "--model", "m"))}
	poll.Until(t, "the server accepts the token", func() bool {
		status, _ := answering.Request("/v1/get_labels", "", auth...)
		return status == http.StatusOK
	})

	backup := filepath.Join(t.TempDir(), "backup.tar")
	harness.ExpectOutput(t, 0, "classifier/m@challenger: configuration and model", "cluster", "backup", backup)
	harness.ExpectOutput(t, 0, "deleted", "model", "try", "m", "--stop")
	harness.ExpectOutput(t, 0, "left out, because the trial has ended", "cluster", "load", backup)
	harness.ExpectOutput(t, 0, "copy answers", "model", "create", "copy", "--from", writeBackupOf(t, "classifier/m"))
	promoted()
	harness.ExpectOutput(t, 0, "m@challenger answers with the model of the backup", "cluster", "restore", "--force", backup)
	promoted()
	harness.ExpectOutput(t, 0, "is back", "model", "rollback", "m", "--to", "1", "--yes") // to the model from before the promotion
	s.Answers(t, "/v1/m/get_labels", "", http.StatusOK, `"older":1`)
	harness.ExpectOutput(t, 1, "a promotion undoes that", "model", "promote", "m", "--yes")
	harness.ExpectOutput(t, 0, "with the configuration that it was learned with", "cluster", "load", backup, "classifier/m")
	promoted()
}

// writeBackupOf returns a backup that has the model of one cluster.
func writeBackupOf(t *testing.T, cluster string) string {
	file := filepath.Join(t.TempDir(), "one.tar")
	harness.ExpectOutput(t, 0, "saved", "cluster", "backup", file, cluster)
	return file
}
