package bench

import (
	"context"
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client/gateways"
)

const (
	// maxInFlight limits the unanswered calls of an open loop. Further calls are sent late, but their latency still
	// counts from when they were due.
	maxInFlight = 1 << 16
	// maxBatch is how many calls that are due at the same time are sent together.
	maxBatch = 64
	// maxDelay is how long after the end of the run an open loop still sends overdue calls.
	maxDelay       = 100 * time.Millisecond
	reconnectPause = 100 * time.Millisecond
	// timeoutStep is the precision of timeouts.
	timeoutStep = 100 * time.Millisecond
	// patience is how long to wait for answers after an interruption.
	patience = time.Second
)

// driver makes the calls of a workload until a deadline, and records their results.
type driver struct {
	gateways    *gateways.Client
	work        *workload
	recorder    *recorder
	begin       time.Time // when the first call begins
	until       time.Time // the deadline for starting calls
	connections int
	pipeline    int           // calls that a connection of a closed loop has in flight
	rate        float64       // calls per second in an open loop; 0 for a closed loop
	timeout     time.Duration // the limit for each call

	lanes    []*lane
	calls    sync.WaitGroup // counts the calls in flight
	inFlight atomic.Int64
	stopped  atomic.Bool // no more calls begin
	closing  atomic.Bool // set when further responses are to be ignored
	unsent   int         // calls of an open loop that were due but not sent
	full     bool        // whether the calls in flight have reached maxInFlight
}

// lane is one connection, which is replaced when it is lost.
type lane struct {
	d      *driver
	client atomic.Pointer[gateways.Lease]
	failed chan *slot // receives the slots whose calls failed because the connection was lost
}

// slot is a place for one call in flight. It is reused for call after call.
type slot struct {
	lane   *lane
	client *gateways.Lease
	call   *encoded
	sent   rpc.Call
	began  time.Time // when the current call began, or was due
}

func (d *driver) connect(ctx context.Context) error {
	errs := make(chan error, d.connections)
	for range d.connections {
		l := &lane{d: d, failed: make(chan *slot, max(d.pipeline, 1))}
		d.lanes = append(d.lanes, l)
		go func() { errs <- l.connect(ctx) }()
	}
	var first error
	for range d.connections {
		if err := <-errs; err != nil && first == nil {
			first = err
		}
	}
	if first != nil {
		d.close()
	}
	return first
}

func (d *driver) close() {
	for _, l := range d.lanes {
		if c := l.client.Load(); c != nil {
			c.Release()
		}
	}
}

// run makes the calls and returns when all of them have ended. If ctx is done
// earlier, it waits only briefly for answers. It closes the connections.
func (d *driver) run(ctx context.Context) {
	limited, cancel := context.WithDeadline(ctx, d.until)
	defer cancel()
	var keepers sync.WaitGroup
	for _, l := range d.lanes {
		keepers.Go(func() { l.keep(limited) })
	}
	if d.rate > 0 {
		d.pace(ctx)
	} else {
		d.fill()
		<-limited.Done()
	}
	d.stopped.Store(true)
	d.recorder.end(time.Now())
	cancel()
	keepers.Wait()

	ended := make(chan struct{})
	go func() { d.calls.Wait(); close(ended) }()
	select {
	case <-ended: // calls that are not answered time out
	case <-interrupted(ctx, patience):
	}
	d.closing.Store(true)
	d.close()
	<-ended
}

// interrupted returns a channel that is closed once ctx has been done for the given duration.
func interrupted(ctx context.Context, later time.Duration) <-chan struct{} {
	c := make(chan struct{})
	context.AfterFunc(ctx, func() { time.AfterFunc(later, func() { close(c) }) })
	return c
}

// fill begins the first call of each slot of a closed loop, until the deadline. The very first one is due when the run
// begins, so a run without a warm-up measures a call even if this process has been held up beyond the deadline.
func (d *driver) fill() {
	due := d.begin
	for _, l := range d.lanes {
		for range d.pipeline {
			if !due.Before(d.until) {
				return
			}
			(&slot{lane: l}).begin(nil, due, time.Now())
			due = time.Now()
		}
	}
}

// pace begins calls when they are due, no matter whether earlier ones have been
// answered.
func (d *driver) pace(ctx context.Context) {
	var b rpc.Batch
	defer b.Flush()
	due := func(i int) time.Time { return d.begin.Add(time.Duration(float64(i) / d.rate * float64(time.Second))) }
	for i := 0; due(i).Before(d.until); i++ {
		now := time.Now()
		if now.After(d.until.Add(maxDelay)) {
			d.unsent = int(math.Ceil(d.until.Sub(d.begin).Seconds()*d.rate)) - i
			return
		}
		for ; now.Before(due(i)); now = time.Now() {
			b.Flush()
			sleep(min(due(i).Sub(now), patience)) // wakes up regularly to notice an interruption
			if ctx.Err() != nil {
				return
			}
		}
		if d.inFlight.Load() >= maxInFlight {
			d.full = true
			b.Flush()
			sleep(time.Millisecond)
			if ctx.Err() != nil {
				return
			}
			i--
			continue
		}
		(&slot{lane: d.lanes[i%len(d.lanes)]}).begin(&b, due(i), now)
		if i%maxBatch == 0 {
			b.Flush() // even if further calls are due
		}
	}
}

// begin begins the next call. began is the time from which its latency counts.
func (s *slot) begin(b *rpc.Batch, began, now time.Time) {
	d := s.lane.d
	d.calls.Add(1)
	d.inFlight.Add(1)
	s.client, s.call, s.began = s.lane.client.Load(), d.work.take(), began
	// Deadlines are rounded, because calls that share one cost the client less.
	deadline := d.begin.Add((now.Sub(d.begin) + d.timeout).Truncate(timeoutStep) + timeoutStep)
	if err := s.client.Conn.Start(&s.sent, s, 0, d.work.methods[s.call.method], s.call.params, deadline, b); err != nil {
		s.HandleResponse(b, 0, nil, err)
	}
}

// HandleResponse implements rpc.ResponseHandler. In a closed loop, the next call
// begins.
func (s *slot) HandleResponse(b *rpc.Batch, _ int, _ []byte, err error) {
	d, now := s.lane.d, time.Now()
	defer d.calls.Done()
	d.inFlight.Add(-1)
	if d.closing.Load() {
		return
	}
	d.recorder.add(s.call.method, s.began, now, err)
	var call *rpc.CallError
	switch {
	case errors.As(err, &call) && !errors.Is(err, rpc.ErrTimeout): // the connection was lost
		select {
		case s.lane.failed <- s:
		default: // an open loop does not wait until the failure is received
		}
	case d.rate == 0 && !d.stopped.Load() && now.Before(d.until):
		s.begin(b, now, now)
	}
}

// connect opens the lane's first connection or a new one.
func (l *lane) connect(ctx context.Context) error {
	c, err := l.d.gateways.Dial(ctx)
	if err != nil {
		return err
	}
	if old := l.client.Swap(c); old != nil {
		old.Release()
	}
	return nil
}

// keep replaces lost connections until ctx is done. The calls of a closed loop
// continue on the new one.
func (l *lane) keep(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case s := <-l.failed:
			for s.client == l.client.Load() && l.connect(ctx) != nil {
				select {
				case <-ctx.Done():
					return
				case <-time.After(reconnectPause):
				}
			}
			if l.d.rate == 0 {
				now := time.Now()
				s.begin(nil, now, now)
			}
		}
	}
}
