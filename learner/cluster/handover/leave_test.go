package handover

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// A server keeps its keys unless other servers can store their data.
func TestResign(t *testing.T) {
	for name, test := range map[string]struct {
		copies  int
		prepare func(*ring)
		resigns bool
	}{
		"all members run":    {2, func(*ring) {}, true},
		"there is one copy":  {1, func(*ring) {}, false},
		"a member is away":   {2, func(r *ring) { r.unregister(peerB) }, false},
		"it lacks the model": {2, func(r *ring) { r.Life.Set(lifecycle.State{Phase: lifecycle.Joining}) }, false},
		"it is the last owner": {2, func(r *ring) {
			r.change(func(m manifest.Manifest) manifest.Manifest { return m.Resign(peerB.ID).Resign(peerC.ID) })
		}, false},
		"the others have no disks": {2, func(r *ring) {
			for _, s := range []manifest.Server{peerB, peerC} {
				s.Disk = false
				r.unregister(s)
				r.register(s)
			}
		}, false},
	} {
		inRing(t, test.copies, func(r *ring) {
			test.prepare(r)

			err := r.Resign(r.Context())
			if owner := r.Placement().Owner(r.self.ID); owner == test.resigns || (err == nil) != test.resigns {
				r.Errorf("%s: the server is an owner: %t, with the error %v", name, owner, err)
			}
		})
	}
}

// A leaving server waits for the receipts of all owners. It fails at once if these cannot come.
func TestAwaitReceipts(t *testing.T) {
	const limit = time.Minute
	for name, test := range map[string]struct {
		last     func(*ring) // follows the receipt of peerB
		succeeds bool
		took     time.Duration
	}{
		"all have collected":   {func(r *ring) { r.receipt(peerC) }, true, 0},
		"a receipt is missing": {func(*ring) {}, false, limit},
		"an owner goes away":   {func(r *ring) { r.unregister(peerC) }, false, 0},
		"the model is cleared": {func(r *ring) {
			all := manifest.Servers{r.self, peerB, peerC}
			r.change(func(m manifest.Manifest) manifest.Manifest { return m.Begin(manifest.Epoch{}, true, all, time.Now()) })
		}, false, 0},
	} {
		inRing(t, 2, func(r *ring) {
			ctx, cancel := context.WithTimeout(r.Context(), limit)
			defer cancel()
			began := time.Now()
			result := make(chan error, 1)
			go func() { result <- r.AwaitReceipts(ctx) }()
			synctest.Wait()

			r.receipt(peerB)
			test.last(r)
			err := <-result
			if took := time.Since(began); (err == nil) != test.succeeds || took != test.took {
				r.Errorf("%s: got %v after %v", name, err, took)
			}
		})
	}
}

// A server that has resigned or was forgotten does not make itself an owner again.
func TestNoReturnAfterLeaving(t *testing.T) {
	for name, leave := range map[string]func(*ring){
		"resigned":  func(r *ring) { r.must(r.Resign(r.Context())) },
		"forgotten": func(r *ring) { r.change(func(m manifest.Manifest) manifest.Manifest { return m.Forget(r.self.ID) }) },
	} {
		inRing(t, 2, func(r *ring) {
			r.start()
			leave(r)

			r.pass(time.Minute)
			if r.Placement().Owner(r.self.ID) {
				r.Errorf("%s: the server is an owner", name)
			}
		})
	}
}
