package pattern

import (
	"time"

	"github.com/dlclark/regexp2/v2"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// Searches cannot be interrupted. Most end soon. The others are retried with the full limit as part
// of a long call, which does not delay short ones.
const (
	shortLimit = 5 * time.Millisecond
	precision  = 2 * time.Millisecond // the precision of the time limits
)

func init() {
	regexp2.SetTimeoutCheckPeriod(precision) // the default is 0.1 s
}

// backtracker is an expression for the engine that backtracks.
type backtracker struct{ short, long *regexp2.Regexp }

func newBacktracker(expr string, limit time.Duration) (*backtracker, error) {
	// The default limit of the stack would refuse long texts, such as 100 kB for (?:a|bc)+. The time limit bounds the stack, too.
	short, err := regexp2.Compile(expr, regexp2.OptionMaxBacktrackingStackSize(-1))
	if err != nil {
		return nil, err
	}
	long := *short
	short.MatchTimeout, long.MatchTimeout = min(limit, shortLimit), limit
	return &backtracker{short, &long}, nil
}

// find returns the first match that starts at a place or later, or nil if there is none.
func (b *backtracker) find(text []rune, from int, call *engine.Call) (*regexp2.Match, error) {
	m, err := b.short.FindRunesMatchStartingAt(text, from)
	if err == nil || b.long.MatchTimeout <= shortLimit {
		return m, err
	}
	if err := call.Long(); err != nil {
		return nil, err
	}
	return b.long.FindRunesMatchStartingAt(text, from)
}
