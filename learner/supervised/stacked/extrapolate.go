package stacked

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/trend"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The experts of a regression know only the range of the rows that they have learned. A least squares fit, the trend,
// continues their answer beyond it, and takes a share of every estimate as far as it predicts better. The trend is not
// a member of the stack, so the stack's answer is complete for servers of 1.4.0, which have no trend.

// trendExpert is the trend with its two coefficients.
type trendExpert struct {
	trend.Fit
	blending coefficient // how far an estimate should move from the stack's answer to that of the trend
	damping  coefficient // the part of the slopes that has not held beyond the range

	// robust turns on the guards against long tails. A model of 1.5.0 lacks it, and so keeps its answers until it learns again.
	robust bool
}

// share returns the trend's share of every estimate. If the latest rows are inconclusive, a trend that is at
// least as good as the stack is preferred, because the order of the rows cannot have misled it.
func (t *trendExpert) share() float64 {
	const enough = 32 // the rows needed for a reliable share
	c := &t.blending
	relativeLoss := (c.yy - 2*c.xy + c.xx + 1e-9) / (c.yy + 1e-10)
	prior := min(max(2-1.5*relativeLoss, 0), 1) * min(t.Weight()/enough, 1)
	if !t.robust {
		return c.value(prior)
	}

	// A trend that is clearly worse gets nothing. With long-tailed targets, a few lucky rows would earn it a share.
	competitive := min(max((1.1-relativeLoss)/0.2, 0), 1)
	return competitive * c.value(prior)
}

// reach returns the part of the slopes with which the stack's answer continues.
func (t *trendExpert) reach() float64 { return 1 - t.damping.value(0) }

// merge mixes other into the expert, with the given share.
func (t *trendExpert) merge(other *trendExpert, share float64) {
	t.Merge(&other.Fit, share)
	t.robust = t.robust || other.robust
	theirs := other.numbers()
	for i, x := range t.numbers() {
		*x = (1-share)**x + share**theirs[i]
	}
}

func (t *trendExpert) numbers() []*float64 {
	return []*float64{&t.blending.xx, &t.blending.xy, &t.blending.yy, &t.damping.xx, &t.damping.xy, &t.damping.yy}
}

// encode returns [fit, the sums of the coefficients] followed by robust, which 1.5.0 ignores. It returns nil if the
// expert has learned nothing.
func (t *trendExpert) encode() []byte {
	if !t.Ready() {
		return nil
	}
	b := flat.AppendFields(t.Append(mpack.AppendArrayHeader(nil, 2)), t.numbers())
	if t.robust {
		b = mpack.AppendBool(b, true)
	}
	return b
}

// decodeTrend reverses encode. If that fails, it also fails from, the decoder that the bytes came from.
func decodeTrend(from *mpack.Decoder, encoded []byte) trendExpert {
	if len(encoded) == 0 {
		return trendExpert{}
	}
	r := mpack.NewReader(encoded)
	d := mpack.Decode(&r)
	d.ArrayOf(2)
	t := trendExpert{Fit: trend.Read(d)}
	flat.ReadFields(d, t.numbers(), 1e100)
	flat.Require(d, min(t.blending.xx, t.blending.yy, t.damping.xx) >= 0)
	from.Fail(d.Err())

	t.robust, _ = r.Bool() // in a model of 1.5.0, only padding follows
	return t
}

// coefficient is the factor from 0 to 1 with which a number x has recently predicted a number y best. It has the
// sums of their products.
type coefficient struct{ xx, xy, yy float64 }

// value returns the factor, which is the prior without any rows.
func (c *coefficient) value(prior float64) float64 { return min(max((c.xy+prior)/(c.xx+1), 0), 1) }

// learn adds two standardized numbers, after decaying the sums by the factor keep.
func (c *coefficient) learn(x, y, weight, keep float64) {
	const least = 1e-30 // keeps the sums from becoming subnormal, which is slow
	x, y = clip(x, shape.LargestError), clip(y, shape.LargestError)
	c.xx = keep*c.xx + weight*x*x + least
	c.xy = keep*c.xy + weight*x*y + least
	c.yy = keep*c.yy + weight*y*y + least
}

// scoreTrend sets the answer of the trend.
func (e *ensemble) scoreTrend(s *Scratch) {
	if !e.trend.Ready() {
		s.trend, s.beyond = e.target.Raw.Mean, 0
		return
	}

	sum, outer := e.trend.Mean(), 0.0
	for i := range s.features.numbers {
		n := &s.features.numbers[i]
		slope, mean := e.trend.Line(n.shape.Hash)
		sum += slope * (n.known - mean)
		outer += slope * n.beyond
	}
	s.trend, s.beyond = e.target.Plausible(sum+outer), outer
}

// estimate blends the stack's answer with that of the trend.
func (e *ensemble) estimate(s *Scratch) float64 {
	if !e.trend.Ready() {
		return s.stacked
	}
	share := e.trend.share()
	return e.target.Plausible((1-share)*(s.stacked+e.trend.reach()*s.beyond) + share*s.trend)
}

// learnTrend gives a row to the trend, without its numbers that are out of reach.
func (e *ensemble) learnTrend(x *example, s *Scratch) {
	y, stride := x.truth.Target, e.trend.Stride()
	// A trend learns a random sample of the rows, and multiplies their weights by stride to make up for the others.
	drawn := x.random>>40%stride == 0
	empty := len(s.features.numbers) == 0 || x.truth.Weight == 0
	if !drawn || empty || e.target.Wild(y) {
		return
	}

	if e.trend.Ready() && e.trendHasOutliers(s) {
		e.trend = trendExpert{}
	}

	s.values = s.values[:0]
	for i := range s.features.numbers {
		if n := &s.features.numbers[i]; !n.shape.Wild(n.X) {
			s.values = append(s.values, trend.Value{Column: n.shape.Hash, X: n.X})
		}
	}
	e.trend.Learn(s.values, y, x.truth.Weight*float64(stride))
	e.trend.robust = true
}

// trendHasOutliers reports whether the trend has learned numbers that have since turned out to be outliers, as
// among the first rows, before there are fences. Its deviations then exceed the ranges.
func (e *ensemble) trendHasOutliers(s *Scratch) bool {
	for i := range s.features.numbers {
		if c := s.features.numbers[i].shape; e.trend.Deviation(c.Hash) > c.Most-c.Least {
			return true
		}
	}
	return e.trend.TargetDeviation() > e.target.Most-e.target.Least
}
