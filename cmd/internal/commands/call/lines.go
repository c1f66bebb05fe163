package call

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"golang.org/x/sync/semaphore"
)

// line is a line of the input with its call.
type line struct {
	number  int
	params  []byte
	invalid error // why the line could not be encoded as params
	large   bool  // whether it is an update that a server may refuse for its size

	receive func() ([]byte, error) // waits for the result of its latest attempt
}

// lines converts an input to calls. When its context ends, it reads no more, but still delivers the
// complete lines that it has taken from the input.
type lines struct {
	ready chan *line // closed after the last line; only then may the other fields be read
	count int        // lines read, including blank ones
	err   error      // the error that ended the reading

	ahead *semaphore.Weighted // holds the weights of the lines that are delivered but not yet released
}

// Long lines are only read a little ahead, so that they stay in the processor's cache. A line counts with its size,
// but leastAhead lines always fit, which keeps the servers behind a proxy busy.
const (
	bytesAhead = 1 << 20
	leastAhead = 32
)

func (l *line) weight() int64 { return int64(min(len(l.params), bytesAhead/leastAhead)) }

// release makes room for further lines.
func (l *lines) release(done *line) { l.ahead.Release(done.weight()) }

func newLines(ctx context.Context, in io.Reader, r request) *lines {
	l := &lines{ready: make(chan *line, window), ahead: semaphore.NewWeighted(bytesAhead)}
	go func() {
		defer close(l.ready)
		var text []byte
		buffer := make([]byte, 16<<10)
		for ctx.Err() == nil {
			chunk, err := read(ctx, in, buffer)
			for part := range bytes.Lines(chunk) {
				text = append(text, part...)
				if bytes.HasSuffix(part, []byte("\n")) {
					l.add(r, text)
					text = text[:0]
				}
			}
			if errors.Is(err, io.EOF) && len(text) > 0 {
				l.add(r, text)
			} else if err != nil && !errors.Is(err, io.EOF) {
				l.err = fmt.Errorf("read standard input: %w", err)
			}
			if err != nil {
				return
			}
		}
	}()
	return l
}

func (l *lines) add(r request, text []byte) {
	if l.count++; l.count == 1 {
		text = bytes.TrimPrefix(text, []byte("\ufeff"))
	}
	if text = bytes.TrimRight(text, " \t\r\n"); len(text) > 0 {
		params, err := r.lineParams(text)
		if err != nil {
			err = errors.New(err.Error()) // the original error may refer to the buffer, which the next line overwrites
		}
		next := &line{number: l.count, params: params, invalid: err}
		_ = l.ahead.Acquire(context.Background(), next.weight()) // cannot fail with this context
		l.ready <- next
	}
}

// read reads into b and returns the bytes, or nothing if ctx ends first. A read of standard input cannot be
// interrupted, so in that case it keeps using b until the process ends.
func read(ctx context.Context, in io.Reader, b []byte) ([]byte, error) {
	type result struct {
		chunk []byte
		err   error
	}
	done := make(chan result, 1)
	go func() {
		n, err := in.Read(b)
		done <- result{b[:n], err}
	}()
	select {
	case r := <-done:
		return r.chunk, r.err
	case <-ctx.Done():
	}
	select {
	case r := <-done:
		return r.chunk, r.err
	case <-time.After(lastRead):
		return nil, nil
	}
}

// lastRead is how long to wait for a pending read after the context has ended.
const lastRead = 100 * time.Millisecond
