package fleet

import (
	"context"
	"io"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
)

// Transfer implements wanted.Transfer.
type Transfer struct {
	Network
	AdvanceIDs func(context.Context, coord.Coordinator) error // as in backup.Servers.AdvanceIDs

	archive *backup.Archive // the last one, because verifying it reads all its models
	path    string
}

// Hold implements wanted.Transfer.
func (t *Transfer) Hold(ctx context.Context, addr, name string) (string, error) {
	status, err := t.Status(ctx, addr, name)
	return status["hold"], err
}

// Save implements wanted.Transfer.
func (t *Transfer) Save(ctx context.Context, s manifest.Store, hold, path string) error {
	servers := t.Servers(s.Coordinator)
	defer servers.Close()
	servers.Hold = hold
	return servers.SaveOnly(ctx, backup.Cluster{Type: s.Type, Name: s.Name}, path, io.Discard)
}

// Load implements wanted.Transfer.
func (t *Transfer) Load(ctx context.Context, s manifest.Store, hold, path string) (err error) {
	if t.archive == nil || t.path != path {
		t.Close()
		if t.archive, err = backup.Open(path); err != nil {
			return err
		}
		t.path = path
	}
	servers, c := t.Servers(s.Coordinator), backup.Cluster{Type: s.Type, Name: s.Name}
	defer servers.Close()
	servers.Hold = hold
	advance := func(ctx context.Context) error { return t.AdvanceIDs(ctx, s.Coordinator) }
	if err = servers.AdvanceIDs(ctx, t.archive, c, advance); err == nil {
		_, err = servers.Load(ctx, t.archive, c)
	}
	return err
}

// Close implements wanted.Transfer.
func (t *Transfer) Close() {
	if t.archive != nil {
		t.archive.Close()
		t.archive = nil
	}
}
