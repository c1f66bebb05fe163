package rpc

// Batch defers writing: while a goroutine processes the messages that it has
// read, a Batch collects the connections that have something to write. Flush
// then writes to each of them once. A Batch belongs to one goroutine; functions
// that receive it as an argument must not retain it. A nil Batch defers nothing.
type Batch struct {
	toFlush []flusher
}

// flusher is a connection with something to write.
type flusher interface {
	// flushNow writes what it can without blocking.
	flushNow()
}

// add registers the connection f to be written at the next Flush. If b is nil, f is written immediately.
func (b *Batch) add(f flusher) {
	if b == nil {
		f.flushNow()
		return
	}
	// Duplicates are harmless, so it is enough to check the last few.
	for i := len(b.toFlush) - 1; i >= max(0, len(b.toFlush)-4); i-- {
		if b.toFlush[i] == f {
			return
		}
	}
	b.toFlush = append(b.toFlush, f)
}

// Flush writes the buffered data of all connections in the batch. Handlers call it before they block.
func (b *Batch) Flush() {
	for i, f := range b.toFlush {
		b.toFlush[i] = nil
		f.flushNow()
	}
	b.toFlush = b.toFlush[:0]
}
