package call

import "github.com/jubatus/jubatus-go/internal/wire/outcome"

// verdict is what an error says about its call. Its text is the error's code in the output.
type verdict string

const (
	failed      verdict = "failed"      // repeating the call would not help
	unavailable verdict = "unavailable" // it was not executed, and may succeed later
	unknown     verdict = "no_response" // it may have been executed
)

func outcomeOf(err error) verdict {
	switch kind := outcome.Of(err); {
	case kind.Effect == outcome.UnknownEffect:
		return unknown
	case kind.Transient():
		return unavailable
	}
	return failed
}
