// Package engines lists all engines, for programs that start any of them. The
// servers of package learner do not depend on it.
package engines

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly"
	"github.com/jubatus/jubatus-go/learner/engines/bandit"
	"github.com/jubatus/jubatus-go/learner/engines/burst"
	"github.com/jubatus/jubatus-go/learner/engines/classifier"
	"github.com/jubatus/jubatus-go/learner/engines/clustering"
	"github.com/jubatus/jubatus-go/learner/engines/graph"
	"github.com/jubatus/jubatus-go/learner/engines/nearestneighbor"
	"github.com/jubatus/jubatus-go/learner/engines/recommender"
	"github.com/jubatus/jubatus-go/learner/engines/regression"
	"github.com/jubatus/jubatus-go/learner/engines/stat"
	"github.com/jubatus/jubatus-go/learner/engines/weight"
)

// Lookup returns the factory of the engine for a service type.
func Lookup(typ string) (engine.Factory, bool) {
	factory, ok := factories[typ]
	return factory, ok
}

var factories = map[string]engine.Factory{
	"anomaly":          anomaly.New,
	"bandit":           bandit.New,
	"burst":            burst.New,
	"classifier":       classifier.New,
	"clustering":       clustering.New,
	"graph":            graph.New,
	"nearest_neighbor": nearestneighbor.New,
	"recommender":      recommender.New,
	"regression":       regression.New,
	"stat":             stat.New,
	"weight":           weight.New,
}
