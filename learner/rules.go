package learner

import (
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Rules are the parts of the engines that proxies and agents need.
var Rules = service.EngineRules{
	MergeEvaluations: evaluation.Merge, MergeThresholds: calibration.MergeTables, Fits: declared.Fits, ReadTarget: declared.ReadTarget,
}
