package delay

// tail is the examples that are later than all of the most frequent group. If the labels have really changed, there are as many
// examples in an hour as before. If the frequent label only has yet to arrive, there are far fewer.
type tail struct {
	major       float64 // the most frequent group
	rows        float64
	first, last float64 // their earliest and latest time
	since       float64 // the number of all examples from the tail's first one on
}

// followTail adds an example that has been counted.
func (d *Detector) followTail(group int, time float64) {
	t := &d.tail
	major := int(t.major)
	overtaken := d.counts[group] > d.counts[major]
	caughtUp := group == major && time >= t.first
	if overtaken || caughtUp {
		*t = tail{major: float64(group)}
		return
	}

	if time > d.latest[major] {
		if t.rows == 0 {
			t.first, t.last = time, time
		}
		t.rows++
		t.first, t.last = min(t.first, time), max(t.last, time)
	}
	if t.rows > 0 {
		t.since++
	}
}

// tailIsThin reports whether the tail has far fewer examples than its time would usually have.
func (d *Detector) tailIsThin() bool {
	const (
		enough = 16 // examples
		thin   = 1.0 / 3
	)
	t := &d.tail
	major := int(t.major)
	if t.rows < enough || 2*d.counts[major] <= d.rows {
		return false
	}

	// If other examples arrive in between, the order is random, and the tail is a part of only those since its first one.
	compared := t.since
	if t.since == t.rows {
		compared = d.rows
	}
	usualSpan := d.latest[major] - d.earliest
	return usualSpan > 0 && t.rows*usualSpan < thin*compared*(t.last-t.first)
}
