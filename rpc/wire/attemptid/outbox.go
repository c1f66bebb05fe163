package attemptid

import (
	"context"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Limits of an outbox, for each destination.
const (
	maxWaiting = 1 << 16 // IDs per destination; further ones are dropped
	// patience is how long a destination may fail before its IDs are dropped. A machine may be rebooting.
	patience              = time.Hour
	firstPause, lastPause = 50 * time.Millisecond, 2 * time.Second
)

// Destination is where IDs are discarded.
type Destination struct {
	Addr  string // a server's address; empty for any gateway
	Model string
}

// Outbox calls Discard in the background, until each destination has answered. Its methods may be called concurrently.
type Outbox struct {
	send func(ctx context.Context, addr string, params []byte) error

	ctx     context.Context // ends with Close
	stop    context.CancelFunc
	senders sync.WaitGroup

	mu      sync.Mutex
	waiting map[Destination][]ID // queued IDs; one goroutine sends to each destination
	idle    chan struct{}        // closed while waiting is empty
}

// NewOutbox returns an outbox, which must be closed. send makes one call of Discard.
func NewOutbox(send func(ctx context.Context, addr string, params []byte) error) *Outbox {
	o := &Outbox{send: send, waiting: map[Destination][]ID{}, idle: make(chan struct{})}
	o.ctx, o.stop = context.WithCancel(context.Background())
	close(o.idle)
	return o
}

// Add queues IDs for a destination. It does not wait.
func (o *Outbox) Add(to Destination, ids ...ID) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.ctx.Err() != nil {
		return
	}

	if len(o.waiting) == 0 {
		o.idle = make(chan struct{})
	}
	queued, sending := o.waiting[to]
	o.waiting[to] = append(queued, ids[:min(len(ids), maxWaiting-len(queued))]...)
	if !sending {
		o.senders.Go(func() { o.deliver(to) })
	}
}

// deliver sends the IDs for a destination until there are none.
func (o *Outbox) deliver(to Destination) {
	for batch := o.next(to, 0); len(batch) > 0; batch = o.next(to, len(batch)) {
		if !o.sendPatiently(to, batch) {
			o.next(to, maxWaiting)
			return
		}
	}
}

// next removes the first n IDs for a destination, and returns the next batch. If that is empty, the destination is gone.
func (o *Outbox) next(to Destination, n int) []ID {
	o.mu.Lock()
	defer o.mu.Unlock()
	rest := o.waiting[to]
	rest = rest[min(n, len(rest)):]
	if len(rest) > 0 {
		o.waiting[to] = rest
		return rest[:min(len(rest), maxPerCall)]
	}

	delete(o.waiting, to)
	if len(o.waiting) == 0 {
		close(o.idle)
	}
	return nil
}

// sendPatiently retries a call until it has a final answer, and reports whether it has got one.
func (o *Outbox) sendPatiently(to Destination, batch []ID) (answered bool) {
	ctx, cancel := context.WithTimeout(o.ctx, patience)
	defer cancel()

	params := Params(to.Model, batch)
	pauses := wait.Backoff{First: firstPause, Last: lastPause}
	for ctx.Err() == nil {
		err := o.send(ctx, to.Addr, params)
		if err == nil || !outcome.Of(err).Transient() || outcome.Has(err, outcome.Misrouted) {
			return true
		}
		wait.Sleep(ctx, pauses.Next())
	}
	return false
}

// flushLimit is how long Flush waits. One destination may be down.
const flushLimit = 500 * time.Millisecond

// Flush waits a moment until all IDs are delivered.
func (o *Outbox) Flush() {
	o.mu.Lock()
	idle := o.idle
	o.mu.Unlock()

	ctx, cancel := context.WithTimeout(o.ctx, flushLimit)
	defer cancel()
	wait.For(ctx, idle)
}

// Close drops the remaining IDs.
func (o *Outbox) Close() {
	o.mu.Lock() // no goroutine starts after this
	o.stop()
	o.mu.Unlock()
	o.senders.Wait()
}
