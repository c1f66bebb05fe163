package stacked

import (
	"fmt"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/history"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack implements engine.Part. docs/internals/formats.md has the layout.
func (m *Model) Pack(b []byte) []byte {
	e := &m.ensemble
	common := e.totals.common
	if !m.options.Shared { // a server without MIX does not keep the common counts up to date
		common = e.totals.all
	}
	marks := m.marks()
	b = mpack.AppendUint(marks.appendHeader(b, 13), m.version)
	b = flat.Append(b, []float64{m.budget.growth.peers, m.budget.growth.mixed})
	b = e.labels.append(flat.Append(flat.Append(b, e.totals.all[:]), common[:]))

	t := &e.catalog
	b = mpack.AppendArrayHeader(b, len(t.columns))
	for i := range t.columns {
		c := &t.columns[i]
		common := &c.common
		if !m.options.Shared {
			common = &c.tally
		}
		b = flat.Append(flat.Append(mpack.AppendRaw(mpack.AppendArrayHeader(b, 5), t.keys[i]), c.tally[:]), common[:])
		b = mpack.AppendInt(c.extent.append(b), int64(c.numeric))
	}
	b = mpack.AppendArrayHeader(b, len(t.numeric))
	for i := range t.numeric {
		b = t.numeric[i].Append(b, nil)
	}

	b = e.target.Append(b, e.trend.encode())
	b = e.linear.Pack(flat.Append(b, e.stack.numbers()))
	if e.network == nil {
		b = mpack.AppendNil(b)
	} else {
		b = e.network.Pack(b)
	}
	b = m.frequent.AppendDiff(m.frequent.AppendCommon(b))
	if marks.history {
		b = m.past.Pack(m.past.subjects.append(b))
	}
	return b
}

// Unpack implements engine.Part. Samples and the weights of the network keep what a peer has
// learned since the last MIX. The next MIX includes that, too, and does not count it again.
func (m *Model) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	o, s := &m.options, m.empty()
	e := &s.ensemble
	common := from == engine.FromPeer // whether to leave out the counts since the last MIX

	d := mpack.Decode(r)
	marks := readHeader(d, 13)
	s.hadNGrams = marks.ngrams
	version := d.Uint64()
	var stored growth
	var grown [2]float64
	flat.Fill(d, grown[:], largestCount)
	if flat.Require(d, grown[0] >= 0 && grown[0] <= math.MaxUint32) && o.Shared {
		stored = growth{grown[0], grown[1]}
	}
	e.totals.all, e.totals.common = readTotals(d), readTotals(d)
	if common {
		e.totals.all = e.totals.common
	}

	e.labels = o.readLabels(d)
	e.catalog.read(d, common)
	e.trend = decodeTrend(d, e.target.Read(d))
	e.stack.stackState = readStack(d)
	e.linear = linear.Unpack(d, models(o.Regression), len(e.labels.names), o.Shared, common)
	if o.Linear {
		d.Skip()
	} else {
		e.network = deep.Unpack(d, max(len(e.labels.names), models(o.Regression)), o.Shared, common)
	}
	frequent := shared.New(columns.Frequents)
	frequent.ReadCommon(d)
	frequent.ReadDiff(d, from)
	if marks.history {
		s.past = past{subjects: readSubjects(d), Table: history.Unpack(d, o.Shared, common)}
	}
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("adaptive model: %w", err)
	}

	e.settled = uint32(e.linear.Index().Len())
	if !o.Shared {
		version = 0
	}
	return func() {
		m.frequent.Replace(frequent)
		m.state = s
		m.budget.growth = stored
		m.version = version
		m.waiting = false
	}, nil
}

// read reads the columns and their shapes. With common, it leaves out the counts since the last MIX.
func (t *catalog) read(d *mpack.Decoder, common bool) {
	for i, n := 0, d.Array(); i < n && d.Err() == nil; i++ {
		d.ArrayOf(5)
		flat.Require(d, int(t.enter(d.String())) == i) // a key must not occur twice
		c := &t.columns[len(t.columns)-1]
		c.tally, c.common = readTally(d), readTally(d)
		c.extent = readExtent(d)
		c.numeric = d.Int32()
		if common {
			c.tally = c.common
		}
	}

	n := d.Array()
	if !flat.Require(d, n <= len(t.columns)) {
		return
	}
	t.numeric = make([]deep.Column, n)
	for i := range t.numeric {
		t.numeric[i].Read(d)
	}
	for i := range t.columns {
		if at := int(t.columns[i].numeric); flat.Require(d, -1 <= at && at < n) && at >= 0 {
			t.numeric[at].Hash = hashOf(t.keys[i])
		}
	}
	t.listHidden()
}

// largestCount limits the counts in stored data, so that their sums stay finite.
const largestCount = 1e18

func readTally(d *mpack.Decoder) (t tally) {
	flat.Fill(d, t[:], largestCount)
	flat.Require(d, slices.Min(t[:]) >= 0)
	return t
}

func readTotals(d *mpack.Decoder) (t [totalsSize]float64) {
	flat.Fill(d, t[:], largestCount)
	flat.Require(d, min(t[rowsAt], t[numbersAt], t[clockAt]) >= 0)
	return t
}

func (e extent) append(b []byte) []byte {
	return flat.Append(b, []float64{e.low, e.high, e.shortest, e.longest})
}

func readExtent(d *mpack.Decoder) extent {
	var e [4]float64
	flat.Fill(d, e[:], math.MaxFloat64)
	return extent{e[0], e[1], e[2], e[3]}
}

func (o *Options) readLabels(d *mpack.Decoder) labels {
	l := readLabels(d)
	flat.Require(d, !o.Regression || len(l.names) == 0)
	return l
}
