package evaluation

import "time"

// Budget limits the predictions that are made only for the evaluation to about 5 % of the time.
type Budget struct{ free time.Time }

// pause is how long the pause after a prediction is, compared with the
// prediction.
const pause = 20

// Run calls predict, unless less than 20 times the duration of the last call has
// passed since then.
func (b *Budget) Run(now func() time.Time, predict func()) bool {
	start := now()
	if start.Before(b.free) {
		return false
	}
	predict()
	b.charge(start, now())
	return true
}

// charge begins the pause after predictions that ran from start to end.
func (b *Budget) charge(start, end time.Time) { b.free = end.Add(pause * end.Sub(start)) }
