package anomaly

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/lof"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/rowtable"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/learner/search/knn"
	"github.com/jubatus/jubatus-go/learner/search/similar"
)

// lightLOF is the method light_lof. It finds neighbors by signatures, and
// stores rows and their statistics in tables that servers share.
type lightLOF struct {
	settings
	engine.Parts // [rows, statistics], preceded by the unlearner if there is one
	index        *knn.Index
	indexMixable engine.Mixable // the index's part in MIX
	rankings     *similar.Rankings
	densities    *rowtable.Table // kdist and lrd of the rows, by id

	mixing bool // rows of other servers are being stored

	// Memory of methods that change rows. The sets contain numbers of rows in
	// the index.
	affected rowSet // rows whose statistics must be recomputed
	orphaned rowSet // neighbors of an evicted row
	known    []int
	lists    topk.Lists
	old      signature.Query
	nearest  []topk.Match
}

// Column indexes in the table of densities: the k-distance and the local reachability density.
const (
	kdistColumn = iota
	lrdColumn
)

func newLightLOF(s settings, env engine.Env) (method, error) {
	index, err := knn.New(s.nested, s.parameter, nestedPath, env.ID)
	if err != nil {
		return nil, err
	}
	l := &lightLOF{
		settings: s, index: index, rankings: similar.NewRankings(knn.NewMeasurer(index), s.k),
		densities: rowtable.New(env.ID, rowtable.Double(), rowtable.Double()),
	}
	l.indexMixable = cmp.Or(index.UseStamps(env), engine.Mixable(index))
	l.Parts = unlearner.Parts(s.unlearner, l.index, l.densities)
	if s.unlearner != nil {
		s.unlearner.OnEvict(func(id string) { l.evict([]byte(id)) })
		l.densities.Admit = l.admit
	}
	return l, nil
}

func (l *lightLOF) adding() string     { return "overwrite" }
func (l *lightLOF) prepare(x *sample)  { l.index.Hash(&x.vector, &x.query) }
func (l *lightLOF) rows() similar.Rows { return l.index }

func (l *lightLOF) update([]byte, *sample) (float64, error) { return 0, unsupported("update_row") }
func (l *lightLOF) remove([]byte) error                     { return unsupported("clear_row") }

func (l *lightLOF) begin(c *engine.Call, id []byte) bool { return !l.index.Superseded(c, id) }

func (l *lightLOF) add(id []byte, x *sample) (float64, error) { return l.overwrite(id, x) }

func (l *lightLOF) overwrite(id []byte, x *sample) (float64, error) {
	if l.same(x) {
		return l.score(x)
	}
	l.affected.reset()
	if row, ok := l.index.Find(id); ok && l.hasDensity(row) {
		l.index.Of(row, &l.old)
		l.affect(&l.old)
	}
	if l.unlearner != nil && !l.unlearner.Touch(id) {
		return 0, unlearner.Full("ID", id)
	}
	if err := l.index.Set(id, &x.query); err != nil {
		return 0, err
	}
	row, _ := l.index.Find(id)
	// Use one ranking for both the affected rows and the score.
	l.nearest = l.rankings.Set(row, max(l.reverse, l.k+1), l.nearest)
	for _, n := range l.nearest[:min(l.reverse, len(l.nearest))] {
		l.affected.add(n.Row)
	}
	if err := l.enter(id); err != nil {
		return 0, err
	}
	l.affected.add(row)
	l.refresh(&l.affected)

	list := lof.Others(l.nearest[:min(l.k+1, len(l.nearest))], row)
	return l.judge(list[:min(l.k, len(list))])
}

// same reports whether to ignore x because k-1 rows are already at the same
// point. If so, it counts x.
func (l *lightLOF) same(x *sample) bool {
	if !l.ignore {
		return false
	}
	l.nearest = l.index.Nearest(&x.query, l.k-1, l.nearest)
	return l.ignores(l.nearest)
}

// affect adds the rows that may have s as a neighbor to l.affected.
func (l *lightLOF) affect(s *signature.Query) {
	l.nearest = l.index.Nearest(s, l.reverse, l.nearest)
	for _, n := range l.nearest {
		l.affected.add(n.Row)
	}
}

// enter adds a row for the statistics of an id.
func (l *lightLOF) enter(id []byte) error {
	at, err := l.densities.Set(id)
	if err != nil {
		return err
	}
	l.densities.Doubles(kdistColumn)[at] = -1
	l.densities.Doubles(lrdColumn)[at] = -1
	return nil
}

// refresh recomputes the statistics of the rows in set, skipping rows that have none.
func (l *lightLOF) refresh(set *rowSet) {
	l.known = l.known[:0]
	for _, row := range set.rows {
		if l.hasDensity(row) {
			l.known = append(l.known, row)
		}
	}
	l.lists.Reset()
	for _, row := range l.known {
		l.lists.Append(l.rankings.Nearest(row))
	}
	lof.Refresh(l.known, &l.lists, l, lof.Exact)
}

func (l *lightLOF) addAll(ids [][]byte, list []*sample) (stored []int, err error) {
	l.affected.reset()
	for i, x := range list {
		if l.index.ChangedLater(ids[i]) || l.same(x) {
			continue
		}
		if err := l.index.Set(ids[i], &x.query); err != nil {
			return nil, err
		}
		row, _ := l.index.Find(ids[i])
		l.nearest = l.rankings.Set(row, l.k, l.nearest)
		stored = append(stored, i)
	}
	for n, i := range stored {
		if l.unlearner != nil && !l.unlearner.Touch(ids[i]) {
			// Remove rows for whose statistics there is no room.
			for _, i := range stored[n:] {
				l.drop(ids[i])
			}
			err = unlearner.Full("ID", ids[i])
			break
		}
		l.affect(&list[i].query)
		if err = l.enter(ids[i]); err != nil {
			break
		}
		if row, ok := l.index.Find(ids[i]); ok {
			l.affected.add(row)
		}
	}
	l.refresh(&l.affected)
	return stored, err
}

// drop deletes a row. The last row takes over its number.
func (l *lightLOF) drop(id []byte) {
	row, ok := l.index.Find(id)
	last := l.index.Len() - 1
	l.index.Remove(id)
	l.densities.Remove(id)
	if ok {
		l.rankings.Removed(row)
		l.affected.remove(row)
		l.orphaned.remove(row)
		if row != last {
			l.affected.rename(last, row)
			l.orphaned.rename(last, row)
		}
	}
}

// evict deletes an evicted row and updates the statistics of its neighbors,
// except while rows of other servers are being stored, which include statistics.
func (l *lightLOF) evict(id []byte) {
	l.orphaned.reset()
	if row, ok := l.index.Find(id); ok && !l.mixing {
		l.index.Of(row, &l.old)
		l.nearest = l.index.Nearest(&l.old, l.reverse, l.nearest)
		for _, n := range l.nearest {
			l.orphaned.add(n.Row)
		}
	}
	l.drop(id)
	l.refresh(&l.orphaned)
}

// admit reports whether to accept the statistics of a row of another server. The
// row itself has been received before, and is removed if its statistics are
// rejected.
func (l *lightLOF) admit(id []byte) bool {
	if _, ok := l.index.Find(id); !ok {
		return false
	}
	l.mixing = true
	defer func() { l.mixing = false }()
	if l.unlearner.Touch(id) {
		return true
	}
	l.drop(id)
	return false
}

func (l *lightLOF) score(x *sample) (float64, error) {
	x.matches = l.index.Nearest(&x.query, l.k, x.matches)
	return l.judge(x.matches)
}

// judge returns the score for a list of neighbors.
func (l *lightLOF) judge(list []topk.Match) (float64, error) {
	score, err := lof.Score(list, l)
	if missing, ok := errors.AsType[*lof.MissingError](err); ok {
		return 0, fmt.Errorf("row %q not found in light_lof table", l.index.ID(missing.Row))
	}
	return score, err
}

// density returns the number of a row in the table of statistics. It is usually
// the same in both tables.
func (l *lightLOF) density(row int) (at int, ok bool) {
	id := l.index.ID(row)
	if row < l.densities.Len() && bytes.Equal(l.densities.ID(row), id) {
		return row, true
	}
	return l.densities.Find(id)
}

func (l *lightLOF) hasDensity(row int) bool {
	_, ok := l.density(row)
	return ok
}

// KDist implements lof.Statistics.
func (l *lightLOF) KDist(row int) (float64, bool) {
	at, ok := l.density(row)
	if !ok {
		return 0, false
	}
	return l.densities.Doubles(kdistColumn)[at], true
}

// LRD implements lof.Statistics.
func (l *lightLOF) LRD(row int) (float64, bool) {
	at, ok := l.density(row)
	if !ok {
		return 0, false
	}
	return l.densities.Doubles(lrdColumn)[at], true
}

// SetKDist implements lof.Statistics.
func (l *lightLOF) SetKDist(row int, kdist float64) {
	if at, ok := l.density(row); ok {
		l.densities.Doubles(kdistColumn)[at] = kdist
	}
}

// SetLRD implements lof.Statistics. It marks the row to be shared.
func (l *lightLOF) SetLRD(row int, lrd float64) {
	if at, ok := l.density(row); ok {
		l.densities.Renew(at)
		l.densities.Doubles(lrdColumn)[at] = lrd
	}
}

func (l *lightLOF) has(id []byte) bool {
	_, ok := l.index.Find(id)
	return ok
}

// Clear implements vectors.Model.
func (l *lightLOF) Clear() {
	l.index.Clear()
	l.densities.Clear()
	if l.unlearner != nil {
		l.unlearner.Clear()
	}
}

// Status implements vectors.Model.
func (l *lightLOF) Status(set func(key, value string)) {
	set("storage", "light_lof")
	set("num_id", strconv.Itoa(l.densities.Len()))
	l.settings.status(set)
}

// Mixables implements vectors.Model.
func (l *lightLOF) Mixables() []engine.Mixable { return []engine.Mixable{l.indexMixable, l.densities} }
