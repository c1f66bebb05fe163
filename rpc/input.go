package rpc

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/jubatus/jubatus-go/internal/budget"
)

// Sizes of buffers. They start small, since most connections are idle, grow with
// what arrives, and shrink again after large messages.
const (
	minBuffer   = 4 << 10  // of an idle connection
	busyBuffer  = 64 << 10 // up to which full reads make a buffer grow; also when output is flushed
	largeBuffer = 1 << 20  // larger buffers are released immediately
	smallReads  = 64       // reads without a message above busyBuffer after which larger buffers are released
)

const (
	// DefaultMaxFrame is the largest message unless configured otherwise. A model or
	// MIX payload is one message, so the limit is high.
	DefaultMaxFrame = 1 << 30
	// MaxRequest is the largest request of a client that is not another node.
	MaxRequest = 64 << 20
)

// input is the receiving side of a connection: it splits what arrives into
// messages.
type input struct {
	s              scanner
	buf            []byte
	r, w           int  // buf[r:w] is received and not consumed
	returned       bool // s describes the message returned last
	full           bool // the last read filled a buffer smaller than busyBuffer
	smallReadCount int  // such reads so far

	eager  bool // whether a raw gets up to largeBuffer before it has arrived
	fitted bool // whether the buffer was made for such a raw

	max      uint64 // size of a message
	limit    uint64 // of the present one
	skipping bool   // the present message is not returned
	skipped  int    // bytes of it

	memory *budget.Account
	ctx    context.Context // ends waiting for memory
}

func newInput(max uint64) *input {
	in := &input{max: max, limit: max, ctx: context.Background()}
	in.s.reset()
	return in
}

// errTooLarge means that the present message is larger than in.limit. It can be skipped,
// or accepted with a higher limit.
var errTooLarge = errors.New("message exceeds the size limit")

// next returns the next complete message, or nil if more bytes must be read
// first. The message is valid until the next fill, and in.s describes it
// until the next call of next.
func (in *input) next() ([]byte, error) {
	if in.returned {
		in.returned = false
		in.limit = in.max
		in.s.reset()
	}
	for in.r < in.w || in.skipping {
		done, err := in.s.scan(in.buf[in.r:in.w])
		if err != nil {
			return nil, err
		}
		if in.skipping {
			in.skipScanned()
			if !done {
				return nil, nil
			}
			in.skipping, in.skipped, in.limit = false, 0, in.max
			in.s.reset()
			continue
		}
		if (!done || uint64(in.s.pos) > in.limit) && in.s.minSize() > in.limit {
			return nil, errTooLarge
		}
		if !done {
			return nil, nil
		}
		end := in.r + in.s.pos
		msg := in.buf[in.r:end:end]
		in.r = end
		in.returned = true
		if len(msg) > busyBuffer {
			in.smallReadCount = 0
		}
		return msg, nil
	}
	return nil, nil
}

// skip makes next skip the present message, which is not complete, and releases the
// memory that it occupies.
func (in *input) skip() {
	in.skipping = true
	in.skipScanned()
	in.detach()
}

func (in *input) skipScanned() {
	n := in.s.dropScanned()
	in.r += n
	in.skipped += n
}

// received returns how many bytes of the present message have arrived.
func (in *input) received() int { return in.skipped + in.w - in.r }

// hasPartialMessage reports whether a message has begun to arrive. It must only be called after
// next returned nil.
func (in *input) hasPartialMessage() bool { return in.r < in.w || in.skipping }

// fill reads once from r. It must only be called after next returned nil. The error is a
// budget.ErrFull if there is no memory for the present message.
func (in *input) fill(r io.Reader) error {
	if err := in.makeRoom(); err != nil {
		return err
	}
	n, err := r.Read(in.buf[in.w:])
	in.w += n
	in.full = in.w == len(in.buf) && in.w < busyBuffer
	if n > 0 {
		return nil
	}
	return err
}

// makeRoom makes room for a read.
func (in *input) makeRoom() error {
	size := len(in.buf)
	if in.r == in.w {
		in.r, in.w = 0, 0
		if size > busyBuffer {
			if in.smallReadCount++; size > largeBuffer || in.smallReadCount > smallReads {
				in.smallReadCount = 0
				size = 0
			}
		}
	}
	if size == 0 {
		return in.resize(minBuffer)
	}
	if end := uint64(in.s.pos) + in.s.skip; in.eager && end > uint64(max(2*size, busyBuffer)) && end <= largeBuffer {
		err := in.resize(min(int(end)+minBuffer, largeBuffer))
		in.fitted = err == nil
		return err
	}
	if free := size - in.w; !in.full && (free >= size/4 || free > 0 && in.r == 0) {
		return nil
	}
	if in.full || in.w-in.r > size/2 {
		// Most of a large message is often one raw, which may need less than twice the size.
		end := in.s.pos + int(min(in.s.skip, uint64(size))) + minBuffer
		if size *= 2; size > busyBuffer && end > size*5/8 {
			size = min(size, end)
		}
	}
	return in.resize(size)
}

// resize moves what has not been consumed to the beginning of a buffer of this size.
func (in *input) resize(size int) error {
	to, released := in.buf, 0
	if size != len(to) {
		if size > max(minBuffer, len(to)) {
			if err := in.memory.Acquire(in.ctx, budgetedSize(size)); err != nil {
				return err
			}
		} else {
			released -= budgetedSize(size)
		}
		released += budgetedSize(len(to)) // both exist until the bytes have been copied
		to = make([]byte, size)
	}
	in.full, in.fitted = false, false
	in.r, in.w = 0, copy(to, in.buf[in.r:in.w])
	in.buf = to
	if released != 0 {
		in.memory.Add(-released)
	}
	return nil
}

// budgetedSize returns how much of a buffer counts against the budget.
func budgetedSize(size int) int { return max(0, size-minBuffer) }

// keep returns part of the message returned last, which is then not overwritten
// by what arrives.
func (in *input) keep(part []byte) []byte {
	if len(part) <= largeBuffer && (!in.fitted || len(part) <= len(in.buf)/2) {
		return bytes.Clone(part)
	}
	in.detach()
	return part
}

// detach replaces the buffer, and leaves the present one to the message returned last.
func (in *input) detach() {
	rest := in.buf[in.r:in.w]
	size := max(minBuffer, len(rest))
	in.memory.Add(budgetedSize(size) - budgetedSize(len(in.buf)))
	in.buf, in.fitted = make([]byte, size), false
	in.r, in.w = 0, copy(in.buf, rest)
}
