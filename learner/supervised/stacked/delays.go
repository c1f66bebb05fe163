package stacked

import (
	"log/slog"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/delay"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file finds the columns that are clocks, and watches them for labels with different delays. hiding.go acts on that.

const (
	// maxClocks is the number of columns of times that are watched, and that of the inferred clocks.
	maxClocks = 8
	// maxCourses is the number of columns with numbers among which clocks are inferred.
	maxCourses = 1024
)

// dateWatch decides which dates are hidden.
type dateWatch struct {
	call    delay.Call
	clocks  []clock
	sampler delay.Sampler
	courses []delay.Course // by the index of the column's shape

	switched bool         // whether the current row has hidden any dates, or shown them again
	log      *slog.Logger // may be nil
}

// clock is a column that is watched.
type clock struct {
	column int32 // the column's index in the catalog
	clockKind
	switches float64 // the column's number of switches at the last example
	cleared  bool    // whether it has shown no delays since then
	delay.Detector
}

// clockKind tells how a column is read as a clock. The zero value is for a column that is none.
type clockKind struct {
	direction float64 // 1 if its numbers rise, and -1 if they fall
	inferred  bool    // as in delay.Row
}

var timeKind = clockKind{direction: 1}

// count counts an example, and reports whether it is drawn for the courses.
func (w *dateWatch) count(x *example) (drawn bool) {
	w.call.Count(x.Batch)
	return w.sampler.Draws(x.class, x.random)
}

// observe follows a number of an example, whose column has a shape. peers is the number of the other servers.
func (w *dateWatch) observe(e *ensemble, n *rows.Number, class int, drawn bool, peers float64) {
	t, index := &e.catalog, n.Key.Column
	c := &t.columns[index]
	tracker := &t.numeric[c.numeric].Tracker
	if c.past || tracker.Cuts() == 0 || tracker.Wild(n.X) {
		return
	}

	if n.Time || c.hasUnixTimes() {
		w.watch(e, index, timeKind, peers)
	}
	if drawn && !n.Time && c.numeric < maxCourses {
		w.followCourse(e, n, class, peers)
	}
	if c.watched {
		k := &w.clocks[w.find(index)]
		k.notice(c)
		w.conclude(t, k, k.Add(delay.Row{Time: k.direction * n.X, Class: class, Call: w.call, Inferred: k.inferred}))
	}
}

// notice takes note if the clock's column has been switched, possibly by another server. The examples from before the
// delays began must not show it again.
func (k *clock) notice(c *column) {
	if k.switches == c.switches() {
		return
	}
	k.switches, k.cleared = c.switches(), false
	if c.datesHidden() {
		k.Reconsider()
	}
}

// followCourse watches the column of a number from when it proves to be a clock, until it proves to be none.
func (w *dateWatch) followCourse(e *ensemble, n *rows.Number, class int, peers float64) {
	t, index := &e.catalog, n.Key.Column
	c := &t.columns[index]
	for len(w.courses) <= int(c.numeric) {
		w.courses = append(w.courses, delay.Course{})
	}
	course := &w.courses[c.numeric]
	rank := func(x float64) float64 {
		rank, _ := t.numeric[c.numeric].Place(x)
		return rank
	}
	if !course.Add(class, n.X, rank) {
		return
	}

	direction := course.Direction()
	if c.watched {
		k := w.clocks[w.find(index)]
		reversed := direction == -k.direction && c.tally[cell.Time] == 0
		refuted := k.inferred && course.Refuted()
		if reversed || refuted {
			w.unwatch(t, index)
		}
	}
	if direction != 0 {
		w.watch(e, index, clockKind{direction, true}, peers)
	}
}

// refuted reports whether a column has proved to be no clock.
func (w *dateWatch) refuted(c *column) bool {
	return int(c.numeric) < len(w.courses) && w.courses[c.numeric].Refuted()
}

// find returns the index among the clocks of a column that is watched.
func (w *dateWatch) find(column int32) int {
	return slices.IndexFunc(w.clocks, func(k clock) bool { return k.column == column })
}

// watch starts a detector for the column at index, unless it has one or there is no room.
func (w *dateWatch) watch(e *ensemble, index int32, kind clockKind, peers float64) {
	c := &e.catalog.columns[index]
	if c.watched {
		return
	}
	alike := 0
	for i := range w.clocks {
		if w.clocks[i].inferred == kind.inferred {
			alike++
		}
	}
	if alike < maxClocks {
		c.watched = true
		w.clocks = append(w.clocks, clock{column: index, clockKind: kind, Detector: e.newDetector(c, kind.direction, peers)})
	}
}

// newDetector returns a detector that knows about a column's earlier rows, such as those of a model file. It can then notice
// early labels before the first slow one arrives. The server is taken to get an equal share of the rows.
func (e *ensemble) newDetector(c *column, direction, peers float64) delay.Detector {
	const fewest = 64 // fewer rows are not worth an assumption
	if c.numbers() < fewest {
		return delay.Detector{}
	}

	share := c.numbers() / e.rows() / (1 + peers)
	counts := make([]float64, len(e.labels.names))
	for _, label := range e.labels.order {
		counts[label] = share * e.examplesOf(label)
	}
	tracker := &e.catalog.numeric[c.numeric].Tracker
	a, b := direction*tracker.Least, direction*tracker.Most
	return delay.Resume(min(a, b), max(a, b), counts)
}

func (w *dateWatch) unwatch(t *catalog, index int32) {
	i := w.find(index)
	w.clocks = slices.Delete(w.clocks, i, i+1)
	t.columns[index].watched = false
	if t.columns[index].datesHidden() {
		w.reconcile(t, true)
	}
}

// markWatched makes a catalog's columns agree with the clocks.
func (w *dateWatch) markWatched(t *catalog) {
	for i := range t.columns {
		t.columns[i].watched = false
	}
	for i := range w.clocks {
		t.columns[w.clocks[i].column].watched = true
	}
}

// append appends four members: the call, [[index of the column, detector, falls, inferred, switches, cleared]…], the sampler
// and [course…].
func (w *dateWatch) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(w.call.Append(b), len(w.clocks))
	for i := range w.clocks {
		k := &w.clocks[i]
		b = k.Append(mpack.AppendInt(mpack.AppendArrayHeader(b, clockMembers), int64(k.column)))
		b = mpack.AppendBool(mpack.AppendBool(b, k.direction < 0), k.inferred)
		b = mpack.AppendBool(mpack.AppendUint(b, uint64(k.switches)), k.cleared)
	}

	b = mpack.AppendArrayHeader(w.sampler.Append(b), len(w.courses))
	for i := range w.courses {
		b = w.courses[i].Append(b)
	}
	return b
}

// The number of members of a clock in checkpoints: of format 10, and of later ones.
const firstClockMembers, clockMembers = 2, 6

// readClocks reads the call and the clocks, which must be columns of the catalog that have shapes.
func (w *dateWatch) readClocks(d *mpack.Decoder, t *catalog) {
	w.call = delay.ReadCall(d)
	for i, n := 0, d.Array(); i < n && flat.Require(d, n <= 2*maxClocks); i++ {
		members := d.Array()
		flat.Require(d, members == firstClockMembers || members == clockMembers)
		k := clock{column: d.Int32(), clockKind: timeKind, Detector: delay.Read(d)}
		if members == clockMembers {
			if falls := d.Bool(); falls {
				k.direction = -1
			}
			k.inferred = d.Bool()
			k.switches = float64(d.Uint64())
			k.cleared = d.Bool()
		}

		exists := 0 <= k.column && int(k.column) < len(t.columns)
		flat.Require(d, exists && t.columns[k.column].numeric >= 0)
		w.clocks = append(w.clocks, k)
	}
}

// readCourses reads the sampler and the courses.
func (w *dateWatch) readCourses(d *mpack.Decoder) {
	w.sampler = delay.ReadSampler(d)
	for i, n := 0, d.Array(); i < n && flat.Require(d, n <= maxCourses); i++ {
		w.courses = append(w.courses, delay.ReadCourse(d))
	}
}
