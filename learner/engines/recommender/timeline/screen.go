package timeline

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// A rehearsal uses only the first places of three rankings, so it screens out the other candidates, whose logarithms would take
// most of its time.
const (
	contenders = 100 // the places of the blend's ranking from which it learns
	judged     = 10  // the places that count for the quality
)

// screening is reusable memory for finding the candidates that can reach the top of a ranking.
type screening struct {
	estimates                 []estimate
	blended, timeless, recent leaders
}

// estimate has the rough values of a candidate in each ranking.
type estimate struct {
	item                      uint32
	blended, timeless, recent float64
}

// leaders keeps the highest values of a ranking.
type leaders struct {
	negated topk.Smallest[float64]
	last    float64 // the lowest value kept, or -Inf while places are free
}

func (l *leaders) reset(places int) {
	l.negated.Reset(places)
	l.last = math.Inf(-1)
}

func (l *leaders) add(value float64) {
	if value > l.last {
		l.admit(value)
	}
}

func (l *leaders) admit(value float64) {
	l.negated.Add(-value, 0)
	if last, full := l.negated.Last(); full {
		l.last = -last.X
	}
}

// logError is the most by which roughLog is too low.
const logError = 0.06

// roughLog interpolates the logarithm of a positive number linearly between powers of two.
func roughLog(x float64) float64 {
	const one = 1023 << 52
	return float64(int64(math.Float64bits(x))-one) * (math.Ln2 / (1 << 52))
}

// scoreLeaders is like score, but leaves out choices that a rehearsal does not use.
func (s *Search) scoreLeaders() {
	totals := s.totals()
	s.estimateAll(&totals)

	x := &s.screening
	leastBlended := x.blended.last - logError // for candidates without votes
	for _, weight := range s.blends[s.audience].weights {
		leastBlended -= math.Abs(weight) * logError
	}
	leastTimeless := x.timeless.last - (1+rarity)*logError

	s.choices = s.choices[:0]
	for _, e := range x.estimates {
		if e.blended >= leastBlended || e.timeless >= leastTimeless || e.recent >= x.recent.last {
			s.choices = append(s.choices, choice{item: e.item})
		}
	}
	s.scoreChoices(&totals)
}

// estimateAll estimates the values of the eligible candidates. It mirrors Search.blended and Search.timeless.
func (s *Search) estimateAll(totals *tally) {
	x := &s.screening
	x.estimates = x.estimates[:0]
	x.blended.reset(contenders)
	x.timeless.reset(judged)
	x.recent.reset(judged)

	for i, item := range s.candidates.numbers {
		c, it := &s.candidates.list[i], &s.items.list[item]
		if !s.eligible(item, c) {
			continue
		}

		e := estimate{item, s.roughlyBlended(c, it, totals), roughlyTimeless(c, it), float64(c.recent)}
		x.estimates = append(x.estimates, e)
		x.blended.add(e.blended)
		x.timeless.add(e.timeless)
		x.recent.add(e.recent)
	}
}

func (s *Search) roughlyBlended(c *candidate, it *item, totals *tally) float64 {
	weights := &s.blends[s.audience].weights
	var logs tally
	sum := 0.0
	for signal, votes := range &c.votes {
		if votes > 0 {
			logs[signal] = roughLog(1 + resolution*votes/totals[signal])
			sum += weights[signal] * logs[signal]
		}
	}

	logPace := roughLog(s.paceOf(it))
	if c.count > 0 {
		sum += weights[owned] + weights[habit]*roughLog(float64(c.count)) - weights[freshness]*roughLog(float64(1+c.since))
	} else if logs[taste]+logs[interest]+logs[trend] == 0 {
		return lastResort + logPace
	}

	sum += weights[pace] * logPace
	sum -= weights[novelty] * roughLog(s.ageOf(it))
	return sum + weights[popularity]*roughLog(float64(1+it.likes))
}

func roughlyTimeless(c *candidate, it *item) float64 {
	logLikes := roughLog(float64(1 + it.likes))
	if c.votes[taste] > 0 {
		return roughLog(c.votes[taste]) - rarity*logLikes
	}
	return lastResort + logLikes
}
