// Package positioned adds to any engine how far its model has learned the partitions of topics. Journals, model files and MIX
// then carry these positions with the model. Its Engine also gives access to the model's column declarations.
package positioned

import (
	"maps"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica/declarations"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// Engine is an engine with positions. The method clear keeps them, so that no consumer brings back what was cleared.
type Engine struct {
	engine.Engine
	Positions positions.Map // guarded by the model's lock

	Declarations *declarations.State
}

// Wrap returns e with positions. If e already has them, it returns e itself.
func Wrap(e engine.Engine) *Engine {
	if wrapped, ok := e.(*Engine); ok {
		return wrapped
	}
	return &Engine{Engine: e, Positions: positions.Map{}, Declarations: declarations.Fixed()}
}

// Configured is like Wrap for an engine whose configuration is known, so that its declarations can change.
func Configured(e engine.Engine, text string, cfg *config.Value) *Engine {
	wrapped := Wrap(e)
	if wrapped.Declarations.Given().Text == "" {
		wrapped.Declarations = declarations.New(wrapped.Engine, text, cfg)
	}
	return wrapped
}

// Handlers adds the handler that replays positions.Set.
func (e *Engine) Handlers() map[string]engine.Handler {
	handlers := map[string]engine.Handler{positions.Set.Name: e.replay}
	maps.Copy(handlers, e.Engine.Handlers())
	return handlers
}

func (e *Engine) replay(c *engine.Call) error {
	var news positions.Map
	d := mpack.Decode(&c.Args)
	news.Read(d)
	if err := d.Err(); err != nil {
		return err
	}
	c.Lock()
	e.Positions.Merge(news)
	return nil
}

// Pack implements engine.Engine.
func (e *Engine) Pack(b []byte) []byte { return e.Positions.AppendTrailer(e.Engine.Pack(b)) }

// Unpack implements engine.Engine.
func (e *Engine) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	stored, err := positions.ReadTrailer(r.Rest())
	if err != nil {
		return nil, err
	}
	replace, err := e.Engine.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	return func() {
		replace()
		e.Positions = stored
	}, nil
}

// State implements engine.Stateful.
func (e *Engine) State(s *engine.State) { s.Of(e.Engine) }
