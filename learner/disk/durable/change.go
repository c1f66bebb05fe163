package durable

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/learner/engine/config/itemsconfig"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/replica/declarations"
)

// adjustableParameters lists, by type of server, the parameters that only affect what follows: what the
// server learns from now on, or how it answers. A model stays valid when they change.
var adjustableParameters = map[string][]string{
	"bandit":           {"epsilon", "decreasing_rate", "tau", "gamma", "seed", "memory", "reward_timeout"},
	"nearest_neighbor": {"strict"},
	"classifier":       {"regularization_weight", "nearest_neighbor_num", "local_sensitivity", "probabilities", "max_labels"},
	"regression":       {"regularization_weight", "sensitivity", "learning_rate", "nearest_neighbor_num", "weight"},
}

// adjustableKeys lists, by type of server, the configuration keys outside "parameter" that can change without making
// the model invalid. It is only used in messages.
var adjustableKeys = map[string][]string{
	"classifier": {"evaluate", "label_timeout", "default_label"},
	"regression": {"evaluate", "label_timeout", "default_label"},
	"stat":       {"max_keys"},
}

// modelStaysValid reports whether a model of type typ stays valid when its configuration changes from before to after.
// The adjustable parameters and keys may change. So may the options of the recommender "items", and the declarations
// of columns as far as package declared allows.
func modelStaysValid(typ string, before, after *config.Value) bool {
	p, a := nonAdjustableConfigParts(typ, before)
	q, b := nonAdjustableConfigParts(typ, after)
	return config.Equal(p, q) && config.Equal(a, b) && len(declared.Conflicts(typ, before, after)) == 0
}

// nonAdjustableConfigParts returns the parts of the configuration c that must not change while a model is kept.
// parameter has those under the key "parameter", and rest has all others. Neither includes "columns", which callers
// compare separately.
func nonAdjustableConfigParts(typ string, c *config.Value) (parameter, rest *config.Value) {
	c = itemsconfig.Without(c).Without("columns")
	parameter, _ = c.Member("parameter")
	for _, name := range adjustableParameters[typ] {
		parameter = parameter.Without(name)
	}
	if parameter != nil && parameter.Kind == config.Object && len(parameter.Members) == 0 {
		// Treat an empty "parameter" as absent, so that a configuration without one can gain adjustable parameters.
		parameter = nil
	}
	return parameter, edition.Implicit(c).Without("parameter").Without("evaluate").Without("label_timeout").Without("default_label").Without("max_keys")
}

// Conflicts returns the keys whose change from before to after makes a model of type typ invalid, such as "method" or
// "parameter.hash_num".
func Conflicts(typ string, before, after *config.Value) []string {
	p, a := nonAdjustableConfigParts(typ, before)
	q, b := nonAdjustableConfigParts(typ, after)

	keys := config.DifferentKeys(a, b)
	for _, key := range config.DifferentKeys(p, q) {
		keys = append(keys, "parameter."+key)
	}
	for _, key := range declared.Conflicts(typ, before, after) {
		keys = append(keys, "columns."+key)
	}
	return keys
}

// Keeps reports whether a model of type typ stays valid when its configuration changes from the text before to after.
func Keeps(typ, before string, after *config.Value) bool {
	v, err := config.Parse([]byte(before))
	return err == nil && modelStaysValid(typ, v, after)
}

// configMismatchError means that a checkpoint was written with another configuration than the server has.
type configMismatchError struct {
	dir, typ string

	// text is the checkpoint's configuration.
	text string
}

func (e *configMismatchError) Error() string {
	return fmt.Sprintf("the state directory %s belongs to a server with another configuration, %s: start with that one, or with another directory%s",
		e.dir, e.text, e.adjustableParametersHint())
}

// adjustableParametersHint returns a sentence that lists the parameters which can change, or "" if there are none.
func (e *configMismatchError) adjustableParametersHint() string {
	list := slices.Concat(adjustableParameters[e.typ], adjustableKeys[e.typ])
	if len(list) == 0 {
		return ""
	}
	return ". Only these parameters can change without a new model: " + strings.Join(list, ", ")
}

// restoreAcrossConfigChange carries the stored model over to a changed configuration. It restores the model with the
// old configuration, other.text, under which the journal was written. It then writes a checkpoint with the present
// configuration, and returns the number of the next record.
func (r *restorer) restoreAcrossConfigChange(ctx context.Context, other *configMismatchError) (next uint64, err error) {
	before, err := config.Parse([]byte(other.text))
	if err != nil || r.Build == nil || !modelStaysValid(r.Service.Type, before, r.Config) {
		return 0, other
	}
	o := *r.Options
	if o.Engine, err = r.Build(before); err != nil {
		return 0, fmt.Errorf("read the old configuration: %w", err)
	}
	o.Model, o.Config, o.Text = new(sync.RWMutex), before, other.text
	old := &New(o).restorer
	if next, err = old.restore(ctx, r.purpose); err == nil {
		r.lostCalls.Add(old.lostCalls.Load())
		err = old.checkpoints.writeCheckpointAt(next)
	}
	if err == nil {
		r.originCluster, err = r.checkpoints.loadCheckpoint(next, old.rec.declarations.Present().Text)
	}
	if err != nil {
		return 0, err
	}
	r.Log.Info("the configuration has changed, and the model is kept")
	return next, r.checkpoints.writeCheckpointAt(next)
}

// canLoadCheckpoint reports whether the engine can load the checkpoint f and replay the journal after it, provided that
// the engine is switched to the column declarations that are stored in f.
func (c *checkpointer) canLoadCheckpoint(f *modelfile.File) bool {
	saved, err := config.Parse([]byte(f.System.Config))
	if err != nil || len(declared.Conflicts(c.Service.Type, saved, c.Config)) > 0 {
		return false
	}
	return f.Check(c.Service.Type, c.Text, declared.WithColumnsOf(c.Config, saved)) == nil
}

// updateColumnsAndCheckpoint gives a restored model the column declarations to use from now on. If they differ from
// those with which the journal was written, it writes a checkpoint that covers all records before number next, so that
// a later replay does not apply the old declarations to new records.
func (r *restorer) updateColumnsAndCheckpoint(next uint64) error {
	changed, err := r.updateColumnDeclarations()
	if err != nil {
		return fmt.Errorf("the declarations of the model in %s: %w", r.Dir, err)
	}
	if !changed {
		return nil
	}
	return r.checkpoints.writeCheckpointAt(next)
}

func (r *restorer) updateColumnDeclarations() (changed bool, err error) {
	r.Model.Lock()
	defer r.Model.Unlock()
	state := r.rec.declarations
	learned := state.Present().Value

	// All servers of a cluster must read data alike, whichever of them has learned a column. So "jubatus model update" makes this
	// check for clusters.
	if r.Cluster == "" {
		if err := declarations.Check(r.Engine, declared.Added(r.Service.Type, learned, r.Config)); err != nil {
			return false, err
		}
	}
	wanted, err := state.ForRestored()
	if err != nil {
		return false, err
	}

	state.Use(wanted)
	state.Report(r.Log, learned)
	return !declared.Same(learned, wanted.Value), nil
}
