package engine

import (
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// This file has all optional interfaces of an Engine. Those of a Mixable are in mixable.go.

// Keeper marks an Engine that, when it loads a peer's model, takes only the part that all servers share, and keeps this
// server's own data. The server therefore need not replay its own changes after loading a peer's model.
type Keeper interface {
	KeepsOwn()
}

// Deputy is a Keeper that can learn the updates of an absent server in its name. When that server returns with its own
// data, they replace what the deputy has shared.
type Deputy interface {
	// LearnFor attributes the following updates to the server with an id, or to this server again if that is empty. The
	// caller holds the exclusive lock.
	LearnFor(server string)
}

// Rejoiner is an Engine whose servers store data for each other, instead of sharing it through MIX. A server that rejoins
// its cluster with old data reconciles it with the data of the other servers.
type Rejoiner interface {
	// Rejoin reconciles this server's data with those of the other servers when this server rejoins its cluster. It fetches
	// what has changed while this server was away, removes what was removed meanwhile, and sends the other servers what
	// they lack. It is first called when the server is on the hash ring and answers other servers, but is not yet active
	// for clients. It is called again some seconds later, when all processes know the new ring, and may be called
	// at later times too, whenever the copies may have diverged.
	//
	// c has a context, the model and a recorder, but no method. The caller does not hold the model's lock. If Rejoin
	// fails, the engine may lack changes from the servers that the error names.
	Rejoin(c *Call) error
}

// Collector is an Engine whose servers store data for each other only if the ring in their cluster's manifest has two
// copies. In other clusters, it is unlike a Rejoiner: nothing repairs its data, or tells it that it has missed a clear.
type Collector interface {
	// Collect fetches the data of this server's keys from the other servers. c is as for Rejoiner.Rejoin.
	Collect(c *Call) error
}

// Owner is an Engine with data that MIX does not share, such as rows that only their owners store. It lets the server keep
// these data when it loads a peer's model.
type Owner interface {
	// KeepOwn saves the data that MIX does not share. It is called with the shared lock held, before the model is
	// replaced by that of a peer. After the replacement, the returned function restore is called with the exclusive
	// lock held, and puts the saved data back.
	KeepOwn() (restore func())
}

// RingDependent is an Engine whose changes depend on the keys that their server owns.
type RingDependent interface {
	// AssumeKeys makes the following changes use the keys of a ring in the journal, or the present ones if past is nil.
	// The model is locked.
	AssumeKeys(past Keys)
}

// Stamped is a Rejoiner whose owners order their changes by timestamps.
type Stamped interface {
	// Stamps returns the corrector of the timestamps, which is always the same. It must only be called in a cluster.
	Stamps() StampCorrector
}

// StampCorrector moves timestamps from a clock that was ahead into the past. Package stamps implements it.
type StampCorrector interface {
	// MayBeAhead reports whether Ahead is worth calling (no lock).
	MayBeAhead() bool
	// Ahead reports whether a timestamp is in the future (shared lock).
	Ahead() bool
	// Correct locks the model, corrects the timestamps, and returns by how much they were ahead.
	Correct(c *Call) time.Duration
}

// EpochAware is an Engine with state that a replacement of the model outdates, such as its recent quality.
type EpochAware interface {
	// NewEpoch is called after a load, or a clear that the server has missed (exclusive lock).
	NewEpoch()
}

// Stateful is an Engine, or a part of one, with state that the model file format of the original Jubatus cannot store,
// such as random generators, the next id, and what was clustered last. What the engine learns later depends on this
// state.
type Stateful interface {
	// State passes each value of the state to s, always in the same order. If s is reading, that overwrites the values
	// (exclusive lock). Otherwise it leaves them unchanged (shared lock).
	State(s *State)
}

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

// Bounded is an Engine that stays within the memory limit by itself.
type Bounded interface {
	// Bound makes the model stay within a number of bytes, and returns a function that reports why it cannot (shared lock). The
	// result is nil if the configuration does not allow that. Bound is called before the engine is used.
	Bound(bytes uint64) (overflow func() error)
}

// ErrUnbounded is the overflow of a model that drops nothing, although its configuration allows that. The server then
// enforces the limit, as it does for other engines.
var ErrUnbounded = errors.New("the model does not bound itself")

// Predictor is an Engine that keeps its predictions or choices until their labels arrive.
type Predictor interface {
	// Waiting returns the store, which is always the same, or nil.
	Waiting() *waiting.Store
}

// Resumer is a Predictor that must know the entries which its store has found on disk.
type Resumer interface {
	// Resume is called after the store is opened, before any call.
	Resume()
}

// Counter is an Engine whose model counts its examples.
type Counter interface {
	// Examples returns the number of examples that the model has learned. The model is locked for reading.
	Examples() uint64
}

// Coverer is an Engine that knows when its model is only one server's part of a cluster's model.
type Coverer interface {
	// Coverage returns the number of entries whose data the model has, and the number of entries in the whole cluster.
	Coverage() (stored, total int)
}

// Dropper is an Engine that can remove numbers such as NaN from its model.
type Dropper interface {
	// DropUnusable removes the values that are not finite.Ok, and describes each of them.
	// It is called with the exclusive lock.
	DropUnusable() []string
}

// Emptiness is an Engine that knows whether it has data.
type Emptiness interface {
	// Empty reports whether the engine has no data. The model is locked for reading.
	Empty() bool
}

// Leftovers is an Engine whose model files can have outdated copies of removed data.
type Leftovers interface {
	// DropLeftovers deletes these copies after a file was loaded. It is called with the exclusive lock.
	DropLeftovers()
}

// Scorer is an Engine that can be compared with a challenger.
type Scorer interface {
	// Measure returns the name of the engine's query for a list of data, and the kind of its losses.
	Measure() (query string, m trial.Measure)
	// Score judges an answer of that query, or the answer of a waiting prediction. The model is locked for reading.
	Score(x trial.Example, answer []byte) trial.Score
}

// Describer is an Engine that knows more about its examples than get_columns reports.
type Describer interface {
	// Describe completes a summary, and sets the values for the keys that Known has. The model is locked for reading.
	Describe(e *ColumnSummary)
}

// ArrayPacker marks an Engine whose model costs much less to copy than its journal costs to replay.
type ArrayPacker interface{ PacksArrays() }

// ClusterReader marks an Engine that decides about an update from the data of all servers, not only from its own.
type ClusterReader interface{ ReadsAllServers() }

// Only commands that train a model in their own process use the following interfaces.

// BatchLearner is an Engine that learns typed rows.
type BatchLearner interface {
	// NewBatch returns an empty batch (no lock).
	NewBatch() Batch
	// LearnBatch locks the model, and learns a batch in its order. The examples are left out of the model's evaluation,
	// because the caller gets all answers.
	LearnBatch(c *Call, b Batch) error
}

// Settler is an Engine that can make use of knowing that no further examples will come.
type Settler interface {
	// Settle ends the training (exclusive lock).
	Settle()
}

// Tester is an Engine whose quantiles or thresholds can come from a test.
type Tester interface {
	// TakeTest replaces the record of the recent answers by a packed one (exclusive lock).
	TakeTest(record []byte) error
}

// Clusterer is a clustering that knows how well its clusters fit their points.
type Clusterer interface {
	// Silhouette returns the mean silhouette of the points, unless there is only one cluster (shared lock). That takes a
	// pass over all points and centers.
	Silhouette() (mean float64, ok bool)
}
