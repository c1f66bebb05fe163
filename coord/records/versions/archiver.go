package versions

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// Model is a model whose versions are archived.
type Model interface {
	// Reports returns the reports of all the model's servers. There is at least one.
	Reports(ctx context.Context) ([]Report, error)
	// Save writes the model to path. It calls room with the file's size before it uses that space. It returns the model's count
	// of examples after all servers have shared their updates, or nil.
	Save(ctx context.Context, path string, room func(size int64) error) (examples *uint64, err error)
	// Base returns the number of examples with which an epoch began, or 0 if that is unknown.
	Base(known []Entry, epoch uint64) uint64
	// Number returns an unused version number that is greater than above.
	Number(ctx context.Context, above uint64) (uint64, error)
}

// Archiver adds versions to one history.
type Archiver struct {
	Store Store
	ID    string

	lock wait.Mutex // held from Begin until its end function is called

	mu        sync.Mutex
	interrupt context.CancelFunc   // cancels the latest scheduled archiving
	commands  int                  // the number of commands that hold or wait for lock
	next      time.Time            // when the next check for changes is due
	origin    activity.Replacement // the argument of the last call of Due
	failure   error                // the error of the last attempt to keep a scheduled version
	failures  int                  // the number of consecutive failures
}

// Tick is the shortest time between two calls of Due.
const Tick = 250 * time.Millisecond

// probePeriod is the longest time between two checks for changes of a model whose next version is due.
const probePeriod = time.Minute

// Due reports whether it is time to check the model for changes. The first check is one pause after the first call. If the model
// has been replaced (origin) and has no version yet, the check is due at once.
func (a *Archiver) Due(p Policy, origin activity.Replacement, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	pause := min(p.Every, probePeriod)
	if a.next.IsZero() || a.next.Sub(now) > pause { // first call, or the policy or the clock has changed
		a.next = now.Add(pause)
	}
	early := now.Before(a.next)
	if !p.Keeps() || early && sameModel(origin, a.origin) {
		return false
	}
	a.origin = origin
	a.next = now.Add(pause)
	all := a.Store.List(a.ID)
	if lacksVersion(origin, all) {
		return true
	}
	all = slices.DeleteFunc(all, func(e Entry) bool { return e.Cause != Scheduled }) // commands do not postpone the schedule
	// Allow half a pause of slack: a version is dated when it is complete, which would delay each next one by a whole pause.
	return !early && (len(all) == 0 || now.Sub(all[len(all)-1].Time).Abs() >= p.Every-pause/2)
}

// Next returns the time before which Due is false for the model that has begun with origin.
func (a *Archiver) Next(origin activity.Replacement) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !sameModel(origin, a.origin) { // Due has not seen this model yet
		return time.Time{}
	}
	return a.next
}

// lasting is the number of consecutive failures from which on Listing reports them. A server's restart causes fewer.
const lasting = 3

// Listing returns the stored versions, the disk's usage, and any lasting failure to keep scheduled versions.
func (a *Archiver) Listing() Listing {
	l := Listing{Entries: a.Store.List(a.ID)}
	l.Disk, l.Stored = a.Store.usage()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failures >= lasting || errors.Is(a.failure, errNoRoom) {
		l.Failure = a.failure.Error()
	}
	return l
}

// note records the result of an attempt to keep a scheduled version.
func (a *Archiver) note(err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.failure = err
	a.failures++
	if err == nil {
		a.failures = 0
	}
}

// ErrInterrupted is the error of a scheduled version that has given way to a command.
var ErrInterrupted = errors.New("a command keeps a version instead")

// Begin acquires the lock that Keep needs, and end releases it. A command cancels the context of a scheduled archiving, because
// clients' calls may be waiting for the command.
func (a *Archiver) Begin(ctx context.Context, cause string) (_ context.Context, end func(), err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	a.mu.Lock()
	switch {
	case cause != Scheduled:
		a.commands++
		if a.interrupt != nil {
			a.interrupt()
		}
	case a.commands > 0:
		cancel(ErrInterrupted)
	default:
		a.interrupt = func() { cancel(ErrInterrupted) }
	}
	a.mu.Unlock()
	leave := func() {
		cancel(nil)
		a.mu.Lock()
		defer a.mu.Unlock()
		if cause != Scheduled {
			a.commands--
		}
	}
	if ctx.Err() != nil || a.lock.LockContext(ctx) != nil {
		defer leave()
		return ctx, nil, context.Cause(ctx)
	}
	return ctx, func() { a.lock.Unlock(); leave() }, nil
}

// Unchanged reports whether a scheduled call of Keep would certainly add no version. latest is the highest number that a version
// has had on any machine. The caller need not have called Begin.
func (a *Archiver) Unchanged(ctx context.Context, m Model, latest uint64) bool {
	reports, err := m.Reports(ctx)
	known := a.Store.List(a.ID)
	if err != nil || lastNumber(known) < latest || stateOf(reports).changed(lastOwn(known), false) {
		return false
	}

	a.note(nil)
	return true
}

// lastOwn returns the last version that was made from the servers instead of a file, or nil.
func lastOwn(known []Entry) *Entry {
	for i := range slices.Backward(known) {
		if !known[i].Imported() {
			return &known[i]
		}
	}
	return nil
}

// Keep adds a version unless the model is unchanged since the last one. It returns the version that has the model, which is zero
// if the model has never learned anything, and whether that version is new. The caller must have called Begin.
func (a *Archiver) Keep(ctx context.Context, m Model, r Request) (e Entry, added bool, err error) {
	cause := r.Cause
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		} else if cause == Scheduled {
			a.note(err)
		}
	}()
	reports, err := m.Reports(ctx) // before saving, so that they count no change that the file lacks
	if err != nil {
		return e, false, err
	}
	known, now := a.Store.List(a.ID), stateOf(reports)
	last := lastOwn(known)
	if last != nil {
		e = *last
	}
	if !now.changed(last, cause != Scheduled) {
		return e, false, nil
	}
	var spared uint64
	if r.Previous { // the replaced model may be junk, so it must not displace the version being restored
		spared = cmp.Or(r.Number, e.Number)
		if target, _ := Find(known, r.Number); target.Imported() {
			spared = min(spared, cmp.Or(e.Number, spared))
		}
	}
	after := ""
	if origin := a.Store.Lineage(a.ID).Latest(); cause == Scheduled && lacksVersion(origin, known) && time.Since(origin.Time) < probePeriod {
		after = origin.Cause
	}
	err = a.Store.Add(a.ID, func(path string) (_ Entry, err error) {
		if now.Examples, err = m.Save(ctx, path, func(size int64) error { return a.Store.makeRoom(a.ID, size, spared) }); err != nil {
			return e, err
		}
		info, err := os.Stat(path)
		if err != nil {
			return e, err
		}
		v := activity.Version{
			Time: cmp.Or(reports[0].Ended, time.Now()), Examples: now.examples(last, m.Base(known, now.Epoch)), Size: info.Size(),
			Quality: quality(reports, last), Cause: cause, After: after,
		}
		v.Number, err = m.Number(ctx, lastNumber(known))
		e = Entry{Version: v, State: now}
		return e, err
	})
	return e, err == nil, err
}
