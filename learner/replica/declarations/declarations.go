// Package declarations owns the declarations of columns by which a server reads data. They belong to its model, so they change
// whenever the model is replaced or cleared. Package declared has the rules for combining them.
package declarations

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Reader is a mixable that reads data according to declarations.
type Reader interface {
	// Declare checks the columns of a configuration. use applies them, and may be called several times (exclusive lock).
	Declare(cfg *config.Value) (use func(), err error)
	// Empty reports whether no datum has been learned (shared lock).
	Empty() bool
}

// guesser is a Reader that accepts the option "guessed".
type guesser interface {
	// HasLearned reports whether an example had a key (shared lock).
	HasLearned(key string) bool
}

// Config is a server's configuration, with the column declarations of a particular model.
type Config struct {
	Text  string
	Value *config.Value

	uses []func()
}

// State has the declarations of an engine.
type State struct {
	readers []Reader
	guesser guesser // nil if no reader is a guesser
	given   *Config
	present atomic.Pointer[Config]
}

// New returns the state of an engine that has just been built from a configuration.
func New(e engine.Engine, text string, cfg *config.Value) *State {
	s := &State{given: &Config{Text: text, Value: cfg}}
	for _, m := range e.Mixables() {
		r, ok := m.(Reader)
		if !ok {
			continue
		}

		use, _ := r.Declare(cfg) // the engine has accepted it
		s.given.uses = append(s.given.uses, use)
		s.readers = append(s.readers, r)
		if g, ok := r.(guesser); ok {
			s.guesser = g
		}
	}
	s.present.Store(s.given)
	return s
}

// Fixed returns the state of an engine whose configuration is not known. Its declarations never change.
func Fixed() *State {
	s := &State{given: new(Config)}
	s.present.Store(s.given)
	return s
}

// Given returns the configuration with which the server has started. An empty model uses it.
func (s *State) Given() *Config { return s.given }

// Present returns the configuration of the present model. Only the model's lock keeps it from changing.
func (s *State) Present() *Config { return s.present.Load() }

// Variable reports whether the engine reads declarations at all.
func (s *State) Variable() bool { return len(s.readers) > 0 }

// For returns the configuration to use for a model that was trained with the configuration learned. Errors are those of package
// config.
func (s *State) For(learned string) (*Config, error) {
	return s.derive(learned, func(own, other *config.Value) *config.Value {
		return declared.Resolve(own, other, s.guesser != nil)
	})
}

// Exactly is like For, but takes all columns from learned, as the replay of a journal needs.
func (s *State) Exactly(learned string) (*Config, error) {
	return s.derive(learned, declared.WithColumnsOf)
}

// ForRestored is like For for the current model (shared lock). An empty model gets the server's declarations. Otherwise, the
// server's time columns are added if the model has not learned them yet.
func (s *State) ForRestored() (*Config, error) {
	switch {
	case s.empty():
		return s.given, nil
	case s.guesser == nil:
		return s.For(s.Present().Text)
	}
	return s.derive(s.Present().Text, func(own, learned *config.Value) *config.Value {
		return declared.Resolve(own, declared.WithNewTimes(learned, own, s.guesser.HasLearned), true)
	})
}

func (s *State) empty() bool {
	return !slices.ContainsFunc(s.readers, func(r Reader) bool { return !r.Empty() })
}

func (s *State) derive(learned string, combine func(own, other *config.Value) *config.Value) (*Config, error) {
	if !s.Variable() || learned == s.given.Text {
		return s.given, nil
	}
	other, err := config.Parse([]byte(learned))
	if err != nil {
		return nil, err
	}

	c := &Config{Text: learned, Value: combine(s.given.Value, other)}
	if declared.Same(c.Value, s.given.Value) {
		return s.given, nil
	}
	if !config.Equal(c.Value, other) {
		c.Text = config.Encode(c.Value)
	}

	for _, r := range s.readers {
		use, err := r.Declare(c.Value)
		if err != nil {
			return nil, err
		}
		c.uses = append(c.uses, use)
	}
	return c, nil
}

// Check returns an error if the new declarations in added do not fit what the model of e has learned (shared lock).
func Check(e engine.Engine, added []declared.Column) error {
	if len(added) == 0 {
		return nil
	}
	getColumns, ok := e.Handlers()["get_columns"]
	if !ok {
		return fmt.Errorf("the model does not know its columns, so it cannot take the declaration %s", added[0])
	}

	var call engine.Call
	call.Begin(new(sync.RWMutex), service.None)
	if err := getColumns(&call); err != nil {
		return err
	}
	return declared.Misfits(added, call.Out)
}

// Use makes the engine read data according to a configuration of this state (exclusive lock).
func (s *State) Use(c *Config) {
	for _, use := range c.uses {
		use()
	}
	s.present.Store(c) // last, so that a call which sees no change has not used earlier declarations
}

// Report logs where the present declarations differ from the server's, and from those with which the model has learned
// (shared lock).
func (s *State) Report(log *slog.Logger, learned *config.Value) {
	present := s.Present().Value
	if keys := declared.Differences(present, s.given.Value); len(keys) > 0 {
		log.Info("the model keeps its own declarations of " + list(keys) + `. To change one, declare it with "guessed": false (docs/editions.md)`)
	}
	if keys := declared.OtherZones(present, s.given.Value); len(keys) > 0 {
		log.Warn("the configuration's zones of " + list(keys) + ` do not apply, because the model has learned its hours in others. To apply them, set "guessed": false`)
	}
	if keys := declared.Differences(present, learned); len(keys) > 0 && !s.empty() {
		log.Warn("the configuration's declarations of " + list(keys) + " apply, but the model has learned with others")
	}
}

// list formats up to ten keys for the log.
func list(keys []string) string {
	const most = 10
	var quoted []string
	for _, key := range keys[:min(len(keys), most)] {
		quoted = append(quoted, fmt.Sprintf("%.100q", key))
	}
	if len(keys) > most {
		quoted = append(quoted, "…")
	}
	return strings.Join(quoted, ", ")
}
