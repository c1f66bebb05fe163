package delay

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// batchSize is the number of values from which a course judges where its column stands.
const batchSize = 8

// Course finds out whether a column of numbers is a clock: whether it merely rises or falls with time, as a serial number does.
// Labels may have different delays, so it compares only examples of the same group. The zero value has seen none.
//
// The values of a clock lie close together at any moment, keep passing all earlier ones, and hardly ever turn back. Those of a
// measurement are scattered, or turn back about as often as they advance.
type Course struct {
	batch  [batchSize]float64
	filled float64 // the number of values in the batch
	group  float64 // the group of their examples

	up, down  progress // down gets the negated values
	scattered float64  // the number of consecutive latest batches that were scattered
}

// progress is the evidence that a column rises.
type progress struct {
	score     float64
	positions [groups]position
}

// position is where the values of one group stand.
type position struct {
	known  float64 // 1 after the group's first batch
	latest span    // the batch of the last step or setback
	passed float64 // the low end of the batch before that one
	peak   float64 // the high end of the highest step
}

// span is the range of a batch without its lowest and its highest value, which may be mistakes.
type span struct{ low, high float64 }

// The score rises by 1 for each step beyond the peak.
const (
	clockScore = 3  // the score from which a column counts as a clock
	setback    = 4  // the cost of turning back
	bestScore  = 12 // lets a counter start again, or a backfill pass, without losing its score
	worstScore = -8
)

// Add observes a value of an example that a Sampler has drawn. rank returns the share of the column's values below a number.
// It reports whether the value has completed a batch, since only that changes the conclusions.
func (c *Course) Add(class int, x float64, rank func(float64) float64) (judged bool) {
	const widest = 1.0 / 3 // the largest share of a clock's values that a batch may span
	group := class % groups
	if float64(group) != c.group {
		c.group, c.filled = float64(group), 0
	}
	c.batch[int(c.filled)] = x
	c.filled++
	if c.filled < batchSize {
		return false
	}

	c.filled = 0
	slices.Sort(c.batch[:])
	low, high := c.batch[1], c.batch[batchSize-2]
	if rank(high)-rank(low) > widest {
		c.scattered++
		c.up.doubt()
		c.down.doubt()
		return true
	}
	c.scattered = 0
	c.up.follow(group, span{low, high}, rank(low))
	c.down.follow(group, span{-high, -low}, 1-rank(high))
	return true
}

func (p *progress) advance() { p.score = min(p.score+1, bestScore) }

func (p *progress) doubt() {
	if p.score > 0 {
		p.score--
	}
}

// follow compares a batch with the earlier ones of its group. behind is the share of the column's values that it has passed.
func (p *progress) follow(group int, batch span, behind float64) {
	const nearlyAll = 0.95
	at := &p.positions[group]
	switch {
	case at.known == 0:
		*at = position{known: 1, latest: batch, passed: batch.low, peak: batch.high}
		if behind >= nearlyAll { // a step beyond the rows that the course has missed, such as those of a model file
			p.advance()
		}
	case batch.low > at.latest.high:
		at.passed, at.latest = at.latest.low, batch
		if batch.low > at.peak {
			at.peak = batch.high
			p.advance()
		}
	case batch.high < at.passed:
		at.passed, at.latest = batch.low, batch
		p.score = max(p.score-setback, worstScore)
	}
}

// Direction returns 1 for a clock that rises, -1 for one that falls, and 0 unless the column has proved to be either.
func (c *Course) Direction() float64 {
	switch {
	case max(c.up.score, c.down.score) < clockScore:
		return 0
	case c.up.score >= c.down.score:
		return 1
	}
	return -1
}

// Refuted reports whether the column has proved to be no clock.
func (c *Course) Refuted() bool {
	const enough = 4 // the scattered batches that are no accident
	score := max(c.up.score, c.down.score)
	return score < 0 || score == 0 && c.scattered >= enough
}

func (c *Course) numbers() []*float64 {
	all := []*float64{&c.filled, &c.group, &c.scattered, &c.up.score, &c.down.score}
	for i := range c.batch {
		all = append(all, &c.batch[i])
	}
	for group := range groups {
		for _, at := range []*position{&c.up.positions[group], &c.down.positions[group]} {
			all = append(all, &at.known, &at.latest.low, &at.latest.high, &at.passed, &at.peak)
		}
	}
	return all
}

// Append appends the course as an array of numbers.
func (c *Course) Append(b []byte) []byte { return flat.AppendFields(b, c.numbers()) }

// ReadCourse reads what Course.Append wrote.
func ReadCourse(from *mpack.Decoder) (c Course) {
	flat.ReadFields(from, c.numbers(), largest)
	flat.Require(from, 0 <= c.filled && c.filled < batchSize)
	return c
}
