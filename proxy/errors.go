package proxy

import (
	"errors"
	"fmt"
	"strconv"
	"syscall"

	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Errors for clients. Scripts look for these texts.
var (
	errConnect         error = outcome.ProxyConnect
	errStopping              = errors.New(service.NotReady + ": the proxy is stopping")
	errNoSecondMachine       = outcome.ReadOnly.With(outcome.NoSecondMachine)
	errNoSecondCopy          = fmt.Errorf("%w: only one machine has it", outcome.Unconfirmed)
	errOwnerUnaware          = fmt.Errorf("%w: an owner that has missed it does not know yet", outcome.Unconfirmed)
	errMethodNotFound  error = outcome.ProxyNoMethod
)

func errNoServer(name []byte) error {
	return outcome.NoServer.With(string(name))
}

func errNoRing(key []byte) error {
	return outcome.NoRing.With(string(key))
}

// failureToReport returns the one of several failures that the client receives: the
// first refused connection or timeout, or else the first one.
func failureToReport(failures []error) error {
	for _, err := range failures {
		if errors.Is(err, rpc.ErrConnect) || errors.Is(err, rpc.ErrTimeout) {
			return err
		}
	}
	return failures[0]
}

// convertErrorForClient converts the error of a call to a server into the error that the client receives.
func convertErrorForClient(err error) error {
	var remote *rpc.RemoteError
	var system *rpc.SystemError
	switch {
	case errors.As(err, &remote):
		return convertServerError(remote)
	case errors.Is(err, rpc.ErrConnect):
		return errConnect
	case errors.Is(err, rpc.ErrTimeout):
		return rpc.ErrTimeout
	case errors.As(err, &system):
		return errors.New(system.Text())
	case errors.Is(err, rpc.ErrClosed):
		return rpc.ErrClosed
	case errors.Is(err, rpc.ErrTooManySessions):
		return rpc.ErrTooManySessions
	default:
		return err
	}
}

// mayHaveExecuted reports whether an attempt that ended with err, which may be nil, may have changed the model.
func mayHaveExecuted(err error) bool {
	if isRemoteError(err) {
		return outcome.Of(err).Effect == outcome.UnknownEffect
	}
	return !rpc.NotSent(err) && !errors.Is(err, rpc.ErrConnect)
}

// markMaybeExecuted returns err with a text that tells the client that its call may have been executed.
func markMaybeExecuted(err error) error {
	if outcome.OfText(err.Error()).Effect == outcome.UnknownEffect { // the error already says so
		return err
	}
	return errors.New(err.Error() + outcome.Partial)
}

// convertServerError converts an error that a server has returned into the error that the client receives.
func convertServerError(remote *rpc.RemoteError) error {
	const prefix = outcome.ProxyPrefix
	r := mpack.NewReader(remote.Object)
	if s, err := r.Raw(); err == nil {
		return errors.New(prefix + `"` + string(s) + `"`)
	}
	n, ok := remote.Code()
	switch {
	case !ok:
		return errors.New(prefix + string(mpack.AppendText(nil, remote.Object)))
	case errors.Is(remote, rpc.ErrMethodNotFound):
		return errMethodNotFound
	case errors.Is(remote, rpc.ErrArgument):
		// The proxy does not validate all params, so report a server's rejection of them as if the proxy had found the
		// error itself.
		return rpc.ErrArgument
	case n < 0 && n >= -4095:
		return errors.New(errno.Text(syscall.Errno(-n)))
	default:
		return errors.New(prefix + strconv.FormatInt(n, 10))
	}
}

// isNotExecutedError reports whether a server has refused a call without any effect, because it is
// not ready, leaves its cluster or cannot record updates.
func isNotExecutedError(err error) bool {
	return isRemoteError(err) && outcome.Of(err).Retry == outcome.Elsewhere
}

// isOutdatedManifestError reports whether a server has refused a call because it was routed by an older manifest than
// the server's.
func isOutdatedManifestError(err error) bool { return outcome.Has(err, outcome.Outdated) }

// isMisroutedError reports whether a call has reached a server of another model, which may also have another type.
func isMisroutedError(err error) bool { return outcome.Has(err, outcome.Misrouted, outcome.NoMethod) }

// isModelBeingReplacedError reports whether a server has refused a call because a load or a rollback is replacing its
// model.
func isModelBeingReplacedError(err error) bool { return outcome.Has(err, outcome.Replacing) }

// isJournalError reports whether a call has failed because its server cannot journal updates.
func isJournalError(err error) bool { return outcome.Has(err, outcome.NotLearning) }

// wasAnswered reports whether a call that ended with err, which may be nil, was executed and answered by its server.
func wasAnswered(err error) bool { return err == nil || isRemoteError(err) && !isNotExecutedError(err) }

// isRemoteError reports whether a server returned an error.
func isRemoteError(err error) bool {
	var remote *rpc.RemoteError
	return errors.As(err, &remote)
}

// isConnectionError reports whether there was no connection to a server, or it
// was lost before the response.
func isConnectionError(err error) bool {
	var system *rpc.SystemError
	return errors.Is(err, rpc.ErrConnect) || errors.Is(err, rpc.ErrClosed) || errors.As(err, &system)
}
