package stacked

import (
	"iter"
	"math"
	"strings"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/history"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A row with an id in a column with the option "history" gets further numbers: the past of that id. They are computed once,
// before the model knows the row's label, and are then kept with the row, in a waiting prediction and in the reservoir.
// Computed again later, they would contain later labels, and even the row's own.

// pastInfix separates the key of a column of ids from the rest of the key of a number in its past.
const pastInfix = "@history$"

// isPast reports whether a key or the name of a feature belongs to the past of an id.
func isPast(name string) bool { return strings.Contains(name, pastInfix) }

// isCount reports whether a key is that of a count in a past.
func isCount(key string) bool { return strings.Contains(key, pastInfix+"count") }

// amountInRatio returns the key of the amount that a number in a past compares with the usual one, if it is such a ratio.
func amountInRatio(key string) (amount string, ok bool) {
	_, amount, ok = strings.Cut(key, pastInfix+"ratio:")
	return amount, ok
}

// isOutcomeOfHours reports whether a key is that of a label's rate, or of the mean target, in the shortest span of a past.
func isOutcomeOfHours(key string) bool {
	hours := spanNames[history.Hours]
	return strings.Contains(key, pastInfix+"rate"+hours) || strings.Contains(key, pastInfix+"mean"+hours)
}

// spanNames are the names of the half-lives in keys.
var spanNames = [history.Spans]string{"_3h", "_2d", "_30d", "_480d"}

// maxIDs is the number of ids in a row that have a history.
const maxIDs = 16

// pastScratch has the past of a row, and reusable memory.
type pastScratch struct {
	numbers []rows.Number
	again   bool // whether the row is in the history already

	keys   map[pastKey]*rows.Key
	reader *rows.Reader
	row    rows.Row
}

// pastKey is the parts of the key of a number in a past, such as card@history$rate_2d:fraud.
type pastKey struct{ column, measure, span, subject string }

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

// addPast gives a row its past, unless it has one: the past stored with its prediction, or else the current
// past. A row that is learned a second time gets an empty past, because the current past includes its label.
func (m *Model) addPast(row *rows.Row, s *pastScratch, learns bool) {
	if !row.HasIDs || row.Extended {
		return
	}

	s.numbers = s.numbers[:0]
	s.again = learns && len(row.Memo) == 0 && m.isLearnedEvent(row)
	if len(row.Memo) > 0 {
		s.read(pastInMemo(row.Memo))
	} else if !s.again {
		for id := range idsOf(row) {
			m.past.describeID(&m.ensemble, id, row, s)
		}
	}
	row.Extend(s.numbers)
}

// isLearnedEvent reports whether a row was learned lately. Without a time, only a run of equal rows shows that.
func (m *Model) isLearnedEvent(row *rows.Row) bool {
	if !m.repeats.has(layers.Scramble(row.Print)) {
		return false
	}
	_, timed := m.ensemble.catalog.eventTime(row)
	return timed || m.repeats.streak >= chance
}

// describeID adds the numbers that describe the past of an id. Each takes about a twentieth of a row's time, so those that
// would say little are left out.
func (p *past) describeID(e *ensemble, c *rows.Category, row *rows.Row, s *pastScratch) {
	id, column, table := history.ID(c.Hash), c.Key.Name, &p.Table
	examples, known := table.Past(id, history.Examples)
	counts := examples.Sums()
	s.add(pastKey{column, "count", spanNames[history.Months], ""}, math.Log1p(max(counts[history.Months], 0)))
	if !known {
		return
	}

	// Unless an id is busy, the shortest span would only repeat its last example.
	const busy = 2
	shortest := history.Days
	if counts[history.Hours] >= busy {
		shortest = history.Hours
		s.add(pastKey{column, "count", spanNames[shortest], ""}, math.Log1p(counts[shortest]))
	}

	if e.regression {
		targets, _ := table.Past(id, targetSeries)
		means := targets.Per(&examples)
		for span := shortest; span < history.Spans; span++ {
			s.add(pastKey{column, "mean", spanNames[span], ""}, means[span])
		}
	}

	// Most ids have never had a rare label. They get only one rate, so that their zeros do not take the ranks of the others.
	for _, label := range p.labels {
		hits, has := table.Past(id, labelSeries(label))
		rates, first := hits.Per(&examples), history.Years
		if has {
			first = shortest
		}
		for span := first; span < history.Spans; span++ {
			s.add(pastKey{column, "rate", spanNames[span], label}, min(rates[span], 1))
		}
	}

	for n := range p.amountsOf(row) {
		sums, _ := table.Past(id, amountSeries(n.Key))
		present, _ := table.Past(id, presenceSeries(n.Key))
		if usual := sums.Per(&present)[history.Months]; usual > 0 {
			s.add(pastKey{column, "ratio", "", n.Key.Name}, math.Abs(n.X)/usual)
		}
	}
}

func (s *pastScratch) add(parts pastKey, x float64) {
	const (
		largest  = 1e14    // a larger number would be read as an id
		keptKeys = 1 << 10 // limits the cached keys, because labels and columns may come and go
	)
	key := s.keys[parts]
	if key == nil {
		if len(s.keys)%keptKeys == 0 {
			s.keys = map[pastKey]*rows.Key{}
		}
		key = rows.NewKey(parts.String())
		s.keys[parts] = key
	}
	s.numbers = append(s.numbers, rows.Number{Key: key, X: clip(x, largest)})
}

func (k pastKey) String() string {
	name := k.column + pastInfix + k.measure + k.span
	if k.subject == "" {
		return name
	}
	return name + ":" + k.subject
}

// append appends the past as a datum.
func (s *pastScratch) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(mpack.AppendArrayHeader(b, 2), 0) // no strings
	b = mpack.AppendArrayHeader(b, len(s.numbers))
	for _, n := range s.numbers {
		b = mpack.AppendFloat64(mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), n.Key.Name), n.X)
	}
	return b
}

// read sets the past to what append wrote. Anything else is an empty past, as for a row from before its column had a history.
func (s *pastScratch) read(encoded []byte) {
	if s.reader == nil {
		s.reader = rows.NewReader(rows.NewSource(nil))
	}
	s.numbers = s.numbers[:0]
	if s.reader.Read(nil, new(mpack.NewReader(encoded)), &s.row) == nil {
		s.numbers = append(s.numbers, s.row.Numbers...)
	}
}
