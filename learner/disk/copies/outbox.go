package copies

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// Holders are the servers to which an Outbox can send. Package holders documents the first two methods.
type Holders interface {
	Exist() bool
	Send(ctx context.Context, transfer func(ctx context.Context, addr string) error) error

	// Hold calls Store.Hold on the server with an address.
	Hold(ctx context.Context, addr string, b Batch) (has uint64, err error)
}

// Journal is the source of an Outbox's updates.
type Journal interface {
	// Origin returns the origin of the next update.
	Origin() Origin

	// Pause keeps calls from changing the model, once those in progress have ended.
	Pause(ctx context.Context) (resume func())

	// ReadUpdates calls do for each update whose number is greater than after, and at most last.
	ReadUpdates(after, last uint64, do func(number uint64, record []byte) error) error
}

const (
	// callLimit is how long the outbox waits for a holder's answer. Large batches get more time; see transferTime.
	callLimit = 3 * time.Second

	// fullBatch is the size at which a batch is sent although no call waits for it yet.
	fullBatch = 1 << 20

	// maxPending limits the memory for updates that wait to be sent. Beyond it, they are read from the journal again.
	maxPending = 32 << 20
)

// transferTime returns how long a slow network needs for the given number of bytes.
func transferTime(bytes int) time.Duration {
	const bytesPerSecond = 4 << 20
	return time.Duration(bytes) * time.Second / bytesPerSecond
}

// Outbox sends the updates of one incarnation to a holder, in order. Calls that end at about the same time share a batch.
// Its methods may be called concurrently.
type Outbox struct {
	holders  Holders
	journal  Journal
	progress *Progress

	mu      sync.Mutex
	pending Batch
	begin   uint64 // the number of the first update of pending's epoch; 0 before that update
	last    uint64 // the number of the last update of any epoch
	sending int    // the size of the batch in flight

	// open counts the calls in progress that no batch may divide.
	open int
}

// NewOutbox returns an outbox, which sends nothing until Run.
func NewOutbox(h Holders, j Journal, log *slog.Logger) *Outbox {
	return &Outbox{holders: h, journal: j, progress: NewProgress("updates", log)}
}

// Check returns an error if a call should be refused, because its update would get no copy.
func (o *Outbox) Check(call Pauser) error {
	if !o.holders.Exist() {
		return nil
	}
	return o.progress.Check(call)
}

// Add adds the record of an update, which consists of several parts. Numbers must ascend.
func (o *Outbox) Add(from Origin, number uint64, parts ...[]byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.last = number

	// The updates of an earlier epoch need no copy, because their model is gone.
	if o.begin == 0 || from != o.pending.Origin {
		o.pending, o.begin = Batch{Origin: from}, number
	}
	if len(o.pending.records) >= maxPending || !o.holders.Exist() {
		o.pending.Last = number
		o.pending = o.pending.following(nil)
		return
	}

	o.pending.add(number, parts...)
	if len(o.pending.records) >= fullBatch {
		o.progress.Wake()
	}
}

// KeepTogether makes sure that a batch has all or none of the records that are added until end is called.
func (o *Outbox) KeepTogether() (end func()) {
	count := func(n int) {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.open += n
	}
	count(1)
	return func() { count(-1) }
}

// Flush begins to send all updates, and returns the argument for Await.
func (o *Outbox) Flush() (last uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.progress.Has(o.last) || !o.holders.Exist() {
		return 0
	}

	o.progress.Wake()
	return o.last
}

// Await returns nil when a holder has the updates up to last on its disk. After an error, they must not be acknowledged.
func (o *Outbox) Await(last uint64) error {
	o.mu.Lock()
	size := o.sending + len(o.pending.records)
	o.mu.Unlock()
	return o.progress.Await(last, Patience+transferTime(size))
}

// Failure returns why updates are refused, or nil.
func (o *Outbox) Failure() error { return o.progress.Failure() }

// Run sends batches until ctx is done.
func (o *Outbox) Run(ctx context.Context) {
	defer o.progress.Stop()

	var spare []byte
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-o.progress.Due():
		case <-retry:
		}

		idle := o.isIdle()
		if idle && o.progress.Trusted() {
			continue
		}
		if idle || retry != nil {
			o.followEpoch()
		}

		began := time.Now()
		b, begin, last := o.take(ctx, spare)
		err := o.send(ctx, b, begin)
		if ctx.Err() != nil {
			return
		}
		o.progress.Record(last, began, err)

		retry = nil
		if err != nil {
			retry = time.After(RetryPause)
		}
		if spare = b.records; cap(spare) > 2*fullBatch {
			spare = nil
		}
	}
}

// isIdle reports whether a holder has all updates, so that an attempt only finds out whether one works.
func (o *Outbox) isIdle() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.progress.Has(o.last)
}

// followEpoch drops the updates of a model that was replaced, because holders refuse them.
func (o *Outbox) followEpoch() {
	now := o.journal.Origin()
	o.mu.Lock()
	defer o.mu.Unlock()
	if now.Epoch > o.pending.Epoch {
		o.pending, o.begin = Batch{Origin: now}, 0
	}
}

// take removes the pending batch. It also returns the number of the first update of its epoch, and that of the last update that is
// safe once a holder has the batch. spare becomes the buffer of the next batch.
func (o *Outbox) take(ctx context.Context, spare []byte) (b Batch, begin, last uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.open > 0 && !o.progress.Has(o.last) {
		o.mu.Unlock()
		resume := o.journal.Pause(ctx)
		defer resume()
		o.mu.Lock()
	}
	b, o.pending = o.pending, o.pending.following(spare)
	o.sending = len(b.records)
	return b, o.begin, o.last
}

// send brings a batch to a holder, unless one copy is enough.
func (o *Outbox) send(ctx context.Context, b Batch, begin uint64) error {
	err := o.holders.Send(ctx, func(ctx context.Context, addr string) error { return o.transfer(ctx, addr, b, begin) })
	if !o.holders.Exist() {
		return nil
	}
	return err
}

// transfer sends the holder at addr all updates that it lacks, up to the end of b. A new holder lacks the updates since its last
// MIX, which are read from the journal.
func (o *Outbox) transfer(ctx context.Context, addr string, b Batch, begin uint64) error {
	has, err := o.hold(ctx, addr, b)
	if err != nil || has >= b.Last {
		return err
	}

	missing := Batch{Origin: b.Origin, After: has}
	err = o.journal.ReadUpdates(max(has, begin-1), b.Last, func(number uint64, record []byte) error {
		missing.add(number, record)
		if len(missing.records) < fullBatch && number < b.Last {
			return ctx.Err()
		}

		var err error
		if has, err = o.hold(ctx, addr, missing); err == nil && has < number {
			return errors.New("the holder has replaced its model")
		}
		missing = missing.following(missing.records)
		return err
	})
	if err == nil && has < b.Last {
		return fmt.Errorf("the journal lacks update %d", b.Last)
	}
	return err
}

func (o *Outbox) hold(ctx context.Context, addr string, b Batch) (has uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit+transferTime(len(b.records)))
	defer cancel()
	return o.holders.Hold(ctx, addr, b)
}
