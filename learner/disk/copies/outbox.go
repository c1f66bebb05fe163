package copies

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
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
	// Pause keeps calls from changing the model, once those in progress have ended.
	Pause(ctx context.Context) (resume func())

	// ReadUpdates calls do for each update whose number is greater than after, and at most last.
	ReadUpdates(after, last uint64, do func(number uint64, record []byte) error) error
}

const (
	// patience is how long a call waits for its copy after the local sync. Large batches get more time; see transferTime.
	patience = 900 * time.Millisecond

	// callLimit is how long the outbox waits for a holder's answer. It exceeds patience, so that copying resumes as soon
	// as a frozen holder does.
	callLimit = 3 * time.Second

	// retryPause is the time between the beginnings of two attempts while there are neither updates nor a holder that answers.
	retryPause = time.Second

	// fullBatch is the size at which a batch is sent although no call waits for it yet.
	fullBatch = 1 << 20

	// maxPending limits the memory for updates that wait to be sent. Beyond it, they are read from the journal again.
	maxPending = 32 << 20
)

// transferTime returns how long a slow network needs for the given number of bytes.
func transferTime(bytes int) time.Duration {
	const bytesPerSecond = 20 << 20
	return time.Duration(bytes) * time.Second / bytesPerSecond
}

// Outbox sends the updates of one incarnation to a holder, in order. Calls that end at about the same time share a batch.
// Its methods may be called concurrently.
type Outbox struct {
	holders Holders
	journal Journal
	log     *slog.Logger
	due     chan struct{} // wakes Run

	mu      sync.Mutex
	pending Batch
	begin   uint64 // the number of the first update of pending's epoch; 0 before the first update

	// open counts the calls in progress that no batch may divide.
	open int

	// attempted is the number of the last update in the latest finished attempt, successful or not. ended is closed when the next
	// attempt finishes. sending is the size of the batch in flight.
	attempted uint64
	ended     chan struct{}
	sending   int

	// failure is why the latest attempt has failed, or nil. silent is set from the time a call gives up waiting until an attempt
	// succeeds or ends in time. No call waits while it is set.
	failure error
	silent  bool
}

// NewOutbox returns an outbox, which sends nothing until Run.
func NewOutbox(h Holders, j Journal, log *slog.Logger) *Outbox {
	return &Outbox{holders: h, journal: j, log: log, due: make(chan struct{}, 1), ended: make(chan struct{})}
}

// Add adds the record of an update, which consists of several parts. Numbers must ascend.
func (o *Outbox) Add(from Origin, number uint64, parts ...[]byte) {
	o.mu.Lock()
	defer o.mu.Unlock()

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
		wait.Wake(o.due)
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
	if o.attempted >= o.pending.Last || !o.holders.Exist() {
		return 0
	}

	wait.Wake(o.due)
	return o.pending.Last
}

// Await returns when a holder has the updates up to last on its disk. It also returns if all possible holders have failed or are
// silent, which SingleCopy then reports.
func (o *Outbox) Await(last uint64) {
	var limit <-chan time.Time
	for {
		o.mu.Lock()
		done := o.attempted >= last || o.silent
		ended, size := o.ended, o.sending+len(o.pending.records)
		o.mu.Unlock()
		if done {
			return
		}

		if limit == nil {
			limit = time.After(patience + transferTime(size))
		}
		select {
		case <-ended:
		case <-limit:
			o.change(func() { o.silent = o.attempted < last })
			return
		}
	}
}

var (
	errNoHolder = errors.New("no other machine runs a server that can store copies")
	errSilent   = errors.New("no server on another machine has answered in time")
)

// SingleCopy returns why updates are answered although only this server has them, or nil.
func (o *Outbox) SingleCopy() error {
	if !o.holders.Exist() {
		return errNoHolder
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.fault()
}

func (o *Outbox) fault() error {
	if o.silent {
		return errSilent
	}
	return o.failure
}

// change calls do while the outbox is locked, and then wakes the calls that wait. It logs the beginning and the end of
// a fault.
func (o *Outbox) change(do func()) {
	o.mu.Lock()
	before := o.fault()
	do()
	after := o.fault()
	close(o.ended)
	o.ended = make(chan struct{})
	o.mu.Unlock()

	switch {
	case before == nil && after != nil:
		o.log.Warn("new updates have only one copy until the next MIX: " + after.Error())
	case before != nil && after == nil && o.holders.Exist():
		o.log.Info("a second machine stores the updates again")
	}
}

// Run sends batches until ctx is done.
func (o *Outbox) Run(ctx context.Context) {
	// No call may wait for a sender that has ended.
	defer o.change(func() { o.attempted = ^uint64(0) })

	var spare []byte
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-o.due:
		case <-retry:
		}

		b, begin, needed := o.take(ctx, spare)
		if !needed {
			continue
		}
		retry = nil
		if began := time.Now(); o.attempt(ctx, b, begin) != nil {
			retry = time.After(max(retryPause-time.Since(began), time.Millisecond))
		}
		if spare = b.records; cap(spare) > 2*fullBatch {
			spare = nil
		}
	}
}

// take removes the pending batch, and returns it with the number of its epoch's first update. spare becomes the buffer of the
// next batch. It does nothing, and needed is false, if a holder has everything.
func (o *Outbox) take(ctx context.Context, spare []byte) (b Batch, begin uint64, needed bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.attempted >= o.pending.Last && o.fault() == nil {
		return b, 0, false
	}

	if o.open > 0 {
		o.mu.Unlock()
		resume := o.journal.Pause(ctx)
		defer resume()
		o.mu.Lock()
	}
	b, o.pending = o.pending, o.pending.following(spare)
	o.sending = len(b.records)
	return b, o.begin, true
}

// attempt sends a batch, and records the outcome.
func (o *Outbox) attempt(ctx context.Context, b Batch, begin uint64) error {
	began := time.Now()
	err := o.holders.Send(ctx, func(ctx context.Context, addr string) error { return o.transfer(ctx, addr, b, begin) })

	// The lack of holders needs neither a log line nor further attempts.
	if ctx.Err() != nil || !o.holders.Exist() {
		err = nil
	}
	o.change(func() {
		o.attempted, o.sending, o.failure = b.Last, 0, err
		o.silent = err != nil && time.Since(began) >= patience
	})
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
