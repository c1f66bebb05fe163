package tails

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/retention"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Detector is the model of normal data in edition 2 and later. Unlike a Model, it reads data by
// their columns, and the strings of a datum name the series of its numbers. Methods that change it
// need exclusive access; the others may be called concurrently.
type Detector struct {
	columns *columns.Table
	series  *table[stream]
	keys    *table[profile] // profiles of numbers and strings by key; allData stands for all rows
	values  *table[float64] // how many data had a string value
	sample  sample
	budget  retention.Budget
	third   bool // whether the edition is 3 or later
	supplement

	server  uint64   // per-server seed of the random numbers
	rescale float64  // the number of rows from which the scales in the sample are outdated
	saved   *scaling // the scaling of a loaded model, until the sample changes
}

// NewDetector returns an empty detector, which includes the columns in its model. The servers of a
// cluster must have different names.
func NewDetector(server string, c *columns.Table) *Detector {
	m := &Detector{
		supplement: newSupplement(),
		columns:    c,
		third:      c.Edition >= edition.Third,
		series:     newTable(usualSeries, stream.updates, shared.Kind[stream]{Merge: mergeStreams, Append: appendStream, Read: readStream}),
		keys:       newTable(usualKeys, profile.updates, shared.Kind[profile]{Merge: mergeProfiles, Append: appendProfile, Read: readProfile}),
		values:     newValues(),
		server:     uint64(hash(0, []byte(server), nil)),
	}
	m.budget = newBudget(m.series.index, m.keys.index, m.values.index, m.supplement.shares()...)

	// A habit lasts as long as its series, which comes first in a MIX.
	m.series.evicted = m.habits.remove
	m.habits.Accept = func(id []byte, _ habit) bool { return m.series.Find(id) >= 0 }

	// Replaying the journal of an earlier release adds patterns that the journaled MIX results lack.
	m.keys.AssumeIncluded, m.values.AssumeIncluded = m.third, m.third
	return m
}

// Check returns the error with which Score and Learn would refuse a datum. It needs no lock.
func (m *Detector) Check(d *datum.Datum, s *Scratch) error { return readCells(m.columns, d, &s.cells) }

// Score returns the score of a datum. now is used if the datum has no timestamp.
func (m *Detector) Score(d *datum.Datum, now time.Time, s *Scratch) (float64, error) {
	return m.score(d, now, false, s)
}

// ScoreAlone is like Score for a datum that does not follow the learned ones. From edition 3 on, its numbers are then only compared
// with the means of their series, and earlier alarms have no effect. That does not hold for a model from before release 1.6.0.
func (m *Detector) ScoreAlone(d *datum.Datum, now time.Time, s *Scratch) (float64, error) {
	return m.score(d, now, m.supplemented(), s)
}

func (m *Detector) score(d *datum.Datum, now time.Time, alone bool, s *Scratch) (float64, error) {
	o, err := m.observe(d, s)
	if err != nil {
		return 0, err
	}
	if m.third && s.cells.Data > 0 && !m.knows(o, s) {
		return 0, errUnknown
	}
	score, _ := m.novelty(o, s)
	o.alone = alone
	if o.inSeries() {
		m.completeReading(o, now)
		score = max(score, m.scorePoints(o, s))
	}
	if !o.isRow() {
		return score, nil
	}
	row, _ := m.scoreRow(o, s)
	return max(score, row), nil
}

// Learn learns a datum and returns the score that it had before. After an error, nothing has
// changed.
func (m *Detector) Learn(d *datum.Datum, now time.Time, s *Scratch) (float64, error) {
	return m.Resume(d, now, 0, s)
}

// Resume is like Learn for data that may have gaps before since, in Unix seconds. A series whose
// last point is older continues without a gap or a jump.
func (m *Detector) Resume(d *datum.Datum, now time.Time, since float64, s *Scratch) (float64, error) {
	o, err := m.observe(d, s)
	if err != nil {
		return 0, err
	}
	if m.third && len(o.numbers)+len(o.elements)+len(o.strings) == 0 {
		return 0, columns.ErrUnknown
	}

	m.budget.SetTime(now)
	score, novel := m.novelty(o, s)
	if novel {
		m.keys.own(allData).novel++
	}
	m.columns.Learn(&s.cells)
	if o.inSeries() {
		m.completeReading(o, now)
		o.since = since
		score = max(score, m.learnPoints(o, s))
	}
	if o.isRow() {
		score = max(score, m.learnRow(o, s))
	}
	m.learnStrings(o, s)
	m.learnBranches(o, s)
	if m.third && score < 1 {
		m.columns.Example.Keep(&s.cells)
	}
	return score, nil
}

var errUnknown = fmt.Errorf("%w. A time alone does not count, and a number of a series needs the keys that it was learned with", columns.ErrUnknown)

// novelty reports whether the model has learned data, but none with a key of this datum, apart from times and
// identifiers. The score is then how rare such data have been: a renamed key is an anomaly unless new keys are usual.
func (m *Detector) novelty(o *observation, s *Scratch) (score float64, novel bool) {
	for i := range s.cells.Cells {
		if c := &s.cells.Cells[i]; c.Kind == cell.Number && c.Mostly == cell.Number {
			return 0, false
		}
	}
	if s.cells.Data == 0 || len(o.numbers)+len(o.elements)+o.categories == 0 || m.knows(o, s) {
		return 0, false
	}

	score = max(math.Log10(rarity(s.cells.Data, novelties(m.keys.parts(allData)))), 0)
	for i := range s.cells.Cells {
		if c := &s.cells.Cells[i]; c.Kind != cell.Time {
			o.note(finding{column: c.Key, kind: newKey, score: score, value: c.Number})
		}
	}
	return score, true
}

// knows reports whether there is anything to compare a datum with: a series of it, or rows with one of its keys.
func (m *Detector) knows(o *observation, s *Scratch) bool {
	inRows := func(key id) bool { return o.isRow() && occurrences(m.keys.parts(s.id(key))) > 0 }
	return slices.ContainsFunc(o.numbers, func(n number) bool {
		return o.inSeries() && m.series.Find(s.id(o.seriesOf(&n))) >= 0 || inRows(n.key)
	}) || slices.ContainsFunc(o.elements, func(n number) bool { return inRows(n.key) }) ||
		slices.ContainsFunc(o.strings, func(c category) bool { return !c.identifier && inRows(c.key) })
}

// Route returns the ring key that selects the server which learns a datum, or nil if it has no
// points of series and any server can learn it. The key is valid until the scratch is used again.
//
// It depends only on strings that MIX has shown to be frequent, so all servers compute the same
// key. These strings are part of the name of the series, so all points of a series have the same
// key.
func (m *Detector) Route(d *datum.Datum, s *Scratch) ([]byte, error) {
	o, err := m.observe(d, s)
	if err != nil || !o.inSeries() && (len(o.strings) == 0 || len(o.numbers) == 0) {
		return nil, err
	}
	var key id
	for _, v := range o.strings {
		if !v.pattern && m.values.parts(s.id(v.value))[0] >= recurring {
			key = key.and(v.value)
		}
	}
	return s.id(key), nil
}

// Clear forgets everything.
func (m *Detector) Clear() {
	m.columns.Clear()
	m.columns.Example = nil
	m.series.clear()
	m.keys.clear()
	m.values.clear()
	m.supplement.clear()
	m.sample, m.rescale = sample{}, 0
	m.saved = nil
}

// Status reports the keys of get_status.
func (m *Detector) Status(set func(key, value string)) {
	keys := len(m.keys.IDs())
	if m.keys.Find(allData) >= 0 {
		keys--
	}
	set("num_series", strconv.Itoa(len(m.series.IDs())))
	set("num_keys", strconv.Itoa(keys))
	set("num_values", strconv.Itoa(len(m.values.IDs())))
	set("num_sampled", strconv.Itoa(len(m.sample.rows)))
	set("num_data", strconv.FormatFloat(math.Round(m.rows()), 'f', 0, 64))
	if m.supplemented() {
		set("num_relations", strconv.Itoa(len(m.relations.IDs())))
	}
	if m.legacy {
		set("legacy_model", "true")
	}
	m.columns.Status(set)
}

// Mixables returns what servers share: series, keys, values, the sample, the columns, and from edition 3 on the supplement.
// Each diff has what a server has learned since the last MIX, in the layout of its part of the model
// (docs/internals/formats.md). MIX adds them up. Of the levels of a series, it keeps those with more
// points, and of the samples, the rows with the smallest priorities.
func (m *Detector) Mixables() []engine.Mixable {
	list := []engine.Mixable{m.series, m.keys, m.values, m.samplePart().mixable(), m.columns}
	if m.third {
		list = append(list, m.supplement.mixables()...)
	}
	return list
}

// Pack appends the model: [series, keys, values, sample, columns], and from edition 3 on the example with the supplement.
func (m *Detector) Pack(b []byte) []byte { return m.parts().Pack(b) }

// Unpack reads what Pack wrote.
func (m *Detector) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	return m.parts().Unpack(r, from)
}

func (m *Detector) parts() engine.Parts {
	parts := engine.Parts{m.series, m.keys, m.values, m.samplePart(), m.columns}
	if m.third {
		parts = append(parts, examplePart{&m.columns.Example, scalesPart{m}, &m.supplement})
	}
	return parts
}

func (m *Detector) samplePart() samplePart { return samplePart{&m.sample, m.scaleSample} }

// State implements engine.Stateful: the eviction order of the tables, and the scales in the sample,
// which are updated from time to time.
func (m *Detector) State(s *engine.State) {
	s.Part(m.series.index)
	s.Part(m.keys.index)
	s.Part(m.values.index)
	s.Float64(&m.rescale)
	m.sample.state(s)
	if m.third {
		m.supplement.state(s)
	}
}
