package tails

import "github.com/jubatus/jubatus-go/learner/engines/anomaly/retention"

// The usual numbers of series, keys and string values. A table grows beyond them only for rows that keep recurring.
const (
	usualSeries = 10_000
	usualKeys   = 10_000
	usualValues = 50_000
)

// newBudget returns the shares of the tables that all editions have, beginning with the series.
//
// A series takes about 4 KB, and up to twice as much in a cluster, where it has a common and an own part. A key takes
// 1 KB, and a string 300 bytes. So series get up to two thirds of the memory, and the other tables most of the rest.
func newBudget(series, keys, values *retention.Index, more ...retention.Share) retention.Budget {
	b := append(retention.Budget{
		{Index: series, Name: "series", Ample: 12 << 10, Tight: 4 << 10},
		{Index: keys, Name: "keys", Ample: 12 << 10, Tight: 1 << 10},
		{Index: values, Name: "strings", Ample: 3 << 10, Tight: 256},
	}, more...)
	b.SetBytes(retention.DefaultBytes)
	return b
}

// Budget returns the limits of the model's tables, for its engine. The first table has the series.
func (m *Model) Budget() retention.Budget { return m.budget }

// Budget returns the limits of the detector's tables, for its engine. The first table has the series.
func (m *Detector) Budget() retention.Budget { return m.budget }

// updates returns a lower bound on the number of points in the series.
func (s stream) updates() float64 {
	if s.track == nil {
		return 0
	}
	return s.track.count + s.track.restarts*few
}

func (s series) updates() float64   { return s.points }
func (k key) updates() float64      { return k.count }
func (p profile) updates() float64  { return p.count }
func (r relation) updates() float64 { return r.count }

// countedUpdates returns the updates of a row that is itself a count.
func countedUpdates(count float64) float64 { return count }
