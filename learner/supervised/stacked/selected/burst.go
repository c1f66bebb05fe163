// Package selected detects rows that were selected by their label or target, such as a backfill of frauds or an import of
// large flats. It is a CUSUM test (Page 1954) of the classes' recent shares against those that are expected.
// A class is a label, or a range of targets. Classes are numbers from 0.
package selected

import "math"

// The numbers of rows over which shares are averaged.
const (
	recentSpan  = 16
	lastingSpan = 512
	usualSpan   = 1 << 14
)

const (
	// threshold is the evidence at which rows count as a burst. Evidence is limited, so that the
	// end of a burst is noticed soon.
	threshold    = 8
	mostEvidence = 3 * threshold

	// newRows is the number of rows below which a class is new. The model has yet to learn where it ends, so no run of it
	// is normal. mostNewEvidence is below the threshold, so that the habit can still learn once the classes are no longer new.
	newRows         = 100
	mostNewEvidence = threshold - 1

	// lastingSwitches is how often the class must change within a burst until its shares are taken
	// for a lasting change. A run of one class never counts as lasting.
	lastingSwitches = 512

	// tiny keeps fading numbers from becoming subnormal, which is slow.
	tiny = 1e-30
)

// Detector watches the rows of one server. The zero value has seen none.
type Detector struct {
	classes  []shares
	rows     float64 // the number of rows in the usual shares
	previous int     // the class of the last row
	run      float64 // the number of consecutive rows with that class
	evidence float64 // the evidence for a burst, as a log likelihood ratio
	length   float64 // the length of the current burst
	switches float64 // how often the class has changed within the burst
	habit    habit
	series   series
}

// shares are a class's shares of the rows over the three spans.
type shares struct{ recent, lasting, usual float64 }

// Row is what a detector needs to know about a row.
type Row struct {
	Class int
	// Prompt reports whether a client can have asked about the row after the previous one was learned.
	Prompt bool
	// Bulk reports whether the row is from a large call, in which no run of a class is normal.
	Bulk bool
	// Position is any smooth function of the row's inputs. It matters only for a prompt row.
	Position float64
	// Count is the number of the class's rows on all servers, including this one. It is 0 for a range of targets, and
	// may be 0 unless MayBeNew.
	Count float64
}

// New reports whether the row has a label with only few rows.
func (r Row) New() bool { return 0 < r.Count && r.Count < newRows }

// Order is how a row relates to those before it.
type Order uint8

const (
	Mixed  Order = iota // the classes are as mixed as is usual for the stream
	Burst               // the row's class, or another class, is improbably frequent
	Series              // prompt rows follow each other in small steps, so the next query will be like them
)

// Started reports whether the detector knows any shares.
func (d *Detector) Started() bool { return d.rows > 0 }

// Start replaces the shares by those of earlier rows, given their number for each class.
func (d *Detector) Start(counts []float64) {
	total := 0.0
	for _, n := range counts {
		total += n
	}
	*d = Detector{rows: min(total, usualSpan), habit: d.habit, series: d.series}
	for _, n := range counts {
		share := n / max(total, 1)
		d.classes = append(d.classes, shares{share, share, share})
	}
	d.habit.presume(total)
}

// Add learns a row, and returns its order.
func (d *Detector) Add(r Row) Order {
	for len(d.classes) <= r.Class {
		d.classes = append(d.classes, shares{})
	}
	evidence := d.weigh(r)

	// Labels that are taught one after another look like a series. But in a real series, labels recur.
	firstRun := d.run > 0 && r.Class == d.previous && r.Count == d.run+1
	order := Mixed
	if r.Prompt && d.series.add(r.Position) && !firstRun {
		order, evidence = Series, -1
	}
	d.evidence = min(max(d.evidence+evidence, 0), mostEvidence)

	// A first run needs no evidence, because chance rarely puts a label's only rows side by side.
	mayBeTaught := r.New() && order != Series
	taught := mayBeTaught && (firstRun || d.favorsNewClasses())
	if d.evidence > threshold {
		order = Burst
		d.extend(r)
	} else {
		d.length, d.switches = 0, 0
	}
	d.count(r.Class)

	if taught {
		return Burst
	}
	return order
}

// weigh returns what a row adds to the evidence for a burst.
func (d *Detector) weigh(r Row) float64 {
	c := &d.classes[r.Class]
	usual := (c.usual*d.rows + 0.5) / (d.rows + 0.5*float64(len(d.classes)))
	recent := 0.9*c.recent + 0.1*usual
	if !r.Bulk && !r.New() {
		return d.habit.weigh(newForecasts(usual, recent, r.Class == d.previous), d.evidence)
	}

	d.habit.presume(1)
	if !r.New() {
		return math.Log(recent / usual)
	}

	// No shares can predict the first row of a class. Leaving it out also makes the smoothing of the usual share unnecessary.
	if c.usual*d.rows < 0.5 {
		return 0
	}
	return min(math.Log(0.9*c.recent/c.usual+0.1), max(mostNewEvidence-d.evidence, 0))
}

// favorsNewClasses reports whether there is evidence for a burst, and most of its rows have new classes rather than rare ones.
func (d *Detector) favorsNewClasses() bool {
	// Few rows give little evidence. Chance exceeds this much in about 4 of d.rows rows, and so in a few dozen altogether.
	const least, most = 1.5, 5
	if d.evidence < least || d.evidence < min(math.Log(d.rows/4), most) {
		return false
	}

	share := 0.0
	for class, c := range d.classes {
		if d.MayBeNew(class) {
			share += c.recent
		}
	}
	return share > 0.5
}

// MayBeNew reports whether the usual shares have too few rows of a class to rule out that it is new.
func (d *Detector) MayBeNew(class int) bool {
	return class >= len(d.classes) || d.classes[class].usual*d.rows < newRows
}

// Run returns how many of the latest rows have the same class.
func (d *Detector) Run() float64 { return d.run }

// Balance returns the weight, at most 1, that would give a class its usual share of the recent
// rows. The class must have been added. In a run of one class, the weight falls towards 0.
func (d *Detector) Balance(class int) float64 {
	c := &d.classes[class]
	oddsRatio := c.usual * (1 - c.recent) / (c.recent*(1-c.usual) + 1e-9)
	return min(max(oddsRatio, 1/(d.length+recentSpan)), 1)
}

// Delete forgets a class, whose number may then be used for another one.
func (d *Detector) Delete(class int) {
	if class >= len(d.classes) {
		return
	}
	counts := make([]float64, len(d.classes))
	for i := range counts {
		counts[i] = d.classes[i].usual * d.rows
	}
	counts[class] = 0
	d.Start(counts)
}

// extend adds a row to the current burst, and ends a burst that has lasted.
func (d *Detector) extend(r Row) {
	d.length++
	if r.Class == d.previous {
		return
	}
	d.switches++
	if r.Prompt { // prompt rows are more likely to be live traffic than an import
		d.switches++
	}
	if d.switches < lastingSwitches {
		return
	}
	for i := range d.classes {
		d.classes[i].usual = d.classes[i].lasting
	}
	d.rows = min(d.rows, lastingSpan)
	d.evidence = 0
}

// count adds a row to the shares.
func (d *Detector) count(class int) {
	d.rows = min(d.rows+1, usualSpan)
	if class != d.previous {
		d.run = 0
	}
	d.run++
	d.previous = class
	step := shares{1.0 / recentSpan, 1.0 / lastingSpan, 1 / d.rows}
	if d.rows < lastingSpan {
		step.recent, step.lasting = max(step.recent, step.usual), step.usual
	}
	for i := range d.classes {
		c, x := &d.classes[i], tiny
		if i == class {
			x = 1
		}
		c.recent += step.recent * (x - c.recent)
		c.lasting += step.lasting * (x - c.lasting)
		c.usual += step.usual * (x - c.usual)
	}
}
