package learner

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner/config"
)

// exitError turns err, with which the node ends, into a *daemon.ExitError, and logs it with all details unless it
// already is one. It returns nil if err is nil. Being stopped during startup is an error, too.
func (n *Node) exitError(ctx context.Context, err error) error {
	var exit *daemon.ExitError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &exit):
		return exit
	case ctx.Err() != nil:
		return &daemon.ExitError{Code: 1, Message: "stopped during start-up", Err: context.Cause(ctx)}
	case errors.Is(err, config.ErrEndOfData), errors.Is(err, config.ErrInvalidUTF8):
		return daemon.Fatal(n.log, "error in main thread: "+config.Diagnostic(err), err)
	default:
		return daemon.Fatal(n.log, "exception in main thread: "+config.Diagnostic(err), err)
	}
}

// configError logs message about an invalid configuration at level ERROR, and returns the *daemon.ExitError for it.
func (n *Node) configError(message string, err error) error {
	n.log.ErrorContext(activity.Lines, message)
	return &daemon.ExitError{Code: 1, Message: message, Err: err}
}
