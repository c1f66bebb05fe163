// Package unlearner limits the number of ids in a model. When there are too
// many, it selects one to delete: the least recently updated, or a random one.
package unlearner

import (
	"math"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/pattern"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Unlearner tracks the ids in a model. Methods that change it need exclusive
// access; the others may be called concurrently.
type Unlearner interface {
	// CanTouch reports whether Touch would succeed.
	CanTouch(id []byte) bool

	// Touch records an update of an id. If there is no room for a new id, it
	// evicts another one first. It reports whether the id is in the model now.
	Touch(id []byte) bool

	// Has reports whether an id is in the model.
	Has(id []byte) bool

	// Remove removes an id, without calling the OnEvict function, and reports
	// whether it was there.
	Remove(id []byte) bool

	// Clear removes all ids, without calling the OnEvict function.
	Clear()

	// Pack appends the ids as they are stored in models.
	Pack(b []byte) []byte

	// Unpack reads what Pack wrote and returns a function that replaces the
	// ids. If there are more than the limit, they stay until a new one is
	// added.
	Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error)

	// Status reports the keys of get_status.
	Status(set func(key, value string))

	// OnEvict sets the function that deletes an evicted id from the model. It
	// must not call the Unlearner.
	OnEvict(evict func(id string))
}

// Full returns the error for an id for which an unlearner has no room; kind is
// what ids identify, such as "row".
func Full(kind string, id []byte) error {
	return outcome.StickyFull.With(kind, kind, id)
}

// Parts returns the parts of a model, preceded by its unlearner unless that is
// nil.
func Parts(u Unlearner, parts ...engine.Part) engine.Parts {
	if u == nil {
		return parts
	}
	return append(engine.Parts{u}, parts...)
}

// Settings are the members of a parameter block that configure unlearning.
type Settings struct {
	name   string
	set    bool
	params *config.Value
	path   string
}

// Read reads the members "unlearner" and "unlearner_parameter" of a parameter
// block. Errors in their types are reported by o.
func Read(o *config.Reader) Settings {
	s := Settings{path: o.Path() + ".unlearner_parameter"}
	s.name, s.set = o.OptString("unlearner")
	s.params = o.OptAny("unlearner_parameter")
	return s
}

// ParameterOnly reports whether there is an unlearner_parameter but no
// unlearner.
func (s Settings) ParameterOnly() bool { return !s.set && s.params != nil }

// New returns the configured unlearner, or nil if there is none. If no seed is
// configured, the current time is used. Errors are those of package config.
func New(s Settings, now func() time.Time) (Unlearner, error) {
	if !s.set {
		return nil, nil
	}
	if s.params == nil {
		return nil, config.RuntimeError("Unlearner is set but unlearner_parameter is not found")
	}
	switch s.name {
	case "lru":
		return newLRU(s)
	case "random":
		return newRandom(s, now)
	default:
		return nil, config.Unsupported("unlearner("+s.name+")", "lru", "random")
	}
}

// NewForRows is like New for methods whose ids are rows. Its error for a
// missing parameter has another text.
func NewForRows(s Settings, now func() time.Time) (Unlearner, error) {
	if s.set && s.params == nil {
		return nil, config.Invalid("unlearner is set but unlearner_parameter is not found")
	}
	return New(s, now)
}

func newLRU(s Settings) (Unlearner, error) {
	o := config.Read(s.params, s.path)
	size := o.Int("max_size")
	sticky, isSticky := o.OptString("sticky_pattern")
	if err := checkSize(o, size); err != nil {
		return nil, err
	}
	if !isSticky {
		return NewLRU(int(size), nil), nil
	}
	key, err := pattern.NewKey(sticky)
	if err != nil {
		return nil, err
	}
	return NewLRU(int(size), func(id []byte) bool {
		ok, err := key.Match(id, nil)
		return ok && err == nil
	}), nil
}

func newRandom(s Settings, now func() time.Time) (Unlearner, error) {
	o := config.Read(s.params, s.path)
	size := o.Int("max_size")
	seed, seeded := o.OptInt64("seed")
	if err := checkSize(o, size); err != nil {
		return nil, err
	}
	if seeded && (seed < 0 || seed > math.MaxUint32) {
		return nil, config.Invalid("unlearner seed must be within unsigned 32 bit integer")
	}
	if !seeded {
		seed = now().UnixMicro()
	}
	return NewRandom(int(size), uint32(seed)), nil
}

func checkSize(o *config.Reader, size int32) error {
	if err := o.Err(); err != nil {
		return err
	}
	if size <= 0 {
		return config.Invalid("max_size must be a positive integer")
	}
	return nil
}
