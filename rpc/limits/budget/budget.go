// Package budget limits the memory that the clients of a process can occupy.
//
// The owner of buffers for one client, such as a connection, has an Account. It acquires
// memory before a buffer grows. If there is none, it waits, and after a second the
// largest requests that have not arrived completely are refused. An eighth of the budget
// is reserved for small requests and replies.
package budget

import (
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

const (
	// patience is how long an owner waits for memory before requests are refused.
	patience = time.Second
	// Small is the size up to which a buffer may use the reserve.
	Small = 64 << 10
)

// ErrFull is the error of a request or a reply for which there is no memory. Its text
// begins the texts of all such errors.
var ErrFull error = outcome.NoMemory

// Budget is the memory that all accounts together may have. nil has no limit.
type Budget struct {
	limit   int64
	refused atomic.Uint64
	used    atomic.Int64 // modified only with mu held

	mu       sync.Mutex
	accounts map[*Account]struct{} // the accounts that hold or want memory
	shared   map[shared]int        // how many replies refer to each shared part
	serial   uint64
	waiting  bool
	freed    chan struct{} // closed when memory is released while an account waits
}

// New returns a budget of limit bytes.
func New(limit int64) *Budget {
	return &Budget{
		limit: limit, accounts: make(map[*Account]struct{}), shared: make(map[shared]int), freed: make(chan struct{}),
	}
}

// Stats are the sizes of a Budget in bytes, and the number of requests and replies refused for lack of memory.
type Stats struct {
	Used, Limit int64
	Refused     uint64
}

// Stats returns the current metrics.
func (b *Budget) Stats() Stats {
	if b == nil {
		return Stats{}
	}
	return Stats{Used: b.used.Load(), Limit: b.limit, Refused: b.refused.Load()}
}

// Add counts n bytes that are already allocated, or releases -n bytes if n is negative.
func (b *Budget) Add(n int) {
	if b == nil || n == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(int64(n))
}

// add is like Add, but the caller holds the lock.
func (b *Budget) add(n int64) {
	b.used.Add(n)
	if n < 0 && b.waiting {
		b.wake()
	}
}

func (b *Budget) wake() {
	b.waiting = false
	close(b.freed)
	b.freed = make(chan struct{})
}

// Reply returns an error if there is no memory for a reply of n bytes. Small ones are
// always possible.
func (b *Budget) Reply(n int) error {
	if b == nil || n <= Small {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.reply(int64(n))
}

// reply is like Reply, but the caller holds the lock.
func (b *Budget) reply(n int64) error {
	switch {
	case n <= Small:
	case n > b.limit/2:
		b.refused.Add(1)
		return fmt.Errorf("%w for the result: it has more than %s, half of what option --memory allows; request less at a time", ErrFull, Size(b.limit/2))
	case !fits(b.limit, b.used.Load()+n, n):
		return b.refuse(outcome.ResultBusy)
	}
	return nil
}

// Full reports whether all memory is in use.
func (b *Budget) Full() bool { return b != nil && b.used.Load() > b.limit }

// Scarce reports whether buffers should not be kept for later.
func (b *Budget) Scarce() bool { return b != nil && b.used.Load() > b.limit/2 }

// MaxReply returns the largest size of a reply for which there is memory now.
func (b *Budget) MaxReply() int {
	if b == nil {
		return math.MaxInt
	}
	return int(max(Small, min(b.limit/2, b.limit-b.limit/8-b.used.Load())))
}

// refuse counts a refusal and returns the error for it.
func (b *Budget) refuse(kind *outcome.Kind) error {
	b.refused.Add(1)
	return kind.With(Size(b.limit))
}

// Size returns a number of bytes as users write it.
func Size(n int64) string {
	switch {
	case n < 1<<10:
		return fmt.Sprintf("%d bytes", n)
	case n < 1<<20:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d MiB", n>>20)
}
