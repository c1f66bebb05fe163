// Package daemon has what servers, proxies and agents share when they start and when they fail.
package daemon

import (
	"errors"
	"log/slog"
	"runtime"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// LevelFatal is the level of errors that end a process.
const LevelFatal = slog.LevelError + 4

// ErrPause is the cause with which the context of a server is canceled if it is expected back
// with its state directory. It then stays in its cluster's roster instead of leaving.
var ErrPause = errors.New("the server is expected back")

// ExitError is the error of a process that did not stop gracefully. It has been
// logged or printed.
type ExitError struct {
	Code    int // the exit code of the process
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
