package call

import "github.com/jubatus/jubatus-go/rpc/outcome"

// errorCode is what the output says about the outcome of a call that has failed.
type errorCode string

const (
	failed      errorCode = "failed"      // a retry would not help
	unavailable errorCode = "unavailable" // it was not executed, and may succeed later
	unknown     errorCode = "no_response" // it may have been executed
)

func codeOf(err error) errorCode {
	switch kind := outcome.Of(err); {
	case kind.Effect == outcome.UnknownEffect:
		return unknown
	case kind.Transient():
		return unavailable
	}
	return failed
}
