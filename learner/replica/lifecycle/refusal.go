package lifecycle

import "github.com/jubatus/jubatus-go/rpc/outcome"

// Refusal is the error of a call that was not executed, and that another server can execute.
type Refusal string

func (e Refusal) Error() string { return string(e) }

var (
	// ErrLeaving refuses a call because the server is leaving its cluster.
	ErrLeaving = Refusal(outcome.LeavingText)
	// ErrMisrouted refuses a call that is meant for another model.
	ErrMisrouted = Refusal(outcome.Misrouted.Error())
)
