package cluster

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/files"
)

// leastModel is a lower bound for the bytes of each model in TestRoutineWorkLevelsOff.
const leastModel = 100_000

// Versions, logs, the journal of a cluster and etcd obey limits that docs/limits.md states, and that their own tests check.
// All else must stop growing after a few repetitions of each step.
func TestRoutineWorkLevelsOff(t *testing.T) {
	need.System(t)
	t.Parallel()
	for name, steps := range map[string]func(*testing.T){"serve": repeatServe, "up": repeatInCluster, "zookeeper": repeatOnZooKeeper} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			steps(t)
		})
	}
}

// levelsOff repeats a step, and fails if the last two rounds add a model to the files below some folders.
func levelsOff(t *testing.T, name string, step func(round int), folders ...string) {
	t.Helper()
	const rounds = 5
	var sizes []int64
	for round := range rounds {
		step(round)
		sizes = append(sizes, bytesBelow(folders))
	}

	// An agent deletes an uploaded file only after the command has seen that it is loaded.
	harness.Until(t, func() string {
		if now := bytesBelow(folders); now-sizes[rounds-3] >= leastModel {
			return fmt.Sprintf("%s: the bytes on disk were %v, and are %d", name, sizes, now)
		}
		return ""
	})
}

// bytesBelow adds up the files in some folders, apart from those with limits of their own. Each hard link counts.
func bytesBelow(folders []string) (sum int64) {
	for _, folder := range folders {
		_ = filepath.WalkDir(folder, func(path string, e fs.DirEntry, err error) error { // files may vanish meanwhile
			if err != nil || e.Name() == "log" || strings.HasPrefix(e.Name(), "journal-") {
				return nil
			}
			if e.Name() == "etcd" {
				return fs.SkipDir
			}
			if info, err := e.Info(); err == nil && !e.IsDir() {
				sum += info.Size()
			}
			return nil
		})
	}
	return sum
}

// manyWords returns the argument of train for a model of more than leastModel bytes.
func manyWords(t *testing.T) string {
	var examples []any
	for i := range 100 {
		var text strings.Builder
		for j := range 50 {
			fmt.Fprintf(&text, "w%d ", 50*i+j)
		}
		examples = append(examples, []any{fmt.Sprint(i % 2), map[string]string{"text": text.String()}})
	}
	body, err := json.Marshal(examples)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// hashedConfig returns a file with a configuration that needs another model for each number.
func hashedConfig(t *testing.T, number int) string {
	return harness.WriteFile(t, "config.json", fmt.Sprintf(`{"method": "AROW", "parameter": {"regularization_weight": 1.0}, "converter": {
		"string_rules": [{"key": "*", "type": "space", "sample_weight": "bin", "global_weight": "bin"}], "hash_max_size": %d}}`, 1_000_000+number))
}

func repeatServe(t *testing.T) {
	folder := filepath.Join(harness.StateDir(t), "jubatus", "serve")
	file := filepath.Join(t.TempDir(), "nightly.jubatus")
	words := manyWords(t)
	serve := func(args ...string) *harness.Server {
		s := &harness.Server{Addr: porttest.Addr(t)}
		_, port, _ := strings.Cut(s.Addr, ":")
		s.Program = harness.Launch(t, "jubatus", append([]string{"serve", "--port", port, "--keep_for", "0"}, args...)...)
		s.Await(t)
		return s
	}
	train := func(s *harness.Server) { s.Post(t, "/v1/train", words) }

	config := hashedConfig(t, 0)
	levelsOff(t, "restart", func(int) {
		s := serve("--config", config, "classifier")
		train(s)
		s.Stop(t)
	}, folder)

	teacher := serve("--config", config, "classifier")
	levelsOff(t, "load", func(int) {
		teacher.Post(t, "/v1/save", `"nightly"`)
		teacher.Post(t, "/v1/load", `"nightly"`)
		train(teacher)
	}, folder)
	levelsOff(t, "a new file", func(int) {
		train(teacher)
		harness.ExpectOutput(t, 0, "", "model", "export", teacher.Addr, file)
		serve(file).Stop(t)
	}, folder)
}

func repeatInCluster(t *testing.T) {
	folder := filepath.Join(harness.StateDir(t), "jubatus", "up")
	file := filepath.Join(t.TempDir(), "m.jubatus")
	words := manyWords(t)
	up := harness.StartLocalMachine(t)
	run := func(args ...string) { harness.ExpectOutput(t, 0, "", args...) }
	train := func() { up.Answers(t, "/v1/m/train", words, http.StatusOK, "100") }
	create := func() {
		run("model", "create", "m", "--type", "classifier", "--config", hashedConfig(t, 0), "--keep_for", "0")
		train()
	}
	create()
	run("model", "export", "m", file)
	if size := bytesBelow([]string{file}); size < leastModel {
		t.Fatalf("a model of %d bytes could leave copies unnoticed", size)
	}

	for _, step := range []struct {
		name string
		do   func(round int)
	}{
		{"load", func(int) { run("cluster", "load", file, "classifier/m") }},
		{"rollback", func(int) { run("model", "rollback", "m", "--to", file, "--yes") }},
		{"clear", func(int) { run("call", up.Gateway, "m", "clear") }},
		{"restart", func(int) {
			(&harness.Server{Program: up.Program}).Stop(t)
			up.Start(t)
			poll.Until(t, "the model answers", func() bool {
				status, _ := up.Request("/v1/m/get_labels", "")
				return status == http.StatusOK
			})
		}},
		{"update", func(round int) { run("model", "update", "m", "--config", hashedConfig(t, 1+round), "--yes") }},
		{"promotion", func(round int) {
			run("model", "try", "m", "--config", hashedConfig(t, 100+round))
			train()
			run("model", "promote", "m", "--yes")
			run("model", "try", "m", "--stop", "--yes")
		}},
		{"deletion", func(int) {
			run("model", "delete", "m", "--yes")
			create()
		}},
	} {
		levelsOff(t, step.name, func(round int) {
			step.do(round)
			train()

			// A checkpoint has the mixed weights and the updates since. Unless each round ends with a MIX, it doubles
			// in size in whichever round the first scheduled one occurs.
			soleServer(t).Mix(t)
		}, folder)
	}
}

// soleServer returns the server of a cluster with one model.
func soleServer(t *testing.T) *harness.Server {
	t.Helper()
	var models []struct{ Servers []string }
	list := harness.ExpectOutput(t, 0, "[", "model", "list", "--format", "json")
	if err := json.Unmarshal([]byte(list), &models); err != nil {
		t.Fatal(err)
	}

	if len(models) != 1 || len(models[0].Servers) != 1 {
		t.Fatalf("the models are %s", list)
	}
	return &harness.Server{Addr: models[0].Servers[0]}
}

func repeatOnZooKeeper(t *testing.T) {
	zk := harness.StartZooKeeper(t)
	tree := zk.Tree(t)
	state, data := t.TempDir(), t.TempDir()
	run := func(program string, args ...string) {
		t.Helper()
		code, stdout, stderr := harness.RunProgram(t, "", program, append(append(args, "-t", "stat", "-n", "m"), zk.Location...)...)
		if code != 0 {
			t.Fatalf("%s %s exits with %d:\n%s%s", program, args, code, stdout, stderr)
		}
	}
	run("jubaconfig", "-c", "write", "-f", harness.WriteFile(t, "config.json", `{"window_size": 100}`))
	_, port, _ := strings.Cut(harness.AgentAddr(t), ":")
	agent := harness.Launch(t, "jubavisor", append([]string{"-b", "127.0.0.1", "-p", port, "--state_dir", state, "--allow", data}, zk.Location...)...)
	agent.AwaitOutput(t, "created: /jubatus/supervisors/")
	t.Cleanup(func() {
		_ = agent.Process.Signal(syscall.SIGINT) // it may have ended
		agent.Exit(t)
	})

	fill := func() {
		var actives []coord.Identity
		poll.Until(t, "the servers are active", func() bool {
			actives, _ = coord.FetchNodes(t.Context(), tree, coord.ActivesPath("stat", "m")) // there are none after an error
			return len(actives) == 2
		})
		for _, id := range actives {
			c := (&harness.Server{Addr: id.Addr()}).Client(t, "m")
			for i := range 100 {
				c.Do("push", fmt.Sprintf("%01000d", i), 1.0)
			}
		}
	}
	start := func() { run("jubactl", "-c", "start", "-s", "jubastat", "-N", "2", "-D", data) }
	stop := func() {
		run("jubactl", "-c", "stop", "-s", "jubastat")
		poll.Until(t, "the state directory is deleted", func() bool {
			return len(files.Glob(filepath.Join(state, "servers", "stat_m"), "*")) == 0
		})
	}

	levelsOff(t, "stop", func(int) {
		start()
		fill()
		stop()
	}, state, data)

	start()
	levelsOff(t, "restart", func(int) {
		fill()
		run("jubactl", "-c", "restart", "-s", "jubastat")
	}, state, data)
}
