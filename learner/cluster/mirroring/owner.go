package mirroring

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

const (
	// patience is how long labels wait for the mirror before the owner records that the mirror is incomplete, and answers them.
	patience = 500 * time.Millisecond
	// longestWait is patience plus the time for writing that record.
	longestWait = 900 * time.Millisecond

	// beginPause is the time after which an owner tries again to begin a mirror.
	beginPause = 2 * time.Second
	// slowestTransfer is how many bytes a second a holder must store.
	slowestTransfer = 4 << 20
)

// ErrTakenOver means that the predictions of a server now belong to its holder.
var ErrTakenOver = errors.New("another server has taken over the predictions that waited for labels while this one was away")

// Owner keeps a mirror of a server's predictions up to date. Its methods may be called concurrently.
type Owner struct {
	server
	id       string
	record   *record
	progress *progress
	urgent   chan struct{} // receives a value when a call waits for a round

	turn      wait.Mutex // held for a round; guards what follows
	link      *link      // the mirror that the record names; nil if no mirror follows the store
	nextBegin time.Time
}

// link is the address of a holder, and the name of the mirror that it holds.
type link struct{ addr, mirror string }

// NewOwner returns the owner of the predictions in an open store. If they were taken over, it drops them.
func NewOwner(ctx context.Context, s Server, store *waiting.Store) *Owner {
	id := s.Member.Server().ID
	o := &Owner{server: server{s, store}, id: id, record: recordOf(s.Member.Store, id), progress: newProgress(), urgent: make(chan struct{}, 1)}

	// After a failure, the first round reads the record, and no prediction is learned before that.
	_, _ = o.update(ctx, unchanged)
	return o
}

// Run sends the changes of the store until ctx ends.
func (o *Owner) Run(ctx context.Context) {
	for ctx.Err() == nil {
		settled := o.round(ctx)
		if wait.Within(ctx, o.urgent, period) || !settled || o.store.Count() > 0 {
			continue
		}

		select {
		case <-ctx.Done():
		case <-o.urgent:
		case <-o.store.Changed():
		}
	}
}

// Committed reports whether Commit has nothing to wait for.
func (o *Owner) Committed() bool { return o.progress.now().settled >= o.store.Revision() }

// Commit waits until the labels so far may be acknowledged, which takes less than a second.
func (o *Owner) Commit() error {
	revision, before := o.store.Revision(), o.progress.now()
	ctx, cancel := context.WithTimeout(context.Background(), longestWait)
	defer cancel()

	wait.Wake(o.urgent)
	o.progress.await(ctx, func(s *state) bool { return s.settled >= revision || s.detached })
	if o.progress.now().abandonments != before.abandonments {
		return ErrTakenOver
	}
	return nil
}

// Release reports whether the predictions that are due may be learned: no other server can learn them anymore.
func (o *Owner) Release(ctx context.Context) bool {
	revision := o.store.Revision()
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()

	wait.Wake(o.urgent)
	return o.progress.await(ctx, func(s *state) bool { return s.settled >= revision })
}

// WithoutMirror calls move, which passes the predictions to another server, while no holder can take them over.
func (o *Owner) WithoutMirror(ctx context.Context, move func() error) error {
	if err := o.turn.LockContext(ctx); err != nil {
		return err
	}
	defer o.turn.Unlock()

	err := o.revoke(ctx)
	if err == nil {
		err = o.record.remove(ctx) // the server may never rejoin
	}
	if err != nil && o.store.Count() > 0 {
		return fmt.Errorf("end the mirror of the predictions that wait for labels: %w", err)
	}

	o.progress.change(func(s *state) { s.detached = true })
	defer o.progress.change(func(s *state) { s.detached = false })
	return move()
}

// round makes the store's current revision safe, by updating the mirror or revoking it. It reports whether that succeeded.
func (o *Owner) round(ctx context.Context) bool {
	if o.turn.LockContext(ctx) != nil {
		return false
	}
	defer o.turn.Unlock()

	// The mirror of an earlier process remains valid until the store changes. A new one needs the cluster's epoch.
	if o.link == nil && o.Committed() && o.Life.State().Phase < lifecycle.Serving {
		return false
	}

	// Read the revision after clearing detached, so that it includes all labels that were answered without the mirror.
	o.progress.change(func(s *state) { s.detached = false })
	revision := o.store.Revision()

	stopWatching := wait.Go(ctx, func(watching context.Context) {
		if wait.Sleep(watching, patience) {
			o.detach(ctx)
		}
	})
	err := o.advance(ctx)
	stopWatching()
	if err != nil {
		o.detach(ctx)
		return false
	}

	o.progress.change(func(s *state) { s.settled = revision })
	if o.link == nil {
		return true
	}
	return !o.progress.now().detached && o.confirm(ctx) == nil
}

// advance brings the mirror up to date, or else replaces it, or else does without one.
func (o *Owner) advance(ctx context.Context) error {
	if o.link != nil {
		err := o.sendChanges(ctx, *o.link)
		if err == nil {
			return nil
		}
		o.Log.Debug("the mirror of the waiting predictions ends: " + err.Error())
		o.link = nil
	}

	if o.Holders.Exist() && !time.Now().Before(o.nextBegin) && o.store.Count() > 0 {
		err := o.begin(ctx)
		if err == nil {
			return nil
		}
		o.Log.Debug("no mirror of the waiting predictions can begin: " + err.Error())
		o.nextBegin = time.Now().Add(beginPause)
	}
	return o.revoke(ctx)
}

// begin fills a new mirror, and then records it.
func (o *Owner) begin(ctx context.Context) error {
	recorded, err := o.update(ctx, unchanged)
	if err != nil {
		return err
	}

	// The epoch is read first: a later clear ends the feed, and a holder that has seen an earlier one refuses the mirror.
	request := message{mirror: rand.Text(), begins: true, epoch: o.Epoch(), keep: recorded.Mirror}
	o.store.BeginFeed()

	to := link{mirror: request.mirror}
	var first sync.Once
	err = o.Holders.Send(ctx, func(ctx context.Context, addr string) error {
		err := o.call(ctx, addr, request)
		if err == nil {
			first.Do(func() { to.addr = addr })
		}
		return err
	})
	if err != nil {
		return err
	}

	if err := o.sendChanges(ctx, to); err != nil {
		return err
	}
	if _, err := o.update(ctx, func(syncState) syncState { return syncState{Mirror: to.mirror} }); err != nil {
		return err
	}
	o.link = &to
	return nil
}

// sendChanges sends what a mirror lacks. It sends an empty message otherwise, to find out whether the mirror still exists.
func (o *Owner) sendChanges(ctx context.Context, to link) error {
	for {
		changes, more, err := o.store.NextChanges()
		if err == nil {
			err = o.call(ctx, to.addr, message{mirror: to.mirror, changes: changes})
		}
		if err != nil || !more {
			return err
		}
	}
}

func (o *Owner) call(ctx context.Context, addr string, m message) error {
	m.typ, m.owner = o.Member.Store.Type, o.id
	argument := m.encode()
	ctx, cancel := context.WithTimeout(ctx, callLimit+time.Duration(len(argument)/slowestTransfer)*time.Second)
	defer cancel()
	return o.Call(ctx, addr, argument)
}

// revoke records that no mirror may be taken over.
func (o *Owner) revoke(ctx context.Context) error {
	o.link = nil
	o.store.EndFeed()
	_, err := o.update(ctx, func(syncState) syncState { return syncState{} })
	return err
}

// confirm records that the mirror has all labels that were answered.
func (o *Owner) confirm(ctx context.Context) error {
	mirror := o.link.mirror
	_, err := o.update(ctx, func(syncState) syncState { return syncState{Mirror: mirror, Complete: true} })
	return err
}

// detach records that the mirror may lack labels, and lets labels be answered without it. That also holds if the record cannot be
// written: otherwise, the labels' predictions would get the default label on this server.
func (o *Owner) detach(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, longestWait-patience)
	defer cancel()
	_, _ = o.update(ctx, func(s syncState) syncState { return syncState{Mirror: s.Mirror} })
	o.progress.change(func(s *state) { s.detached = true })
}

// update changes the record. If the predictions were taken over, it drops them instead, and returns ErrTakenOver.
func (o *Owner) update(ctx context.Context, change func(syncState) syncState) (syncState, error) {
	now, err := o.record.update(ctx, func(s syncState) syncState {
		if s.TakenOver {
			return s
		}
		return change(s)
	})
	if err != nil || !now.TakenOver {
		return now, err
	}

	o.Log.Info(ErrTakenOver.Error())
	o.progress.change(func(s *state) { s.abandonments++ })
	if err := o.store.Abandon(); err != nil {
		return now, err
	}
	now, err = o.record.update(ctx, func(syncState) syncState { return syncState{} })
	return now, errors.Join(ErrTakenOver, err)
}
