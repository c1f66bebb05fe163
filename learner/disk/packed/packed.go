// Package packed shares packed copies of a model among calls that need one at the
// same time. A copy takes as much memory as the model, and updates wait while it is
// made.
package packed

import (
	"context"
	"errors"
	"math"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// Copies are the packed copies of one model. Its fields must not be changed after the
// first call of Get.
type Copies struct {
	Model *sync.RWMutex           // guards the model
	Pack  func(b []byte) []byte   // appends the model, which is locked for reading
	Max   int                     // the maximum number of copies at a time; 0 means 1
	Stamp func() (changes uint64) // counts the changes that matter, see Get; may be nil

	mu       sync.Mutex
	held     []*Copy
	released chan struct{} // closed when a copy is released; nil if no call waits
	size     int           // the size of the last copy
}

// Copy is a packed model. It must be released after use.
type Copy struct {
	Bytes []byte // must not be changed

	c      *Copies
	stamp  uint64
	packed chan struct{} // closed when Bytes is set, or packing has failed
	users  int           // guarded by c.mu
}

var errFailed = errors.New("the model cannot be packed")

// Get returns a copy that has all changes of the model before the call or, with Stamp, all changes that Stamp counts. Calls that
// need a copy while one is being made share it. With Stamp, they also share a finished copy. If there are Max copies already, Get
// waits until one is released or ctx ends.
func (c *Copies) Get(ctx context.Context) (*Copy, error) {
	for {
		p, own, released := c.find()
		switch {
		case own:
			p.pack()
			return p, nil
		case p != nil:
			released = p.packed
		}
		if !wait.For(ctx, released) {
			if p != nil {
				p.Release()
			}
			return nil, ctx.Err()
		}
		if p == nil {
			continue
		}
		if p.Bytes == nil {
			p.Release()
			return nil, errFailed
		}
		return p, nil
	}
}

// find returns a copy that can be used, a new one that the caller must pack (own), or, if
// there are too many, a channel that is closed when one is released.
func (c *Copies) find() (p *Copy, own bool, released chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var stamp uint64
	if c.Stamp != nil {
		stamp = c.Stamp()
	}
	if len(c.held) > 0 {
		last := c.held[len(c.held)-1]
		if !last.complete() || c.Stamp != nil && last.stamp == stamp && last.Bytes != nil {
			last.users++
			return last, false, nil
		}
	}
	if len(c.held) >= max(c.Max, 1) {
		if c.released == nil {
			c.released = make(chan struct{})
		}
		return nil, false, c.released
	}
	p = &Copy{c: c, stamp: stamp, packed: make(chan struct{}), users: 1}
	c.held = append(c.held, p)
	return p, true, nil
}

func (p *Copy) complete() bool { return wait.Closed(p.packed) }

// pack makes the copy. The model stays locked until the copy is complete, so calls that arrive meanwhile can share it.
func (p *Copy) pack() {
	c := p.c
	c.mu.Lock()
	room := c.room()
	c.mu.Unlock()
	complete := false
	defer func() {
		if !complete { // Pack has panicked
			close(p.packed)
			p.Release()
		}
	}()
	c.Model.RLock()
	defer c.Model.RUnlock()
	b := c.Pack(make([]byte, 0, room))
	c.mu.Lock()
	defer c.mu.Unlock()
	p.Bytes, c.size, complete = b, len(b), true
	close(p.packed)
}

// large is the heap size above which moving a growing copy takes long.
const large = 256 << 20

// room returns how much memory to reserve for a copy: a little more than the last copy needed. The caller must hold c.mu.
//
// If that is much less than the heap, as for the first copy, it reserves the size of the heap. Otherwise, a large copy would be
// moved each time it grows. The Go runtime cannot preempt that move, so a garbage collection would stall all goroutines for
// seconds. Unused reserved memory counts against other models in this process, so the larger reservation is at most half of what
// the memory limit leaves, and is not made without a limit.
func (c *Copies) room() int {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	used := int(live[0].Value.Uint64())
	for _, p := range c.held {
		used -= cap(p.Bytes)
	}
	room := c.size + c.size/16 + 64
	limit := int(debug.SetMemoryLimit(-1))
	if used > large && room < used/4 && limit < math.MaxInt {
		return max(room, min(used, (limit-used)/2))
	}
	return room
}

// Size returns the memory of all copies in bytes.
func (c *Copies) Size() (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.held {
		n += max(cap(p.Bytes), c.size)
	}
	return n
}

// Release ends the caller's use of the copy. Its memory is freed when all users have released it.
func (p *Copy) Release() {
	c := p.c
	c.mu.Lock()
	defer c.mu.Unlock()
	if p.users--; p.users > 0 {
		return
	}
	c.held = slices.DeleteFunc(c.held, func(q *Copy) bool { return q == p })
	if c.released != nil {
		close(c.released)
		c.released = nil
	}
}
