// Package outliers keeps the latest anomalies that a server has learned, for the method get_anomalies.
// They are not part of the model.
package outliers

import (
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/excerpt"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Max is how many anomalies a list has at most.
const Max = 50

// List has the latest anomalies. Its methods need the model's lock: shared for Append, exclusive for the others.
type List struct {
	threshold float64
	now       func() time.Time
	rows      []row // the oldest first
}

type row struct {
	id      string
	encoded []byte // [time, score, datum]
}

// New returns an empty list for scores from a threshold.
func New(threshold float64, now func() time.Time) *List { return &List{threshold: threshold, now: now} }

// Add records a datum that a call has learned, if it is an anomaly. That replaces an earlier one with
// its id. Replayed calls are ignored, because their time is unknown.
func (l *List) Add(c *engine.Call, id []byte, score float64, d *datum.Datum) {
	if !(score >= l.threshold) || c.Repeated() {
		return
	}
	l.Remove(id)
	b := mpack.AppendFloat64(mpack.AppendArrayHeader(nil, 3), float64(l.now().UnixNano())/1e9)
	b = excerpt.Append(mpack.AppendFloat64(b, score), d)
	l.rows = append(slices.Delete(l.rows, 0, max(0, len(l.rows)+1-Max)), row{string(excerpt.Clip(id)), b})
}

// Remove forgets the anomaly with an id.
func (l *List) Remove(id []byte) {
	id = excerpt.Clip(id)
	l.rows = slices.DeleteFunc(l.rows, func(r row) bool { return r.id == string(id) })
}

// Clear forgets all anomalies.
func (l *List) Clear() { l.rows = nil }

// Append appends the result of get_anomalies.
func (l *List) Append(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(l.rows))
	for _, r := range l.rows {
		b = append(mpack.AppendRaw(b, r.id), r.encoded...)
	}
	return b
}
