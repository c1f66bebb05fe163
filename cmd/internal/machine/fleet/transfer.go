package fleet

import (
	"context"
	"io"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/learner/backup"
)

// Transfer implements wanted.Transfer.
type Transfer struct {
	Network
	AdvanceIDs func(context.Context, coord.Coordinator) error // as in backup.Servers.AdvanceIDs

	archive *backup.Archive // the last archive, cached because verifying it reads all its models
	path    string

	staged map[string]backup.Staged // the staged models of that archive, by cluster
}

// Hold implements wanted.Transfer.
func (t *Transfer) Hold(ctx context.Context, addr, name string) (string, error) {
	status, err := t.Status(ctx, addr, name)
	return status["hold"], err
}

// Save implements wanted.Transfer.
func (t *Transfer) Save(ctx context.Context, s manifest.Store, hold, path string) error {
	c, err := modelOf(ctx, s)
	if err != nil {
		return err
	}
	servers := t.Servers(s.Coordinator)
	defer servers.Close()
	servers.Hold = hold
	return servers.SaveOnly(ctx, c, path, io.Discard)
}

// modelOf returns the name that backups have for the model of a cluster. It does not change while there is a source.
func modelOf(ctx context.Context, s manifest.Store) (backup.Cluster, error) {
	r, err := wanted.Read(ctx, s.Coordinator)
	return backup.Cluster{Type: s.Type, Name: r.Name(s.Type, s.Name)}, err
}

// withArchive calls do with the servers of a cluster, and the name that its model has in the archive at a path.
func (t *Transfer) withArchive(ctx context.Context, s manifest.Store, hold, path string, do func(*backup.Servers, backup.Cluster) error) (err error) {
	if t.archive == nil || t.path != path {
		t.Close()
		if t.archive, err = backup.Open(path); err != nil {
			return err
		}
		t.path = path
		t.staged = map[string]backup.Staged{}
	}
	c, err := modelOf(ctx, s)
	if err != nil {
		return err
	}
	servers := t.Servers(s.Coordinator)
	defer servers.Close()
	servers.Hold = hold
	advance := func(ctx context.Context) error { return t.AdvanceIDs(ctx, s.Coordinator) }
	if err := servers.AdvanceIDs(ctx, t.archive, c, advance); err != nil {
		return err
	}
	return do(servers, c)
}

// Stage implements wanted.Transfer.
func (t *Transfer) Stage(ctx context.Context, s manifest.Store, hold, path string) error {
	return t.withArchive(ctx, s, hold, path, func(servers *backup.Servers, c backup.Cluster) (err error) {
		t.staged[s.Name], err = servers.Stage(ctx, t.archive, c)
		return err
	})
}

// Load implements wanted.Transfer.
func (t *Transfer) Load(ctx context.Context, s manifest.Store, hold, path string) error {
	return t.withArchive(ctx, s, hold, path, func(servers *backup.Servers, c backup.Cluster) error {
		staged := t.staged[s.Name]
		delete(t.staged, s.Name) // another attempt begins another epoch
		_, err := servers.Switch(ctx, t.archive, c, staged)
		return err
	})
}

// Close implements wanted.Transfer.
func (t *Transfer) Close() {
	if t.archive != nil {
		t.archive.Close()
		t.archive = nil
	}
}
