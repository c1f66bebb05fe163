// Package weight returns the weighted features of data. It shows what a
// converter extracts from data, and counts documents for idf and BM25.
package weight

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Weight is the engine of the weight service. Its model is its converter's
// weights.
type Weight struct {
	converter *fv.Converter
	mixables  []engine.Mixable
	counts    bool // whether documents count as updates, which start a MIX; not in edition 1
}

// New builds a weight engine from its configuration. Its method and parameter,
// if any, are ignored. Errors are those of package config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	options, cfg, err := fv.ReadOptions(cfg, env.RemoteConfig)
	if err != nil {
		return nil, err
	}
	o := config.Read(cfg, "")
	converter := o.Any("converter")
	o.OptAny("method")
	o.OptAny("parameter")
	if err := o.Err(); err != nil {
		return nil, err
	}
	c, err := fv.Build(converter, ".converter", options)
	if err != nil {
		return nil, err
	}
	c.Weights().CountOccurrences(env.CompatibilityMode)
	return &Weight{converter: c, mixables: []engine.Mixable{c.State()}, counts: options.Edition > edition.First}, nil
}

// Handlers implements engine.Engine.
func (w *Weight) Handlers() map[string]engine.Handler {
	update := vectors.AskOne(w.converter.ConvertUpdateSorted, appendFeatures)
	return map[string]engine.Handler{
		"update": func(c *engine.Call) error {
			err := update(c)
			if err == nil && w.counts {
				c.Learned = 1
			}
			return err
		},
		"calc_weight": vectors.AskOne(w.converter.ConvertSorted, appendFeatures),
		"get_columns": engine.Append0(w.converter.AppendColumns),
		"clear":       engine.Do0(w.clear),
	}
}

// appendFeatures appends [[key, weight]…].
func appendFeatures(out []byte, v *fv.Vector, _ *struct{}) ([]byte, error) {
	out = mpack.AppendArrayHeader(out, v.Len())
	for i := range v.Len() {
		out = mpack.AppendArrayHeader(out, 2)
		out = mpack.AppendRaw(out, v.Key(i))
		out = mpack.AppendFloat64(out, v.Value(i))
	}
	return out, nil
}

func (w *Weight) clear() (bool, error) {
	w.converter.State().Clear()
	return true, nil
}

// Pack implements engine.Engine: [converter weights].
func (w *Weight) Pack(b []byte) []byte {
	return w.converter.State().Pack(mpack.AppendArrayHeader(b, 1))
}

// Unpack implements engine.Engine.
func (w *Weight) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	if err := r.Tuple(1); err != nil {
		return nil, err
	}
	return w.converter.State().Unpack(r, from == engine.FromPeer)
}

// Status implements engine.Engine.
func (w *Weight) Status(set func(key, value string)) { w.converter.State().Status(set) }

// Mixables implements engine.Engine.
func (w *Weight) Mixables() []engine.Mixable { return w.mixables }
