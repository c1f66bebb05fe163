package shape

import (
	"math"
	"slices"
)

// window is the number of values that are compared with a shape at a time.
const window = 256

// watch detects that a column suddenly has different numbers, as after a change of its unit. Seasons and
// trends also move numbers, but they do so all the time, and the model keeps predicting well.
type watch struct {
	bins [cuts + 2]uint16 // the window's counts by bin of Place; the last bin has the numbers above all cuts
	n    int
	loss float64 // the model's loss, summed over the window

	// usualDistance is about the largest distance of recent windows, and usualLoss their mean loss.
	// Both count from the first window on.
	usualDistance, usualLoss float64
	calm                     bool

	suspect bool    // whether the last window was too distant
	recent  []entry // the window's entries, kept only while suspect is set
}

// steady reports whether recent windows were as near to the shape as chance allows.
func (w *watch) steady() bool { return w.calm && w.usualDistance < 0.17 }

// restart begins a window, because the bins have changed. It loses nothing if recent numbers are kept.
func (w *watch) restart() {
	if !w.suspect {
		w.bins, w.n, w.loss = [cuts + 2]uint16{}, 0, 0
	}
}

// Feedback is how a model has done on a row.
type Feedback struct {
	Loss         float64 // the loss of the model's answer, from 0 to 2
	Contradicted bool    // whether recent rows have contradicted the earlier ones
	Atypical     bool    // whether the row must not change a shape that has room for its number
}

// Follow is like Add for numbers that have a unit. bin is from Place.
func (t *Tracker) Follow(x float64, priority float32, bin int, o Feedback) Change {
	if o.Atypical && t.built >= window && t.used > 1 && !t.outside(x) {
		t.record(x, priority)
		return Unchanged
	}
	w := &t.watch
	if bin == t.used && bin > 0 && x > t.cuts[bin-1].at {
		bin = cuts + 1
	}
	w.bins[bin]++
	w.loss += o.Loss
	if w.suspect {
		w.recent = append(w.recent, entry{x, priority, true})
	}
	w.n++
	if w.n < window && t.ignores(x, priority) {
		return Unchanged
	}
	if w.n < window || !t.judge(o.Contradicted) {
		return t.Add(x, priority)
	}
	if o.Contradicted {
		t.restart()
	} else {
		t.merge()
	}
	t.rebuild(true)
	return Moved
}

// restart replaces the sample by the recent numbers.
func (t *Tracker) restart() {
	recent := t.watch.recent
	*t = Tracker{Targets: t.Targets, generation: t.generation + 1, sample: t.sample[:0]}
	for _, e := range recent {
		t.admit(e)
	}
}

// merge gives half of the sample to the recent numbers, so that the shape fits both them and the earlier ones.
func (t *Tracker) merge() {
	recent := t.watch.recent
	for i := range t.sample {
		t.sample[i].unshared = true // a new generation replaces the samples of the other servers
		if i%2 == 0 {
			t.sample[i].value = recent[i/2%len(recent)].value
		}
	}
	slices.SortFunc(t.sample, compareEntries)
	t.sample = slices.Compact(t.sample)
	t.generation++
	t.watch = watch{}
}

// judge ends a window, and reports whether the shape must make room for its numbers.
func (t *Tracker) judge(contradicted bool) bool {
	w := &t.watch
	distance, loss := t.distance(&w.bins), w.loss/window
	distant := w.calm && distance > w.usualDistance+0.2*(1-w.usualDistance)+0.01
	if distant && w.suspect && varied(w.recent) {
		worse := loss > 1.1*w.usualLoss+2*math.Sqrt(w.usualLoss/window)+0.005
		if worse || contradicted && distance > 0.9 && w.usualDistance < 0.3 {
			return true
		}
	}
	if w.suspect = distant && !w.suspect; !w.suspect {
		if !w.calm {
			w.usualLoss = loss
		}
		w.usualDistance, w.usualLoss, w.calm = max(distance, 0.98*w.usualDistance), (3*w.usualLoss+loss)/4, true
	}
	w.bins, w.n, w.loss, w.recent = [cuts + 2]uint16{}, 0, 0, nil
	return false
}

// distance returns the Kolmogorov-Smirnov distance of a window from the shape.
func (s *Shape) distance(bins *[cuts + 2]uint16) float64 {
	distance, below := float64(bins[cuts+1])/window, 0
	for i := range s.used {
		below += int(bins[i])
		distance = max(distance, math.Abs(float64(below)/window-s.cuts[i].below))
	}
	return distance
}

// varied reports whether numbers are measurements rather than a few levels, such as the current year. A new
// level is not a new unit, and a shape that moved for it would only disturb the weights.
func varied(entries []entry) bool {
	const levels = 3
	var seen []float64
	for _, e := range entries {
		if !slices.Contains(seen, e.value) {
			if seen = append(seen, e.value); len(seen) == levels {
				return true
			}
		}
	}
	return false
}
