package positioned

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// Recording records the examples of a call and its positions as parts of one call, so that a replay, a checkpoint or a MIX
// has both or neither. It implements engine.Recorder. The zero value records nothing.
type Recording struct {
	To   engine.Recorder
	Call uint64 // a number that no other call has

	begun bool
}

// Changed implements engine.Recorder.
func (r *Recording) Changed(c engine.Change) {
	if r.To == nil || c.Method == "" && c.Call != 0 { // drop the engine's end marker, because only End ends the call
		return
	}
	if c.Method != "" {
		c.Call = r.Call
		r.begun = true
	}
	r.To.Changed(c)
}

// Between implements engine.Recorder.
func (*Recording) Between() {}

// Advance merges reached into the positions of e, and reports whether any have changed (exclusive lock).
func (r *Recording) Advance(e *Engine, reached positions.Map) bool {
	news := e.Positions.News(reached)
	if len(news) == 0 {
		return false
	}
	e.Positions.Merge(news)
	r.Changed(engine.Change{Method: positions.Set.Name, N: 1, Args: news.Append(nil)})
	return true
}

// End ends the call. The model is not locked.
func (r *Recording) End() {
	if r.begun {
		r.To.Changed(engine.Change{Call: r.Call})
	}
}
