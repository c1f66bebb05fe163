package classifier

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/neural"
	"github.com/jubatus/jubatus-go/learner/supervised/instances"
	"github.com/jubatus/jubatus-go/learner/supervised/linear"
)

// scratch is memory that training and classifying reuse.
type scratch struct {
	scores   linear.Scores   // for linear methods
	sums     []float64       // scores in the order of the labels
	adaptive adaptive.Scores // for the method adaptive
	blend    neural.Answer
	search   instances.Search // for the nearest-neighbor methods
	prefix   []byte

	encoded   []byte // an answer that is evaluated
	decoded   scoreList
	evaluated bool // whether the answer to the current example has been evaluated already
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
	return nil, config.Unsupported("classifier("+name+")", supported...)
}

func readLinear(r *rule, parameter *config.Value, env engine.Env) (method, error) {
	if parameter == nil {
		if r.regularized {
			return nil, config.MissingParameter()
		}
		return newLinear(r, 0, nil, env), nil
	}
	o := config.Read(parameter, ".parameter")
	var c float32
	if r.regularized {
		c = float32(o.Float("regularization_weight"))
	}
	settings := unlearner.Read(o)
	if err := o.Err(); err != nil {
		return nil, err
	}
	if r.regularized && !(0 < c) {
		return nil, config.InvalidParameter("0.0 < regularization_weight")
	}
	if k := newConstants(c); r.variances && !k.confident.Finite() {
		return nil, config.InvalidParameter("regularization_weight must not be extreme")
	}
	u, err := unlearner.New(settings, env.Now)
	if err != nil {
		return nil, err
	}
	return newLinear(r, c, u, env), nil
}

func readHashed(parameter *config.Value, env engine.Env) (method, error) {
	if parameter == nil {
		return nil, config.MissingParameter()
	}
	o := config.Read(parameter, ".parameter")
	table := instances.ReadTable(o)
	limit, sensitivity := readVote(o)
	settings := unlearner.Read(o)
	if err := o.Err(); err != nil {
		return nil, err
	}
	vectors, err := instances.NewTable(table, settings, env)
	if err != nil {
		return nil, err
	}
	if err := checkSensitivity(sensitivity); err != nil {
		return nil, err
	}
	return newHashed(vectors, limit, sensitivity), nil
}

func readExact(parameter *config.Value, env engine.Env, build func(engine.Env) *instances.Instances) (method, error) {
	if parameter == nil {
		return nil, config.MissingParameter()
	}
	o := config.Read(parameter, ".parameter")
	limit, sensitivity := readVote(o)
	if err := o.Err(); err != nil {
		return nil, err
	}
	if limit == 0 {
		return nil, config.InvalidParameter("nearest neighbor num >= 1")
	}
	if err := checkSensitivity(sensitivity); err != nil {
		return nil, err
	}
	return newExact(build(env), limit, sensitivity), nil
}

// readVote reads how neighbors vote. A negative limit means no limit.
func readVote(o *config.Reader) (limit int32, sensitivity float32) {
	return o.Int("nearest_neighbor_num"), float32(o.Float("local_sensitivity"))
}

func checkSensitivity(sensitivity float32) error {
	if !(0 <= sensitivity) {
		return config.InvalidParameter("local_sensitivity should >= 0")
	}
	if math.IsInf(float64(sensitivity), 0) {
		return config.InvalidParameter("local_sensitivity must not be extreme")
	}
	return nil
}
