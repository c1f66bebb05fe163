package prequential

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// Rewards evaluates a bandit by the rewards that its choices brought.
type Rewards struct {
	progress
	latest latest[float64]
	scale  scale
}

// NewRewards returns an empty evaluation.
func NewRewards(env engine.Env) *Rewards { return &Rewards{progress: newProgress(env)} }

// Clear forgets everything.
func (r *Rewards) Clear() {
	if r != nil {
		r.clear()
		*r = Rewards{progress: r.progress}
	}
}

// Restart forgets the latest rewards, which are those of a model that has been replaced. The totals stay.
func (r *Rewards) Restart() {
	if r != nil {
		r.latest = latest[float64]{}
		r.scale, r.detector = scale{}, detector{}
	}
}

// Add records the reward of a choice. Rewards that are not finite, or so large
// that their sum might not be, do not count.
func (r *Rewards) Add(reward float64) {
	if r == nil || !(math.Abs(reward) <= largest) {
		return
	}
	r.latest.add(reward)
	r.add(sums{examples: 1, first: reward})
	r.compare(reward)
}

// Choose records a choice whose reward is 0, unless Credit follows.
func (r *Rewards) Choose() {
	if r == nil {
		return
	}
	if last := r.latest.newest(); last != nil {
		r.compare(*last)
	}
	r.latest.add(0)
	r.add(sums{examples: 1})
}

// Credit adds a reward to the latest choice, even if it is for an earlier one.
func (r *Rewards) Credit(reward float64) {
	if r == nil || !(math.Abs(reward) <= largest) {
		return
	}
	last := r.latest.newest()
	if last == nil {
		r.Choose()
		last = r.latest.newest()
	}
	if math.Abs(*last+reward) > largest {
		return
	}
	*last += reward
	r.total.first += reward
	r.curve.points[len(r.curve.points)-1].first += reward
}

// compare looks for a drift.
func (r *Rewards) compare(reward float64) {
	if change := r.detect(r.scale.of(-reward)); change != nil {
		r.scale, r.detector = scale{}, detector{}
		s := r.last(min(change.latest, many))
		r.warn(change.latest, "the bandit has become worse: the mean of the latest %d rewards is %.3g", s.examples, s.mean(s.first))
	}
}

// last evaluates the latest n rewards.
func (r *Rewards) last(n int) (s sums) {
	for reward := range r.latest.last(n) {
		s.add(sums{examples: 1, first: *reward})
	}
	return s
}

// Append appends the result of get_evaluation.
func (r *Rewards) Append(b []byte) []byte {
	return rewards.append(b, r.result(part{sums: r.total}, part{sums: r.last(few)}, part{sums: r.last(many)}))
}

// Quality returns the figures for engine.Evaluated.
func (r *Rewards) Quality() []engine.Figure {
	if r == nil {
		return nil
	}
	all := r.quality()
	if s := r.last(few); s.examples > 0 {
		all = append(all, engine.Figure{Name: "mean_reward", Value: s.mean(s.first)})
	}
	return all
}
