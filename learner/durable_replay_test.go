package learner_test

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// stricter is a stat engine of a release that refuses every push.
type stricter struct{ engine.Engine }

func (s stricter) Handlers() map[string]engine.Handler {
	handlers := maps.Clone(s.Engine.Handlers())
	handlers["push"] = func(*engine.Call) error { return errors.New("a new check") }
	return handlers
}

func stricterStore(t *testing.T, dir string, log *strings.Builder) *durable.Store {
	t.Helper()
	parsed, err := config.Parse([]byte(statConfig))
	if err != nil {
		t.Fatal(err)
	}
	svc, _ := service.Lookup("stat")
	factory, _ := engines.Lookup("stat")
	logger := slog.New(slog.NewTextHandler(log, nil))
	e := goldentest.Build(t, factory, statConfig, engine.Env{Now: time.Now, Log: logger})
	return durable.New(durable.Options{
		Dir: dir, Service: svc, Engine: stricter{e}, Model: new(sync.RWMutex), Config: parsed, Text: statConfig, Now: time.Now, Log: logger,
	})
}

// rewriteJournal replaces the journal after the first checkpoint by the records that change returns
// for its own. A nil record is left out.
func rewriteJournal(t *testing.T, dir string, change func(c engine.Change, content []byte) []byte) {
	t.Helper()
	var records [][]byte
	if _, err := journal.Read(dir, 1, func(_ uint64, content []byte, _ journal.Progress) error {
		c, err := durable.ReadRecord(content)
		if record := change(c, content); record != nil {
			records = append(records, slices.Clone(record))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	l, err := journal.Open(dir, 1, journal.Process)
	if err != nil {
		t.Fatal(err)
	}
	for _, record := range records {
		l.Append(record)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
}

// asFirstRelease returns a record as release e1f43a6 wrote it, without failure records.
func asFirstRelease(c engine.Change, _ []byte) []byte {
	if c.Method == "" && len(c.Args) > 0 {
		return nil
	}
	b := mpack.AppendUint(mpack.AppendRaw(mpack.AppendInt(nil, c.Time), c.Method), c.Call)
	b = mpack.AppendUint(mpack.AppendUint(b, uint64(c.N)), uint64(len(c.Args)))
	return slices.Concat(b, c.Args, c.Outside)
}

// Answered calls that fail in a replay are reported, and their records survive checkpoints.
func TestReplayFailuresAreKept(t *testing.T) {
	t.Parallel()
	state := filepath.Join(t.TempDir(), "state")
	s := serve(t, "stat", statConfig, state, begin)
	s.push(t, 0, 10)
	want := s.model(t)
	old := crash(t, state)
	rewriteJournal(t, old, asFirstRelease)
	for _, dir := range []string{crash(t, state), old} {
		var log strings.Builder
		if err := stricterStore(t, crash(t, dir), &log).Replay(t.Context()); err == nil {
			t.Error("another process has written a checkpoint without the calls")
		}
		store := stricterStore(t, dir, &log)
		if err := store.Open(t.Context()); err != nil {
			t.Fatal(err)
		}
		status := make(map[string]string)
		store.Status(func(key, value string) { status[key] = value })
		for range 3 { // checkpoints, after which the journal is deleted
			if err := store.Replace(context.Background(), 0, func() {}); err != nil {
				t.Fatal(err)
			}
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
		const warning = `WARN msg="the model lacks calls of push that fail when the journal is replayed: 10; the first is record 1: a new check"`
		if status["replay_failures"] != "10" || !strings.Contains(log.String(), warning) {
			t.Errorf("%q failures, and the log is\n%s", status["replay_failures"], &log)
		}
		kept := goldentest.Glob(t, filepath.Join(dir, "unreplayed-*"))[0]
		if got := serve(t, "stat", statConfig, kept, later).model(t); !slices.Equal(got, want) {
			t.Errorf("the model in %s is\n%q, want\n%q", kept, got, want)
		}
	}
}

func restartLog(t *testing.T, typ, config, dir string) string {
	t.Helper()
	s := serve(t, typ, config, dir, later)
	s.stop(t)
	return s.log.String()
}

func sampleConfig(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../docs/examples/" + name + ".json")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Calls that failed when they were made cause no warning, also in journals without failure records.
func TestReplayOfFailedCalls(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"graph/graph_wo_index", "bandit/ts", "anomaly/light_lof", "anomaly/lof", "anomaly/tails", "burst/burst", "recommender/inverted_index"} {
		typ, config, state := filepath.Dir(name), sampleConfig(t, name), filepath.Join(t.TempDir(), "state")
		s, calls := serve(t, typ, config, state, begin), calltest.New(typ, 1)
		for range 150 {
			s.do(t, calls.Update())
		}
		old := crash(t, state)
		rewriteJournal(t, old, asFirstRelease)
		for _, dir := range []string{crash(t, state), old} {
			if log := restartLog(t, typ, config, dir); strings.Contains(log, "level=WARN") {
				t.Errorf("%s:\n%s", name, log)
			}
		}
	}
}

// An error that is common for new calls is reported, too, if the call had succeeded.
func TestReplayFailureWithCommonError(t *testing.T) {
	t.Parallel()
	config, state := sampleConfig(t, "bandit/ucb1"), filepath.Join(t.TempDir(), "state")
	s := serve(t, "bandit", config, state, begin)
	if _, err := s.client.CallArgs(t.Context(), "register_reward", "", "player", "arm", 1.0); err == nil {
		t.Fatal("an unknown arm got a reward")
	}
	for _, call := range [][]any{{"register_arm", "", "arm"}, {"register_reward", "", "player", "arm", 1.0}} {
		if _, err := s.client.CallArgs(t.Context(), call[0].(string), call[1:]...); err != nil {
			t.Fatal(err)
		}
	}
	dir := crash(t, state)
	rewriteJournal(t, dir, func(c engine.Change, content []byte) []byte {
		if c.Method == "register_arm" {
			return nil
		}
		return content
	})
	if log := restartLog(t, "bandit", config, dir); !strings.Contains(log, "register_reward that fail when the journal is replayed: 1;") {
		t.Errorf("the log is\n%s", log)
	}
}

// contents returns the files in a directory by name.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := make(map[string]string)
	if err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		all[path] = string(content)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

// Files of a later format stop the server, which leaves the directory as it is.
func TestLaterFormats(t *testing.T) {
	t.Parallel()
	state := filepath.Join(t.TempDir(), "state")
	s := serve(t, "stat", statConfig, state, begin)
	s.push(t, 0, 5)
	s.stop(t)
	setByte := func(pattern string, offset int) func(dir string) error {
		return func(dir string) error {
			path := slices.Max(goldentest.Glob(t, filepath.Join(dir, pattern)))
			content, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			content[offset] = 7
			return os.WriteFile(path, content, 0o600)
		}
	}
	for name, change := range map[string]func(dir string) error{
		"state":   setByte("*.state", 7),
		"model":   setByte("*.jubatus", 15),
		"segment": setByte("journal-*", 7),
		"record": func(dir string) error {
			l, err := journal.Open(dir, 6, journal.Process)
			if err != nil {
				return err
			}
			l.Append([]byte{0x92, 7, 0xc0})
			return l.Close()
		},
	} {
		dir := crash(t, state)
		if err := errors.Join(change(dir), os.WriteFile(filepath.Join(dir, "checkpoint-0000000000000009.state"), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		before := contents(t, dir)
		if _, err := start(t, "stat", statConfig, dir, begin); err == nil || !strings.Contains(err.Error(), "format version 7") {
			t.Errorf("%s: got %v", name, err)
		}
		if !maps.Equal(before, contents(t, dir)) {
			t.Errorf("%s: the directory has changed", name)
		}
	}
}
