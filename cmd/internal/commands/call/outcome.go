package call

import (
	"errors"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// verdict is what an error says about its call. Its text is the error's code in the output.
type verdict string

const (
	failed      verdict = "failed"      // repeating the call would not help
	unavailable verdict = "unavailable" // it was not executed, and may succeed later
	unknown     verdict = "no_response" // it may have been executed
)

// refusals begin the errors of servers and proxies for calls that they cannot execute at present.
var refusals = []string{
	service.Leaving, service.NotReady, service.Restoring, rpc.ErrConnections.Error(), rpc.ErrTooManySessions.Error(),
	"no server found: ", "failed to fetch list of CHT entry: ", "connect error in proxy",
}

func outcomeOf(err error) verdict {
	var call *rpc.CallError
	text := outcome.Unquoted(err.Error())
	begins := func(prefix string) bool { return strings.HasPrefix(text, prefix) }
	switch {
	case errors.As(err, &call) && !rpc.NotSent(err), call == nil && outcome.Unknown(text):
		return unknown
	case errors.Is(err, rpc.ErrConnect) && call != nil && call.Cause != nil && strings.Contains(call.Cause.Error(), "tls: "):
		return failed
	case call != nil, slices.ContainsFunc(refusals, begins), strings.HasSuffix(text, service.NotExecuted):
		return unavailable
	}
	return failed
}
