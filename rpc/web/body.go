package web

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
)

const (
	maxBody   = 32 << 20               // maximum size of a request body
	maxParams = rpc.MaxRequest - 1<<17 // leaves room for the method, and for what is converted after the last reservation
	minBuffer = 4 << 10                // does not count against the budget
)

var errLarge = &callError{status: http.StatusRequestEntityTooLarge, Code: "too_large",
	Message: fmt.Sprintf("a request may have %d MiB; send more as lines, with Content-Type: application/x-ndjson", maxBody>>20)}

var errExpanded = fmt.Errorf("%w: its values and their keys may have %s, which is about three million numbers; send fewer rows in a call",
	rpc.ErrTooLarge, budget.Size(rpc.MaxRequest))

// body reads a request's body, within limits of size and time. Memory is
// allocated for what arrives, not for the size that a client declares.
type body struct {
	*input
	content   io.Reader // reads input, decompressing it if necessary
	length    int64     // declared by the client; -1 if unknown
	ctx       context.Context
	reading   atomic.Bool
	text      []byte
	buffer    buffer // backs text, and later the data converted from it
	converted int    // approximate size of the data converted from text
	refused   bool   // whether it was refused before it had arrived completely

	memory *budget.Account // accounts for text, and later for the converted data
	held   int             // bytes counted in memory
}

// newBody returns the body of a request. Its memory must be closed after the response has
// been written.
func (s *site) newBody(w http.ResponseWriter, r *http.Request, compressed bool) *body {
	b := &body{input: newInput(w, r), length: r.ContentLength, ctx: r.Context()}
	b.content = b.input
	if compressed {
		b.content, b.length = &gunzip{from: b.input}, -1
	}
	b.memory = s.server.Memory().Account(b.reading.Load, b.interrupt)
	return b
}

func (b *body) read() error {
	b.reading.Store(true)
	defer b.reading.Store(false)
	start := time.Now()
	for {
		if len(b.text) == cap(b.text) {
			if err := b.grow(); err != nil {
				b.refused = true
				return err
			}
		}
		if err := b.ctrl.SetReadDeadline(start.Add(rpc.Allowance(len(b.text)))); err != nil {
			return fmt.Errorf("read the request: %w", err)
		}
		if b.memory.Refused() {
			b.refused = true
			return b.memory.Refusal()
		}
		n, err := b.content.Read(b.text[len(b.text):cap(b.text)])
		b.text = b.text[:len(b.text)+n]
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case b.memory.Refused(): // refused again
		case err != nil:
			return &callError{status: http.StatusBadRequest, Code: "incomplete",
				Message: "the request has not arrived completely, or is damaged: " + err.Error()}
		}
	}
}

// grow enlarges the buffer for the body's text.
func (b *body) grow() error {
	size := max(minBuffer, 2*cap(b.text))
	if b.length >= int64(cap(b.text)) {
		size = min(size, int(b.length)+1) // one more to read the end
	}
	if size > maxBody+1 || b.length > maxBody {
		return copyOf(errLarge)
	}
	if more := size - minBuffer - b.held; more > 0 {
		if err := b.memory.Acquire(b.ctx, more); err != nil {
			return err
		}
		b.held += more
	}
	larger, text := newBuffer(size)
	b.text = append(text, b.text...)
	b.replace(larger)
	return nil
}

// replace releases the buffer, whose bytes are no longer needed, and keeps another one.
func (b *body) replace(by buffer) {
	b.buffer.release()
	b.buffer = by
}

// reserve acquires n more bytes for the converted data, which has grown by n/2 bytes.
func (b *body) reserve(n int) error {
	if b.converted += n / 2; b.converted > maxParams {
		return errExpanded
	}

	err := b.memory.Acquire(b.ctx, n)
	if err == nil {
		b.held += n
	}
	return err
}

// hold counts n bytes, which have replaced what was held before.
func (b *body) hold(n int) {
	n = max(0, n-minBuffer)
	b.memory.Add(n - b.held)
	b.held = n
}

// skip releases the memory of a request that was refused, and discards the rest of it.
func (b *body) skip(closing context.Context) {
	b.text = nil
	b.buffer.release()
	b.hold(0)
	b.discard(closing)
}

// copyOf returns a copy of an error, which explain may complete.
func copyOf(e *callError) error {
	c := *e
	return &c
}

// limitWriting limits the time in which a client must receive n bytes.
func limitWriting(w http.ResponseWriter, n int) {
	// If the deadline cannot be set, the response can still be sent.
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(rpc.Allowance(n))) //nolint:errcheck
}

// endReading removes the deadline for reading a request when its body has been
// read. It would otherwise end the call.
func endReading(w http.ResponseWriter) error {
	if err := http.NewResponseController(w).SetReadDeadline(time.Time{}); err != nil {
		return fmt.Errorf("keep the connection: %w", err)
	}
	return nil
}
