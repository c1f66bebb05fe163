package tails

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
)

// profile is what a Detector knows about the values under a key.
type profile struct {
	count   float64 // the total number of values
	novel   float64 // how many of them were new strings; for allData, how many data had no known key
	numbers summary
	odd     tail

	// The remaining fields are zero before edition 3.
	restarts float64 // how often the key has restarted; numbers and odd cover the time since the last restart
	window   window
}

func mergeProfiles(a, b profile) profile {
	a.catchUp(b.restarts)
	b.catchUp(a.restarts)
	return profile{
		addCounts(a.count, b.count), addCounts(a.novel, b.novel), mergeSummaries(a.numbers, b.numbers), mergeTails(a.odd, b.odd),
		a.restarts, mergeWindows(a.window, b.window),
	}
}

// catchUp drops what the profile has learned before a restart.
func (p *profile) catchUp(restarts float64) {
	if p.restarts < restarts {
		p.restarts, p.numbers, p.odd = restarts, summary{}, tail{}
	}
}

func occurrences(p *shared.Parts[profile]) float64 { return p[0].count + p[1].count + p[2].count }

func novelties(p *shared.Parts[profile]) float64 { return p[0].novel + p[1].novel + p[2].novel }

func restartsOf(p *shared.Parts[profile]) float64 {
	return max(p[0].restarts, p[1].restarts, p[2].restarts)
}

var noProfile profile

// sinceRestart returns the parts of a profile, with the parts from before its last restart replaced by empty ones.
func sinceRestart(p *shared.Parts[profile]) (parts [3]*profile) {
	last := restartsOf(p)
	for i := range parts {
		parts[i] = &p[i]
		if p[i].restarts < last {
			parts[i] = &noProfile
		}
	}
	return parts
}

func tailsOf(p *shared.Parts[profile]) [3]*tail {
	parts := sinceRestart(p)
	return [3]*tail{&parts[0].odd, &parts[1].odd, &parts[2].odd}
}

func numbersOf(p *shared.Parts[profile]) summary {
	if p[0].count+p[1].count == 0 { // the common and sent parts are empty, as on a standalone server
		return p[2].numbers
	}
	parts := sinceRestart(p)
	return mergeSummaries(mergeSummaries(parts[0].numbers, parts[1].numbers), parts[2].numbers)
}

// summary has the mean and the deviation of at least the last memory numbers, without glitches.
type summary struct {
	n, mean  float64
	squares  float64 // the sum of the squared distances from the mean
	glitches float64 // the number of glitches left out
	// first has all numbers while there are fewer than warmUp. Until then, glitches count.
	first []float64
}

// settled reports whether a summary has seen enough numbers to recognize glitches.
func (s *summary) settled() bool { return s.n > 0 && len(s.first) == 0 }

func (s *summary) bounds() bounds {
	if s.n == 0 {
		return bounds{}
	}
	return bounds{s.mean, math.Sqrt(s.squares / s.n)}
}

// add adds a number to a part of a summary, and reports whether it counts for the tail of its key.
// The numbers of the warm-up do not, nor do the first glitches. all is the whole summary, including
// this part.
func (s *summary) add(x float64, all summary) (counts bool) {
	// A number counts as at most far deviations from the mean, and one in rare may be a glitch.
	const far, rare = 10, 200
	// If glitches recur, the tail must show that, or each would be an anomaly.
	const accidents = 2
	b := all.bounds()
	switch {
	case !all.settled() || len(s.first) > 0:
		s.first = append(s.first, x)
		s.include(1, x, 0)
		s.settle()
		return false
	case all.glitches < tolerated+all.n/rare && b.isGlitch(x, all.n):
		s.glitches++
		return all.glitches >= accidents
	case b.deviation > 0:
		x = min(max(x, b.center-far*b.deviation), b.center+far*b.deviation)
	}
	s.include(1, x, 0)
	return true
}

// settle removes the glitches among the first numbers, once there are enough numbers.
func (s *summary) settle() {
	if len(s.first) < warmUp {
		return
	}
	first, usual := s.first, robustBounds(s.first)
	*s = summary{}
	for _, x := range first {
		if !usual.isGlitch(x, warmUp) {
			s.include(1, x, 0)
		}
	}
}

// include adds n numbers with a mean and a sum of squares (Chan, Golub, LeVeque 1979), and halves
// the weight of all if there are too many.
func (s *summary) include(n, mean, squares float64) {
	if n == 0 {
		return
	}
	off, share := mean-s.mean, n/(s.n+n)
	s.n, s.mean, s.squares = s.n+n, s.mean+off*share, s.squares+squares+off*off*s.n*share
	for s.n >= 2*memory {
		s.n, s.squares, s.glitches = s.n/2, s.squares/2, s.glitches/2
	}
}

func mergeSummaries(a, b summary) summary {
	if !a.settled() && b.settled() {
		a, b = b, a
	}
	a.glitches = addCounts(a.glitches, b.glitches)
	if a.settled() && len(b.first) > 0 {
		for _, x := range b.first {
			a.add(x, a)
		}
		return a
	}
	a.first = slices.Concat(a.first, b.first)
	a.include(b.n, b.mean, b.squares)
	a.settle()
	return a
}
