package budget

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

const mib = 1 << 20

func TestVictims(t *testing.T) {
	for _, test := range []struct {
		name     string
		requests []request // the first waits
		others   int64     // memory that none of them has
		want     string    // serials
	}{
		{"the largest", []request{{serial: 1, size: 10, wanted: 10}, {serial: 2, size: 60}, {serial: 3, size: 20}}, 10, "2"},
		{"as many as necessary", []request{{serial: 1, size: 20, wanted: 5}, {serial: 2, size: 30}, {serial: 3, size: 25}, {serial: 4, size: 24}}, 0, "2"},
		{"two", []request{{serial: 1, size: 10, wanted: 50}, {serial: 2, size: 61}, {serial: 3, size: 65}}, 0, "3 2"},
		{"itself, if it is the largest", []request{{serial: 1, size: 40, wanted: 40}, {serial: 2, size: 50}}, 0, "1"},
		{"the oldest of equals", []request{{serial: 7, size: 1, wanted: 1}, {serial: 5, size: 33}, {serial: 3, size: 33}, {serial: 4, size: 33}}, 0, "3"},
		{"what others want counts", []request{{serial: 1, size: 10, wanted: 10}, {serial: 2, size: 40, wanted: 40}, {serial: 3, size: 50}}, 0, "2"},
		{"none is enough", []request{{serial: 1, wanted: 10}, {serial: 2, size: 20}}, 80, "2"},
		{"replies have everything", []request{{serial: 1, wanted: 10}, {serial: 2, size: 5}}, 95, "1"},
		{"memory was released in the meantime", []request{{serial: 1, wanted: 10}, {serial: 2, size: 20}}, 0, ""},
	} {
		used := test.others
		for i := range test.requests {
			r := &test.requests[i]
			r.size, r.wanted = r.size*mib, r.wanted*mib
			used += r.size / mib
		}
		test.requests[0].waits = true
		var got []string
		for _, r := range victims(test.requests, 100*mib*8/7, used*mib) { // a seventh is the reserve
			got = append(got, fmt.Sprint(r.serial))
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: refused %v, want %q", test.name, got, test.want)
		}
	}
}

// owner is a client's connection.
type owner struct {
	*Account
	busy        atomic.Bool
	interrupted chan struct{}
}

func newOwner(b *Budget) *owner {
	o := &owner{interrupted: make(chan struct{}, 1)}
	o.Account = b.Account(func() bool { return !o.busy.Load() }, func() { o.interrupted <- struct{}{} })
	return o
}

func TestAcquire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(80 * mib)
		first, second := newOwner(b), newOwner(b)
		acquire := func(o *owner, n int, want time.Duration) error {
			t.Helper()
			start := time.Now()
			err := o.Acquire(t.Context(), n*mib)
			if took := time.Since(start); took != want {
				t.Errorf("waited %v, want %v", took, want)
			}
			return err
		}
		if err := acquire(first, 71, 0); !errors.Is(err, ErrFull) {
			t.Errorf("more than there is without the reserve: %v", err)
		}
		if err := acquire(first, 50, 0); err != nil {
			t.Error(err)
		}
		// Memory that is released soon.
		time.AfterFunc(patience/2, func() { first.Add(-40 * mib) })
		if err := acquire(second, 40, patience/2); err != nil {
			t.Error(err)
		}
		// A client that does not continue.
		go func() {
			<-second.interrupted
			if !second.Refused() {
				t.Error("interrupted, but not refused")
			}
			second.Close()
		}()
		if err := acquire(first, 25, patience); err != nil || second.Refused() {
			t.Error(err)
		}
		// The largest is the one that waits.
		second.Add(10 * mib)
		if err := acquire(first, 35, patience); !errors.Is(err, ErrFull) || !strings.Contains(err.Error(), "may have 80 MiB (option --memory)") {
			t.Error(err)
		}
		first.Close()
		// Executing requests are not refused.
		first.busy.Store(true)
		first.Add(65 * mib)
		if err := acquire(second, 6, patience); !errors.Is(err, ErrFull) || first.Refused() {
			t.Error(err)
		}
		second.Close() // as it must when it is refused
		// Small requests have a reserve.
		if err := acquire(newOwner(b), 0, 0); err != nil {
			t.Error(err)
		}
		third := newOwner(b)
		if err := third.Acquire(t.Context(), Small); err != nil {
			t.Error(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if err := second.Acquire(ctx, 6*mib); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		for _, o := range []*owner{first, second, third} {
			o.Close()
		}
		if s := b.Stats(); s != (Stats{Limit: 80 * mib, Refused: 3}) || len(b.accounts) > 0 {
			t.Errorf("finally %+v, %d accounts", s, len(b.accounts))
		}
	})
}

func TestReplies(t *testing.T) {
	b := New(80 * mib)
	for _, test := range []struct {
		used, size int
		ok         bool
	}{{0, 40 * mib, true}, {0, 40*mib + 1, false}, {30 * mib, 40 * mib, true}, {31 * mib, 40 * mib, false}, {90 * mib, Small, true}} {
		b.Add(test.used)
		if err := b.Reply(test.size); (err == nil) != test.ok {
			t.Errorf("%d bytes while %d are in use: %v", test.size, test.used, err)
		}
		if possible := b.MaxReply() >= test.size; possible != test.ok {
			t.Errorf("at most %d bytes while %d are in use", b.MaxReply(), test.used)
		}
		b.Add(-test.used)
	}
	body, large := make([]byte, 30*mib), make([]byte, 50*mib)
	for range 10 {
		if err := b.Share(body, false); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.Share(large, false); err == nil {
		t.Error("more than half of the budget")
	}
	if err := b.Share(large, true); err != nil || b.Full() {
		t.Error(err, b.Full())
	}
	b.Unshare(large)
	if err := b.Share(body[:mib], false); err != nil {
		t.Error(err)
	}
	b.Unshare(body[:mib])
	for i := range 10 {
		if used := b.Stats().Used; used != 30*mib {
			t.Errorf("%d bytes for %d replies", used, 10-i)
		}
		b.Unshare(body)
	}
	if used := b.Stats().Used; used != 0 {
		t.Errorf("finally %d bytes", used)
	}
}

// Without a budget there is no limit.
func TestNil(t *testing.T) {
	var b *Budget
	a := b.Account(nil, nil)
	a.Add(1 << 40)
	if err := errors.Join(a.Acquire(t.Context(), 1<<40), b.Reply(1<<40), b.Share(make([]byte, 1), false)); err != nil || a.Refused() || b.Full() {
		t.Error(err)
	}
	a.Close()
	b.Add(1)
	b.Unshare(make([]byte, 1))
	if b.Stats() != (Stats{}) || b.MaxReply() < 1<<40 {
		t.Error("there is a limit")
	}
}

// Many owners get memory in turn.
func TestConcurrently(t *testing.T) {
	b := New(8 * mib)
	var wg sync.WaitGroup
	for range 50 {
		wg.Go(func() {
			o := newOwner(b)
			o.busy.Store(true)
			for range 100 {
				if err := o.Acquire(t.Context(), mib); err != nil {
					t.Error(err)
				}
				o.Close()
			}
		})
	}
	wg.Wait()
	if used := b.Stats().Used; used != 0 {
		t.Errorf("finally %d bytes", used)
	}
}

// A proxy that has no memory for a response must not report that the call was not executed.
func TestRefusedResponse(t *testing.T) {
	b := New(1 << 20)
	b.Add(1 << 20)
	err := b.Account(nil, nil).Acquire(t.Context(), 1<<19)
	if !errors.Is(err, outcome.ResultBusy) || !errors.Is(err, ErrFull) {
		t.Errorf("got %v", err)
	}

	err = b.Account(nil, nil).Acquire(t.Context(), 2<<20)
	if kind := outcome.Of(err); kind.Effect == outcome.NoEffect || kind.Transient() || !errors.Is(err, ErrFull) {
		t.Errorf("a response that never fits: %v", err)
	}
}

func TestARequestThatNeverFitsIsTooLarge(t *testing.T) {
	err := New(1<<20).Account(func() bool { return false }, func() {}).Acquire(t.Context(), 2<<20)
	if outcome.Of(err) != outcome.TooLarge || !errors.Is(err, ErrFull) {
		t.Errorf("got %v", err)
	}
}

func TestARequestThatNeedsNearlyAllMemoryIsTooLarge(t *testing.T) {
	for own, want := range map[int]*outcome.Kind{40: outcome.RequestBusy, 69: outcome.TooLarge} {
		synctest.Test(t, func(t *testing.T) {
			b := New(80 * mib)
			b.Add((70 - own) * mib)
			a := b.Account(func() bool { return false }, func() {})
			a.Add(own * mib)
			if err := a.Acquire(t.Context(), mib); outcome.Of(err) != want {
				t.Errorf("with %d MiB: %v", own, err)
			}
		})
	}
}
