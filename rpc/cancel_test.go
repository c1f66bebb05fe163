package rpc

import (
	"testing"
	"time"
)

// outcomes receives the errors of calls.
type outcomes chan error

func (o outcomes) HandleResponse(_ *Batch, _ int, _ []byte, err error) { o <- err }

// Cancel ends a running and a waiting call, but not the one between them.
func TestCancel(t *testing.T) {
	s := NewServer(Options{Threads: 1})
	s.Handle("busy", busy)
	addr := serve(t, s)
	calls, cancellations := NewPool(PoolOptions{Client: ClientOptions{Relay: true}}), NewPool(PoolOptions{})
	defer calls.Close()
	defer cancellations.Close()

	c, err := calls.Client(addr, 0)
	if err != nil {
		t.Fatal(err)
	}
	durations := []int{600_000, 1, 600_000}
	ended := make(outcomes, len(durations))
	for i, ms := range durations {
		if err := c.Start(new(Call), ended, i, "busy", milliseconds(ms), time.Time{}, nil); err != nil {
			t.Fatal(err)
		}
	}
	waitFor(t, "the first call", func() bool { return s.Stats().InFlight == 1 })

	calls.Cancel(cancellations, func(_ ResponseHandler, i int) bool { return i != 1 })
	for i := range durations {
		if err := <-ended; (err == nil) != (i == 1) {
			t.Errorf("call %d: %v", i, err)
		}
	}
	if dropped := s.Threads().Disconnected; dropped != 2 {
		t.Errorf("%d calls ended early", dropped)
	}
}

// An id that arrives after its call has ended does not cancel the call that gets this id next.
func TestCancellationsWrapAround(t *testing.T) {
	const last, first = ^uint32(0), uint32(relayBit)
	var x cancellations
	x.add([]uint32{first + 1, last, last - 2})

	for _, step := range []struct {
		id       uint32
		canceled bool
	}{{last - 1, false}, {last, true}, {last, true}, {first, false}, {first + 1, true}, {first + 2, false}, {last - 2, false}} {
		if got := x.has(step.id); got != step.canceled {
			t.Errorf("%#x: %t", step.id, got)
		}
	}
}

func FuzzCancellation(f *testing.F) {
	f.Add([]byte("\x92\x50\x92\x01\x02"))
	f.Add([]byte("\x92\x50\xdd\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, params []byte) {
		if _, ids, _ := parseCancellation(params); len(ids) > maxCanceled {
			t.Errorf("%d ids", len(ids))
		}
	})
}
