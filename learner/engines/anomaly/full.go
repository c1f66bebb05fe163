package anomaly

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/lof"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/similar"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// fullLOF is the method lof. It stores the original features of rows and finds
// neighbors by a method of the recommender.
type fullLOF struct {
	settings
	engine.Parts // [statistics, rows], preceded by the unlearner if there is one
	index        *similar.Index
	rankings     *similar.Rankings // nil if the index has none
	total        bool              // whether a short ranking is a prefix of a longer one
	stats        *statistics
	taken        []string // rows removed by MIX, until MIX of the index

	// Memory of methods that change rows. Matches contain the numbers of rows
	// in stats.
	affected rowSet // rows whose statistics must be recomputed
	lists    topk.Lists
	list     []topk.Match
	around   []topk.Match // the neighbors of the last stored row
	stale    bool         // whether a row has been removed since around was set
	search   similar.Search
	stored   fv.Vector
	merged   sample
	id       []byte
}

func newFullLOF(s settings, env engine.Env) (method, error) {
	if s.parameter != nil && s.parameter.Kind == config.Null {
		s.parameter = nil
	}
	index, err := similar.New(s.nested, s.parameter, nestedPath, env)
	if err != nil {
		return nil, err
	}
	l := &fullLOF{settings: s, index: index, total: s.nested != "euclid_lsh", stats: newStatistics()}
	l.Parts = unlearner.Parts(s.unlearner, statisticsPart{l}, index)
	l.rankings = index.Rankings(l.k)
	l.stats.gone = func(id []byte) { l.taken = append(l.taken, string(id)) }
	if s.unlearner != nil {
		l.stats.unlearner = s.unlearner
		s.unlearner.OnEvict(func(id string) {
			l.drop([]byte(id))
			if l.stats.putting {
				l.taken = append(l.taken, id) // the row itself is received later
			}
		})
	}
	return l, nil
}

func (l *fullLOF) adding() string     { return "update" }
func (l *fullLOF) prepare(*sample)    {}
func (l *fullLOF) rows() similar.Rows { return l.index.Rows }

func (l *fullLOF) begin(c *engine.Call, _ []byte) bool {
	l.index.Begin(c)
	return true
}

func (l *fullLOF) add(id []byte, x *sample) (float64, error) { return l.update(id, x) }

// overwrite replaces a row. The old row is removed even if the new one is
// ignored.
func (l *fullLOF) overwrite(id []byte, x *sample) (float64, error) {
	l.index.MarkRemoved(id)
	l.drop(id)
	return l.update(id, x)
}

func (l *fullLOF) update(id []byte, x *sample) (float64, error) {
	if l.unlearner != nil && !l.unlearner.CanTouch(id) {
		return 0, unlearner.Full("row", id)
	}
	if l.same(id, x) {
		return l.score(&l.merged)
	}
	if err := l.store(id, &x.vector); err != nil {
		return 0, err
	}
	if l.stale || !l.total {
		l.around = append(l.around[:0], l.nearestTo(id, l.k+1)...)
	}
	l.around = l.around[:min(l.k+1, len(l.around))]
	return l.judge(lof.Others(l.around, l.stats.Find(id)))
}

// restore merges another server's copy into a row.
func (l *fullLOF) restore(id []byte, v *fv.Vector) error {
	if l.unlearner != nil && !l.unlearner.CanTouch(id) {
		return unlearner.Full("row", id)
	}
	return l.store(id, v)
}

// store merges a vector into a row and updates the statistics.
func (l *fullLOF) store(id []byte, v *fv.Vector) error {
	l.affected.reset()
	if err := l.put(id, v); err != nil {
		return err
	}
	l.refresh()
	if l.unlearner != nil {
		l.unlearner.Touch(id)
	}
	return nil
}

// put stores a vector and collects the affected rows, which may have its row as
// a neighbor, before or after the change. It sets l.around.
func (l *fullLOF) put(id []byte, v *fv.Vector) error {
	if l.index.HasOriginal(id) {
		l.affect(l.nearestTo(id, l.reverse))
	}
	if err := l.index.Update(id, v); err != nil {
		return err
	}
	// If possible, use one ranking for both the affected rows and the score.
	limit := l.reverse
	if l.total {
		limit = max(limit, l.k+1)
	}
	row, ok := 0, false
	if l.rankings != nil {
		row, ok = l.index.Rows.Find(id)
	}
	if ok {
		l.around = l.numbered(l.rankings.Set(row, limit, l.around))
	} else {
		l.around = append(l.around[:0], l.nearestTo(id, limit)...)
	}
	l.stale = false
	l.affect(l.around[:min(l.reverse, len(l.around))])
	l.affected.add(l.stats.Row(id))
	return nil
}

func (l *fullLOF) affect(list []topk.Match) {
	for _, m := range list {
		l.affected.add(m.Row)
	}
}

// same reports whether to ignore a change because k-1 rows are already at the
// new point. If so, it counts the change. It sets l.merged.
func (l *fullLOF) same(id []byte, x *sample) bool {
	if !l.ignore {
		return false
	}
	l.index.Original(id, &l.stored)
	merge(&l.merged.vector, &l.stored, &x.vector)
	return l.ignores(l.nearest(&l.merged, l.k-1))
}

// merge sets dst to the features of row, overwritten and extended by the features of v.
func merge(dst, row, v *fv.Vector) {
	values := make(map[string]float64, v.Len())
	for i := range v.Len() {
		values[string(v.Key(i))] = v.Value(i)
	}
	add := func(key []byte, value float64) {
		if changed, ok := values[string(key)]; ok {
			value = changed
		}
		dst.Append(key, value)
	}
	dst.Reset()
	known := make(map[string]struct{}, row.Len()+v.Len())
	for i := range row.Len() {
		known[string(row.Key(i))] = struct{}{}
		add(row.Key(i), row.Value(i))
	}
	for i := range v.Len() {
		if _, ok := known[string(v.Key(i))]; !ok {
			known[string(v.Key(i))] = struct{}{}
			add(v.Key(i), v.Value(i))
		}
	}
}

// refresh recomputes the statistics of the affected rows.
func (l *fullLOF) refresh() {
	l.lists.Reset()
	for _, slot := range l.affected.rows {
		l.id = append(l.id[:0], l.stats.ID(slot)...)
		l.lists.Append(l.nearestTo(l.id, l.k))
	}
	lof.Refresh(l.affected.rows, &l.lists, l.stats, lof.Damped)
}

// nearest returns the rows nearest to a vector. A read lock is sufficient.
func (l *fullLOF) nearest(x *sample, limit int) []topk.Match {
	list := l.distances(l.index.Similar(&x.vector, limit, &x.search))
	for i, m := range list {
		list[i].Row = l.stats.Find(l.index.Rows.ID(m.Row))
	}
	return list
}

// nearestTo returns the rows nearest to a row, including the row itself if the
// index finds it. The result is valid until the next call.
func (l *fullLOF) nearestTo(id []byte, limit int) []topk.Match {
	if l.rankings != nil && limit == l.k {
		if row, ok := l.index.Rows.Find(id); ok {
			l.list = append(l.list[:0], l.rankings.Nearest(row)...)
			return l.numbered(l.list)
		}
	}
	return l.numbered(l.distances(l.index.SimilarTo(id, limit, &l.search)))
}

// distances converts similarities to distances.
func (l *fullLOF) distances(list []topk.Match) []topk.Match {
	for i, m := range list {
		list[i].Score = l.index.Distance(m.Score)
	}
	return list
}

// numbered replaces the ids of matches with the numbers of rows in the
// statistics, which it assigns if necessary.
func (l *fullLOF) numbered(list []topk.Match) []topk.Match {
	for i, m := range list {
		list[i].Row = l.stats.Row(l.index.Rows.ID(m.Row))
	}
	return list
}

func (l *fullLOF) addAll(ids [][]byte, list []*sample) (stored []int, err error) {
	l.affected.reset()
	for i, x := range list {
		if l.unlearner != nil && !l.unlearner.CanTouch(ids[i]) || l.same(ids[i], x) {
			continue
		}
		if err = l.put(ids[i], &x.vector); err != nil {
			break
		}
		if l.unlearner != nil {
			l.unlearner.Touch(ids[i])
		}
		stored = append(stored, i)
	}
	l.refresh()
	return stored, err
}

func (l *fullLOF) remove(id []byte) error {
	l.index.MarkRemoved(id)
	l.discard(id)
	return nil
}

// discard removes a row, also from the unlearner.
func (l *fullLOF) discard(id []byte) {
	l.drop(id)
	if l.unlearner != nil {
		l.unlearner.Remove(id)
	}
}

// drop removes an evicted row.
func (l *fullLOF) drop(id []byte) {
	row, ok := l.index.Rows.Find(id)
	l.index.Remove(id)
	if ok && l.rankings != nil {
		l.rankings.Removed(row)
	}
	l.stats.remove(id)
	l.affected.remove(l.stats.Find(id))
	l.stale = true
}

func (l *fullLOF) score(x *sample) (float64, error) { return l.judge(l.nearest(x, l.k)) }

// judge returns the score for a list of neighbors.
func (l *fullLOF) judge(list []topk.Match) (float64, error) {
	score, err := lof.Score(list, l.stats)
	if missing, ok := errors.AsType[*lof.MissingError](err); ok {
		_, err = l.stats.current(missing.Row)
	}
	return score, err
}

func (l *fullLOF) has(id []byte) bool {
	_, err := l.stats.current(l.stats.Find(id))
	return err == nil
}

// Clear implements vectors.Model.
func (l *fullLOF) Clear() {
	l.index.Clear()
	l.stats.Clear()
	l.taken = nil
	if l.unlearner != nil {
		l.unlearner.Clear()
	}
}

// Status implements vectors.Model.
func (l *fullLOF) Status(set func(key, value string)) {
	set("storage", "lof")
	l.stats.status(set)
	l.index.Status(set)
	l.settings.status(set)
}

// statisticsPart is the part of a model with the statistics and some settings:
// [{…}, {…}, k, reverse, ignore].
type statisticsPart struct{ *fullLOF }

// State implements engine.Stateful instead of the method: models have all statistics.
func (statisticsPart) State(*engine.State) {}

// Pack implements engine.Part.
func (l statisticsPart) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 5)
	b = l.stats.pack(b)
	b = mpack.AppendUint(b, uint64(l.k))
	b = mpack.AppendUint(b, uint64(l.reverse))
	return mpack.AppendBool(b, l.ignore)
}

// Unpack implements engine.Part. It also replaces the settings with those of
// the model.
func (l statisticsPart) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	if err := r.Tuple(5); err != nil {
		return nil, err
	}
	stats, err := l.stats.unpack(r, from)
	if err != nil {
		return nil, err
	}
	d := mpack.Decode(r)
	s := settings{k: int(d.Int32()), reverse: int(d.Int32()), ignore: d.Bool()}
	if err := d.Err(); err != nil {
		return nil, err
	}
	if err := s.check(); err != nil {
		return nil, fmt.Errorf("a model of lof: %w", err)
	}
	return func() {
		stats()
		l.k, l.reverse, l.ignore, l.taken = s.k, s.reverse, s.ignore, nil
		l.rankings = l.index.Rankings(l.k)
	}, nil
}
