// Package tails learns what is normal, and scores how unusual data are. A score
// is -log10 of a tail probability: 3 means that one in a thousand data is at least
// as odd, whatever the data and their scale.
//
// A number may be the next point of a series. A datum with several values is compared
// with a sample of earlier ones, and each of its numbers and strings with those under
// the same key. [Model] does this for configurations of edition 1, and [Detector] for
// those of later editions.
package tails

import (
	"math"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/retention"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/tails/gaussian"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// Model is the model of normal data in edition 1, where only a single number is a point of a
// series. Methods that change it need exclusive access; the others may be called concurrently.
type Model struct {
	series *table[series]
	keys   *table[key]     // the keys of numbers and strings; allData stands for all data that are not points of series
	values *table[float64] // how many data had a string value
	sample sample
	budget retention.Budget

	server  uint64  // per-server seed of the random numbers
	rescale float64 // the number of data from which the scales in the sample are outdated
}

// allData is the row of Model.keys for all data. It is never forgotten.
var allData = []byte{}

// New returns an empty model. The servers of a cluster must have different names.
func New(server string) *Model {
	m := &Model{
		series: newTable(usualSeries, series.updates, shared.Kind[series]{Merge: mergeSeries, Append: appendSeries, Read: readSeries}),
		keys:   newTable(usualKeys, key.updates, shared.Kind[key]{Merge: mergeKeys, Append: appendKey, Read: readKey}),
		values: newValues(),
		server: uint64(hash(0, []byte(server), nil)),
	}
	m.budget = newBudget(m.series.index, m.keys.index, m.values.index)
	return m
}

func newValues() *table[float64] {
	return newTable(usualValues, countedUpdates, shared.Kind[float64]{Merge: addCounts, Append: appendCount, Read: readCount})
}

// Scratch is memory that later calls reuse.
type Scratch struct {
	features []feature
	name     [8]byte

	// Only a Detector uses the following fields.
	cells       columns.Row
	observation observation
	bins        []bin
	words       []id
	numeric     numeric
	values      []float64 // the row's numbers for the keys of a fit
	gaussian    gaussian.Scratch
}

// Score returns the score of a datum.
func (m *Model) Score(d *datum.Datum, now time.Time, s *Scratch) float64 {
	if IsPoint(d) {
		return m.scoreSeries(s.id(hash(seriesKey, d.Nums[0].Key, nil)), d.Nums[0].Value, now)
	}
	rarest := m.describe(d, s)
	all := m.keys.parts(allData)
	return max(rarest, score(m.sample.distance(s.features, known(all)), odds(all)))
}

// Learn learns a datum and returns the score that it had before. Its numbers must
// be within finite.Limit.
func (m *Model) Learn(d *datum.Datum, now time.Time, s *Scratch) float64 {
	m.budget.SetTime(now)
	if IsPoint(d) {
		return m.learnSeries(s.id(hash(seriesKey, d.Nums[0].Key, nil)), d.Nums[0].Value, now)
	}
	rarest := m.describe(d, s)
	all := m.keys.parts(allData)
	n := known(all)
	odd := m.sample.distance(s.features, n)
	joint := score(odd, odds(all))

	own := m.keys.own(allData)
	own.count++
	if odd > 0 {
		own.odd.add(odd)
	}
	m.sample.add(s.features, n, random(m.server, n))
	m.learnKeys(d, s)
	if n >= m.rescale {
		m.scaleSample(s)
	}
	return max(rarest, joint)
}

// IsPoint reports whether a datum is a point of a series: one number.
func IsPoint(d *datum.Datum) bool { return len(d.Nums) == 1 && len(d.Strings)+len(d.Binaries) == 0 }

// random returns the n-th random number of a server, between 0 and 1.
func random(server uint64, n float64) float64 {
	return (float64(mixed(server^uint64(n)*0x9e3779b97f4a7c15)>>11) + 0.5) / (1 << 53)
}

// scaleSample updates the scales of the features in the sample.
func (m *Model) scaleSample(s *Scratch) {
	all := max(known(m.keys.parts(allData)), 1)
	m.rescale = m.sample.scale(all, func(x id) float64 { return m.scale(x, all, s) })
}

// Clear forgets everything.
func (m *Model) Clear() {
	m.series.clear()
	m.keys.clear()
	m.values.clear()
	m.sample, m.rescale = sample{}, 0
}

// Status reports the keys of get_status.
func (m *Model) Status(set func(key, value string)) {
	number := func(key string, n int) { set(key, strconv.Itoa(n)) }
	number("num_series", len(m.series.IDs()))
	number("num_keys", max(len(m.keys.IDs())-1, 0))
	number("num_values", len(m.values.IDs()))
	number("num_sampled", len(m.sample.rows))
	set("num_data", strconv.FormatFloat(math.Round(known(m.keys.parts(allData))), 'f', 0, 64))
}
