package delay

import "math"

// block collects the latest examples until they show whether the groups lag equally far behind the frontier.
type block struct {
	rows   float64
	groups [groups]sample
}

// sample is the examples of one group in a block.
type sample struct {
	rows      float64
	time, lag float64 // the mean time and the mean lag of the examples
	squares   float64 // the sum of the lags' squared distances from their mean

	before   float64 // the group's latest time before the block
	expected float64 // the group's rows in the last block
}

// The numbers of a group's examples that a block needs.
const (
	fewest = 8   // the examples needed for any comparison
	enough = 32  // the examples needed to show equal delays, if the lags vary little
	plenty = 256 // the examples needed to show equal delays, however the lags vary

	// patience is the number of all examples after which a block no longer waits for a rare group.
	patience = 1 << 14
)

func (b *block) add(group int, time, lag float64) {
	s := &b.groups[group]
	b.rows++
	s.rows++
	s.time += (time - s.time) / s.rows
	off := lag - s.lag
	s.lag += off / s.rows
	s.squares += off * (lag - s.lag)
}

// extremes returns the groups with the least and the most lag. Both are nil unless two groups can be compared.
func (b *block) extremes() (quick, slow *sample) {
	for i := range b.groups {
		s := &b.groups[i]
		switch {
		case s.rows < fewest:
		case quick == nil:
			quick = s
		case slow == nil && s.lag < quick.lag:
			quick, slow = s, quick
		case s.lag < quick.lag:
			quick = s
		case slow == nil || s.lag > slow.lag:
			slow = s
		}
	}
	if slow == nil {
		return nil, nil
	}
	return quick, slow
}

// scarcest returns the fewest rows of any group that the block or the last one has had.
func (b *block) scarcest() float64 {
	least := b.rows
	for _, s := range b.groups {
		if s.rows > 0 || s.expected > 0 {
			least = min(least, s.rows)
		}
	}
	return least
}

// judgeBlock ends the block if it is conclusive. It is called after each example of a group, but checks only now and then.
func (d *Detector) judgeBlock(group int, inferred bool) Verdict {
	const (
		significant   = 4.5 // the smallest significant difference, in standard errors
		insignificant = 2
		hour          = 3600
	)
	b := &d.block
	if int(b.groups[group].rows)%fewest != 0 {
		return Open
	}
	quick, slow := b.extremes()
	if quick == nil {
		return Open
	}

	d.slowest = slow.lag + 1

	// The larger deviation is used for both groups, because a few examples understate the deviation.
	deviation := math.Sqrt(max(quick.squares/quick.rows, slow.squares/slow.rows))
	standardError := deviation * math.Sqrt(1/quick.rows+1/slow.rows)
	gap, harmless := slow.lag-quick.lag, min(d.Span()/1000, hour)
	if gap > harmless && gap > significant*standardError {
		verdict := d.suspect.judge(quick, slow, deviation)
		if inferred && !d.suspect.keepsPace(quick, slow, deviation) {
			verdict = Open
		}
		d.endBlock()
		return verdict
	}

	rows := b.scarcest()
	if b.rows >= patience {
		rows = min(quick.rows, slow.rows)
	}
	precise := gap+insignificant*standardError <= max(harmless, d.suspect.gap/2)
	conclusive := rows >= plenty || rows >= enough && precise
	small := gap <= max(harmless, insignificant*standardError)
	// The first examples of a block may be from before the gap has shrunk. Further ones would never outweigh them, because
	// they also reduce the standard error.
	if shrunk := rows >= enough && precise; shrunk && !small {
		d.endBlock()
	}
	if !conclusive || !small {
		return Open
	}
	d.suspect = suspect{}
	d.endBlock()
	return Equal
}

// Reconsider makes the next verdict of equal delays depend only on later examples.
func (d *Detector) Reconsider() { d.endBlock() }

func (d *Detector) endBlock() {
	d.block.rows = 0
	for group := range d.block.groups {
		s := &d.block.groups[group]
		*s = sample{before: d.latest[group], expected: s.rows}
	}
	d.frontier.endBlock()
}
