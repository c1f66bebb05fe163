package rpc

import (
	"errors"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/role"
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

// A server that knows the roles of its methods cancels a query, but executes an update.
func TestUpdateIsNotCanceled(t *testing.T) {
	s := NewServer(Options{Threads: 1, Access: &access.Policy{Role: func(method string) role.Role { return methodRoles[method] }}})
	s.Handle("classify", busy)
	s.Handle("train", busy)
	addr := serve(t, s)
	calls, cancellations := NewPool(PoolOptions{Client: ClientOptions{Relay: true}}), NewPool(PoolOptions{})
	defer calls.Close()
	defer cancellations.Close()

	c, err := calls.Client(addr, 0)
	if err != nil {
		t.Fatal(err)
	}
	query, update := make(outcomes, 1), make(outcomes, 1)
	err = errors.Join(
		c.Start(new(Call), query, 0, "classify", milliseconds(600_000), time.Time{}, nil),
		c.Start(new(Call), update, 0, "train", milliseconds(1), time.Time{}, nil),
	)
	if err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the query", func() bool { return s.Stats().InFlight == 1 })

	calls.Cancel(cancellations, func(ResponseHandler, int) bool { return true })
	if <-query == nil {
		t.Error("the query was not canceled")
	}
	if err := <-update; err != nil {
		t.Errorf("the update: %v", err)
	}
}

// An id that arrives after its call has ended does not cancel the call that gets this id next.
func TestCancellationsWrapAround(t *testing.T) {
	const last, first = ^uint32(0), uint32(relayBit)
	var x canceledCallIDs
	x.add([]uint32{first + 1, last, last - 2})

	for _, step := range []struct {
		id       uint32
		canceled bool
	}{{last - 1, false}, {last, true}, {last, true}, {first, false}, {first + 1, true}, {first + 2, false}, {last - 2, false}} {
		if got := x.containsAndDropEarlier(step.id); got != step.canceled {
			t.Errorf("%#x: %t", step.id, got)
		}
	}
}

func FuzzCancellation(f *testing.F) {
	f.Add([]byte("\x92\x50\x92\x01\x02"))
	f.Add([]byte("\x92\x50\xdd\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, params []byte) {
		if _, ids, _ := parseCancellation(params); len(ids) > maxCanceledIDs {
			t.Errorf("%d ids", len(ids))
		}
	})
}
