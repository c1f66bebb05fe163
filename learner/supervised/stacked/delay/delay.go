// Package delay detects from a column of times that some labels arrive sooner than others, as chargebacks do. The latest
// examples then all have the quick label, and a model would learn that a recent date means that label.
//
// There are two signs. One shows at once, also in a shuffled file, but only if the slow label is the most frequent one: see
// tail. The other needs some examples of each label, and also shows that the delays have become equal: see block.
//
// Any column that merely rises or falls with time serves as well, such as a serial number. Course finds such columns.
package delay

import (
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Row is what a detector needs to know of an example.
type Row struct {
	Time  float64
	Class int  // the number of its label, or of the range of its target
	Call  Call // the call's state after it has counted the example

	// Inferred reports whether only the order of the examples has shown that the column is a clock; see inferred.go.
	Inferred bool
}

// Verdict is what the latest examples show.
type Verdict int

const (
	Open    Verdict = iota // no new conclusion
	Equal                  // all labels arrive equally late
	Unequal                // some labels arrive sooner
)

// groups is the number of classes that a detector distinguishes. Further classes share a group.
const groups = 8

// Detector follows one column of times. The zero value has seen none. It has only numbers, so that it is easily stored.
type Detector struct {
	// The following fields describe all examples.
	rows     float64
	earliest float64
	counts   [groups]float64
	latest   [groups]float64

	recent   trait
	tail     tail
	frontier frontier
	block    block
	suspect  suspect

	// slowest is how far the slowest group has last lagged behind, plus 1. It is 0 until two groups have been compared.
	slowest float64

	previous float64 // the time of the last example
	grain    float64 // the smallest distance between consecutive times that differ; 0 before there is one
	assumed  float64 // 1 while the latest time of the most frequent group is only that given to Resume
}

// Resume returns a detector for a column whose earlier examples it has missed. counts has their number for each class. It assumes
// that all their labels have arrived, until an example of the most frequent class shows otherwise.
func Resume(earliest, latest float64, counts []float64) Detector {
	d := Detector{earliest: earliest, previous: latest, assumed: 1}
	for class, n := range counts {
		d.counts[class%groups] += n
		d.latest[class%groups] = earliest
		d.rows += n
	}
	if d.rows == 0 {
		return Detector{}
	}

	major := slices.Index(d.counts[:], slices.Max(d.counts[:]))
	d.latest[major] = latest
	d.tail = tail{major: float64(major)}
	d.recent.share = d.counts[major] / d.rows
	return d
}

// Add observes an example, whose time must not be an outlier.
func (d *Detector) Add(row Row) Verdict {
	group := row.Class % groups
	d.block.add(group, row.Time, d.frontier.lag(row))
	d.count(group, row.Time)

	verdict := d.judgeBlock(group, row.Inferred)
	if verdict == Equal && d.tail.verdicts > 0 { // older examples prove nothing while the early ones are still the latest
		verdict = Open
	}
	if row.Call.left > 0 { // the rest of a shuffled call may fill the tail
		return verdict
	}
	return cmp.Or(d.judgeTail(row.Inferred), verdict)
}

func (d *Detector) count(group int, time float64) {
	d.checkAssumption(group, time)
	d.measureGrain(time)
	span := d.Span()
	if d.rows == 0 || time < d.earliest {
		d.earliest = time
	}
	if d.counts[group] == 0 || time > d.latest[group] {
		d.latest[group] = time
	}
	d.rows++
	d.counts[group]++
	d.followTail(group, time)
	d.recent.follow(group == int(d.tail.major), max(time-d.earliest-span, 0))
}

// checkAssumption forgets what Resume was given if the most frequent group turns out to lag behind it.
func (d *Detector) checkAssumption(group int, time float64) {
	if d.assumed == 0 || group != int(d.tail.major) {
		return
	}
	d.assumed = 0
	if time < d.latest[group] {
		d.rows = 0
		clear(d.counts[:])
		clear(d.latest[:])
		d.tail = tail{}
	}
}

func (d *Detector) measureGrain(time float64) {
	distance := math.Abs(time - d.previous)
	finer := d.grain == 0 || distance < d.grain
	if d.rows > 0 && distance > 0 && finer {
		d.grain = distance
	}
	d.previous = time
}

// Overrules reports whether no label arrives late enough to explain the gap in another column. That column is then something
// like a sign-up date, and its relation to the labels is real. unit is the other column's unit, measured in that of this one.
//
// A delay below the grain cannot be seen, as one of a week in a column of months.
func (d *Detector) Overrules(other *Detector, unit float64) bool {
	return d.slowest > 0 && d.Span() > 0 && d.slowest+d.grain < unit*other.suspect.gap/2
}

// Suspects reports whether one group has last been seen to lag behind another.
func (d *Detector) Suspects() bool { return d.suspect.gap > 0 }

// Span returns the time from the earliest example to the latest one.
func (d *Detector) Span() (span float64) {
	for group, n := range d.counts {
		if n > 0 {
			span = max(span, d.latest[group]-d.earliest)
		}
	}
	return span
}

// frontier is the latest time of the examples before the current call, since the order within a call means
// nothing. It covers only this block and the previous one, so a wrong clock does no lasting harm.
type frontier struct {
	blocks     [2]float64 // the latest times of this block and of the last one
	beforeCall float64
	call       float64 // the number of the current call; 0 before the first example
}

// lag returns how far an example is behind the frontier.
func (f *frontier) lag(row Row) float64 {
	if f.call == 0 {
		f.blocks = [2]float64{row.Time, row.Time}
	}

	if row.Call.number != f.call {
		f.beforeCall, f.call = max(f.blocks[0], f.blocks[1]), row.Call.number
	}
	f.blocks[0] = max(f.blocks[0], row.Time)
	return max(f.beforeCall-row.Time, 0)
}

// endBlock forgets the times before the block that ends.
func (f *frontier) endBlock() { f.blocks = [2]float64{-longAgo, f.blocks[0]} }

// longAgo precedes all times.
const longAgo = 1e20

func (d *Detector) numbers() []*float64 {
	t, f, s := &d.tail, &d.frontier, &d.suspect
	all := []*float64{
		&d.rows, &d.earliest, &d.slowest, &d.block.rows,
		&t.major, &t.rows, &t.since, &t.first, &t.last, &t.pause, &t.verdicts,
		&f.blocks[0], &f.blocks[1], &f.beforeCall, &f.call,
		&s.gap, &s.quickTime, &s.advances, &s.quickBefore, &s.strikes,
	}
	for group := range groups {
		g := &d.block.groups[group]
		all = append(all, &d.counts[group], &d.latest[group], &g.rows, &g.time, &g.lag, &g.squares, &g.before, &g.expected)
	}
	return append(all,
		&d.previous, &d.grain, &d.assumed, &d.recent.share, &d.recent.pace,
		&t.run, &t.before.share, &t.before.pace, &s.firstQuick, &s.firstSlow,
	)
}

// optionalNumbers is how many of a detector's last numbers checkpoints lack before format 11.
const optionalNumbers = 10

// largest limits stored numbers.
const largest = math.MaxFloat64

// Append appends the detector as an array of numbers.
func (d *Detector) Append(b []byte) []byte { return flat.AppendFields(b, d.numbers()) }

// Read reads what Append wrote.
func Read(from *mpack.Decoder) (d Detector) {
	fields, stored := d.numbers(), flat.Within[float64](from, largest)
	if !flat.Require(from, len(stored) == len(fields) || len(stored) == len(fields)-optionalNumbers) {
		return d
	}
	for i, x := range stored {
		*fields[i] = x
	}
	flat.Require(from, 0 <= d.tail.major && d.tail.major < groups)
	return d
}
