package call

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
)

// line is a line of the input with its call.
type line struct {
	number  int
	params  []byte
	invalid error // why it has no params

	conn       *rpc.Client
	call       *rpc.Pending
	unsent     error // why there is no call
	turnedAway bool  // the server has refused conn, because it has too many
}

// lines converts an input to calls. When its context ends, it reads no more, but still delivers the
// complete lines that it has taken from the input.
type lines struct {
	ready chan *line // closed after the last one; then the other fields can be read
	count int        // of lines, also blank ones
	err   error      // of reading
}

func newLines(ctx context.Context, in io.Reader, r request) *lines {
	l := &lines{ready: make(chan *line, window)}
	go func() {
		defer close(l.ready)
		var text []byte
		for ctx.Err() == nil {
			chunk, err := read(ctx, in)
			for part := range bytes.Lines(chunk) {
				if text = append(text, part...); bytes.HasSuffix(part, []byte("\n")) {
					l.add(r, text)
					text = nil // an error refers to it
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
		l.ready <- &line{number: l.count, params: params, invalid: err}
	}
}

// read returns the next bytes, or none if the context ends first. A read of standard input cannot be
// interrupted, so it then continues until the process ends.
func read(ctx context.Context, in io.Reader) ([]byte, error) {
	type result struct {
		chunk []byte
		err   error
	}
	done := make(chan result, 1)
	go func() {
		b := make([]byte, 16<<10)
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

// lastRead is how long a read may take that has begun before the context has ended.
const lastRead = 100 * time.Millisecond
