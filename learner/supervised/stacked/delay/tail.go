package delay

// tail is the examples that are later than all examples of the most frequent group. If the labels have really changed,
// there are as many examples in an hour as before. If the frequent label only has yet to arrive, there are far fewer.
type tail struct {
	major       float64 // the most frequent group
	rows        float64
	first, last float64 // the earliest and the latest time in the tail
	pause       float64 // the largest step of the latest time, which may be a night or an outage
	since       float64 // the number of all examples from the tail's first one on
	run         float64 // the tail's examples since the last example of the major group
	verdicts    float64 // how often the tail has been found to have too few examples
	before      trait   // that of the examples before the tail
}

// shortestTail is the number of examples that a tail needs for a verdict.
const shortestTail = 16

// followTail adds an example that has been counted.
func (d *Detector) followTail(group int, time float64) {
	t := &d.tail
	major := int(t.major)
	if group == major {
		t.run = 0
	}

	overtaken := d.counts[group] > d.counts[major]
	caughtUp := group == major && time >= t.first
	if overtaken || caughtUp {
		*t = tail{major: float64(group)}
		return
	}

	if time > d.latest[major] {
		if t.rows == 0 {
			t.first, t.last = time, time
			t.before = d.recent
		}
		t.rows++
		t.run++
		t.pause = max(t.pause, time-t.last)
		t.first, t.last = min(t.first, time), max(t.last, time)
	}
	if t.rows > 0 {
		t.since++
	}
}

// unbroken reports whether the major group has stopped arriving. The tail's first examples may precede that, as when they are
// the latest ones of a shuffled import.
func (t *tail) unbroken() bool { return t.since == t.rows || t.run >= shortestTail }

// judgeTail compares the number of examples in the tail with the usual number for its time span. inferred is as in Row.
func (d *Detector) judgeTail(inferred bool) Verdict {
	const thin, full = 1.0 / 3, 2.0 / 3
	t := &d.tail
	major := int(t.major)
	usualSpan := d.latest[major] - d.earliest
	if t.rows < shortestTail || usualSpan <= 0 {
		return Open
	}

	// If other examples arrive in between, the order is random, and the tail is compared only with the examples since its first
	// one.
	compared, unbroken := t.since, t.unbroken()
	if unbroken {
		compared = d.rows
	}
	usual := (compared - t.rows) * (t.last - t.first - t.pause) / usualSpan
	credible := !inferred || unbroken && d.tailIsAbrupt(usual)
	if t.rows < thin*usual && 2*d.counts[major] > d.rows && credible {
		t.verdicts++
		d.suspect.gap = t.last - d.latest[major]
		d.slowest = d.suspect.gap + 1
		return Unequal
	}

	// The first examples of a shuffled file look sparse, too, until the others have arrived.
	if t.verdicts > 0 && unbroken && t.rows > full*usual {
		t.verdicts = 0
		return Equal
	}
	return Open
}
