package stacked

import (
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/steady"
)

// ensemble answers rows and learns single ones. It has the experts, their stack, and the columns and labels that they know.
// Other parts of a model decide which rows it learns, and how fast.
type ensemble struct {
	regression bool
	count      func(label []byte) uint64 // see Options.Count

	totals  totals
	labels  labels
	catalog catalog
	target  shape.Tracker
	linear  *linear.Models
	network *deep.Network // nil if the model is only linear
	stack   stack
	trend   trendExpert  // a classifier leaves it empty
	steady  steady.Blend // like trend
	settled uint32       // the highest feature that an earlier row had
}

// totals are sums over all rows. common has them as of the last MIX, and is equal on all servers. all also includes the rows
// that this server has learned since. sent is what all was at the last diff.
type totals struct{ all, common, sent [totalsSize]float64 }

// The indexes of the totals.
const (
	rowsAt    = iota
	numbersAt // the numbers in columns with shapes, except for early strays; see strayShare
	weightsAt // the logarithms of the rows' weights
	clockAt   // the rows again, but a MIX adds only the busiest server's rows
	strayAt   // the values for whose columns there was no room
	skippedAt // the values that were not admitted as features
	evictedAt // the features that were evicted
	totalsSize
)

func newEnsemble(o *Options, frequent *shared.Table[columns.Frequent]) ensemble {
	e := ensemble{
		regression: o.Regression,
		count:      o.Count,
		catalog:    newCatalog(frequent),
		target:     shape.Tracker{Targets: true},
		linear:     linear.New(models(o.Regression), o.Shared),
		stack:      newStack(o.Regression, !o.Linear),
	}
	if !o.Linear {
		e.network = deep.New(o.Shared)
	}
	return e
}

// models returns the number of linear models. A regression also predicts the logarithm of its target.
func models(regression bool) int {
	if regression {
		return 2
	}
	return 1
}

func (e *ensemble) rows() float64  { return e.totals.all[rowsAt] }
func (e *ensemble) clock() float64 { return e.totals.all[clockAt] + 1 }

// bothTargets are the outputs of a regression's network: the target and its logarithm.
var bothTargets = []int{0, 1}

// context returns what the network needs to know of the columns and the labels or targets.
func (e *ensemble) context() deep.Context {
	c := deep.Context{Columns: e.catalog.numeric, Labels: e.labels.order, Hidden: e.catalog.hidden}
	if e.regression {
		c.Labels, c.Target = bothTargets, &e.target.Shape
	}
	return c
}

// examplesOf returns the number of learned examples of the label with the given number.
func (e *ensemble) examplesOf(label int) float64 {
	return float64(e.count([]byte(e.labels.names[label])))
}
