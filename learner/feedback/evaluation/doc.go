// Package evaluation evaluates a model by the answers that it gives before it learns the examples (prequential evaluation).
//
// There is one type for each kind of answer: Answers for labels, Values for estimates, Rewards for a bandit's choices and
// Rankings for recommendations. Each has totals, windows of the latest examples, and a curve. A proxy combines the evaluations
// of its servers with Merge.
//
// An evaluation must show what a client would have seen. A client gets no answers in the middle of a call, so the examples of
// one call are all answered before any is learned; see Batch.
//
// Methods need the model's lock: exclusive to record something, shared to read. A nil pointer is an
// evaluation that is off.
package evaluation
