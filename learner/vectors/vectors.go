// Package vectors contains what all engines that learn from feature vectors
// have in common: the converter in front of the model, the handlers that decode
// and convert data without the model's lock, and model files and MIX, which
// cover both the model and the converter's weights.
package vectors

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Model is the part of an engine that learns. Its methods are called with the
// same locks as those of engine.Engine.
type Model interface {
	Clear()
	Pack(b []byte) []byte
	Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error)
	Status(set func(key, value string))
	Mixables() []engine.Mixable
}

// Engine is a model with the converter that makes its feature vectors. It
// implements engine.Engine except for Handlers.
type Engine[M Model] struct {
	Model     M
	Converter *fv.Converter
	mixables  []engine.Mixable
}

// Build builds an engine from a configuration with a method, its parameter and a converter. cfg and options
// are the results of fv.ReadOptions, to which the engine has added what it needs of the converter.
//
// The converter of automatic methods is "auto" if none is configured. build receives a nil parameter if the
// configuration has none. Errors are those of package config.
func Build[M Model](
	cfg *config.Value, options fv.Options, env engine.Env,
	build func(method string, parameter *config.Value, env engine.Env) (M, error),
	automatic ...string,
) (*Engine[M], error) {
	o := config.Read(cfg, "")
	method, parameter := o.String("method"), o.OptAny("parameter")
	converter := &config.Value{Kind: config.String, Str: "auto"}
	if given := o.OptAny("converter"); given != nil {
		converter = given
	} else if !slices.Contains(automatic, method) {
		converter = o.Any("converter")
	}
	model := func() (M, error) { return build(method, parameter, env) }
	if err := o.Err(); err != nil {
		return nil, config.OrUnsupported(err, method, model)
	}
	e, err := WithOptions(converter, options, model)
	if err != nil {
		return nil, err
	}
	e.Converter.Weights().CountOccurrences(env.CompatibilityMode)
	return e, nil
}

// WithConverter returns an engine with a converter of edition 1, built from its
// configuration, and the model that build returns.
func WithConverter[M Model](converter *config.Value, env engine.Env, build func() (M, error)) (*Engine[M], error) {
	return WithOptions(converter, fv.Options{Remote: env.RemoteConfig}, build)
}

// WithOptions is like WithConverter for any edition.
func WithOptions[M Model](converter *config.Value, options fv.Options, build func() (M, error)) (*Engine[M], error) {
	c, err := fv.Build(converter, ".converter", options)
	if err != nil {
		return nil, err
	}
	m, err := build()
	if err != nil {
		return nil, err
	}
	return &Engine[M]{Model: m, Converter: c, mixables: append(m.Mixables(), c.State())}, nil
}

// Clear handles the method clear.
func (e *Engine[M]) Clear(c *engine.Call) error {
	c.Acquire()
	e.Model.Clear()
	e.Converter.State().Clear()
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// Pack implements engine.Engine: [model, converter weights].
func (e *Engine[M]) Pack(b []byte) []byte {
	b = e.Model.Pack(mpack.AppendArrayHeader(b, 2))
	return e.Converter.State().Pack(b)
}

// Unpack implements engine.Engine.
func (e *Engine[M]) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	if err := r.Tuple(2); err != nil {
		return nil, err
	}
	model, err := e.Model.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	weights, err := e.Converter.State().Unpack(r, from == engine.FromPeer)
	if err != nil {
		return nil, err
	}
	return func() { model(); weights() }, nil
}

// Status implements engine.Engine.
func (e *Engine[M]) Status(set func(key, value string)) {
	e.Model.Status(set)
	e.Converter.State().Status(set)
}

// Mixables implements engine.Engine.
func (e *Engine[M]) Mixables() []engine.Mixable { return e.mixables }

// State implements engine.Stateful.
func (e *Engine[M]) State(s *engine.State) { s.Of(e.Model) }
