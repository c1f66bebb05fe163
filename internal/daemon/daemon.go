// Package daemon has what servers, proxies and agents share when they start and when they fail.
package daemon

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"syscall"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/errno"
)

// LevelFatal is the level of errors that end a process.
const LevelFatal = slog.LevelError + 4

// ErrPause is the cause with which the context of a server is canceled if it is expected back
// with its state directory. It then stays in its cluster's roster instead of leaving.
var ErrPause = errors.New("the server is expected back")

// ExitError is the error of a process that did not stop gracefully. It has been
// logged or printed.
type ExitError struct {
	Code    int // of the process
	Message string
	Err     error // the cause; may be nil
}

func (e *ExitError) Error() string { return e.Message }

// Unwrap returns the cause.
func (e *ExitError) Unwrap() error { return e.Err }

// Fatal logs an error that ends the process. The message may have several lines, see
// activity.Lines. The exit code is 1.
func Fatal(log *slog.Logger, message string, err error) *ExitError {
	log.Log(activity.Lines, LevelFatal, message)
	return &ExitError{Code: 1, Message: message, Err: err}
}

// Threads returns how many calls a server or gateway of "jubatus serve" or "jubatus up" executes at a time: one for each
// processor that this process may use. There are at least two, so that a call that waits for the disk delays no other.
func Threads() int { return max(2, runtime.GOMAXPROCS(0)) }

// Addresses to listen on: all of IPv4, and all of both versions.
const AllIPv4, All = "0.0.0.0", "::"

// Listen opens a port. The text of its error is for the log, where scripts look
// for it.
func Listen(bind string, port int) (net.Listener, error) {
	network := "tcp" // with which a host name gets an IPv4 address if it has one
	if bind == "" || bind == AllIPv4 {
		network = "tcp4"
	} else if bind == All {
		bind = "" // which also works if the system has no IPv6
	}
	addr, err := net.ResolveTCPAddr(network, net.JoinHostPort(bind, fmt.Sprint(port)))
	if err != nil {
		return nil, &listenError{"failed to resolve host name", err}
	}
	l, err := net.ListenTCP(network, addr)
	if err != nil {
		reason := "bind failed: " + errno.Text(err)
		if errors.Is(err, syscall.EADDRINUSE) {
			reason += fmt.Sprintf(" (any process using port %d?)", port)
		}
		return nil, &listenError{reason, err}
	}
	return l, nil
}

type listenError struct {
	reason string
	err    error
}

func (e *listenError) Error() string { return "server failed to start: " + e.reason }
func (e *listenError) Unwrap() error { return e.err }
