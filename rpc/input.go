package rpc

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/jubatus/jubatus-go/rpc/limits/budget"
)

// Sizes of buffers. They start small, since most connections are idle, grow with
// what arrives, and shrink again after large messages.
const (
	// minBufferSize is the size of an idle connection's buffer.
	minBufferSize = 4 << 10

	// busyBufferSize is the size up to which a buffer grows whenever a read fills it. Output is flushed at this size.
	busyBufferSize = 64 << 10

	// largeBufferSize is the size above which a buffer is released as soon as it is empty.
	largeBufferSize = 1 << 20

	// smallReadsUntilShrink is the number of reads without a large message after which a buffer above busyBufferSize is
	// released.
	smallReadsUntilShrink = 64
)

const (
	// DefaultMaxFrame is the largest message unless configured otherwise. A model or
	// MIX payload is one message, so the limit is high.
	DefaultMaxFrame = 1 << 30
	// MaxRequest is the largest request of a client that is not another node.
	MaxRequest = 64 << 20
)

// messageReader is the receiving side of a connection: it splits what arrives into
// messages.
type messageReader struct {
	s    messageScanner
	buf  []byte
	r, w int // buf[r:w] is received and not consumed

	// messageHandedOut is set after next has returned a message, which the scanner s still describes. The following
	// call of next resets the scanner.
	messageHandedOut bool

	// lastReadFilledBuffer is set if the last read filled a buffer smaller than busyBufferSize.
	lastReadFilledBuffer bool

	// smallReadCount counts the reads into an empty buffer larger than busyBufferSize since the last message that
	// needed such a buffer; see smallReadsUntilShrink.
	smallReadCount int

	// mayPreallocate is set if buf may grow as soon as a string's header has arrived, to the size that the header
	// declares, but not beyond largeBufferSize.
	mayPreallocate bool

	// bufPreallocated is set if buf was enlarged in advance to the declared size of a string; see mayPreallocate.
	bufPreallocated bool

	// defaultLimit is the size limit for messages.
	defaultLimit uint64

	// currentLimit is the size limit for the present message, which may be higher than defaultLimit.
	currentLimit uint64

	// skipping is set while the present message is being discarded, and skipped counts its bytes so far.
	skipping bool
	skipped  int

	memory *budget.Account

	// ctx cancels a wait for memory.
	ctx context.Context
}

func newMessageReader(max uint64) *messageReader {
	in := &messageReader{defaultLimit: max, currentLimit: max, ctx: context.Background()}
	in.s.reset()
	return in
}

// errTooLarge means that the present message is larger than in.currentLimit. It can be skipped, or accepted with a
// higher limit.
var errTooLarge = errors.New("message exceeds the size limit")

// next returns the next complete message, or nil if more bytes must be read
// first. The message is valid until the next fill, and in.s describes it
// until the next call of next.
func (in *messageReader) next() ([]byte, error) {
	if in.messageHandedOut {
		in.messageHandedOut = false
		in.currentLimit = in.defaultLimit
		in.s.reset()
	}
	for in.r < in.w || in.skipping {
		done, err := in.s.scan(in.buf[in.r:in.w])
		if err != nil {
			return nil, err
		}
		if in.skipping {
			in.discardScannedBytes()
			if !done {
				return nil, nil
			}
			in.skipping, in.skipped, in.currentLimit = false, 0, in.defaultLimit
			in.s.reset()
			continue
		}
		if (!done || uint64(in.s.pos) > in.currentLimit) && in.s.minMessageSize() > in.currentLimit {
			return nil, errTooLarge
		}
		if !done {
			return nil, nil
		}
		end := in.r + in.s.pos
		msg := in.buf[in.r:end:end]
		in.r = end
		in.messageHandedOut = true
		if len(msg) > busyBufferSize {
			in.smallReadCount = 0
		}
		return msg, nil
	}
	return nil, nil
}

// skipCurrentMessage discards the present message, which is not complete, and releases the memory that it occupies. The
// method next discards the rest of the message as it arrives.
func (in *messageReader) skipCurrentMessage() {
	in.skipping = true
	in.discardScannedBytes()
	in.replaceBuffer()
}

func (in *messageReader) discardScannedBytes() {
	n := in.s.dropScanned()
	in.r += n
	in.skipped += n
}

// receivedBytes returns how many bytes of the present message have arrived.
func (in *messageReader) receivedBytes() int { return in.skipped + in.w - in.r }

// hasPartialMessage reports whether a message has begun to arrive. It must only be called after
// next returned nil.
func (in *messageReader) hasPartialMessage() bool { return in.r < in.w || in.skipping }

// fill reads once from r. It must only be called after next returned nil. The error is a
// budget.ErrFull if there is no memory for the present message.
func (in *messageReader) fill(r io.Reader) error {
	if err := in.makeRoom(); err != nil {
		return err
	}
	n, err := r.Read(in.buf[in.w:])
	in.w += n
	in.lastReadFilledBuffer = in.w == len(in.buf) && in.w < busyBufferSize
	if n > 0 {
		return nil
	}
	return err
}

// makeRoom prepares buf for the next read, by compacting, growing or shrinking it as needed.
func (in *messageReader) makeRoom() error {
	size := len(in.buf)
	if in.r == in.w {
		in.r, in.w = 0, 0
		if size > busyBufferSize {
			if in.smallReadCount++; size > largeBufferSize || in.smallReadCount > smallReadsUntilShrink {
				in.smallReadCount = 0
				size = 0
			}
		}
	}
	if size == 0 {
		return in.resize(minBufferSize)
	}
	if end := uint64(in.s.pos) + in.s.rawBytesLeft; in.mayPreallocate && end > uint64(max(2*size, busyBufferSize)) && end <= largeBufferSize {
		err := in.resize(min(int(end)+minBufferSize, largeBufferSize))
		in.bufPreallocated = err == nil
		return err
	}
	// Any free space is enough if the unread bytes are at the front already, because moving them would gain nothing.
	free := size - in.w
	hasRoom := free >= size/4 || free > 0 && in.r == 0
	if hasRoom && !in.lastReadFilledBuffer {
		return nil
	}
	if in.lastReadFilledBuffer || in.w-in.r > size/2 {
		// Double the buffer, but not far beyond the message's end: most of a large message is often one string, whose
		// size is known.
		end := in.s.pos + int(min(in.s.rawBytesLeft, uint64(size))) + minBufferSize
		if size *= 2; size > busyBufferSize && end > size*5/8 {
			size = min(size, end)
		}
	}
	return in.resize(size)
}

// resize moves the bytes that have not been consumed to the beginning of a buffer of the given size.
func (in *messageReader) resize(size int) error {
	to, released := in.buf, 0
	if size != len(to) {
		if size > max(minBufferSize, len(to)) {
			if err := in.memory.Acquire(in.ctx, bytesCountedInBudget(size)); err != nil {
				return err
			}
		} else {
			released -= bytesCountedInBudget(size)
		}
		// Release the old buffer's budget only afterwards, because both buffers exist until the bytes have been copied.
		released += bytesCountedInBudget(len(to))
		to = make([]byte, size)
	}
	in.lastReadFilledBuffer, in.bufPreallocated = false, false
	in.r, in.w = 0, copy(to, in.buf[in.r:in.w])
	in.buf = to
	if released != 0 {
		in.memory.Add(-released)
	}
	return nil
}

// bytesCountedInBudget returns how many bytes a buffer of size bytes counts against the memory budget. The first
// minBufferSize bytes are free.
func bytesCountedInBudget(size int) int { return max(0, size-minBufferSize) }

// copyOrTakeBuffer returns the bytes of part, a slice of the last message, in memory that later reads do not overwrite.
// A small part is copied. For a large one, the caller keeps the present buffer, and the reader allocates a new one.
func (in *messageReader) copyOrTakeBuffer(part []byte) []byte {
	if len(part) <= largeBufferSize && (!in.bufPreallocated || len(part) <= len(in.buf)/2) {
		return bytes.Clone(part)
	}
	in.replaceBuffer()
	return part
}

// replaceBuffer moves the unread bytes to a new buffer, so that later reads do not overwrite the message that was
// returned last.
func (in *messageReader) replaceBuffer() {
	rest := in.buf[in.r:in.w]
	size := max(minBufferSize, len(rest))
	in.memory.Add(bytesCountedInBudget(size) - bytesCountedInBudget(len(in.buf)))
	in.buf, in.bufPreallocated = make([]byte, size), false
	in.r, in.w = 0, copy(in.buf, rest)
}
