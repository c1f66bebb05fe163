package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// admit adds this server, whose model is current, to the roster. It replaces a legacy record as soon
// as all registered servers have ids.
func (f *follower) admit(ctx context.Context) (manifest.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	self, store := f.Member.Server(), f.Member.Store
	r, err := f.Member.Update(ctx, func(now manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		c := membership.Candidate{
			Server: self, Own: f.Replica.Current(), Imported: f.Disk != nil && f.Disk.Imported(), Inherited: f.Status.State().Inherited,
		}
		if !now.Legacy {
			return membership.Enroll(now, registered, c)
		}
		if registered.Has("") { // a crashed server of release 1.2.0, whose session has yet to expire
			return now, nil
		}
		actives, err := coord.FetchNodes(ctx, f.coordinator, coord.ActivesPath(store.Type, store.Name))
		return membership.Upgrade(now, registered, actives, c, f.Member.NewCluster(), f.Config), err
	})
	if err == nil && r.Has(self.ID) {
		_ = f.Member.SetLeaving(false) // on a full disk, the only harm is that the server cannot start offline
	}
	return r, err
}

// Enter implements Protocol.
func (f *follower) Enter(ctx context.Context) error {
	if err := f.checkClones(ctx); err != nil {
		return err
	}
	f.lock.Lock()
	defer f.lock.Unlock()
	f.step(membership.Event{Kind: membership.Opened})
	_, err := f.Member.Update(ctx, func(now manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		return membership.Configure(now, f.Config, f.Fits, f.Member.Now()), nil
	})
	if err != nil {
		return err
	}
	for { // retry while the coordination service does not answer
		if err := f.execute(ctx, membership.Enter); !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
	}
}

// checkClones returns an error if a server with a copy of this server's state directory is running.
// Both would replay the same updates.
func (f *follower) checkClones(ctx context.Context) error {
	registered, err := f.Member.Store.Registered(ctx)
	self := f.Member.Server()
	call, hangUp := f.Dial()
	defer hangUp()
	for _, s := range registered {
		if s.ID != self.ID || s.Identity == self.Identity {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, time.Second) // the entry may be this server's old address
		id, failed := call(limited, s.Identity.Addr(), "follow_manifest", mpack.AppendBool(nil, false))
		cancel()
		if failed == nil && string(id) == self.ID {
			return fmt.Errorf("the state directory %s is a copy of that of the server %s, which is running: start with an empty one", f.Member.Dir, s.Identity.Addr())
		}
	}
	return err
}
