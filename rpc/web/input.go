package web

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
)

// input is the body of a request, whose reading other goroutines can interrupt.
//
// After a failed read, net/http cancels the context of all later requests on the connection, but
// keeps the connection open. That includes the read with which it watches the connection after the
// end of a body. So input never interrupts a body that has ended, and closes the connection unless
// the body was read to its end without a failure.
type input struct {
	from io.Reader
	w    http.ResponseWriter
	ctrl *http.ResponseController

	mu     sync.Mutex // guards the following fields
	ended  bool       // nothing more is read
	failed bool       // a read has failed or was interrupted
}

func newInput(w http.ResponseWriter, r *http.Request) *input {
	// The body of a GET is not read: net/http discards it.
	return &input{from: r.Body, w: w, ctrl: http.NewResponseController(w), ended: isQuery(r)}
}

// Read implements io.Reader.
func (in *input) Read(b []byte) (int, error) {
	n, err := in.from.Read(b)
	if err != nil {
		in.mu.Lock()
		defer in.mu.Unlock()
		if errors.Is(err, io.EOF) {
			in.ended = true
		} else {
			in.failed = true
		}
	}
	return n, err
}

// interrupt makes reading fail until another deadline is set. Any goroutine may call it.
func (in *input) interrupt() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !in.ended {
		in.failed = true
		in.ctrl.SetReadDeadline(time.Unix(1, 0)) //nolint:errcheck // it works for all connections of the server
	}
}

// state reports whether the body has ended, and whether a read has failed or was interrupted.
func (in *input) state() (ended, failed bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.ended, in.failed
}

// closeIfFailed closes the connection after the response if it can no longer be used. Called
// before the response begins, it also announces that to the client.
func (in *input) closeIfFailed() {
	if _, failed := in.state(); failed {
		// Exceeding a MaxBytesReader is the only way to have net/http complete the response and
		// then close the connection, once the header has been sent.
		http.MaxBytesReader(in.w, io.NopCloser(strings.NewReader("x")), 0).Read(make([]byte, 1)) //nolint:errcheck // it always fails
	}
}

// finish is called before the handler returns. It abandons what has not been read.
func (in *input) finish() {
	in.interrupt()
	in.mu.Lock()
	in.ended = true
	in.mu.Unlock()
	in.closeIfFailed()
}

// discard reads the rest of a request that was refused and has been answered: many clients
// only read the response when they have sent everything.
func (in *input) discard(closing context.Context) {
	if in.ctrl.Flush() != nil {
		return
	}
	defer context.AfterFunc(closing, in.interrupt)()
	buf := make([]byte, 32<<10)
	start := time.Now()
	for skipped := 0; skipped < rpc.DefaultMaxFrame; {
		if in.ctrl.SetReadDeadline(start.Add(rpc.Allowance(skipped))) != nil || closing.Err() != nil {
			return
		}
		n, err := in.Read(buf)
		if err != nil {
			return
		}
		skipped += n
	}
}
