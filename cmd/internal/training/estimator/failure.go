package estimator

import "github.com/jubatus/jubatus-go/rpc/outcome"

// Failure is what the error of a call means for a caller that must not lose its data.
type Failure int

// The kinds of failures.
const (
	Refused     Failure = iota // some of the data were refused; the data before them may have been learned
	Unavailable                // the call had no effect, and may succeed later
	Uncertain                  // the call may have been executed, and may succeed later
	Fatal                      // no call will succeed
)

// ErrUntrained is the error for asking a model that has no answers.
var ErrUntrained error = outcome.Untrained

// FailureOf classifies the error of a call.
func FailureOf(err error) Failure {
	switch kind := outcome.Of(err); {
	case kind.Effect == outcome.UnknownEffect:
		return Uncertain
	case kind.Retry == outcome.Never:
		return Fatal
	case kind.Retry == outcome.WithOtherData:
		return Refused
	}
	return Unavailable
}
