package similar

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
	"github.com/jubatus/jubatus-go/learner/search/index/rowstore"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// RemoveFeature removes a plain feature from all rows in column and reports whether any had it. All
// servers call it, after Index.Begin. An unlearner does not notice it.
//
// In a cluster, the original value becomes 0, which overrides the copy of a server that is down.
func (p originalsPart) RemoveFeature(column points.Store, name string) (found bool, err error) {
	var v fv.Vector
	changed := map[string]bool{}
	for _, key := range slices.Collect(p.IDs) {
		id := []byte(key)
		row, _ := p.Row(id)
		at := slices.IndexFunc(row, func(e rowstore.Entry) bool { return p.Name(e.Feature) == name })
		v.Reset()
		if at < 0 || p.env.Peers != nil && row[at].Value == 0 {
			continue
		}
		if p.env.Peers != nil {
			v.AppendString(name, 0)
		} else {
			for _, e := range slices.Concat(row[:at], row[at+1:]) {
				v.AppendString(p.Name(e.Feature), e.Value)
			}
			p.Remove(id)
		}
		p.Merge(id, &v)
		changed[key] = true
	}
	// Without a recorded ring, the call is not part of a MIX, and a MIX in progress can bring the
	// feature back. So the servers with the original data share these rows again.
	shares := p.env.Peers != nil && !(*p.keys).Recorded()
	for row := 0; row < column.Len() && err == nil; row++ {
		if !without(&v, column, row, name) {
			continue
		}
		if id := p.rows.ID(row); shares && changed[string(id)] {
			err = p.rows.Set(id, &signature.Query{Vector: &v})
		} else {
			column.Set(row, &v)
		}
		found = true
	}
	return found, err
}

// without reports whether a row has a feature, and if so, sets v to its other features.
func without(v *fv.Vector, column points.Store, row int, name string) (has bool) {
	for f := range column.Values(row) {
		has = has || column.Name(f) == name
	}
	v.Reset()
	if has {
		for f, x := range column.Values(row) {
			if column.Name(f) != name {
				v.AppendString(column.Name(f), x)
			}
		}
	}
	return has
}

// Zeros returns how many of a row's original values are 0.
func (p originalsPart) Zeros(id []byte) (n int) {
	row, _ := p.Row(id)
	for _, e := range row {
		if e.Value == 0 {
			n++
		}
	}
	return n
}

// Compact forgets the names of the features that no row has. Index.Begin must be called before the next update.
func (p originalsPart) Compact() {
	next := rowstore.New()
	var v fv.Vector
	for _, key := range slices.Sorted(p.IDs) {
		id := []byte(key)
		p.Vector(id, &v)
		next.Merge(id, &v)

		if times, _ := p.Times(id); len(times) > 0 {
			byFeature := map[string]uint64{noFeature: times.At(0)}
			for i := range v.Len() {
				byFeature[string(v.Key(i))] = times.At(i)
			}
			next.SetTimes(id, func(feature string) uint64 { return byFeature[feature] })
		}
	}

	for id := range p.RemovedIDs {
		_, removed := p.Times([]byte(id))
		next.MarkRemoved([]byte(id), removed)
	}
	*p.Store = *next
}
