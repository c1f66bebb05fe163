package anomaly

import (
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/lof"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// settings contains the parameters that both methods have.
type settings struct {
	k, reverse int  // nearest_neighbor_num, reverse_nearest_neighbor_num
	ignore     bool // ignore_kth_same_point

	nested    string // the method that finds neighbors
	parameter *config.Value
	unlearner unlearner.Unlearner // nil for none

	ignored uint64 // number of data that were ignored
}

// nestedPath is the path of the nested method's parameter block.
const nestedPath = ".parameter.parameter"

// newMethod builds a method by name from its parameter block.
func newMethod(name string, parameter *config.Value, env engine.Env) (method, error) {
	var build func(settings, engine.Env) (method, error)
	switch name {
	case "lof":
		build = newFullLOF
	case "light_lof":
		build = newLightLOF
	default:
		return nil, config.Unsupported(name, "tails", "lof", "light_lof")
	}
	s, err := readSettings(parameter, env)
	if err != nil {
		return nil, err
	}
	m, err := build(s, env)
	if err != nil {
		return nil, err
	}
	return m, s.check()
}

func readSettings(parameter *config.Value, env engine.Env) (s settings, err error) {
	o := config.Read(parameter, ".parameter")
	s.k = int(o.Int("nearest_neighbor_num"))
	s.reverse = int(o.Int("reverse_nearest_neighbor_num"))
	s.ignore, _ = o.OptBool("ignore_kth_same_point")
	s.nested = o.String("method")
	s.parameter = o.Any("parameter")
	u := unlearner.Read(o)
	if err := o.Err(); err != nil {
		return s, err
	}
	s.unlearner, err = unlearner.NewForRows(u, env.Now)
	return s, err
}

// ignores reports whether to ignore a datum because its k-1 nearest neighbors
// are all at the same point. If so, it counts the datum.
func (s *settings) ignores(neighbors []topk.Match) bool {
	if !lof.SamePoint(neighbors, s.k) {
		return false
	}
	s.ignored++
	return true
}

func (s *settings) status(set func(key, value string)) {
	if s.ignore {
		set("num_ignored", strconv.FormatUint(s.ignored, 10))
	}
	if s.unlearner != nil {
		s.unlearner.Status(set)
	}
}

// check checks the numbers of neighbors.
func (s *settings) check() error {
	if s.k < 2 {
		return config.InvalidParameter("2 <= nearest_neighbor_num")
	}
	if s.reverse < s.k {
		return config.InvalidParameter("nearest_neighbor_num <= reverse_nearest_neighbor_num")
	}
	return nil
}
