package mirroring

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/copies"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

const (
	// fillPause is the time after which an owner tries again to fill a mirror.
	fillPause = time.Second
	// slowestTransfer is how many bytes a second a holder must store.
	slowestTransfer = 4 << 20
)

// ErrTakenOver means that the predictions of a server now belong to its holder.
var ErrTakenOver = errors.New("another server has taken over the predictions that waited for labels while this one was away")

var (
	errReplaced = errors.New("the model was replaced while a mirror began")
	errPausing  = errors.New("a new mirror could not be filled or recorded a moment ago")
)

// Owner keeps a mirror of a server's predictions up to date. Its methods may be called concurrently.
type Owner struct {
	server
	id     string
	record *record

	// progress has the latest revision of the store that is in the mirror, or for which no mirror may be taken over.
	progress *copies.Progress

	// abandonments counts how often the owner has dropped its predictions.
	abandonments atomic.Uint64

	turn     wait.Mutex // held for a round; guards what follows
	link     link       // the mirror that the record names; zero if no mirror follows the store
	nextFill time.Time
}

// link is the address of a holder, and the name of the mirror that it holds.
type link struct{ addr, mirror string }

// NewOwner returns the owner of the predictions in an open store. If they were taken over, it drops them.
func NewOwner(ctx context.Context, s Server, store *waiting.Store) *Owner {
	id := s.Member.Server().ID
	o := &Owner{server: server{s, store}, id: id, record: recordOf(s.Member.Store, id), progress: copies.NewProgress("waiting predictions", s.Log)}

	// After a failure, the first round reads the record, and no prediction is learned before that.
	_, _ = o.update(ctx, unchanged)
	return o
}

// Run sends the changes of the store until ctx ends.
func (o *Owner) Run(ctx context.Context) {
	defer o.progress.Stop()
	for ctx.Err() == nil {
		if !o.round(ctx) {
			wait.Sleep(ctx, copies.RetryPause)
			continue
		}
		if wait.Within(ctx, o.progress.Due(), period) || o.store.Count() > 0 {
			continue
		}

		select {
		case <-ctx.Done():
		case <-o.progress.Due():
		case <-o.store.Changed():
		}
	}
}

// Check returns an error if a call should be refused, because Commit would fail after it.
func (o *Owner) Check(call copies.Pauser) error {
	if !o.Holders.Exist() {
		return nil
	}
	return o.progress.Check(call)
}

// RefusesLabels reports whether Check is known to fail for a model with a default label.
func (o *Owner) RefusesLabels() bool {
	return o.store.HasDefault() && o.Holders.Exist() && o.progress.Failure() != nil
}

// Committed reports whether Commit has nothing to wait for.
func (o *Owner) Committed() bool { return o.progress.Has(o.store.Revision()) || !o.Holders.Exist() }

// Commit returns nil when the labels so far may be acknowledged.
func (o *Owner) Commit() (err error) {
	before := o.abandonments.Load()
	if o.store.HasDefault() {
		revision := o.store.Revision()
		o.progress.Wake()
		err = o.progress.Await(revision, copies.Patience)
	} else {
		o.Flush()
	}

	if o.abandonments.Load() != before {
		return ErrTakenOver
	}
	return err
}

// Flush waits until the mirror has the changes so far, unless no holder works. It is for changes that have another second copy.
func (o *Owner) Flush() {
	revision := o.store.Revision()
	o.progress.Wake()
	o.progress.AwaitAttempts(revision)
}

// Release reports whether the predictions that are due may be learned: no other server can learn them anymore.
func (o *Owner) Release() bool {
	revision := o.store.Revision()
	o.Flush()
	return o.progress.Has(revision)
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
	return move()
}

// round makes the store's current revision safe. It reports whether that succeeded.
func (o *Owner) round(ctx context.Context) bool {
	if o.turn.LockContext(ctx) != nil {
		return false
	}
	defer o.turn.Unlock()

	// The mirror of an earlier process remains valid until the store changes. A new one needs the cluster's epoch.
	began, revision := time.Now(), o.store.Revision()
	if o.link == (link{}) && o.progress.Has(revision) && o.Life.State().Phase < lifecycle.Serving {
		return false
	}

	err := o.advance(ctx)
	if ctx.Err() == nil {
		o.progress.Record(revision, began, err)
	}
	return err == nil
}

// advance brings the mirror up to date, or else replaces it. If neither works, it does without a mirror, unless that may have
// the only second copy of a label.
func (o *Owner) advance(ctx context.Context) error {
	unused := o.link == (link{}) && o.store.Count() == 0
	if unused || !o.Holders.Exist() {
		return o.revoke(ctx)
	}

	err := o.followOrBegin(ctx)
	if err == nil || o.store.HasDefault() {
		return err
	}
	o.Log.Debug("the waiting predictions have no mirror: " + err.Error())
	return o.revoke(ctx)
}

// followOrBegin sends the changes to the mirror. If its holder fails, or is slower than a new mirror would be, another one gets
// a new mirror.
func (o *Owner) followOrBegin(ctx context.Context) error {
	old := o.link
	o.link = link{}
	if old == (link{}) && time.Now().Before(o.nextFill) {
		return errPausing
	}

	var followed bool
	request := message{mirror: rand.Text(), begins: true, epoch: o.Epoch()}
	addr, err := o.Holders.SendTo(ctx, old.addr, transferTime(o.store.Size()), func(ctx context.Context, addr string) error {
		if addr != old.addr {
			return o.begin(ctx, addr, request)
		}
		err := o.sendChanges(ctx, old)
		followed = err == nil
		return err
	})

	switch {
	case followed:
		o.link = old
		return nil
	case err == nil:
		err = o.fill(ctx, link{addr, request.mirror}, request.epoch)
	}
	if err != nil {
		o.store.EndFeed()
	}
	return err
}

// begin asks a holder for an empty mirror. The holder keeps the one that the record names.
func (o *Owner) begin(ctx context.Context, addr string, request message) error {
	recorded, err := o.update(ctx, unchanged)
	if err != nil {
		return err
	}
	request.keep = recorded.Mirror
	return o.call(ctx, addr, request)
}

// fill sends all predictions to a mirror that has begun in the given epoch, and then records it.
func (o *Owner) fill(ctx context.Context, to link, epoch uint64) error {
	// The epoch is compared afterwards, because only a later clear ends the feed.
	o.store.BeginFeed()
	if o.Epoch() != epoch {
		return errReplaced
	}

	err := o.sendChanges(ctx, to)
	if err == nil {
		_, err = o.update(ctx, func(syncState) syncState { return syncState{Mirror: to.mirror, Complete: true} })
	}
	if err != nil {
		o.nextFill = time.Now().Add(fillPause)
		return err
	}
	o.link = to
	return nil
}

// transferTime returns how long the slowest holder may need for some bytes.
func transferTime(bytes int64) time.Duration {
	return time.Duration(bytes) * (time.Second / slowestTransfer)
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
	ctx, cancel := context.WithTimeout(ctx, callLimit+transferTime(int64(len(argument))))
	defer cancel()
	return o.Call(ctx, addr, argument)
}

// revoke records that no mirror may be taken over.
func (o *Owner) revoke(ctx context.Context) error {
	o.link = link{}
	o.store.EndFeed()
	_, err := o.update(ctx, func(syncState) syncState { return syncState{} })
	return err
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
	o.abandonments.Add(1)
	if err := o.store.Abandon(); err != nil {
		return now, err
	}
	now, err = o.record.update(ctx, func(syncState) syncState { return syncState{} })
	return now, errors.Join(ErrTakenOver, err)
}
