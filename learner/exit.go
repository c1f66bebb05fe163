package learner

import (
	"context"
	"errors"
	"log/slog"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// exitError converts err, the error with which the server ends, to a *daemon.ExitError. It returns nil if err is nil. It
// logs err with all details, unless err already is a *daemon.ExitError or the server was stopped during startup. Such a
// stop counts as an error, too.
func (s *Server) exitError(ctx context.Context, err error) error {
	var exit *daemon.ExitError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &exit):
		return exit
	case ctx.Err() != nil:
		return &daemon.ExitError{Code: 1, Message: "stopped during start-up", Err: context.Cause(ctx)}
	case errors.Is(err, config.ErrEndOfData), errors.Is(err, config.ErrInvalidUTF8):
		return daemon.Fatal(s.log, "error in main thread: "+config.Diagnostic(err), err)
	default:
		return daemon.Fatal(s.log, "exception in main thread: "+config.Diagnostic(err), err)
	}
}

// configError logs message about an invalid configuration at level ERROR, and returns the *daemon.ExitError for it.
func configError(log *slog.Logger, message string, err error) error {
	log.ErrorContext(activity.Lines, message)
	return &daemon.ExitError{Code: 1, Message: message, Err: err}
}
