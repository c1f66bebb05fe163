package bandit

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
)

// method is an algorithm that chooses among arms. To add one, write it in a
// file of its own and list it in methods.
type method struct {
	parameter string // the name of the method's only parameter, x; empty if it has none
	condition string // the condition on x, for error messages
	valid     func(x float64) bool

	unseeded bool // uses no random numbers
	lenient  bool // a reward for an unknown arm is not an error
	binary   bool // rewards are 0 or 1

	// choose returns the place of the chosen arm. There is at least one arm.
	choose func(h *history, x float64, r *mt19937.Source) int
	// gain returns what a reward adds to the weight of the arm at a place. If
	// nil, it is the reward itself.
	gain func(h *history, x float64, place int, reward float64) float64
}

// methods are the methods by their names in configurations.
var methods = map[string]*method{
	"epsilon_greedy":     &epsilonGreedy,
	"epsilon_decreasing": &epsilonDecreasing,
	"ucb1":               &ucb1,
	"ts":                 &thompson,
	"softmax":            &softmax,
	"exp3":               &exp3,
}

// history is a player's results with each arm, in the order of registration.
type history struct {
	arms  []armInfo
	pulls int64     // the total pulls of all arms, including deleted arms
	odds  []float64 // relative probabilities of the arms, as some methods compute them
}

// load sets h to the history of the player with a tally.
func (h *history) load(a *arms, parts *shared.Parts[tally]) {
	h.pulls, h.arms = 0, h.arms[:0]
	for i := range parts {
		h.pulls += parts[i].total
	}
	for i, arm := range a.order {
		h.arms = append(h.arms, sum(parts, arm, i))
	}
}

// mean returns the mean reward of an arm; 0 if it was not tried.
func (h *history) mean(i int) float64 {
	n := &h.arms[i]
	if n.pulls == 0 {
		return 0
	}
	return n.weight / float64(n.pulls)
}

// best returns the arm with the largest score, the first of equal ones.
func (h *history) best(score func(i int) float64) int {
	best, top := 0, math.Inf(-1)
	for i := range h.arms {
		if s := score(i); s > top {
			best, top = i, s
		}
	}
	return best
}

// any draws an arm uniformly.
func (h *history) any(r *mt19937.Source) int { return r.Intn(len(h.arms)) }

// draw draws an arm according to the odds.
func (h *history) draw(r *mt19937.Source) int {
	total := 0.0
	for _, w := range h.odds {
		total += w
	}
	x, sum := float64(total*r.Float64()), 0.0
	last := len(h.odds) - 1
	for i, w := range h.odds[:last] {
		sum += w
		if x < sum {
			return i
		}
	}
	return last
}

// exponentials sets the odds to e to the power of the scores and returns their
// sum. It scales them if that overflows or if all of them are zero.
func (h *history) exponentials(score func(i int) float64) float64 {
	sum := h.scaledExponentials(score, 0)
	if sum == 0 || math.IsInf(sum, 1) {
		top := math.Inf(-1)
		for i := range h.arms {
			top = max(top, score(i))
		}
		sum = h.scaledExponentials(score, top)
	}
	return sum
}

func (h *history) scaledExponentials(score func(i int) float64, less float64) float64 {
	h.odds = h.odds[:0]
	sum := 0.0
	for i := range h.arms {
		w := math.Exp(score(i) - less)
		h.odds = append(h.odds, w)
		sum += w
	}
	return sum
}
