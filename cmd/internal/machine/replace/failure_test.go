package replace

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var errInjected = errors.New("injected failure")

// failingClient fails all reads of one path.
type failingClient struct {
	coord.Coordinator
	path string
}

func (c failingClient) Get(ctx context.Context, path string) (coord.Node, error) {
	if path == c.path {
		return coord.Node{}, errInjected
	}
	return c.Coordinator.Get(ctx, path)
}

func (c failingClient) List(ctx context.Context, path string, known func(string) bool) ([]coord.Child, error) {
	if path == c.path {
		return nil, errInjected
	}
	return c.Coordinator.List(ctx, path, known)
}

// archive returns an archive with one empty model.
func (r *rig) archive() *backup.Archive {
	r.t.Helper()
	model := mpack.AppendNil(nil)
	head := modelfile.Head(modelfile.System{Type: typ, Config: stored}, model)
	path := filepath.Join(r.t.TempDir(), "model")
	r.must(os.WriteFile(path, append(head, model...), 0o600))

	a, err := backup.Open(path)
	r.must(err)
	r.t.Cleanup(func() { _ = a.Close() })
	return a
}

func TestFailedReadChangesNothing(t *testing.T) {
	const machines = coord.Root + "/machines"
	prepare := func(r *rig, c Client) error {
		_, err := c.Prepare(r.t.Context(), "spam", stored, false)
		return err
	}
	upload := func(r *rig, c Client) error {
		_, err := c.Upload(r.t.Context(), r.archive())
		return err
	}
	record := func(r *rig, c Client) error {
		return c.Record(r.t.Context(), r.targets(stored, "spam", "ham"), file)
	}

	for _, tc := range []struct {
		name       string
		step       func(*rig, Client) error
		unreadable string
	}{
		{"Prepare without the wanted models", prepare, wanted.Path},
		{"Prepare without the configuration", prepare, coord.ConfigPath(typ, "spam")},
		{"Upload without the wanted models", upload, wanted.Path},
		{"Upload without the machines", upload, machines},
		{"Record without the last target's configuration", record, coord.ConfigPath(typ, "ham")},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.announce(machines, "machine", `{"agent": "127.0.0.1:1"}`, "put_source", mpack.AppendNil(nil))
			failing := r.Client
			failing.Coordinator = failingClient{r.Coordinator, tc.unreadable}

			before := r.fake.Writes()
			err := tc.step(r, failing)
			if writes := r.fake.Writes() - before; !errors.Is(err, errInjected) || writes != 0 {
				t.Errorf("the step returned %v after %d writes, want %v and none", err, writes, errInjected)
			}

			if err := tc.step(r, r.Client); err != nil {
				t.Errorf("the step still fails once all reads succeed: %v", err)
			}
		})
	}
}
