package learner

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner/config"
)

// exitError returns nil or the *daemon.ExitError for a node that ends with err, and
// logs the error with all details unless it has been logged. Being stopped
// during startup is an error, too.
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

// configError is like fatal for an invalid configuration, which is logged at
// level ERROR.
func (n *Node) configError(message string, err error) error {
	n.log.ErrorContext(activity.Lines, message)
	return &daemon.ExitError{Code: 1, Message: message, Err: err}
}
