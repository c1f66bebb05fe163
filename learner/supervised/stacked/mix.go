package stacked

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/history"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/steady"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// diff is what one server, or all, have learned since the last MIX. Its totals and tallies are increments,
// while its stack and trend are complete states, which a fold averages by the servers' rows.
type diff struct {
	version uint64
	servers uint32
	cutoff  linear.Rank // the rank below which a server proposes to evict features, or 0
	totals  [totalsSize]float64
	labels  labels
	columns []columnDiff
	target  shape.Diff
	stack   stackState
	trend   trendExpert
	steady  steady.State
	linear  *linear.Diff
	network *deep.Diff // nil if the model is only linear

	marks    marks
	subjects subjects
	history  *history.Diff // nil unless the diff has the history mark
}

type columnDiff struct {
	key string
	tally
	extent
	shape shape.Diff
}

// append appends [version, servers, cutoff, totals, labels, [[key, tally, extent, shape]…], target, stack, linear models, network],
// and what its marks add.
func (x *diff) append(b []byte) []byte {
	const others = 1 << 18 // the bytes that the other members usually need
	b = slices.Grow(b, x.linear.Size()+x.network.Size()+others*min(x.linear.Size()/others, 1))
	b = mpack.AppendUint(mpack.AppendUint(x.marks.appendHeader(b, 10), x.version), uint64(x.servers))
	b = x.labels.append(flat.Append(mpack.AppendUint(b, uint64(x.cutoff)), x.totals[:]))
	b = mpack.AppendArrayHeader(b, len(x.columns))
	for i := range x.columns {
		c := &x.columns[i]
		b = c.shape.Append(c.extent.append(flat.Append(mpack.AppendRaw(mpack.AppendArrayHeader(b, 4), c.key), c.tally[:])))
	}
	// These are attached to a feature, where servers that lack them ignore them.
	x.linear.Attach(constantHash, linear.Attachments{encodeSteady(&x.steady), x.trend.encode()})
	b = x.linear.Append(flat.Append(x.target.Append(b), x.stack.numbers()))
	if x.network == nil {
		b = mpack.AppendNil(b)
	} else {
		b = x.network.Append(b)
	}
	if x.marks.history {
		b = x.history.Append(x.subjects.append(b))
	}
	return b
}

func (o *Options) readDiff(r *mpack.Reader) (*diff, error) {
	d := mpack.Decode(r)
	marks := readHeader(d, 10)
	x := &diff{version: d.Uint64(), servers: d.Uint32(), cutoff: linear.Rank(d.Uint32()), totals: readTotals(d), labels: o.readLabels(d)}
	x.marks = marks
	x.columns = mpack.List(d, func(d *mpack.Decoder) columnDiff {
		d.ArrayOf(4)
		return columnDiff{d.String(), readTally(d), readExtent(d), shape.ReadDiff(d)}
	})
	x.target = shape.ReadDiff(d)
	x.stack = readStack(d)
	x.linear = linear.ReadDiff(d, models(o.Regression), len(x.labels.names))
	if o.Regression && d.Err() == nil {
		attached := x.linear.Attachments(constantHash)
		x.steady, x.trend = decodeSteady(d, attached[0]), decodeTrend(d, attached[1])
	}
	if o.Linear {
		d.Skip()
	} else {
		x.network = deep.ReadDiff(d, max(len(x.labels.names), models(o.Regression)))
	}
	if marks.history {
		x.subjects, x.history = readSubjects(d), history.ReadDiff(d)
	}
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("adaptive diff: %w", err)
	}
	return x, nil
}

// Mixables returns what MIX exchanges: the model, and the frequent values of its columns.
func (m *Model) Mixables() []engine.Mixable { return []engine.Mixable{m, m.frequent} }

// Dense reports that large diffs are not worth compressing.
func (m *Model) Dense() {}

// Version implements engine.Mixable.
func (m *Model) Version() uint64 { return m.version }

// ResetVersion sets the version to 0, as for a new epoch.
func (m *Model) ResetVersion() { m.version = 0 }

// Requeue implements engine.Requeuer.
func (m *Model) Requeue() { m.waiting = false }

// Unsettled reports whether the model wants another MIX, even without new rows.
func (m *Model) Unsettled() bool { return m.ensemble.network != nil && m.ensemble.network.Unsettled() }

// HeldBack reports whether a server may have learned more than its last diff had. A MIX without new rows shares that.
func (m *Model) HeldBack() bool { return m.ensemble.network != nil && m.ensemble.network.HeldBack() }

// Diff implements engine.Mixable.
func (m *Model) Diff(b []byte) []byte {
	e := &m.ensemble
	m.waiting = true
	m.deleted = nil
	e.totals.sent = e.totals.all

	x := diff{version: m.version, servers: 1, totals: e.totals.all, labels: e.labels, stack: e.stack.stackState, linear: e.linear.Diff()}
	x.cutoff = m.budget.cutoff(&m.state, m.budget.limit)
	x.marks = m.marks()
	x.subjects, x.history = m.past.subjects, m.past.Diff(historyRoom(m.budget.limit))
	add(x.totals[:], e.totals.common[:], -1)
	if x.totals[rowsAt] > 0 {
		x.target = e.target.Diff()
		x.trend = e.trend
		x.steady = e.steady.Diff()
	}

	for i := range e.catalog.columns {
		c := &e.catalog.columns[i]
		c.sent = c.tally
		if c.tally == c.common {
			continue
		}
		own := columnDiff{key: e.catalog.keys[i], tally: c.tally, extent: c.extent}
		add(own.tally[:], c.common[:], -1)
		if c.numeric >= 0 {
			own.shape = e.catalog.numeric[c.numeric].Diff()
		}
		x.columns = append(x.columns, own)
	}

	if e.network != nil {
		x.network = e.network.Diff(new(e.context()))
	}
	return x.append(b)
}

// add adds other to counts, times a sign.
func add(counts, other []float64, sign float64) {
	for i := range counts {
		counts[i] += sign * other[i]
	}
}

// advance adds the result of a MIX to the common counts. It sets all to the common counts plus the server's own counts that the
// result lacks, and reports whether there are no such counts. included is whether the result has the server's last diff.
func advance(all, common, sent, result []float64, included bool) (settled bool) {
	if !included {
		sent = common
	}
	add(all, sent, -1)
	settled = !slices.ContainsFunc(all, func(n float64) bool { return n != 0 })
	add(common, result, 1)
	add(all, common, 1)
	return settled
}

// Put implements engine.Mixable.
func (m *Model) Put(r *mpack.Reader) (ok bool, err error) { return m.put(r, nil) }

// put applies a result. sole has the shapes of its only contributor, or is nil.
func (m *Model) put(r *mpack.Reader, sole *shapes) (ok bool, err error) {
	e := &m.ensemble
	result, err := m.options.readDiff(r)
	if err != nil || !m.options.Shared || result.version != m.version {
		return false, err
	}

	included := m.waiting
	t := &e.totals
	isOwn := sole != nil && included && t.sent[rowsAt] > t.common[rowsAt]
	settled := advance(t.all[:], t.common[:], t.sent[:], result.totals[:], included)
	m.putShapes(result, soleContributor{sole, isOwn}, included, settled)

	// Take the trend, the stack and the experts from the result, unless the server has learned more since sending it.
	ahead := isOwn && !settled
	if result.trend.Ready() && !ahead {
		e.trend = result.trend
	}
	if result.totals[rowsAt] > 0 && !ahead {
		e.stack.stackState = result.stack
	}
	e.steady.Put(&result.steady, included, ahead)
	m.putPast(result, included, ahead)
	numbers := m.admit(&result.labels)
	// The weights of a single label are its odds against the next label, which servers must agree on first.
	if e.regression || result.linear.Wide() || len(result.labels.order) > 1 {
		e.linear.Put(result.linear, numbers, included, func() {
			m.budget.evict(e, result.cutoff)
			m.budget.growth = growth{max(float64(result.servers)-1, 0), float64(e.linear.Bytes())}
		})
	}
	if e.network != nil {
		outdated := sole != nil && (!isOwn || !m.drift.surprise.calm())
		e.network.Put(result.network, numbers, included, isOwn, outdated)
	}

	e.settled = uint32(e.linear.Index().Len())
	m.waiting = false
	m.deleted = nil
	m.version++
	return true, nil
}

// putPast takes the history of a result. ahead reports whether the server has later subjects.
func (m *Model) putPast(result *diff, included, ahead bool) {
	if !result.marks.history {
		m.past.Put(new(history.Diff), false)
		return
	}
	if result.totals[rowsAt] > 0 && !ahead {
		m.past.subjects = result.subjects
	}
	m.past.Put(result.history, included)
}

// soleContributor is the only server whose rows a result has. Its shapes are nil if there is no such server.
type soleContributor struct {
	*shapes
	isSelf bool
}

// putShapes takes the shape of the targets, and the counts and shapes of the columns. included reports whether the result
// has the server's last diff, and settled whether it has all of the server's rows.
func (m *Model) putShapes(result *diff, sole soleContributor, included, settled bool) {
	e := &m.ensemble
	put := func(t *shape.Tracker, d shape.Diff, settled bool, built func() *shape.Built) {
		switch {
		case sole.shapes == nil:
			moved := t.Put(d, settled)
			m.rehearsal.misfit = m.rehearsal.misfit || moved
		case sole.isSelf:
			t.PutOwn(d, settled)
		default:
			t.Adopt(d, settled, built())
		}
	}

	put(&e.target, result.target, settled, func() *shape.Built { return &sole.target })
	for i := range result.columns {
		x := &result.columns[i]
		c := &e.catalog.columns[e.catalog.enter(x.key)]
		settled := advance(c.tally[:], c.common[:], c.sent[:], x.tally[:], included)
		c.merge(x.extent)
		if x.shape.Known() {
			put(&e.catalog.shape(c, x.key).Tracker, x.shape, settled, func() *shape.Built { return sole.column(x.key) })
		}
	}
	e.catalog.listHidden()
}

// admit adds the labels of a result, and returns the local number for each, or nil for a regression.
func (m *Model) admit(other *labels) []int {
	if m.ensemble.regression {
		return nil
	}
	admitted := func([]byte) bool { return true }
	if m.options.Admit != nil {
		var names []string
		for _, number := range other.order {
			names = append(names, other.names[number])
		}
		admitted = m.options.Admit(names)
	}

	return other.translate(func(name []byte) int {
		if !admitted(name) {
			return -1
		}
		if slices.Contains(m.deleted, string(name)) && m.Find(name) < 0 { // deleted after the diff, and not added again
			return -1
		}
		place := m.AddLabel(name)
		return m.ensemble.labels.order[place]
	})
}

// NewFold implements engine.Mixable.
func (m *Model) NewFold() engine.Fold { return newFold(&m.options, 0) }

// fold merges the diffs of the latest version.
type fold struct {
	options *Options
	sum     diff
	columns map[string]int // the index of each key among the columns of the sum
	linear  *linear.Fold
	network deep.Fold
	steady  steady.Fold

	trendRows float64 // the rows of the diffs that have a trend

	contributors int     // the number of diffs that have rows
	shapes       *shapes // the shapes of the last diff that has rows
	busiest      float64 // the most rows of a diff with a history; the sum has its subjects
}

func newFold(o *Options, version uint64) *fold {
	sum := diff{version: version, history: new(history.Diff)}
	return &fold{options: o, sum: sum, columns: map[string]int{}, linear: linear.NewFold(models(o.Regression))}
}

// Add implements engine.Fold.
func (f *fold) Add(r *mpack.Reader) error { return f.add(r, supplement{}) }

func (f *fold) add(r *mpack.Reader, more supplement) error {
	x, err := f.options.readDiff(r)
	if err != nil || x.version < f.sum.version {
		return err
	}
	if x.version > f.sum.version {
		*f = *newFold(f.options, x.version)
	}

	sum := &f.sum
	sum.servers += x.servers
	sum.marks.ngrams = sum.marks.ngrams || x.marks.ngrams
	if x.marks.history {
		f.addPast(x)
	}
	sum.cutoff = max(sum.cutoff, x.cutoff)
	clock := max(sum.totals[clockAt], x.totals[clockAt])
	add(sum.totals[:], x.totals[:], 1)
	sum.totals[clockAt] = clock

	if x.totals[rowsAt] > 0 {
		f.contributors++
		f.shapes = more.shapes
	}

	// The stack and the trend are running averages, weighted by rows.
	if x.totals[rowsAt] > 0 {
		sum.stack.approach(&x.stack, x.totals[rowsAt]/sum.totals[rowsAt])
	}
	if x.trend.Ready() && x.totals[rowsAt] > 0 {
		f.trendRows += x.totals[rowsAt]
		sum.trend.merge(&x.trend, x.totals[rowsAt]/f.trendRows)
	}
	f.steady.Add(&x.steady, x.totals[rowsAt])

	sum.target.Add(x.target, true)
	for _, c := range x.columns {
		i, ok := f.columns[c.key]
		if !ok {
			f.columns[c.key] = len(sum.columns)
			sum.columns = append(sum.columns, c)
			continue
		}
		add(sum.columns[i].tally[:], c.tally[:], 1)
		sum.columns[i].merge(c.extent)
		sum.columns[i].shape.Add(c.shape, false)
	}

	var numbers []int
	if !f.options.Regression {
		numbers = x.labels.translate(func(name []byte) int {
			place := sum.labels.add(name)
			return sum.labels.order[place]
		})
	}
	x.linear.SetStarts(more.starts)
	f.linear.Add(x.linear, numbers, len(sum.labels.names))
	if x.network != nil {
		f.network.Add(x.network, numbers)
	}
	return nil
}

func (f *fold) addPast(x *diff) {
	f.sum.marks.history = true
	f.sum.history.Add(x.history)
	if x.totals[rowsAt] >= f.busiest {
		f.sum.subjects, f.busiest = x.subjects, x.totals[rowsAt]
	}
}

// Append implements engine.Fold.
func (f *fold) Append(b []byte) []byte {
	f.sum.linear = f.linear.Result()
	f.sum.steady = f.steady.Result()
	if !f.options.Linear {
		f.sum.network = f.network.Result()
	}
	return f.sum.append(b)
}
