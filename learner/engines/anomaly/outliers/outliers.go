// Package outliers keeps the latest anomalies that a server has learned, for the method get_anomalies.
// They are not part of the model.
package outliers

import (
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/feedback/excerpt"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// Max is how many anomalies a list has at most.
const Max = 50

// List has the latest anomalies. Its methods need the model's lock: exclusive, except for Handle, which takes it.
type List struct {
	threshold float64
	now       func() time.Time
	rows      []row // the oldest first
}

type row struct {
	id      string
	encoded []byte // time, score and datum
	reasons []byte // an encoded list, or nil
}

// New returns an empty list that records scores of at least threshold.
func New(threshold float64, now func() time.Time) *List { return &List{threshold: threshold, now: now} }

// Add records a datum that a call has learned, if it is an anomaly. It replaces an earlier anomaly with the
// same id. Replayed calls are ignored, because their time is unknown. appendReasons may be nil.
func (l *List) Add(c *engine.Call, id []byte, score float64, d *datum.Datum, appendReasons func([]byte) []byte) {
	if !(score >= l.threshold) || c.Replaying() {
		return
	}
	l.Remove(id)
	b := mpack.AppendFloat64(nil, float64(l.now().UnixNano())/1e9)
	b = excerpt.Append(mpack.AppendFloat64(b, score), d)
	added := row{id: string(excerpt.Clip(id)), encoded: b}
	if appendReasons != nil {
		added.reasons = appendReasons(nil)
	}
	l.rows = append(slices.Delete(l.rows, 0, max(0, len(l.rows)+1-Max)), added)
}

// Remove forgets the anomaly with an id.
func (l *List) Remove(id []byte) {
	id = excerpt.Clip(id)
	l.rows = slices.DeleteFunc(l.rows, func(r row) bool { return r.id == string(id) })
}

// Clear forgets all anomalies.
func (l *List) Clear() { l.rows = nil }

// Handle is the handler of get_anomalies.
func (l *List) Handle(c *engine.Call) error {
	wanted := optional.Wanted(c.Args, 0)
	c.Acquire()
	c.Out = mpack.AppendMapHeader(c.Out, len(l.rows))
	for _, r := range l.rows {
		c.Out = r.append(mpack.AppendRaw(c.Out, r.id), wanted)
	}
	return nil
}

func (r row) append(b []byte, withReasons bool) []byte {
	if !withReasons || r.reasons == nil {
		return append(mpack.AppendArrayHeader(b, 3), r.encoded...)
	}
	b = append(mpack.AppendArrayHeader(b, 4), r.encoded...)
	return append(b, r.reasons...)
}
