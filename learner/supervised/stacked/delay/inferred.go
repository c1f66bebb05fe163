package delay

// A column that only the order of the examples has shown to be a clock may be a measurement after all: one by which they are
// sorted, or one with a trend. Its relation to the labels is then real, and hiding it would do great harm. So both signs of
// delays need more evidence for such a column.

// trait is what the latest examples are like. It is compared with all examples.
type trait struct {
	share float64 // the share of the major group
	pace  float64 // how far an example advances the latest time
}

// follow adds an example, which has advanced the latest time by step.
func (t *trait) follow(isMajor bool, step float64) {
	const (
		memory = 16    // in examples
		least  = 1e-30 // keeps the means from becoming subnormal, which is slow
	)
	hit := least
	if isMajor {
		hit = 1
	}
	t.share += (hit - t.share) / memory
	t.pace += (max(step, least) - t.pace) / memory
}

// tailIsAbrupt reports whether the major group has suddenly stopped, while the others have continued. The largest values of a
// measurement can be a thin tail with one label, too. But they thin out gradually, and their label either takes over gradually
// or has not occurred before. usual is the usual number of examples for the tail's span.
func (d *Detector) tailIsAbrupt(usual float64) bool {
	const (
		thinning = 2.5 // a pace of this many times the usual one shows that the values have begun to thin out
		sparse   = 0.1 // a tail that begins with this share of the usual examples is abrupt, even if its label is new
	)
	t, major := &d.tail, int(d.tail.major)
	earlier := d.rows - t.rows
	othersOccurred := earlier-d.counts[major] >= shortestTail
	beginsSparse := t.rows < 2*shortestTail && t.rows < sparse*usual
	majorPrevailed := t.before.share > 2.0/3*d.counts[major]/earlier
	wasDense := t.before.pace*earlier < thinning*(d.latest[major]-d.earliest)

	// A label that first occurs in the tail may simply belong to these values, unless the tail begins far too thin for that.
	isNotJustNew := othersOccurred || beginsSparse
	return isNotJustNew && majorPrevailed && wasDense
}

// keepsPace reports whether two groups have advanced about equally far since the first strike, as they do if one is only late.
// An advance below the deviation within a group may be an accident.
func (s *suspect) keepsPace(quick, slow *sample, deviation float64) bool {
	a, b := quick.time-s.firstQuick, slow.time-s.firstSlow
	return min(a, b) > max(a, b)/2 && min(a, b) > deviation
}
