package engine

// Evaluated is an Engine that measures its own quality while it learns.
type Evaluated interface {
	// Quality returns how good the model is, or nothing if evaluation is off
	// (shared lock). It is cheap enough to be called every second.
	//
	// All engines have the metrics "evaluated", the number of examples or rewards since the start, and "drifts", the
	// number of times that the model suddenly became worse. A classifier also counts "label_shifts". The other metrics
	// cover the last 500 examples or rewards, or up to 5,000 if these are sampled, and are missing until there is one:
	// "accuracy" and "log_loss" of a classifier, "mae" and "rmse" of a regression, "ndcg" and "popularity_ndcg" of a
	// recommender, and "mean_reward" of a bandit.
	Quality() []Metric
}

// Metric is a named metric of a model's quality, such as its accuracy.
type Metric struct {
	Name  string
	Value float64
}
