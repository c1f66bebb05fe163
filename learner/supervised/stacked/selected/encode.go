package selected

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// numbers returns the detector's fields that do not belong to a class.
func (d *Detector) numbers() []*float64 {
	h, s := &d.habit, &d.series
	return []*float64{
		&d.rows, &d.run, &d.evidence, &d.length, &d.switches,
		&h.rows, &h.credits[byUsual], &h.credits[byRecent], &h.credits[byPrevious], &h.gain, &h.allowance,
		&s.positions[0], &s.positions[1], &s.positions[2], &s.positions[3], &s.rows, &s.smoothness,
	}
}

// Append appends [previous class, numbers, the three shares of each class].
func (d *Detector) Append(b []byte) []byte {
	var all []float64
	for _, c := range d.classes {
		all = append(all, c.recent, c.lasting, c.usual)
	}
	b = mpack.AppendInt(mpack.AppendArrayHeader(b, 3), int64(d.previous))
	return flat.Append(flat.AppendFields(b, d.numbers()), all)
}

// Read reads what Append wrote.
func Read(from *mpack.Decoder) (d Detector) {
	from.ArrayOf(3)
	d.previous = int(from.Int32())
	flat.ReadFields(from, d.numbers(), 1e18)
	h := &d.habit
	flat.Require(from, min(d.rows, d.run, d.length, d.series.rows, h.rows, h.credits[0], h.credits[1], h.credits[2]) >= 0)
	for all := flat.Within[float64](from, 1); len(all) >= 3; all = all[3:] {
		flat.Require(from, min(all[0], all[1], all[2]) >= 0)
		d.classes = append(d.classes, shares{all[0], all[1], all[2]})
	}
	return d
}
