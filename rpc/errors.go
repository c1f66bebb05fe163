package rpc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"

	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Kinds of errors of calls. Scripts search logs for these texts.
var (
	ErrConnect         error = outcome.Connect
	ErrTimeout         error = outcome.Timeout
	ErrClosed          error = outcome.Closed
	ErrMethodNotFound  error = outcome.NoMethod
	ErrArgument        error = outcome.BadArgument
	ErrTooManySessions error = outcome.TooManySessions
)

// ErrServerClosed is returned by Serve after Shutdown or Close.
var ErrServerClosed = errors.New("server closed")

var errPanic error = outcome.Internal

// Most errors are sent as strings, but an unknown method and wrong arguments are sent as these integers.
const (
	codeMethodNotFound = 1
	codeArgument       = 2
)

// badCast is the text in the result field of a reply whose error is codeArgument, as in the original C++ Jubatus.
const badCast = "std::bad_cast"

// appendError appends to out the last two fields of the reply to a call that has failed with err: the error and the
// result.
func appendError(out []byte, err error) []byte {
	var remote *RemoteError
	switch {
	case errors.As(err, &remote):
		// Send another server's error as text, even if it is an argument error: it does not mean that the arguments of
		// this server's own client are wrong.
	case mpack.IsCast(err), errors.Is(err, ErrArgument):
		out = mpack.AppendUint(out, codeArgument)
		return mpack.AppendRaw(out, badCast)
	}
	out = mpack.AppendRaw(out, err.Error())
	return mpack.AppendNil(out)
}

// RemoteError is an error that the server returned.
type RemoteError struct {
	Object []byte // the error, one MessagePack object
	Result []byte // the result that came with it, one MessagePack object
}

// Error returns the text of a string error, "no method error" or "argument
// error" for the codes 1 and 2, "unknown remote error (n)" for other integers,
// and a textual form of anything else.
func (e *RemoteError) Error() string {
	switch n, ok := e.Code(); {
	case !ok:
		return formatMsgpackObject(e.Object)
	case n == codeMethodNotFound:
		return ErrMethodNotFound.Error()
	case n == codeArgument:
		return ErrArgument.Error()
	default:
		return fmt.Sprintf("unknown remote error (%d)", n)
	}
}

// Code returns the error's number, or false if it is not a number.
func (e *RemoteError) Code() (n int64, ok bool) {
	r := mpack.NewReader(e.Object)
	n, err := r.Int64()
	return n, err == nil
}

// Is lets errors.Is match ErrMethodNotFound and ErrArgument if the server has returned the corresponding error code.
func (e *RemoteError) Is(target error) bool {
	n, ok := e.Code()
	return ok && (n == codeMethodNotFound && target == ErrMethodNotFound ||
		n == codeArgument && target == ErrArgument)
}

// formatMsgpackObject returns the content of object if it is a MessagePack string, and otherwise a textual form of it.
func formatMsgpackObject(object []byte) string {
	r := mpack.NewReader(object)
	if s, err := r.Raw(); err == nil {
		return string(s)
	}
	return string(mpack.AppendText(nil, object))
}

// SystemError is an error of the operating system on an open connection.
type SystemError struct{ Errno syscall.Errno }

// Error returns the text for logs.
func (e *SystemError) Error() string {
	return outcome.System.With(e.Text(), int(e.Errno)).Error()
}

// Text returns the system's message, such as "Connection reset by peer".
func (e *SystemError) Text() string { return errno.Text(e.Errno) }

// Unwrap returns the operating system's error number, so that errors.Is can match it.
func (e *SystemError) Unwrap() error { return e.Errno }

// CallError is the error of a call that got no response. Its message is that of the field Kind.
type CallError struct {
	Kind  error // ErrConnect, ErrTimeout, ErrClosed, ErrTooManySessions, a *SystemError or the context's error
	Cause error // the underlying error, or nil
	Addr  string

	notSent bool
}

func (e *CallError) Error() string { return e.Kind.Error() }

// Unwrap returns e.Kind, e.Cause if there is one, and an error of package outcome that says how far the call got: its
// TLS handshake failed, its request was not sent, or it was not answered.
func (e *CallError) Unwrap() []error {
	if e.Cause == nil {
		return []error{e.Kind, e.deliveryOutcome()}
	}
	return []error{e.Kind, e.Cause, e.deliveryOutcome()}
}

func (e *CallError) deliveryOutcome() *outcome.Kind {
	connecting := errors.Is(e.Kind, ErrConnect)
	switch {
	case connecting && cert.IsTLSError(e.Cause):
		return outcome.Untrusted
	case connecting, e.notSent:
		return outcome.Unsent
	}
	return outcome.Unanswered
}

// NotSent reports whether err is the error of a call whose request the server
// has certainly not received completely, so that the call can be sent to another
// server without being executed twice. It is false for calls that timed out.
func NotSent(err error) bool {
	var e *CallError
	return errors.As(err, &e) && e.notSent
}

// errorKindForConnection returns the CallError.Kind for err, the error that ended a connection.
func errorKindForConnection(err error) (kind error) {
	var errno syscall.Errno
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, net.ErrClosed), errors.Is(err, io.ErrClosedPipe):
		return ErrClosed
	case errors.As(err, &errno):
		return &SystemError{errno}
	case errors.Is(err, os.ErrDeadlineExceeded):
		return ErrTimeout
	default:
		return ErrClosed
	}
}

// errorKindForContext returns the CallError.Kind for a call whose context ctx has ended.
func errorKindForContext(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return ErrTimeout
	}
	return ctx.Err()
}
