package fv

import (
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/plugin"
)

// NewWithPlugins is New with other functions for the method "dynamic" than the
// standard ones.
func NewWithPlugins(converter *config.Value, r plugin.Registry) (*Converter, error) {
	return compile(config.Read(converter, ".converter"), r)
}

// SetUserWeight sets the weight of the features whose key begins with the
// prefix, for rules whose global weight is "weight". No method of a server does
// that, but models of the original can contain such weights.
func SetUserWeight(w *WeightManager, prefix string, weight float64) {
	if w.user.own == nil {
		w.user.own = map[string]float64{}
	}
	w.user.own[prefix] = weight
}
