package harness

import (
	"github.com/jubatus/jubatus-go/docs"
)

// AROWConfig is the configuration of the benchmarks, with one string rule.
func AROWConfig(stringRule string) string {
	return `{
  "method": "AROW",
  "parameter": {"regularization_weight": 1.0},
  "converter": {
    "string_rules": [{"key": "*", ` + stringRule + `}],
    "num_rules": [{"key": "*", "type": "num"}]
  }
}
`
}

// GraphConfig is the configuration of a graph with the original's method.
const GraphConfig = `{"method": "graph_wo_index", "parameter": {"damping_factor": 0.85, "landmark_num": 5}}`

// RecommendedConfig returns the configuration to start with for a type.
func RecommendedConfig(typ string) string {
	config, _ := docs.Starter(typ)
	return string(config)
}

// ClusterConfig is the configuration of a classifier for numeric features.
const ClusterConfig = `{"method":"AROW","parameter":{"regularization_weight":1.0},"converter":{"num_rules":[{"key":"*","type":"num"}]}}`

// TutorialConfig is the configuration of the original's tutorial.
const TutorialConfig = `{
  "method": "PA",
  "converter": {
    "string_filter_types": {"detag": {"method": "regexp", "pattern": "<[^>]*>", "replace": ""}},
    "string_filter_rules": [{"key": "message", "type": "detag", "suffix": "-detagged"}],
    "string_rules": [{"key": "message-detagged", "type": "space", "sample_weight": "bin", "global_weight": "bin"}]
  },
  "parameter": {}
}
`

// LinearConfig is the configuration of a classifier for numeric and categorical features.
const LinearConfig = `{
  "method": "PA",
  "converter": {
    "string_rules": [{"key": "*", "type": "str", "sample_weight": "bin", "global_weight": "bin"}],
    "num_rules": [{"key": "*", "type": "num"}]
  }
}
`
