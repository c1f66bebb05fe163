package rpc

import (
	"slices"
	"sync"
)

// threads are the calls of a server that execute.
type threads struct{ short, long threadGroup }

// newThreads returns the threads for a number of short calls, and for so few long ones
// that they leave processors to these.
func newThreads(short, processors int) *threads {
	t := &threads{}
	t.short.free, t.long.free = short, max(1, processors/2)
	t.short.size, t.long.size = t.short.free, t.long.free
	return t
}

// threadGroup limits how many calls of a kind execute at the same time.
type threadGroup struct {
	size int

	mu      sync.Mutex
	free    int    // 0 or less while calls wait
	serial  uint64 // of the last call that began to execute
	waiting fairQueue
}

// tryEnter makes a call execute if that is possible at once, and returns its serial number,
// otherwise 0.
func (g *threadGroup) tryEnter() (serial uint64) {
	g.mu.Lock()
	if g.free > 0 {
		g.free--
		g.serial++
		serial = g.serial
	}
	g.mu.Unlock()
	return serial
}

// leave ends the execution of a call, or its turn, and wakes the next one.
func (g *threadGroup) leave() {
	g.mu.Lock()
	if g.free++; g.free > 0 {
		if next := g.waiting.pop(); next != nil {
			g.free--
			g.serial++
			next <- struct{}{}
		}
	}
	g.mu.Unlock()
}

// forceEnter makes a call execute immediately, even if there are too many already.
func (g *threadGroup) forceEnter() {
	g.mu.Lock()
	g.free--
	g.mu.Unlock()
}

// enqueue makes a call execute as soon as possible, and then sends to wake.
func (g *threadGroup) enqueue(client any, wake chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.free > 0 {
		g.free--
		g.serial++
		wake <- struct{}{}
		return
	}
	g.waiting.push(client, wake)
}

// cancel undoes queue.
func (g *threadGroup) cancel(client any, wake chan struct{}) {
	g.mu.Lock()
	waited := g.waiting.remove(client, wake)
	g.mu.Unlock()
	if !waited {
		<-wake
		g.leave()
	}
}

// hasWaiters reports whether calls wait.
func (g *threadGroup) hasWaiters() bool {
	_, waiting := g.load()
	return waiting > 0
}

// isAlone reports whether no call has begun to execute after the one with a serial number,
// although that was possible.
func (g *threadGroup) isAlone(serial uint64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.free > 0 && g.serial == serial
}

// lastSerial returns the serial number of the last call that began to execute.
func (g *threadGroup) lastSerial() uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.serial
}

// load returns how many calls execute and wait.
func (g *threadGroup) load() (running, waiting int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.size - g.free, g.waiting.n
}

// fairQueue contains calls that wait. Clients take turns, however many calls each has.
type fairQueue struct {
	n     int
	next  []any // clients with waiting calls, in the order of their turns
	calls map[any][]chan struct{}
}

func (q *fairQueue) push(client any, wake chan struct{}) {
	if q.calls == nil {
		q.calls = make(map[any][]chan struct{})
	}
	calls := q.calls[client]
	if len(calls) == 0 {
		q.next = append(q.next, client)
	}
	q.calls[client] = append(calls, wake)
	q.n++
}

// pop returns the next call, or nil.
func (q *fairQueue) pop() (wake chan struct{}) {
	if q.n == 0 {
		return nil
	}
	client := q.next[0]
	q.next[0] = nil
	q.next = q.next[1:]
	calls := q.calls[client]
	if len(calls) > 1 {
		q.calls[client] = calls[1:]
		q.next = append(q.next, client)
	} else {
		delete(q.calls, client)
	}
	q.n--
	return calls[0]
}

// remove removes a call and reports whether it was there.
func (q *fairQueue) remove(client any, wake chan struct{}) bool {
	calls := q.calls[client]
	i := slices.Index(calls, wake)
	if i < 0 {
		return false
	}
	q.n--
	if len(calls) > 1 {
		q.calls[client] = slices.Delete(calls, i, i+1)
		return true
	}
	delete(q.calls, client)
	q.next = slices.DeleteFunc(q.next, func(c any) bool { return c == client })
	return true
}
