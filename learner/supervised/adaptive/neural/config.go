package neural

import (
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
)

// Wanted reports whether the configuration of a classifier or regression has a network: the method
// adaptive in edition 2, unless its parameter "linear" is true.
func Wanted(e edition.Edition, cfg *config.Value) bool {
	method, ok := cfg.Member("method")
	parameter, _ := cfg.Member("parameter")
	linear, given := parameter.Member("linear")
	return e >= edition.Second && ok && method.Str == "adaptive" && !(given && linear.Bool)
}
