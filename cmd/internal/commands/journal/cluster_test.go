package journal

import (
	"context"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// The journal of a cluster's server also leads to models with what others have learned.
func TestCluster(t *testing.T) {
	tree := coordtest.NewFake()
	const config = `{"method": "PA", "converter": {"string_rules": [{"key": "*", "type": "str", "sample_weight": "bin", "global_weight": "bin"}]}}`
	dir := filepath.Join(t.TempDir(), "state")
	member := func(state string) *server {
		return serve(t, "classifier", config, state, func(o *learner.Options) {
			o.Port = o.Listener.Addr().(*net.TCPAddr).Port
			o.Name, o.Settings = "spam", mix.Settings{Mixer: mix.LinearMixer, InterconnectTimeout: 10}
			o.Connect = func(context.Context) (coord.Coordinator, error) { return tree.Open(), nil }
		})
	}
	train := func(s *server, label string) {
		t.Helper()
		example := []any{label, []any{[]any{[]any{"text", label}}}}
		poll.Until(t, "the server is active", func() bool {
			_, err := s.CallArgs(t.Context(), "train", "", []any{example})
			return err == nil
		})
		if _, err := s.CallArgs(t.Context(), "do_mix"); err != nil {
			t.Fatal(err)
		}
	}
	// A member also writes to its directory between calls, so must cannot compare that yet.
	read := func(options ...string) string {
		t.Helper()
		out, err := execute(append(options, dir)...)
		if err != nil {
			t.Fatalf("%q: %v", options, err)
		}
		return out
	}
	first := member(dir)
	train(first, "mine")
	second := member(filepath.Join(t.TempDir(), "state"))
	train(second, "other")
	train(first, "later")

	list := read("--from", "1")
	if n := strings.Count(list, "\n"); n != 2 {
		t.Fatalf("%d calls, want 2:\n%s", n, list)
	}
	last := strings.Fields(strings.Split(list, "\n")[1])[0]
	file := filepath.Join(t.TempDir(), "before.jubatus")
	read("--until", last, "--output", file)
	f, err := modelfile.Read(file)
	if err != nil {
		t.Fatal(err)
	}
	for label, want := range map[string]bool{"mine": true, "other": true, "later": false} {
		if got := strings.Contains(string(f.User), label); got != want {
			t.Errorf("the model before %s has the label %q: %v, want %v", last, label, got, want)
		}
	}
	if _, err := second.CallArgs(t.Context(), "delete_label", "", "mine"); err != nil {
		t.Fatal(err)
	}
	deletion := strings.Fields(read("--from", "1", "--method", "delete_label"))
	if len(deletion) == 0 || deletion[len(deletion)-1] != `"mine"` {
		t.Fatalf("the call of the other server is listed as %q", deletion)
	}
	number, _ := strconv.Atoi(deletion[0])
	for until, want := range map[string]bool{deletion[0]: true, strconv.Itoa(number + 1): false} {
		file := filepath.Join(t.TempDir(), "undone.jubatus")
		read("--until", until, "--output", file)
		if f, err := modelfile.Read(file); err != nil || strings.Contains(string(f.User), "\xa4mine") != want {
			t.Errorf("whether the model before %s has the deleted label is not %t: %v", until, want, err)
		}
	}
	first.stop(t)
	must(t, dir, "--output", filepath.Join(t.TempDir(), "last.jubatus"))
	if _, err := run(t, dir, "--output", filepath.Join(t.TempDir(), "copy")); err == nil || !strings.Contains(err.Error(), `cluster "spam"`) {
		t.Errorf("copying the directory: %v", err)
	}
}
