package rpc

import (
	"slices"
	"sync"
)

// threadLimits limits how many short and how many long calls a server executes at once. Every call starts as a short
// one, and can become a long one after it has run for a while; see Request.Check.
type threadLimits struct{ short, long threadGroup }

// newThreadLimits returns the limits for concurrent calls. The parameter short is the maximum number of short calls.
// Long calls get only half of the processors, so that they cannot starve the short ones.
func newThreadLimits(short, processors int) *threadLimits {
	t := &threadLimits{}
	t.short.free, t.long.free = short, max(1, processors/2)
	t.short.size, t.long.size = t.short.free, t.long.free
	return t
}

// threadGroup limits how many calls of one kind, short or long, execute at the same time. Its "threads" are not threads
// of the operating system, but slots, of which each executing call occupies one.
type threadGroup struct {
	size int

	mu sync.Mutex

	// free is how many more calls may execute. It is 0 or less while calls wait.
	free int

	// serial is the serial number of the last call that began to execute.
	serial  uint64
	waiting fairQueue
}

// tryEnter admits a call if a thread is free, and returns its serial number. Otherwise it returns 0.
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

// leave frees the thread of a call, and passes it to the next waiting call.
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

// forceEnter admits a call at once, even beyond the limit.
func (g *threadGroup) forceEnter() {
	g.mu.Lock()
	g.free--
	g.mu.Unlock()
}

// enqueue admits a call of client as soon as a thread is free, and signals the admission by sending a value on wake.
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

// withdrawQueuedCall withdraws a call that enqueue has queued. If the call has been admitted meanwhile, it frees the
// call's thread.
func (g *threadGroup) withdrawQueuedCall(client any, wake chan struct{}) {
	g.mu.Lock()
	waited := g.waiting.remove(client, wake)
	g.mu.Unlock()
	if !waited {
		<-wake
		g.leave()
	}
}

// hasWaiters reports whether any call waits for one of the threads of g.
func (g *threadGroup) hasWaiters() bool {
	_, waiting := g.countCalls()
	return waiting > 0
}

// isCallUncontended reports whether no other call competes with the call that has the given serial number: a thread is
// free, and no later call has begun to execute.
func (g *threadGroup) isCallUncontended(callSerial uint64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.free > 0 && g.serial == callSerial
}

// lastStartedCallSerial returns the serial number of the last call that began to execute.
func (g *threadGroup) lastStartedCallSerial() uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.serial
}

// countCalls returns how many calls execute and wait.
func (g *threadGroup) countCalls() (running, waiting int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.size - g.free, g.waiting.n
}

// A fairQueue holds waiting calls. It serves their clients round-robin, however many calls each has.
type fairQueue struct {
	n           int
	clientOrder []any // clients with waiting calls, in the order of their turns
	calls       map[any][]chan struct{}
}

func (q *fairQueue) push(client any, wake chan struct{}) {
	if q.calls == nil {
		q.calls = make(map[any][]chan struct{})
	}
	calls := q.calls[client]
	if len(calls) == 0 {
		q.clientOrder = append(q.clientOrder, client)
	}
	q.calls[client] = append(calls, wake)
	q.n++
}

// pop removes the waiting call whose turn is next, and returns the channel that wakes it. It returns nil if the queue
// is empty.
func (q *fairQueue) pop() (wake chan struct{}) {
	if q.n == 0 {
		return nil
	}
	client := q.clientOrder[0]
	q.clientOrder[0] = nil
	q.clientOrder = q.clientOrder[1:]
	calls := q.calls[client]
	if len(calls) > 1 {
		q.calls[client] = calls[1:]
		q.clientOrder = append(q.clientOrder, client)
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
	q.clientOrder = slices.DeleteFunc(q.clientOrder, func(c any) bool { return c == client })
	return true
}
