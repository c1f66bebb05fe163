package member

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
)

// read makes the server read the manifest.
func (r *rig) read() manifest.Record {
	r.t.Helper()
	record, err := r.Member.Read(r.ctx)
	r.must(err)
	return record
}

func setHold(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
	m.Hold = "file"
	return m, nil
}

func TestMemberCachesTheManifest(t *testing.T) {
	simulate(t, "and restores it after the service has gone back", func(t *testing.T, r *rig) {
		restore := r.fake.Snapshot(func(string, *coord.Node) {})
		r.beginEpoch(manifest.Epoch{Cause: manifest.Clear})
		want := r.read().Epoch
		restore()
		r.client.beforeWrite = func() { r.enroll(peer) }
		if got, stored := r.read().Epoch, r.stored().Epoch; got != want || stored != want {
			t.Errorf("Read returned the epoch %+v and left %+v, want %+v", got, stored, want)
		}
	})

	simulate(t, "but not that of another cluster", func(t *testing.T, r *rig) {
		r.read()
		r.change(makeForeign)
		_, err := r.Member.Read(r.ctx)
		r.expectError("Read", err, membership.ErrForeign)
		if got := r.Member.Cached().Cluster; got != "cluster" {
			t.Errorf("the cached manifest is of %q", got)
		}
	})

	simulate(t, "or the floor of a cluster that has none", func(t *testing.T, r *rig) {
		r.change(func(m *manifest.Manifest) { *m = manifest.Manifest{Legacy: true, Epoch: manifest.Epoch{Number: 5}} })
		r.read()
		if got := r.Member.Cached(); !got.Legacy || got.Epoch.Number != 5 {
			t.Errorf("the cached record is %+v, want a legacy one of epoch 5", got)
		}
	})

	simulate(t, "only if its write has succeeded", func(t *testing.T, r *rig) {
		read := r.read()
		next, _ := setHold(read.Manifest, nil)
		r.enroll(peer)
		if err := r.Member.Replace(r.ctx, read, next); !manifest.Conflict(err) || r.Member.Cached().Revision != read.Revision {
			t.Errorf("an outdated Replace returned %v and cached %+v, want a conflict and no change", err, r.Member.Cached())
		}
		if err := r.Member.Replace(r.ctx, r.read(), next); err != nil || r.Member.Cached().Hold == "" {
			t.Errorf("Replace returned %v and cached %+v, want the hold", err, r.Member.Cached())
		}
	})

	simulate(t, "with the changes of a concurrent writer", func(t *testing.T, r *rig) {
		r.client.beforeWrite = func() { r.enroll(peer) }
		_, err := r.Member.Update(r.ctx, setHold)
		if got := r.Member.Cached(); err != nil || got.Hold == "" || !got.Has(peer.ID) {
			t.Errorf("Update returned %v and cached %+v, want the hold and the peer", err, got)
		}
	})

	for name, write := range map[string]func(*rig) error{
		"Update": func(r *rig) error {
			_, err := r.Member.Update(r.ctx, setHold)
			return err
		},
		"Replace": func(r *rig) error {
			read := r.stored()
			next, _ := setHold(read.Manifest, nil)
			return r.Member.Replace(r.ctx, read, next)
		},
	} {
		simulate(t, "in order if a slow Read overlaps "+name, func(t *testing.T, r *rig) {
			restore := r.fake.Snapshot(func(string, *coord.Node) {})
			r.enroll(peer)
			r.read()
			restore() // so that the next Read writes just before it caches

			written := make(chan error, 1)
			r.client.afterWrite = func() error {
				go func() { written <- write(r) }()
				synctest.Wait()
				return nil
			}
			r.read()
			r.must(<-written)
			if r.Member.Cached().Hold == "" {
				t.Error("the cached manifest has gone back")
			}
		})
	}

	simulate(t, "and reports only real changes", func(t *testing.T, r *rig) {
		r.read()
		changed := r.Member.Changed()
		r.read()
		if wait.Closed(changed) {
			t.Error("an equal manifest counts as a change")
		}
		r.enroll(peer)
		r.read()
		if !wait.Closed(changed) || !r.Member.Placement().Has(peer.ID) {
			t.Error("the placement has missed a new member")
		}
	})

	simulate(t, "on disk only while the directory is open and writable", func(t *testing.T, r *rig) {
		r.read()
		if _, err := os.Stat(filepath.Join(r.Member.Dir, cardName)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the card was written to a directory that is not locked (%v)", err)
		}

		r.must(r.Member.Connect(r.ctx))
		r.must(r.Member.Open())
		r.must(os.RemoveAll(r.Member.Dir))
		r.enroll(peer)
		r.read()
		if !r.Member.Cached().Has(peer.ID) {
			t.Error("a failed write keeps the server from following the manifest")
		}
		if r.Member.SetLeaving(true) == nil {
			t.Error("SetLeaving has hidden a failed write")
		}

		r.must(os.Mkdir(r.Member.Dir, 0o700))
		r.must(r.Member.SetLeaving(true))
		if c, err := readCard(r.Member.Dir); err != nil || !c.Leaving || !c.cached.Has(peer.ID) {
			t.Errorf("after the repair, the card is %+v (%v), want all changes", c, err)
		}
	})
}

func TestNilWatcherMakesTheCall(t *testing.T) {
	_, err := Watcher(nil).Call(t.Context(), "", func(context.Context) ([]byte, error) { return nil, errInjected })
	if !errors.Is(err, errInjected) {
		t.Errorf("Call returned %v, want the call's error", err)
	}
}

func TestFailedRestoreKeepsTheCachedManifest(t *testing.T) {
	simulate(t, "for the next attempt", func(t *testing.T, r *rig) {
		restore := r.fake.Snapshot(func(string, *coord.Node) {})
		r.clearElsewhere()
		want := r.read().Epoch
		restore()

		r.failRequest(writeManifest, 1)
		_, err := r.Member.Read(r.ctx)
		r.expectError("Read", err, errInjected)
		if got := r.read().Epoch; got != want {
			t.Errorf("the next Read returned the epoch %+v, want %+v", got, want)
		}
	})
}

func TestUnwritableCardIsOnlyLogged(t *testing.T) {
	simulate(t, "with a warning at the start", func(t *testing.T, r *rig) {
		r.noteLog()
		r.must(os.RemoveAll(r.Member.Dir))
		r.expectError("Open", r.Member.Open(), nil)
		r.expectEvents("log WARN", "log")

		r.read()
		r.expectEvents("log DEBUG", "log")
	})
}
