package call

import (
	"errors"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// outcome is what an error says about its call. Its text is the error's code in the output.
type outcome string

const (
	failed      outcome = "failed"      // repeating the call would not help
	unavailable outcome = "unavailable" // it was not executed, and may succeed later
	unknown     outcome = "no_response" // it may have been executed
)

// refusals begin the errors of servers and proxies for calls that they cannot execute at present.
var refusals = []string{
	service.Leaving, service.NotReady, service.Restoring, rpc.ErrConnections.Error(), rpc.ErrTooManySessions.Error(),
	"no server found: ", "failed to fetch list of CHT entry: ", "connect error in proxy",
}

// losses begin the errors of proxies for calls that a server has not answered.
var losses = []string{rpc.ErrTimeout.Error(), rpc.ErrClosed.Error(), "Connection reset by peer", "Broken pipe"}

func outcomeOf(err error) outcome {
	var call *rpc.CallError
	text := strings.TrimSuffix(strings.TrimPrefix(err.Error(), `rpc_server error: "`), `"`)
	begins := func(prefix string) bool { return strings.HasPrefix(text, prefix) }
	switch {
	case errors.As(err, &call) && !rpc.NotSent(err):
		return unknown
	case errors.Is(err, rpc.ErrConnect) && call != nil && call.Cause != nil && strings.Contains(call.Cause.Error(), "tls: "):
		return failed
	case call != nil, slices.ContainsFunc(refusals, begins), strings.HasSuffix(text, service.NotExecuted):
		return unavailable
	case slices.ContainsFunc(losses, begins):
		return unknown
	}
	return failed
}
