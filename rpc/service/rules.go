package service

// EngineRules are the parts of the engines that proxies and the web page need, although they run no engine. The
// program passes in learner.Rules.
type EngineRules struct {
	// MergeEvaluations and MergeThresholds append a cluster's result of get_evaluation or get_thresholds, given the
	// results of its servers.
	MergeEvaluations, MergeThresholds func(out []byte, results [][]byte) ([]byte, error)

	// Fits reports whether a model reads a text as a value of the column with the given JSON declaration.
	Fits func(declaration []byte, text string) (bool, error)

	// ReadTarget returns the numbers that a text can mean as the target of a regression with the given JSON
	// declarations of columns, and an example of a number in that regression's notation.
	ReadTarget func(declarations [][]byte, text string) (numbers []float64, example string, err error)
}
