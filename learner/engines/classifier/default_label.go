package classifier

import (
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// readDefaultLabel gives a store the default label of a configuration, if there is one, and returns the configuration without it.
func readDefaultLabel(cfg *config.Value, store *waiting.Store) (*config.Value, error) {
	v, ok := cfg.Member(waiting.DefaultMember)
	if !ok {
		return cfg, nil
	}
	if v.Kind != config.String || v.Str == "" {
		return nil, config.Invalid(`"default_label" of a classifier must be a label in quotation marks, such as "no"`)
	}
	store.SetDefault(waiting.Default{Label: mpack.AppendRaw(nil, v.Str), Judge: judgeLabel})
	return cfg.Without(waiting.DefaultMember), nil
}

// judgeLabel implements waiting.Default.Judge.
func judgeLabel(out, encoded, answer []byte) ([]byte, error) {
	r := mpack.NewReader(encoded)
	label, err := r.Raw()
	if err != nil {
		return nil, err
	}
	x := new(scoreList).judge(evaluation.ReadPrediction(answer).Answer, label, scoreScale{factor: 1})
	return mpack.AppendBool(out, x.Right), nil
}
