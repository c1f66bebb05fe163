package sock

import (
	"sync/atomic"
	"time"
)

// Waker wakes the runtime's monitor thread (sysmon) while a server uses raw
// system calls.
//
// Sysmon preempts long-running goroutines and polls the network when all
// processors are busy. It sleeps while the program is idle. Every system call
// that the runtime is informed of wakes it, and it then polls every 20
// microseconds for some time: an expense that raw calls avoid. They also leave
// it asleep when it is needed, so a Waker keeps a timer running while requests
// arrive: sysmon sleeps no longer than until the next timer.
//
// The zero value is ready to use.
type Waker struct {
	active  atomic.Bool // there were requests since the last tick
	ticking atomic.Bool
	idle    int         // ticks without requests
	guard   *time.Timer // does nothing, but is pending while tick runs
}

const (
	tickInterval = 10 * time.Millisecond // sysmon's own longest sleep in a busy program
	idleTicks    = 10                    // ticks without requests after which the timers stop
)

// Active reports that a request has arrived.
func (w *Waker) Active() {
	if !w.active.Load() {
		w.active.Store(true)
	}
	if !w.ticking.Load() && w.ticking.CompareAndSwap(false, true) {
		w.guard = time.AfterFunc(2*tickInterval, func() {})
		time.AfterFunc(tickInterval, w.tick)
		wakeSysmon() // so that it checks the timers
	}
}

// tick runs every tickInterval until there are no more requests.
func (w *Waker) tick() {
	w.idle++
	if w.active.Swap(false) {
		w.idle = 0
	}
	if w.idle >= idleTicks {
		w.idle = 0
		w.ticking.Store(false)
		// A request may have arrived just before ticking was cleared.
		if !w.active.Load() || !w.ticking.CompareAndSwap(false, true) {
			return
		}
	}
	w.guard.Reset(2 * tickInterval)
	time.AfterFunc(tickInterval, w.tick)
}
