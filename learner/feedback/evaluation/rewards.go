package evaluation

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Rewards evaluates a bandit by the rewards that its choices brought.
type Rewards struct {
	progress
	latest latest[rewarded]
	scale  scale
}

// rewarded is a pull, with the late rewards of earlier pulls that arrived before the next pull.
type rewarded struct {
	reward float64
	pulls  pullSums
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

// Restart forgets the latest rewards, which came from a model that has been replaced. The totals stay.
func (r *Rewards) Restart() {
	if r != nil {
		r.latest = latest[rewarded]{}
		r.scale, r.detector = scale{}, detector{}
	}
}

// Add records a pull. Rewards that are not finite, or so large that their sum might not be, do not count.
func (r *Rewards) Add(t Pull) {
	if r == nil || !(math.Abs(t.Reward) <= largest) {
		return
	}
	r.count(t)
	r.compare(t.Reward)
}

func (r *Rewards) count(t Pull) {
	r.latest.add(rewarded{t.Reward, t.sums(1)}, r.arrive(nil))
	r.add(sums{examples: 1, first: t.Reward})
	r.baselines.pulls.add(t.sums(1))
}

// Choose records a choice with the reward 0. Credit may add its real reward later.
func (r *Rewards) Choose() {
	if r == nil {
		return
	}
	if last := r.latest.newest(); last != nil {
		r.compare(last.reward)
	}
	r.count(Pull{})
}

// Credit adds the reward of a pull that has counted as 0 to the latest pull.
func (r *Rewards) Credit(t Pull) {
	if r == nil || !(math.Abs(t.Reward) <= largest) {
		return
	}
	if r.latest.newest() == nil {
		r.count(Pull{Origin: t.Origin})
	}
	last := r.latest.newest()
	if math.Abs(last.reward+t.Reward) > largest {
		return
	}

	last.reward += t.Reward
	last.pulls.add(t.sums(0))
	r.total.first += t.Reward
	r.baselines.pulls.add(t.sums(0))
	r.curve.points[len(r.curve.points)-1].first += t.Reward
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
func (r *Rewards) last(n int) (p part) {
	for one := range r.latest.last(n) {
		p.sums.add(sums{examples: 1, first: one.reward})
		p.baselines.pulls.add(one.pulls)
	}
	return p
}

func (r *Rewards) report() *result {
	return r.result(part{sums: r.total, baselines: r.baselines}, r.last(few), r.last(many))
}

// Append appends the result of get_evaluation, without the optional fields.
func (r *Rewards) Append(b []byte) []byte { return rewards.append(b, r.report()) }

// Respond is like Append, but also appends what Merge needs if the call's arguments ask for it.
func (r *Rewards) Respond(b []byte, args mpack.Reader) []byte {
	return r.respond(b, args, r.Append(nil), r.appendLatest)
}

// Handler returns the handler of get_evaluation.
func (r *Rewards) Handler() engine.Handler { return rewards.handler(r != nil, r) }

// Quality returns the metrics for engine.Evaluated.
func (r *Rewards) Quality() []engine.Metric {
	if r == nil {
		return nil
	}
	all := r.quality()
	if s := r.last(few); s.examples > 0 {
		all = append(all, engine.Metric{Name: "mean_reward", Value: s.mean(s.first)})
	}
	return all
}
