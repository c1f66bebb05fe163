package estimator

import (
	"fmt"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// tally counts the rows that were sent to a model. It is safe for concurrent use.
type tally struct {
	learned   atomic.Int64 // rows whose calls were acknowledged
	uncertain atomic.Int64 // rows whose calls have failed, but may have had an effect
}

// add counts the rows of a call that has ended with an error or nil.
func (t *tally) add(rows int, err error) {
	if err == nil {
		t.learned.Add(int64(rows))
		return
	}

	// A call that is refused keeps only the rows before the bad one.
	switch effect := outcome.Of(err).Effect; {
	case effect == outcome.UnknownEffect:
		t.uncertain.Add(int64(rows))
	case effect == outcome.PartialEffect && rows > 1:
		t.uncertain.Add(int64(rows - 1))
	}
}

// WithTally adds to an error how many rows a server has learned before it, if there can be any. The error may be nil.
func (m *Model) WithTally(err error) error {
	learned := int(m.sent.learned.Load())
	uncertain := int(m.sent.uncertain.Load())
	if err == nil || !m.Remote || learned+uncertain == 0 {
		return err
	}
	return fmt.Errorf("%w\nrows learned: %s; uncertain: %s", err, display.Count(learned), display.Count(uncertain))
}
