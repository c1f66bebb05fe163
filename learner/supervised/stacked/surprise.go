package stacked

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	// probationRows is the length of a probation.
	probationRows = 128
	// aftermathRows is for how many rows after a contradiction shapes may drop their earlier numbers.
	aftermathRows = 1024
)

// surprise detects a lasting rise of the loss. Each label has its own usual loss, so frequent rows of a difficult label are no
// surprise. A regression has a single usual loss.
//
// It has two states. Normally, it follows the usual losses, and begins a probation if the recent ones are too high. During a
// probation, it keeps the usual losses as they were. If the second half is still too high, the rise is lasting.
type surprise struct {
	usual []usualLoss // indexed by the label's number

	// lately is the moving average of the excess over the usual loss, as a multiple of the tolerance. It is 0 during a probation.
	lately float64

	// probation is the number of rows until the current probation ends, or 0 if there is none.
	// excess is the mean excess in its second half, which is complete at its end.
	probation float64
	excess    float64

	// aftermath is the number of rows for which the last contradiction still counts as recent.
	aftermath float64
}

// usualLoss is the moving average of a label's losses, with the number of rows that it covers.
type usualLoss struct{ rows, mean float64 }

// excess returns how much a loss exceeds the usual one, as a multiple of the tolerance.
func (u usualLoss) excess(loss float64, regression bool) float64 {
	const most = 0.4
	if regression { // a regression's errors may be tiny, and single errors must not decide
		return min((loss-u.mean)/min(3*u.mean+1e-3, most), 4)
	}
	return (loss - u.mean) / min(u.mean+0.15, most)
}

// add records the loss of a row, from 0 to 2. It reports whether a probation has ended with a high loss.
func (w *surprise) add(label int, loss float64, regression bool) (lasting bool) {
	const recentRows, usualRows = 50, 1000
	for len(w.usual) <= label {
		w.usual = append(w.usual, usualLoss{})
	}

	// A label with few rows has no usual loss yet, so it gets one even during a probation.
	u := &w.usual[label]
	if w.probation == 0 || u.rows < recentRows {
		u.rows = min(u.rows+1, usualRows)
		u.mean += (loss - u.mean) / u.rows
	}
	excess := u.excess(loss, regression)
	w.aftermath = max(w.aftermath-1, 0)

	if w.probation == 0 {
		w.lately += (excess - w.lately) / recentRows
		if w.lately > 1 {
			w.probation = probationRows
			w.lately, w.excess = 0, 0
		}
		return false
	}

	// The first half of a probation is for the experts to learn the new rows.
	w.probation = max(w.probation-1, 0)
	if w.probation < probationRows/2 {
		w.excess += excess / (probationRows / 2)
	}
	return w.probation == 0 && w.excess > 0.25
}

// calm reports whether nothing suggests that the data have changed lately.
func (w *surprise) calm() bool {
	const noise = 0.3 // the level that lately seldom exceeds by chance
	return w.lately < noise && w.probation == 0 && w.aftermath == 0
}

func (w *surprise) numbers() []*float64 {
	return []*float64{&w.lately, &w.probation, &w.excess, &w.aftermath}
}

// append appends [numbers, the rows and the mean loss of each label].
func (w *surprise) append(b []byte) []byte {
	var usual []float64
	for _, u := range w.usual {
		usual = append(usual, u.rows, u.mean)
	}
	return flat.Append(flat.AppendFields(mpack.AppendArrayHeader(b, 2), w.numbers()), usual)
}

func readSurprise(d *mpack.Decoder) (w surprise) {
	d.ArrayOf(2)
	flat.ReadFields(d, w.numbers(), aftermathRows)
	for usual := flat.Within[float64](d, largestCount); len(usual) >= 2; usual = usual[2:] {
		flat.Require(d, usual[0] >= 0)
		w.usual = append(w.usual, usualLoss{usual[0], usual[1]})
	}
	return w
}
