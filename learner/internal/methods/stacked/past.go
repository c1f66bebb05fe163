package stacked

import (
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/internal/methods/rows"
	"github.com/jubatus/jubatus-go/learner/internal/methods/stacked/history"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A row with an id in a column with the option "history" gets further numbers: the past of that id. They are computed once,
// before the model knows the row's label, and are then kept with the row, in a waiting prediction and in the reservoir.
// Computed again later, they would contain later labels, and even the row's own.

// pastInfix separates the key of a column of ids from the rest of the key of such a number.
const pastInfix = "@history$"

// isPast reports whether a key or the name of a feature is of the past of an id.
func isPast(name string) bool { return strings.Contains(name, pastInfix) }

// spanNames are those of the half-lives in keys.
var spanNames = [history.Spans]string{"_3h", "_2d", "_30d", "_480d"}

// maxIDs is the number of ids in a row that have a history.
const maxIDs = 16

// pastScratch is reusable memory for the past of a row.
type pastScratch struct {
	reader  *rows.Reader
	row     rows.Row
	pairs   []byte // the encoded numbers
	n       int    // how many these are
	name    []byte
	encoded []byte
}

// idsOf yields the ids of a row that have a history.
func idsOf(row *rows.Row) iter.Seq[*rows.Category] {
	return func(yield func(*rows.Category) bool) {
		n := 0
		for i := range row.Categories {
			c := &row.Categories[i]
			if !c.Key.HasHistory() {
				continue
			}
			if n++; n > maxIDs || !yield(c) {
				return
			}
		}
	}
}

// addPast gives a row its past, unless it has one: that of its prediction, or else the present one.
func (m *Model) addPast(row *rows.Row, s *pastScratch) {
	if !row.HasIDs || row.Past != nil {
		return
	}
	if len(row.Memo) > 0 {
		s.extend(row, pastInMemo(row.Memo))
		return
	}

	s.pairs, s.n = s.pairs[:0], 0
	for id := range idsOf(row) {
		m.describeID(id, row, s)
	}
	s.encoded = mpack.AppendArrayHeader(mpack.AppendArrayHeader(s.encoded[:0], 2), 0) // a datum without strings
	s.encoded = append(mpack.AppendArrayHeader(s.encoded, s.n), s.pairs...)
	s.extend(row, s.encoded)
}

// extend adds the numbers of an encoded datum to a row. Anything else adds none.
func (s *pastScratch) extend(row *rows.Row, encoded []byte) {
	if s.reader == nil {
		s.reader = rows.NewReader(rows.NewSource(nil))
	}
	if s.reader.Read(nil, new(mpack.NewReader(encoded)), &s.row) == nil {
		row.Extend(&s.row)
	}
}

// describeID encodes the numbers that describe the past of an id.
func (m *Model) describeID(c *rows.Category, row *rows.Row, s *pastScratch) {
	id, table := history.ID(c.Hash), &m.past.Table
	examples, known := table.Past(id, history.Examples)
	counts := examples.Sums()
	for _, span := range [...]int{history.Days, history.Years} {
		s.add(c.Key, math.Log1p(max(counts[span], 0)), "count", spanNames[span])
	}
	if !known {
		return
	}
	s.add(c.Key, math.Log1p(examples.Age/60), "age")

	// Unless an id is busy, its latest hours would only repeat its last example.
	const busy = 2
	shortest := history.Days
	if counts[history.Hours] >= busy {
		shortest = history.Hours
	}
	if m.regression {
		targets, _ := table.Past(id, targetSeries)
		means := targets.Per(&examples)
		for span := shortest; span < history.Spans; span++ {
			s.add(c.Key, means[span], "mean", spanNames[span])
		}
	}

	// Most ids have never had a rare label. They get only one rate, so that their zeros do not take the ranks of the others.
	for _, label := range m.past.labels {
		hits, has := table.Past(id, labelSeries(label))
		rates, first := hits.Per(&examples), history.Years
		if has {
			first = shortest
		}
		for span := first; span < history.Spans; span++ {
			s.add(c.Key, min(rates[span], 1), "rate", spanNames[span], ":", label)
		}
	}

	for n := range m.past.amountsOf(row) {
		sums, _ := table.Past(id, amountSeries(n.Key))
		present, _ := table.Past(id, presenceSeries(n.Key))
		if usual := sums.Per(&present)[history.Months]; usual > 0 {
			s.add(c.Key, math.Abs(n.X)/usual, "ratio:", n.Key.Name)
		}
	}
}

// add encodes a number of the past of a column's id. The rest of its key has some parts.
func (s *pastScratch) add(column *rows.Key, x float64, parts ...string) {
	const largest = 1e14 // a larger number would be taken for an id
	s.name = append(append(s.name[:0], column.Name...), pastInfix...)
	for _, part := range parts {
		s.name = append(s.name, part...)
	}
	s.pairs = mpack.AppendRaw(mpack.AppendArrayHeader(s.pairs, 2), s.name)
	s.pairs = mpack.AppendFloat64(s.pairs, clip(x, largest))
	s.n++
}

// The series of an id, besides its examples.
var targetSeries = history.SeriesOf(0)

func labelSeries(label string) history.Series { return history.SeriesOf(rows.Hash(1, []byte(label))) }

func amountSeries(key *rows.Key) history.Series { return history.SeriesOf(derived(key, 0)) }

// presenceSeries counts the examples that have had a number.
func presenceSeries(key *rows.Key) history.Series { return history.SeriesOf(derived(key, 1)) }

// recordPast adds a learned example to the history of its ids.
func (m *Model) recordPast(x *example) {
	if !x.HasIDs {
		return
	}
	m.chooseSubjects()
	table, room := &m.past.Table, historyRoom(x.Limit)
	if time, ok := m.catalog.eventTime(x.Row); ok {
		table.Advance(time)
	} else {
		table.Tick()
	}

	for c := range idsOf(x.Row) {
		if id := history.ID(c.Hash); table.Admits(id, room) {
			m.recordID(id, x)
		}
	}
	if !m.options.Shared { // the nodes of a cluster evict together, in a MIX
		table.Evict(room)
	}
}

func (m *Model) recordID(id history.ID, x *example) {
	table, weight := &m.past.Table, x.truth.Weight
	table.Add(id, history.Examples, weight)
	if m.regression {
		table.Add(id, targetSeries, weight*m.target.Plausible(x.truth.Target))
	} else if label := m.labels.names[x.truth.Label]; slices.Contains(m.past.labels, label) {
		table.Add(id, labelSeries(label), weight)
	}

	for n := range m.past.amountsOf(x.Row) {
		table.Add(id, amountSeries(n.Key), weight*math.Abs(n.X))
		table.Add(id, presenceSeries(n.Key), weight)
	}
}

// eventTime returns the time at which a row has happened. Other times, such as those of a birth or an expiry, vary much more
// between rows. Where that does not decide, as for the sign-ups of a young service, the event is the later one.
func (t *catalog) eventTime(row *rows.Row) (time float64, ok bool) {
	var least float64 // the range of the chosen column
	for i := range row.Numbers {
		n := &row.Numbers[i]
		c := t.find(n.Key)
		if c == nil || !n.Time && !c.hasUnixTimes() {
			continue
		}
		seconds, width := n.X, c.high-c.low
		if !n.Time {
			when, _ := cell.UnixTime(n.X)
			seconds = cell.Seconds(when)
			width *= seconds / n.X
		}
		if width == 0 { // a constant says nothing
			width = math.MaxFloat32
		}

		if !ok || width < least/2 || width < 2*least && seconds > time {
			time, least, ok = seconds, width, true
		}
	}
	return time, ok
}
