// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

// RowScore is a row's id and its score.
// The protocol calls it id_with_score.
type RowScore struct {
	ID    string  // the row's id
	Score float64 // the row's score, similarity or distance
}

func (d *decoder) rowScore() (v RowScore) {
	d.ArrayOf(2)
	v.ID = d.String()
	v.Score = d.Float64()
	return v
}

// Example is a datum and the label it belongs to.
// The protocol calls it labeled_datum.
type Example struct {
	Label string // the label
	Data  Datum  // the datum
}

func (e *encoder) example(v Example) {
	e.array(2)
	e.string(v.Label)
	e.datum(v.Data)
}

// LabelScore is a label and its score for a datum.
// The protocol calls it estimate_result.
type LabelScore struct {
	Label string  // the label
	Score float64 // the score: the larger, the better the label fits
}

func (d *decoder) labelScore() (v LabelScore) {
	d.ArrayOf(2)
	v.Label = d.String()
	v.Score = d.Float64()
	return v
}

// Observation is a datum and its target value.
// The protocol calls it scored_datum.
type Observation struct {
	Value float64 // the value to learn
	Data  Datum   // the datum
}

func (e *encoder) observation(v Observation) {
	e.array(2)
	e.double(v.Value)
	e.datum(v.Data)
}

// Feature is a feature of a datum and its weight.
type Feature struct {
	Key   string  // the feature's name, as the converter builds it
	Value float64 // the feature's weight
}

func (d *decoder) feature() (v Feature) {
	d.ArrayOf(2)
	v.Key = d.String()
	v.Value = d.Float64()
	return v
}

// ValueCount is a frequent value of a column.
type ValueCount struct {
	Value string // the value
	Count uint64 // how often it was learned; too low if the column has more than 32 different values
}

func (d *decoder) valueCount() (v ValueCount) {
	d.ArrayOf(2)
	v.Value = d.String()
	v.Count = d.Uint64()
	return v
}

// Column is a key of the data, and what the model has learned about its values.
type Column struct {
	Key      string       // the key; for an array, without indexes
	Kind     string       // the kind: number, category, text, time, set, vector, binary or ignored
	Declared bool         // whether the configuration states the kind; otherwise it is that of most values
	Count    uint64       // how many of the learned data had a value
	Min      float64      // the smallest number, or the earliest time in Unix seconds
	Max      float64      // the largest number, or the latest time in Unix seconds
	Length   int          // the number of elements of the longest vector
	Values   []ValueCount // the most frequent categories or elements of sets, the most frequent one first
}

func (d *decoder) column() (v Column) {
	d.ArrayOf(8)
	v.Key = d.String()
	v.Kind = d.String()
	v.Declared = d.Bool()
	v.Count = d.Uint64()
	v.Min = d.Float64()
	v.Max = d.Float64()
	v.Length = d.integer()
	v.Values = decodeList(d, (*decoder).valueCount)
	return v
}

// LabelPrediction is a classified datum whose label is not known yet.
type LabelPrediction struct {
	ID     string       // the id for the method label
	Label  string       // the label with the best score, empty if there are no labels or no key of the datum is known
	Scores []LabelScore // all labels and their scores; none if no key of the datum is known
}

func (d *decoder) labelPrediction() (v LabelPrediction) {
	d.ArrayOf(3)
	v.ID = d.String()
	v.Label = d.String()
	v.Scores = decodeList(d, (*decoder).labelScore)
	return v
}

// ValuePrediction is a predicted value that is not known yet.
type ValuePrediction struct {
	ID    string  // the id for the method label
	Value float64 // the predicted value; NaN if the model is untrained, or knows no key of the datum
}

func (d *decoder) valuePrediction() (v ValuePrediction) {
	d.ArrayOf(2)
	v.ID = d.String()
	v.Value = d.Float64()
	return v
}

// LabelExplanation is the reasons for the score of a label.
type LabelExplanation struct {
	Label     string     // the label
	Score     float64    // the label's score, the sum of what follows
	Features  []Feature  // with linear methods, what the features contribute to the score, the largest part first
	Neighbors []RowScore // with nearest neighbor methods, the label's neighbors and the weights of their votes
}

func (d *decoder) labelExplanation() (v LabelExplanation) {
	d.ArrayOf(4)
	v.Label = d.String()
	v.Score = d.Float64()
	v.Features = decodeList(d, (*decoder).feature)
	v.Neighbors = decodeList(d, (*decoder).rowScore)
	return v
}

// ValueExplanation is the reasons for a predicted value.
type ValueExplanation struct {
	Value     float64    // the predicted value, the sum of what follows
	Features  []Feature  // with linear methods, what the features contribute to the value, the largest part first
	Neighbors []RowScore // with nearest neighbor methods, what the neighbors contribute to the value
}

func (d *decoder) valueExplanation() (v ValueExplanation) {
	d.ArrayOf(3)
	v.Value = d.Float64()
	v.Features = decodeList(d, (*decoder).feature)
	v.Neighbors = decodeList(d, (*decoder).rowScore)
	return v
}

// LabelQuality is the quality of the answers for one label.
type LabelQuality struct {
	Label     string  // the label
	Examples  uint64  // how many examples had this label
	Answers   uint64  // how often it was the answer
	Right     uint64  // how often that was right
	Precision float64 // the share of right ones among the answers
	Recall    float64 // the share of right answers among the examples
}

func (d *decoder) labelQuality() (v LabelQuality) {
	d.ArrayOf(6)
	v.Label = d.String()
	v.Examples = d.Uint64()
	v.Answers = d.Uint64()
	v.Right = d.Uint64()
	v.Precision = d.Float64()
	v.Recall = d.Float64()
	return v
}

// Threshold is the recent examples for which a label had at least some probability.
type Threshold struct {
	Probability float64 // that probability
	Share       float64 // their share of all examples
	Precision   float64 // the share of them that had the label
	Recall      float64 // their share of the examples that had the label
	Examples    float64 // how many they are; earlier ones count less
}

func (d *decoder) threshold() (v Threshold) {
	d.ArrayOf(5)
	v.Probability = d.Float64()
	v.Share = d.Float64()
	v.Precision = d.Float64()
	v.Recall = d.Float64()
	v.Examples = d.Float64()
	return v
}

// Confusion is a label that was mistaken for another one.
type Confusion struct {
	Label  string // the right label
	Answer string // the label that was the answer
	Count  uint64 // how often this happened
}

func (d *decoder) confusion() (v Confusion) {
	d.ArrayOf(3)
	v.Label = d.String()
	v.Answer = d.String()
	v.Count = d.Uint64()
	return v
}

// ClassifierWindow is the quality of a classifier over its latest examples.
type ClassifierWindow struct {
	Examples  uint64         // how many examples there are
	Right     uint64         // how many were classified correctly
	Accuracy  float64        // the share of right answers
	LogLoss   float64        // the mean log loss of the scores
	Labels    []LabelQuality // the quality for each label
	Confusion []Confusion    // the mistakes, the most frequent one first
}

func (d *decoder) classifierWindow() (v ClassifierWindow) {
	d.ArrayOf(6)
	v.Examples = d.Uint64()
	v.Right = d.Uint64()
	v.Accuracy = d.Float64()
	v.LogLoss = d.Float64()
	v.Labels = decodeList(d, (*decoder).labelQuality)
	v.Confusion = decodeList(d, (*decoder).confusion)
	return v
}

// ClassifierPoint is the quality of a classifier over successive examples.
type ClassifierPoint struct {
	Until    float64 // the time of the last one, in Unix seconds
	Examples uint64  // how many examples there are
	Right    uint64  // how many were classified correctly
	LogLoss  float64 // the mean log loss of the scores
	Drifts   uint64  // how often the answers suddenly became worse
}

func (d *decoder) classifierPoint() (v ClassifierPoint) {
	d.ArrayOf(5)
	v.Until = d.Float64()
	v.Examples = d.Uint64()
	v.Right = d.Uint64()
	v.LogLoss = d.Float64()
	v.Drifts = d.Uint64()
	return v
}

// ClassifierMistake is an example that was classified wrongly.
type ClassifierMistake struct {
	At       float64   // when it was learned, in Unix seconds
	Data     Datum     // the datum, without the end of long texts
	Label    string    // the right label
	Answer   string    // the label that was the answer
	Features []Feature // what spoke for the answer, above 0, or for the label, below 0
}

func (d *decoder) classifierMistake() (v ClassifierMistake) {
	d.ArrayOf(5)
	v.At = d.Float64()
	v.Data = d.datum()
	v.Label = d.String()
	v.Answer = d.String()
	v.Features = decodeList(d, (*decoder).feature)
	return v
}

// ClassifierEvaluation is the quality of a classifier since it started.
type ClassifierEvaluation struct {
	Examples  uint64              // how many examples there are
	Right     uint64              // how many were classified correctly
	Accuracy  float64             // the share of right answers
	LogLoss   float64             // the mean log loss of the scores
	Labels    []LabelQuality      // the quality for each label
	Confusion []Confusion         // the mistakes, the most frequent one first
	Last500   ClassifierWindow    // the same for the last 500 examples
	Last5000  ClassifierWindow    // the same for the last 5,000 examples
	Curve     []ClassifierPoint   // the whole time in up to 240 points
	Drifts    uint64              // how often the answers suddenly became worse
	Mistakes  []ClassifierMistake // the latest mistakes, the newest first
}

func (d *decoder) classifierEvaluation() (v ClassifierEvaluation) {
	d.ArrayOf(11)
	v.Examples = d.Uint64()
	v.Right = d.Uint64()
	v.Accuracy = d.Float64()
	v.LogLoss = d.Float64()
	v.Labels = decodeList(d, (*decoder).labelQuality)
	v.Confusion = decodeList(d, (*decoder).confusion)
	v.Last500 = d.classifierWindow()
	v.Last5000 = d.classifierWindow()
	v.Curve = decodeList(d, (*decoder).classifierPoint)
	v.Drifts = d.Uint64()
	v.Mistakes = decodeList(d, (*decoder).classifierMistake)
	return v
}

// RegressionWindow is the quality of a regression over its latest examples.
type RegressionWindow struct {
	Examples uint64  // how many examples there are
	Mae      float64 // the mean absolute error
	Rmse     float64 // the root of the mean squared error
}

func (d *decoder) regressionWindow() (v RegressionWindow) {
	d.ArrayOf(3)
	v.Examples = d.Uint64()
	v.Mae = d.Float64()
	v.Rmse = d.Float64()
	return v
}

// RegressionPoint is the quality of a regression over successive examples.
type RegressionPoint struct {
	Until    float64 // the time of the last one, in Unix seconds
	Examples uint64  // how many examples there are
	Mae      float64 // the mean absolute error
	Rmse     float64 // the root of the mean squared error
	Drifts   uint64  // how often the predictions suddenly became worse
}

func (d *decoder) regressionPoint() (v RegressionPoint) {
	d.ArrayOf(5)
	v.Until = d.Float64()
	v.Examples = d.Uint64()
	v.Mae = d.Float64()
	v.Rmse = d.Float64()
	v.Drifts = d.Uint64()
	return v
}

// RegressionMistake is an example whose prediction had a large error.
type RegressionMistake struct {
	At       float64   // when it was learned, in Unix seconds
	Data     Datum     // the datum, without the end of long texts
	Value    float64   // the right value
	Answer   float64   // the predicted value
	Features []Feature // what the features contributed to the prediction
}

func (d *decoder) regressionMistake() (v RegressionMistake) {
	d.ArrayOf(5)
	v.At = d.Float64()
	v.Data = d.datum()
	v.Value = d.Float64()
	v.Answer = d.Float64()
	v.Features = decodeList(d, (*decoder).feature)
	return v
}

// RegressionEvaluation is the quality of a regression since it started.
type RegressionEvaluation struct {
	Examples uint64              // how many examples there are
	Mae      float64             // the mean absolute error
	Rmse     float64             // the root of the mean squared error
	Last500  RegressionWindow    // the same for the last 500 examples
	Last5000 RegressionWindow    // the same for the last 5,000 examples
	Curve    []RegressionPoint   // the whole time in up to 240 points
	Drifts   uint64              // how often the predictions suddenly became worse
	Mistakes []RegressionMistake // the latest large errors, the newest first
}

func (d *decoder) regressionEvaluation() (v RegressionEvaluation) {
	d.ArrayOf(8)
	v.Examples = d.Uint64()
	v.Mae = d.Float64()
	v.Rmse = d.Float64()
	v.Last500 = d.regressionWindow()
	v.Last5000 = d.regressionWindow()
	v.Curve = decodeList(d, (*decoder).regressionPoint)
	v.Drifts = d.Uint64()
	v.Mistakes = decodeList(d, (*decoder).regressionMistake)
	return v
}

// Choice is an arm that was chosen for a context.
type Choice struct {
	ID          string  // the id for the method reward
	ArmID       string  // the arm
	Probability float64 // the probability with which it was chosen
}

func (d *decoder) choice() (v Choice) {
	d.ArrayOf(3)
	v.ID = d.String()
	v.ArmID = d.String()
	v.Probability = d.Float64()
	return v
}

// RewardedDatum is a choice and its reward.
type RewardedDatum struct {
	ArmID   string  // the arm
	Reward  float64 // the reward
	Context Datum   // the context
}

func (e *encoder) rewardedDatum(v RewardedDatum) {
	e.array(3)
	e.string(v.ArmID)
	e.double(v.Reward)
	e.datum(v.Context)
}

// BanditWindow is the latest rewards.
type BanditWindow struct {
	Rewards    uint64  // how many rewards there are
	MeanReward float64 // their mean
}

func (d *decoder) banditWindow() (v BanditWindow) {
	d.ArrayOf(2)
	v.Rewards = d.Uint64()
	v.MeanReward = d.Float64()
	return v
}

// BanditPoint is successive rewards.
type BanditPoint struct {
	Until      float64 // the time of the last one, in Unix seconds
	Rewards    uint64  // how many rewards there are
	MeanReward float64 // their mean
	Drifts     uint64  // how often the rewards suddenly became lower
}

func (d *decoder) banditPoint() (v BanditPoint) {
	d.ArrayOf(4)
	v.Until = d.Float64()
	v.Rewards = d.Uint64()
	v.MeanReward = d.Float64()
	v.Drifts = d.Uint64()
	return v
}

// BanditEvaluation is the rewards since the server started.
type BanditEvaluation struct {
	Rewards    uint64        // how many rewards there are
	MeanReward float64       // their mean
	Last500    BanditWindow  // the same for the last 500 rewards
	Last5000   BanditWindow  // the same for the last 5,000 rewards
	Curve      []BanditPoint // the whole time in up to 240 points
	Drifts     uint64        // how often the rewards suddenly became lower
}

func (d *decoder) banditEvaluation() (v BanditEvaluation) {
	d.ArrayOf(6)
	v.Rewards = d.Uint64()
	v.MeanReward = d.Float64()
	v.Last500 = d.banditWindow()
	v.Last5000 = d.banditWindow()
	v.Curve = decodeList(d, (*decoder).banditPoint)
	v.Drifts = d.Uint64()
	return v
}

// ArmInfo is what is known about an arm.
type ArmInfo struct {
	TrialCount int     // how often the arm was tried
	Weight     float64 // the sum of its rewards, or its weight with the method exp3
}

func (d *decoder) armInfo() (v ArmInfo) {
	d.ArrayOf(2)
	v.TrialCount = d.integer()
	v.Weight = d.Float64()
	return v
}

// ArmTotal is what all players together know about an arm.
type ArmTotal struct {
	Trials uint64  // how often the arm was tried
	Weight float64 // the sum of its rewards, or of its weights with the method exp3
}

func (d *decoder) armTotal() (v ArmTotal) {
	d.ArrayOf(2)
	v.Trials = d.Uint64()
	v.Weight = d.Float64()
	return v
}

// OutlierReason is a value that makes a row unusual.
type OutlierReason struct {
	Key      string  // the value's key
	Kind     string  // how it deviates, such as outlier, jump, gap, relation or pattern
	Value    float64 // the number, the seconds of a gap, or how often a string has occurred; 0 for the role query
	Expected float64 // what would have been usual instead; 0 for the role query
	Text     string  // the same as a sentence; empty for the role query
}

func (d *decoder) outlierReason() (v OutlierReason) {
	d.ArrayOf(5)
	v.Key = d.String()
	v.Kind = d.String()
	v.Value = d.Float64()
	v.Expected = d.Float64()
	v.Text = d.String()
	return v
}

// Outlier is a row that was unlike the others.
type Outlier struct {
	At    float64 // when it was learned, in Unix seconds
	Score float64 // its outlier score at that time
	Data  Datum   // the datum, without the end of long texts
}

func (d *decoder) outlier() (v Outlier) {
	d.ArrayOf(3)
	v.At = d.Float64()
	v.Score = d.Float64()
	v.Data = d.datum()
	return v
}

// OutlierExplanation is why a row has its outlier score.
type OutlierExplanation struct {
	Score   float64         // the score, as from CalcScore
	Reasons []OutlierReason // up to five, the most important first; only with tails from edition 2 on, for scores from 2
}

func (d *decoder) outlierExplanation() (v OutlierExplanation) {
	d.ArrayOf(2)
	v.Score = d.Float64()
	v.Reasons = decodeList(d, (*decoder).outlierReason)
	return v
}

// Keyword is a keyword to watch, and when it counts as bursting.
// The protocol calls it keyword_with_params.
type Keyword struct {
	Text         string  // the keyword
	ScalingParam float64 // how many times more frequent the keyword is in a burst, above 1
	Gamma        float64 // the cost of entering a burst, above 0: the larger, the fewer bursts
}

func (e *encoder) keyword(v Keyword) {
	e.array(3)
	e.string(v.Text)
	e.double(v.ScalingParam)
	e.double(v.Gamma)
}

func (d *decoder) keyword() (v Keyword) {
	d.ArrayOf(3)
	v.Text = d.String()
	v.ScalingParam = d.Float64()
	v.Gamma = d.Float64()
	return v
}

// Batch is the documents of one interval.
type Batch struct {
	AllDataCount      int     // how many documents there are
	RelevantDataCount int     // how many of them contain the keyword
	BurstWeight       float64 // how strong the burst is; 0 if there is none
}

func (d *decoder) batch() (v Batch) {
	d.ArrayOf(3)
	v.AllDataCount = d.integer()
	v.RelevantDataCount = d.integer()
	v.BurstWeight = d.Float64()
	return v
}

// Window is successive batches of documents.
type Window struct {
	StartPos float64 // the position where the first batch begins, or -1 if there is no window
	Batches  []Batch // the batches in order
}

func (d *decoder) window() (v Window) {
	d.ArrayOf(2)
	v.StartPos = d.Float64()
	v.Batches = decodeList(d, (*decoder).batch)
	return v
}

// Document is a text at a position in the stream.
type Document struct {
	Pos  float64 // the document's position, such as its time
	Text string  // the document's text
}

func (e *encoder) document(v Document) {
	e.array(2)
	e.double(v.Pos)
	e.string(v.Text)
}

// Point is a datum to cluster, and its id.
// The protocol calls it indexed_point.
type Point struct {
	ID   string // the point's id
	Data Datum  // the datum
}

func (e *encoder) point(v Point) {
	e.array(2)
	e.string(v.ID)
	e.datum(v.Data)
}

// ClusterDistance is the cluster of a datum.
type ClusterDistance struct {
	Cluster  int     // the cluster's number, from 0: its index in the list of centers
	Distance float64 // the distance of the datum from the cluster's center
}

func (d *decoder) clusterDistance() (v ClusterDistance) {
	d.ArrayOf(2)
	v.Cluster = d.integer()
	v.Distance = d.Float64()
	return v
}

// WeightedPoint is a member of a cluster.
// The protocol calls it weighted_datum.
type WeightedPoint struct {
	Weight float64 // how many points this one represents
	Data   Datum   // the datum
}

func (d *decoder) weightedPoint() (v WeightedPoint) {
	d.ArrayOf(2)
	v.Weight = d.Float64()
	v.Data = d.datum()
	return v
}

// WeightedID is the id of a member of a cluster.
// The protocol calls it weighted_index.
type WeightedID struct {
	Weight float64 // how many points this one represents
	ID     string  // the point's id
}

func (d *decoder) weightedID() (v WeightedID) {
	d.ArrayOf(2)
	v.Weight = d.Float64()
	v.ID = d.String()
	return v
}

// Node is a node of a graph.
type Node struct {
	Properties map[string]string // the node's properties
	InEdges    []uint64          // the ids of the edges that end here
	OutEdges   []uint64          // the ids of the edges that begin here
}

func (d *decoder) node() (v Node) {
	d.ArrayOf(3)
	v.Properties = decodeMap(d, (*decoder).String)
	v.InEdges = decodeList(d, (*decoder).Uint64)
	v.OutEdges = decodeList(d, (*decoder).Uint64)
	return v
}

// Edge is a directed edge of a graph.
type Edge struct {
	Properties map[string]string // the edge's properties
	Source     string            // the id of the node where the edge begins
	Target     string            // the id of the node where the edge ends
}

func (e *encoder) edge(v Edge) {
	e.array(3)
	encodeMap(e, v.Properties, (*encoder).string)
	e.string(v.Source)
	e.string(v.Target)
}

func (d *decoder) edge() (v Edge) {
	d.ArrayOf(3)
	v.Properties = decodeMap(d, (*decoder).String)
	v.Source = d.String()
	v.Target = d.String()
	return v
}

// Property is a property that nodes or edges must have.
// The protocol calls it query.
type Property struct {
	Key   string // the property's key
	Value string // the property's value
}

func (e *encoder) property(v Property) {
	e.array(2)
	e.string(v.Key)
	e.string(v.Value)
}

// GraphQuery is the part of a graph that an analysis covers; without conditions, all of it.
// The protocol calls it preset_query.
type GraphQuery struct {
	Edges []Property // the properties that edges must have
	Nodes []Property // the properties that nodes must have
}

func (e *encoder) graphQuery(v GraphQuery) {
	e.array(2)
	encodeList(e, v.Edges, (*encoder).property)
	encodeList(e, v.Nodes, (*encoder).property)
}

// PathQuery is the two ends of a path to find.
// The protocol calls it shortest_path_query.
type PathQuery struct {
	Source string     // the id of the node where the path begins
	Target string     // the id of the node where the path ends
	MaxHop int        // the largest number of edges on the path, or 0 for any; in edition 1, the largest number of nodes
	Query  GraphQuery // the part of the graph to search; in edition 1, it must have been added before
}

func (e *encoder) pathQuery(v PathQuery) {
	e.array(4)
	e.string(v.Source)
	e.string(v.Target)
	e.integer(v.MaxHop)
	e.graphQuery(v.Query)
}

// RecommenderWindow is the latest tested updates.
type RecommenderWindow struct {
	Examples       uint64  // how many updates were tested
	Ndcg           float64 // the mean nDCG@10 of the recommendations for their items, from 0 to 1
	PopularityNdcg float64 // the same for the items that were recently most popular
}

func (d *decoder) recommenderWindow() (v RecommenderWindow) {
	d.ArrayOf(3)
	v.Examples = d.Uint64()
	v.Ndcg = d.Float64()
	v.PopularityNdcg = d.Float64()
	return v
}

// RecommenderPoint is successive tested updates.
type RecommenderPoint struct {
	Until          float64 // the time of the last one, in Unix seconds
	Examples       uint64  // how many updates were tested
	Ndcg           float64 // the mean nDCG@10 of the recommendations for their items, from 0 to 1
	PopularityNdcg float64 // the same for the items that were recently most popular
}

func (d *decoder) recommenderPoint() (v RecommenderPoint) {
	d.ArrayOf(4)
	v.Until = d.Float64()
	v.Examples = d.Uint64()
	v.Ndcg = d.Float64()
	v.PopularityNdcg = d.Float64()
	return v
}

// RecommenderEvaluation is the tested updates since the server started.
type RecommenderEvaluation struct {
	Examples       uint64             // how many updates were tested
	Ndcg           float64            // the mean nDCG@10 of the recommendations for their items, from 0 to 1
	PopularityNdcg float64            // the same for the items that were recently most popular
	Last500        RecommenderWindow  // the same for the last 500 tested updates
	Last5000       RecommenderWindow  // the same for the last 5,000 tested updates
	Curve          []RecommenderPoint // the whole time in up to 240 points
}

func (d *decoder) recommenderEvaluation() (v RecommenderEvaluation) {
	d.ArrayOf(6)
	v.Examples = d.Uint64()
	v.Ndcg = d.Float64()
	v.PopularityNdcg = d.Float64()
	v.Last500 = d.recommenderWindow()
	v.Last5000 = d.recommenderWindow()
	v.Curve = decodeList(d, (*decoder).recommenderPoint)
	return v
}
