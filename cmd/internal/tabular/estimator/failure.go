package estimator

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/access"
	"github.com/jubatus/jubatus-go/internal/budget"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// Failure is what the error of a call means for a caller that must not lose its data.
type Failure int

// The kinds of failures.
const (
	Refused     Failure = iota // because of some of the data; those before them may have been learned
	Unavailable                // the call had no effect, and may succeed later
	Uncertain                  // the call may have been executed, and may succeed later
	Fatal                      // no call will succeed
)

// ErrUntrained is the error for asking a model that has no answers.
var ErrUntrained = errors.New("the model has not learned anything yet")

var errNoServers = errors.New("a proxy without servers")

// These are parts of servers' errors, for which the protocol has no codes. A server may pass on another one's error.
var (
	fatalTexts = []string{
		access.Prefix, "rpc_method_not_found", "which has no method", "there is no model ", "several models have the name",
		"the clusters of dbscan have no centers",
	}
	uncertainTexts = []string{rpc.ErrTimeout.Error(), rpc.ErrClosed.Error(), "system error: "}
	passingTexts   = []string{
		service.Leaving, service.NotReady, service.Restoring, service.NotLearning,
		rpc.ErrConnect.Error(), rpc.ErrConnections.Error(), rpc.ErrTooManySessions.Error(),
		"no server found: ", "failed to fetch list of CHT entry: ", "connect error in proxy",
		"(--max_model)", "there is no room for another row", "the table is full",
		"there are no clusters", "clustering is not performed yet",
	}
	quotations = regexp.MustCompile(`"(\\.|[^"\\])*"`) // of the caller's data
)

// FailureOf classifies the error of a call.
func FailureOf(err error) Failure {
	_, unanswered := errors.AsType[*rpc.CallError](err)
	text := err.Error()
	if remote, ok := errors.AsType[*rpc.RemoteError](err); ok {
		text = remote.Error()
	}
	plain := quotations.ReplaceAllString(outcome.Unquoted(text), "")
	has := func(part string) bool { return strings.Contains(plain, part) }
	switch {
	case rpc.NotSent(err), errors.Is(err, rpc.ErrConnect), errors.Is(err, errNoServers), errors.Is(err, ErrUntrained):
		return Unavailable
	case errors.Is(err, rpc.ErrMethodNotFound), slices.ContainsFunc(fatalTexts, has):
		return Fatal
	case unanswered, errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled),
		outcome.Unknown(text), slices.ContainsFunc(uncertainTexts, has):
		return Uncertain
	case slices.ContainsFunc(passingTexts, has), has(budget.ErrFull.Error()) && !has("less at a time"):
		return Unavailable
	}
	return Refused
}
