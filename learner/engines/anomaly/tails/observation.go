package tails

import (
	"math"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// observation is a datum as a Detector sees it. Nothing in it depends on the order of keys.
type observation struct {
	numbers  []number
	elements []number // the elements of vector columns
	strings  []category

	name       id   // identifies the series; computed from the strings that name it
	named      bool // whether any string names the series
	categories int  // the number of strings that are not identifiers

	branches  []branch // new words in the patterns of its texts
	wildcards []id     // the pattern prefixes that are followed by a variable word

	timed      bool   // whether there is a time
	timeColumn []byte // the key of the latest timestamp
	reading

	threshold float64 // see Scratch.ExplainFrom

	// The rest is set while the datum is scored.
	findings    []finding
	comparisons []comparison
	progress    []progress
	scheduled   []id // the keys of the numbers that belong to expected peaks
	faulty      bool // whether the datum prolongs an incident, and so stays out of samples
}

type number struct {
	key         id
	column      []byte // the key as text
	value       float64
	odd         oddness // oddness among the numbers under its key; set when the datum is scored as a row
	established bool    // whether the number is a point of an established series
	withheld    bool    // whether the number is not learned, because its key has an incident
}

// category is a string of a datum.
type category struct {
	key, value   id
	column, text []byte  // the key and the string as text
	pattern      bool    // whether the ids identify the pattern of the text
	count, of    float64 // how many earlier strings under the key were equal, and how many there were
	identifier   bool    // not compared: its key mostly has new strings, like ids, or its text or pattern is compared instead
}

// recurring is how often a string must have occurred to name a series.
const recurring = 32

// names reports whether a string is part of the name of a series: if it has occurred often, or is
// frequent among the first strings under its key.
func (c *category) names() bool { return c.count >= recurring || (c.count+1)*recurring > c.of }

// and returns the id of the list x extended by next.
func (x id) and(next id) id { return id(mixed(uint64(x) + mixed(uint64(next)))) }

// seriesOf returns the id of the series of a number.
func (o *observation) seriesOf(n *number) id { return o.name.and(n.key)&^(kinds-1) | seriesKey }

func (o *observation) isSingle() bool { return len(o.numbers) == 1 && len(o.elements) == 0 }

// inSeries reports whether the numbers are points of series.
func (o *observation) inSeries() bool {
	return len(o.numbers) > 0 && (o.named || o.timed || o.isSingle())
}

// isRow reports whether the datum is compared with others as a whole.
func (o *observation) isRow() bool {
	return o.categories > 0 || len(o.numbers) > 1 || len(o.elements) > 0
}

// completeReading sets the fields of the reading that the datum's timestamp has not set.
func (m *Detector) completeReading(o *observation, now time.Time) {
	o.third = m.third
	o.legacy = m.legacy
	if !m.third {
		o.time, o.clock = 0, 0
	}
	if !o.timed {
		o.hour = hourOf(now)
	}
	if len(o.numbers) > 1 {
		o.handicap = math.Log10(float64(len(o.numbers)))
	}
}

// readCells reads a datum, and fails if a number that is not ignored is beyond finite.Limit.
func readCells(t *columns.Table, d *datum.Datum, r *columns.Row) error {
	if err := t.Read(d, r); err != nil {
		return err
	}
	for i := range r.Cells {
		if c := &r.Cells[i]; c.Kind == cell.Number && !finite.Ok(c.Number) {
			return finite.Check("the number "+strconv.Quote(string(c.Key)), c.Number)
		}
	}
	return nil
}

// observe reads a datum. The result is valid until the scratch is used again.
func (m *Detector) observe(d *datum.Datum, s *Scratch) (*observation, error) {
	if err := readCells(m.columns, d, &s.cells); err != nil {
		return nil, err
	}
	o := &s.observation
	*o = observation{
		numbers: o.numbers[:0], elements: o.elements[:0], strings: o.strings[:0], branches: o.branches[:0], wildcards: o.wildcards[:0],
		findings: o.findings[:0], comparisons: o.comparisons[:0], progress: o.progress[:0], scheduled: o.scheduled[:0],
		threshold: o.threshold,
	}
	for i := range s.cells.Cells {
		switch c := &s.cells.Cells[i]; {
		case c.IsString():
			m.observeString(c.Key, c.Text, s)
			if m.supplemented() && hasPattern(c) {
				m.observePattern(c.Key, c.Text, s)
			}
		case c.Kind == cell.Number && (c.Mostly == cell.Category || c.Mostly == cell.Text):
			// For example, a hexadecimal id that happens to have only digits.
			m.observeString(c.Key, cell.AppendNumber(nil, c.Number), s)
		case c.Kind == cell.Number:
			o.numbers = append(o.numbers, number{key: hash(numberKey, c.Key, nil), column: c.Key, value: c.Number})
		case c.Kind == cell.Vector:
			for _, e := range c.Elements {
				o.elements = append(o.elements, number{key: hash(numberKey, e.Key, nil), column: e.Key, value: e.Value})
			}
		case c.Kind == cell.Time && (!o.timed || c.Number > o.time):
			o.observeTime(c)
		}
	}
	return o, nil
}

// observeTime sets the datum's time. Its hour is that in its column's zone, or in UTC if the column declares none.
func (o *observation) observeTime(c *columns.Cell) {
	clock := time.Unix(int64(math.Floor(c.Number)), 0)
	if c.Zoned {
		clock = c.Clock()
	}
	o.timed, o.timeColumn = true, c.Key
	o.reading = reading{hour: hourOf(clock), time: c.Number, clock: float64(clock.Unix())}
}

// observeString adds a string to the scratch's observation, unless it equals the previous string.
func (m *Detector) observeString(key, text []byte, s *Scratch) {
	o := &s.observation
	c := category{key: hash(stringKey, key, nil), value: hash(stringValue, key, text), column: key, text: text}
	if n := len(o.strings); n > 0 && o.strings[n-1].value == c.value {
		return
	}
	p := m.keys.parts(s.id(c.key))
	c.count, c.of = m.count(c.value, s), occurrences(p)
	c.identifier = !c.names() && novelties(p) > c.of/2
	if c.names() {
		o.name, o.named = o.name.and(c.value), true
	}
	if !c.identifier {
		o.categories++
	}
	o.strings = append(o.strings, c)
}

// count returns how many data had a string value.
func (m *Detector) count(value id, s *Scratch) float64 {
	p := m.values.parts(s.id(value))
	return p[0] + p[1] + p[2]
}
