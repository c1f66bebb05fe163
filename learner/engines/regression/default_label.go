package regression

import (
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// readDefaultLabel gives a store the default label of a configuration, if there is one, and returns the configuration without it.
func readDefaultLabel(cfg *config.Value, store *waiting.Store) (*config.Value, error) {
	if _, ok := cfg.Member(waiting.DefaultMember); !ok {
		return cfg, nil
	}
	r := config.ReadLenient(cfg, "")
	value := r.Float(waiting.DefaultMember)
	if r.Err() != nil || !finite.Ok(value) {
		return nil, config.Invalid(`"default_label" of a regression must be a number, such as 0`)
	}
	store.SetDefault(waiting.Default{Label: mpack.AppendFloat64(nil, value), Judge: judgeLabel})
	return cfg.Without(waiting.DefaultMember), nil
}

// judgeLabel implements waiting.Default.Judge. A model without examples has estimated 0.
func judgeLabel(out, encoded, answer []byte) ([]byte, error) {
	r := mpack.NewReader(encoded)
	target, err := readTarget(&r)
	if err != nil {
		return nil, err
	}
	x, err := readEstimate(evaluation.ReadPrediction(answer))
	if x.None {
		x.Value = 0
	}
	return mpack.AppendFloat64(out, target-x.Value), err
}
