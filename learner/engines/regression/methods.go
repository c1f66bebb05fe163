package regression

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/neural"
	"github.com/jubatus/jubatus-go/learner/supervised/instances"
	"github.com/jubatus/jubatus-go/learner/supervised/linear"
)

// scratch is memory that training and estimating reuse.
type scratch struct {
	scores   linear.Scores   // for linear methods
	adaptive adaptive.Scores // for the method adaptive
	blend    neural.Answer
	search   instances.Search // this and the following buffers are for the nearest-neighbor methods
	near     []near

	evaluated bool // whether the prediction for the current example has been evaluated already
}

// copied returns a copy of a vector, which can be sorted.
func copied(v *fv.Vector) *fv.Vector {
	c := &fv.Vector{Inputs: v.Inputs}
	for i := range v.Len() {
		c.Append(v.Key(i), v.Value(i))
	}
	return c
}

// storesRows reports whether the method of a configuration answers from stored examples.
func storesRows(cfg *config.Value) bool {
	m, ok := cfg.Member("method")
	return ok && slices.Contains([]string{"NN", "nearest_neighbor", "cosine", "euclidean"}, m.Str)
}

// newMethod builds a method of the original from its parameter block, which may be nil.
func newMethod(name string, parameter *config.Value, env engine.Env) (method, error) {
	switch name {
	case "NN", "nearest_neighbor":
		return readHashed(parameter, env)
	case "cosine":
		return readExact(parameter, env, instances.NewCosine)
	case "euclidean":
		return readExact(parameter, env, instances.NewEuclidean)
	}
	if r, ok := rules[cmp.Or(aliases[name], name)]; ok {
		return readLinear(r, parameter, env)
	}
	supported := append(slices.Sorted(maps.Keys(rules)), "NN", "cosine", "euclidean", "adaptive")
	return nil, config.Unsupported(name, supported...)
}

func readLinear(r *rule, parameter *config.Value, env engine.Env) (method, error) {
	path := ".parameter"
	if parameter == nil {
		path = "" // the original reports an empty path
	}
	o := config.Read(parameter, path)
	var rate, regularization, sensitivity float32
	if r.rated {
		rate = float32(o.Float("learning_rate"))
	}
	if r.regularized {
		regularization = float32(o.Float("regularization_weight"))
	}
	if !r.rated {
		sensitivity = float32(o.Float("sensitivity"))
	}
	if err := o.Err(); err != nil {
		return nil, err
	}
	switch {
	case r.rated && !(0 < rate):
		return nil, config.InvalidParameter("0.0 < learning_rate")
	case r.regularized && !(0 < regularization):
		return nil, config.InvalidParameter("0.0 < regularization_weight")
	case !(0 <= sensitivity):
		return nil, config.InvalidParameter("0.0 <= sensitivity")
	}
	s := settings{
		rate:        float64(rate),
		c:           float64(regularization),
		sensitivity: float64(sensitivity),
		confident:   linear.NewConfidence(regularization),
	}
	switch {
	case math.IsInf(s.rate, 0):
		return nil, config.InvalidParameter("learning_rate must not be extreme")
	case r.variances && !s.confident.Finite():
		return nil, config.InvalidParameter("regularization_weight must not be extreme")
	}
	return newLinear(r, s, env), nil
}

// vote configures how neighbors make an estimate.
type vote struct {
	limit     int32
	weight    string
	weighted  bool // whether the weight is given
	byInverse bool
}

func readVote(o *config.Reader) (v vote) {
	v.limit = o.Int("nearest_neighbor_num")
	v.weight, v.weighted = o.OptString("weight")
	return v
}

// check returns an error if the settings are not valid; number is the message
// for a number of neighbors that is not positive.
func (v *vote) check(number string) error {
	if v.limit < 1 {
		return config.InvalidParameter(number)
	}
	v.byInverse = v.weight == "distance"
	if v.weighted && !v.byInverse && v.weight != "uniform" {
		return config.InvalidParameter("weight option must be distance or uniform")
	}
	return nil
}

func readHashed(parameter *config.Value, env engine.Env) (method, error) {
	if parameter == nil {
		return nil, config.MissingParameter()
	}
	o := config.Read(parameter, ".parameter")
	table, vote := instances.ReadTable(o), readVote(o)
	settings := unlearner.Read(o)
	if err := o.Err(); err != nil {
		return nil, err
	}
	vectors, err := instances.NewTable(table, settings, env)
	if err != nil {
		return nil, err
	}
	if err := vote.check("nearest_neighbor_num should >= 1"); err != nil {
		return nil, err
	}
	return newNeighbors(vectors, vote, env), nil
}

func readExact(parameter *config.Value, env engine.Env, build func(engine.Env) *instances.Instances) (method, error) {
	if parameter == nil {
		return nil, config.MissingParameter()
	}
	o := config.Read(parameter, ".parameter")
	vote := readVote(o)
	if err := o.Err(); err != nil {
		return nil, err
	}
	if err := vote.check("nearest neighbor num >= 1"); err != nil {
		return nil, err
	}
	return newNeighbors(build(env), vote, env), nil
}
