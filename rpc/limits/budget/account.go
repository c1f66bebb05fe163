package budget

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Account tracks the memory of one owner, such as a connection. Only the owner may call its methods, except for
// Refused, and not concurrently. A nil Account has no limit.
type Account struct {
	b         *Budget
	waits     func() bool
	interrupt func()
	refused   atomic.Bool

	// b.mu guards the following fields.
	serial uint64
	size   int64
	wanted int64     // bytes that Acquire is waiting for
	since  time.Time // when it was refused
}

// Account returns an account without memory. waits reports whether the owner is waiting
// for its client, and could therefore release its memory. interrupt then ends the wait,
// after which the owner must look at Refused. Both may be called on any goroutine, and
// must not use the Budget. If waits is nil, the account is for results that arrive, and
// Acquire does not wait.
func (b *Budget) Account(waits func() bool, interrupt func()) *Account {
	if b == nil {
		return nil
	}
	return &Account{b: b, waits: waits, interrupt: interrupt}
}

// Refused reports whether the owner must release all its memory, after refusing the request that occupies it. The state
// resets once the memory is released.
func (a *Account) Refused() bool { return a != nil && a.refused.Load() }

// Refusal returns the error for the request that occupies the memory.
func (a *Account) Refusal() error { return a.b.refuse(outcome.RequestBusy) }

// Add counts n bytes that are already allocated, or releases -n bytes if n is negative.
func (a *Account) Add(n int) {
	if a == nil {
		return
	}
	a.b.mu.Lock()
	defer a.b.mu.Unlock()
	a.add(int64(n))
}

// add is like Add, but the caller holds the lock.
func (a *Account) add(n int64) {
	b := a.b
	if a.size == 0 && n > 0 {
		b.serial++
		a.serial = b.serial
		b.accounts[a] = struct{}{}
	}
	a.size += n
	b.add(n)
	if a.size == 0 {
		delete(b.accounts, a)
		a.refused.Store(false)
	}
}

// Close releases all memory.
func (a *Account) Close() {
	if a == nil {
		return
	}
	a.b.mu.Lock()
	defer a.b.mu.Unlock()
	a.add(-a.size)
}

// Acquire waits until there are n more bytes for a request that is arriving. The error is an ErrFull if the request is
// refused, and otherwise the context's. If retrying the request would not help, it is also an outcome.TooLarge.
func (a *Account) Acquire(ctx context.Context, n int) error {
	if a == nil {
		return nil
	}
	b := a.b
	b.mu.Lock()
	defer b.mu.Unlock()
	more := int64(n)
	possible := fits(b.limit, a.size+more, more)
	var timer *time.Timer
	for possible && !a.refused.Load() {
		if fits(b.limit, b.used.Load()+more, more) {
			a.add(more)
			return nil
		}
		if a.waits == nil {
			return b.refuse(outcome.ResultBusy)
		}
		if timer == nil {
			timer = time.NewTimer(patience)
			defer timer.Stop()
		}
		if err := a.wait(ctx, timer, more); err != nil {
			return err
		}
	}
	if a.size == 0 {
		a.refused.Store(false)
	}
	isResult := a.waits == nil // the result of a call that has already been executed
	// Idle connections keep some memory, so a request that needs nearly all of it would be refused again.
	needsNearlyAll := a.size+more > b.limit-b.limit/4
	switch {
	case !possible && isResult:
		b.refused.Add(1)
		return fmt.Errorf("%w for the result: requests and replies together may have %s (option --memory); request less at a time", ErrFull, Size(b.limit))
	case isResult:
		return b.refuse(outcome.ResultBusy)
	case !possible || needsNearlyAll:
		b.refused.Add(1)
		return b.tooLarge()
	}
	return b.refuse(outcome.RequestBusy)
}

// tooLarge returns the error for a request that would hardly fit even if it were the only one.
func (b *Budget) tooLarge() error {
	err := fmt.Errorf("%w: requests and replies together may have %s (option --memory); send less at a time", outcome.TooLarge, Size(b.limit))
	return outcome.TooLarge.Mark(outcome.NoMemory.Mark(err))
}

// wait waits until memory is released. If that takes too long, it refuses requests. It
// is called with the lock.
func (a *Account) wait(ctx context.Context, timer *time.Timer, more int64) error {
	b := a.b
	a.wanted = more
	b.accounts[a] = struct{}{}
	defer func() {
		a.wanted = 0
		if a.size == 0 {
			delete(b.accounts, a)
		}
	}()
	b.waiting = true
	freed := b.freed
	b.mu.Unlock()
	late := false
	select {
	case <-freed:
	case <-timer.C:
		late = true
	case <-ctx.Done():
	}
	b.mu.Lock()
	if late && !a.refused.Load() {
		timer.Reset(patience)
		b.makeRoom(a)
	}
	return ctx.Err()
}

// makeRoom refuses requests so that there will be memory for an account. It is called
// with the lock.
func (b *Budget) makeRoom(forAccount *Account) {
	var all []request
	used, now := b.used.Load(), time.Now()
	for a := range b.accounts {
		switch {
		case a.refused.Load():
			if now.Sub(a.since) < patience { // otherwise, the request was complete and executes
				used -= a.size
			}
		case a.wanted > 0 || a.waits != nil && a.waits():
			all = append(all, request{account: a, serial: a.serial, size: a.size, wanted: a.wanted, waits: a == forAccount})
		}
	}
	for _, r := range victims(all, b.limit, used) {
		r.account.since = now
		r.account.refused.Store(true)
		if r.wanted == 0 {
			r.account.interrupt()
		}
	}
	b.wake()
}
