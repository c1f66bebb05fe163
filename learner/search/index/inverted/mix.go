package inverted

import (
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// sharing is the state of an index for MIX.
type sharing struct {
	unlearner unlearner.Unlearner // nil for none

	sending bool                // true between Diff and Put
	sent    []sent              // the cells that were sent
	putting bool                // true during Put
	gone    map[string]struct{} // rows of the diff that were cleared since Diff
	evicted []uint32            // rows that the unlearner has evicted during Put

	puts uint64
}

// sent is a cell as it was sent in a diff.
type sent struct {
	place
	value float64
}

// SetUnlearner sets the unlearner that limits the rows received from other
// servers. Put stores only rows that it accepts, and the unlearner may remove
// others.
func (x *Index) SetUnlearner(u unlearner.Unlearner) { x.unlearner = u }

// replace replaces the content. The next Put must not restore rows of the old content.
func (x *Index) replace(c content) {
	if x.sending && x.gone == nil {
		x.gone = map[string]struct{}{}
	}
	for _, s := range x.sent {
		x.gone[x.rows.Name(s.row)] = struct{}{}
	}
	x.sent = nil
	x.content = c
	x.changes++
}

// Version implements engine.Mixable.
func (x *Index) Version() uint64 { return x.puts }

// Requeue implements engine.Requeuer.
func (x *Index) Requeue() { x.sending, x.sent, x.gone = false, nil, nil }

// Diff implements engine.Mixable: the changed cells and the changes of the
// rows' squared norms,
//
//	[[{feature: {row number: value}}, row numbers], {id: difference of squared norms}]
//
// where 0 is a removed value and the numbers are those of this message.
func (x *Index) Diff(b []byte) []byte {
	x.sending, x.sent, x.gone = true, nil, nil
	var ids []string
	local := make([]uint32, len(x.infos))
	for row := range x.infos {
		if x.infos[row].diffs > 0 {
			local[row] = uint32(len(ids))
			ids = append(ids, x.rows.Name(uint32(row)))
		}
	}
	features := 0
	for f := range x.postings {
		if x.postings[f].diffs > 0 {
			features++
		}
	}
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendMapHeader(b, features)
	for f := range x.postings {
		l := &x.postings[f]
		if l.diffs == 0 {
			continue
		}
		b = mpack.AppendRaw(b, x.features.Name(uint32(f)))
		b = mpack.AppendMapHeader(b, int(l.diffs))
		for i, state := range l.states {
			if state&inDiff == 0 {
				continue
			}
			row, value := l.rows[i], l.values[i]
			b = mpack.AppendUint(b, uint64(local[row]))
			b = mpack.AppendFloat64(b, value)
			x.sent = append(x.sent, sent{place{uint32(f), row}, value})
		}
	}
	b = numbering.Pack(b, ids)
	n := 0
	for row := range x.infos {
		if x.infos[row].changed() {
			n++
		}
	}
	b = mpack.AppendMapHeader(b, n)
	for row := range x.infos {
		if r := &x.infos[row]; r.changed() {
			b = mpack.AppendRaw(b, x.rows.Name(uint32(row)))
			b = mpack.AppendFloat64(b, r.diff)
		}
	}
	return b
}

// changed reports whether the norm of a row has changed.
func (r *info) changed() bool { return r.diffs > 0 && r.diff != 0 }

// payload is a decoded diff.
type payload struct {
	rows     *numbering.Numbering
	features []payloadFeature
	norms    map[string]float64
}

type payloadFeature struct {
	key     []byte // the feature's key, which aliases the message
	entries []entry
}

func readPayload(r *mpack.Reader) (p payload, err error) {
	p.rows, p.norms = numbering.New(), map[string]float64{}
	d := mpack.Decode(r)
	d.Fields(p.readMatrix, p.readNorms)
	return p, d.Err()
}

func (p *payload) readMatrix(d *mpack.Decoder) {
	// The numbers of the rows come last.
	var cells []byte
	numbers := numbering.Renumbered{}
	d.Fields(
		func(d *mpack.Decoder) { cells = mpack.Read(d, (*mpack.Reader).Object) },
		func(d *mpack.Decoder) { p.rows, numbers = numbering.Read(d) })
	if cells == nil {
		return
	}
	r := mpack.NewReader(cells)
	matrix := mpack.Decode(&r)
	p.features = mpack.Entries(matrix, func(d *mpack.Decoder) payloadFeature {
		return payloadFeature{d.Raw(), readEntries(d, numbers)}
	})
	d.Fail(matrix.Err())
}

func (p *payload) readNorms(d *mpack.Decoder) {
	for range d.Map() {
		id := d.Raw()
		p.norms[string(id)] = d.Float64()
	}
}

// Put implements engine.Mixable. Changes since Diff stay in the diff.
//
// In the payload, differences of norms are summed, which counts equal changes
// by two servers twice. Differences that do not match the values are therefore
// ignored.
func (x *Index) Put(r *mpack.Reader) (ok bool, err error) {
	p, err := readPayload(r)
	if err != nil {
		return false, err
	}
	x.putting = true
	rows := x.admit(&p)
	x.putting = false
	for _, f := range p.features {
		for _, c := range f.entries {
			if row := rows[c.row]; row >= 0 {
				x.put(f.key, uint32(row), c.value)
			}
		}
	}
	x.settle(rows)
	for i, row := range rows {
		if row >= 0 {
			x.prune(uint32(row))
			x.putNorm(uint32(row), p.norms[p.rows.Name(uint32(i))])
		}
	}
	for f := range x.postings {
		x.postings[f].compact()
	}
	x.Requeue()
	x.puts++
	x.changes++
	return true, nil
}

// admit returns the local numbers of the rows of a payload, or -1 for rows that
// are not accepted.
func (x *Index) admit(p *payload) []int {
	valued := make([]bool, p.rows.Len())
	for _, f := range p.features {
		for _, c := range f.entries {
			valued[c.row] = valued[c.row] || c.value != 0
		}
	}
	rows := make([]int, len(valued))
	for i := range rows {
		id := []byte(p.rows.Name(uint32(i)))
		if _, gone := x.gone[string(id)]; gone {
			rows[i] = -1
			continue
		}
		if x.unlearner == nil {
			continue
		}
		if !valued[i] {
			x.unlearner.Remove(id)
		} else if !x.unlearner.CanTouch(id) || !x.unlearner.Touch(id) {
			rows[i] = -1
		}
	}
	x.readmit()
	for i := range rows {
		if rows[i] < 0 {
			continue
		}
		id := []byte(p.rows.Name(uint32(i)))
		number, known := x.rows.Find(id)
		switch {
		case valued[i] && (x.unlearner == nil || x.unlearner.Has(id)):
			rows[i] = int(x.row(id))
		case !valued[i] && known:
			rows[i] = int(number)
		default:
			rows[i] = -1
		}
	}
	return rows
}

// readmit discards the removals of rows that the unlearner has accepted again.
func (x *Index) readmit() {
	for _, row := range x.evicted {
		if !x.unlearner.Has([]byte(x.rows.Name(row))) {
			continue
		}
		for _, f := range x.infos[row].features {
			l := &x.postings[f]
			if i := l.find(row); l.states[i]&inDiff != 0 {
				x.follow(l, f, i)
			}
		}
		x.prune(row)
	}
	x.evicted = nil
}

// put sets a common value.
func (x *Index) put(key []byte, row uint32, value float64) {
	f, known := x.features.Find(key)
	if value == 0 && (!known || x.postings[f].find(row) < 0) {
		return
	}
	f = x.feature(key)
	l := &x.postings[f]
	i := l.at(row)
	switch {
	case l.states[i]&inDiff != 0 && value != 0:
		l.states[i] |= inCommon
		x.hidden[place{f, row}] = value
	case l.states[i]&inDiff != 0:
		l.states[i] &^= inCommon
		delete(x.hidden, place{f, row})
	case value != 0:
		x.enter(l, f, i)
		l.states[i] |= inCommon
		x.fill(l, i, value)
	default:
		x.drop(l, f, i)
	}
}

// enter marks a cell as used, which may have been garbage.
func (x *Index) enter(l *list, f uint32, i int) {
	if l.states[i] == 0 {
		l.garbage--
		r := &x.infos[l.rows[i]]
		r.features = append(r.features, f)
	}
}

// drop marks a cell as garbage.
func (x *Index) drop(l *list, f uint32, i int) {
	if l.states[i] == 0 {
		return
	}
	x.leaveDiff(l, f, i)
	if l.live(i) {
		x.infos[l.rows[i]].live--
	}
	l.values[i], l.states[i] = 0, 0
	l.garbage++
}

// settle removes the cells that were sent and have not changed since from the
// diff. Their common values are now those of the mixed diff.
func (x *Index) settle(rows []int) {
	arrived := make([]bool, len(x.infos))
	for _, row := range rows {
		if row >= 0 {
			arrived[row] = true
		}
	}
	for _, s := range x.sent {
		l := &x.postings[s.feature]
		i := l.find(s.row)
		if !arrived[s.row] || i < 0 || l.states[i]&inDiff == 0 || math.Float64bits(l.values[i]) != math.Float64bits(s.value) {
			continue
		}
		x.follow(l, s.feature, i)
	}
}

// follow replaces a cell of the diff with its common value.
func (x *Index) follow(l *list, f uint32, i int) {
	common := x.commonOf(l, f, i)
	if l.states[i]&inCommon == 0 {
		x.drop(l, f, i)
		return
	}
	x.leaveDiff(l, f, i)
	x.fill(l, i, common)
}

// putNorm adds the difference of a row's squared norm, which must match the
// values, and computes the difference from the common norm.
func (x *Index) putNorm(row uint32, difference float64) {
	r := &x.infos[row]
	sum, diff := 0.0, 0.0
	for _, f := range r.features {
		l := &x.postings[f]
		i := l.find(row)
		common := x.commonOf(l, f, i)
		sum += float64(common * common)
		if l.states[i]&inDiff != 0 {
			diff += float64(l.values[i]*l.values[i]) - float64(common*common)
		}
	}
	const rounding = 1e-9
	if norm := r.common + difference; math.Abs(norm-sum) <= rounding*sum {
		sum = norm
	}
	r.common, r.diff = sum, diff
	x.updateNorm(row)
}

// fold accumulates diffs by the names of rows and features.
type fold struct {
	features, rows *numbering.Numbering
	cells          []map[uint32]float64 // by feature and row
	norms          map[string]float64
}

// NewFold implements engine.Mixable. Values of later servers replace those of
// earlier ones, and differences of norms are added.
func (x *Index) NewFold() engine.Fold {
	return &fold{features: numbering.New(), rows: numbering.New(), norms: map[string]float64{}}
}

// Add implements engine.Fold.
func (a *fold) Add(diff *mpack.Reader) error {
	p, err := readPayload(diff)
	if err != nil {
		return err
	}
	rows := make([]uint32, p.rows.Len())
	for i := range rows {
		rows[i] = a.rows.Intern([]byte(p.rows.Name(uint32(i))))
	}
	for _, f := range p.features {
		number := a.features.Intern(f.key)
		if int(number) == len(a.cells) {
			a.cells = append(a.cells, map[uint32]float64{})
		}
		for _, c := range f.entries {
			a.cells[number][rows[c.row]] = c.value
		}
	}
	for id, norm := range p.norms {
		a.norms[id] += norm
	}
	return nil
}

// Append implements engine.Fold.
func (a *fold) Append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendMapHeader(b, len(a.cells))
	for f, cells := range a.cells {
		b = mpack.AppendRaw(b, a.features.Name(uint32(f)))
		b = mpack.AppendMapHeader(b, len(cells))
		// Receivers rely on the order of the rows.
		for _, row := range slices.Sorted(maps.Keys(cells)) {
			b = mpack.AppendUint(b, uint64(row))
			b = mpack.AppendFloat64(b, cells[row])
		}
	}
	b = a.rows.Pack(b)
	b = mpack.AppendMapHeader(b, len(a.norms))
	for _, id := range slices.Sorted(maps.Keys(a.norms)) {
		b = mpack.AppendRaw(b, id)
		b = mpack.AppendFloat64(b, a.norms[id])
	}
	return b
}
