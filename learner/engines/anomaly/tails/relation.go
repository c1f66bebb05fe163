package tails

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/tails/gaussian"
)

// relation is what is known about how the numbers of a set of rows depend on each other. It keeps a
// sample instead of sums, so that a fit can leave out outliers and estimate missing numbers.
type relation struct {
	count float64    // the total number of rows
	rows  []*numeric // in the order of their priorities
	fit   fit
	odd   tail // the distances of rows from the fits

	restarts float64 // how often the tail has been replaced
}

// numeric is the numbers of a row. It never changes once it is in a relation.
type numeric struct {
	priority, at float64 // see the fields of row
	keys         []id    // in ascending order; rows share equal lists
	values       []float64
}

// fit is the distribution of a relation's rows at some time.
type fit struct {
	at    float64 // the relation's number of rows at the time of the fit
	keys  []id    // the keys of the model's columns, in ascending order
	model *gaussian.Model
}

// relationRows is the size of a relation's sample.
const relationRows = 1024

func byPriority(a, b *numeric) int { return cmp.Compare(a.priority, b.priority) }

func mergeRelations(a, b relation) relation {
	rows := slices.Concat(a.rows, b.rows)
	slices.SortStableFunc(rows, byPriority)
	rows = slices.CompactFunc(rows, func(a, b *numeric) bool { return a.priority == b.priority })
	rows = slices.Delete(rows, min(len(rows), relationRows), len(rows))

	restarts := max(a.restarts, b.restarts)
	odd := mergeTails(*a.tail(restarts), *b.tail(restarts))
	return relation{addCounts(a.count, b.count), rows, laterFit(a.fit, b.fit), odd, restarts}
}

// tail returns the relation's tail, or an empty tail if it predates a restart.
func (r *relation) tail(restarts float64) *tail {
	if r.restarts < restarts {
		return &noTail
	}
	return &r.odd
}

func lastRestart(p *shared.Parts[relation]) float64 {
	return max(p[0].restarts, p[1].restarts, p[2].restarts)
}

func laterFit(a, b fit) fit {
	if b.at > a.at {
		return b
	}
	return a
}

func fitOf(p *shared.Parts[relation]) fit { return laterFit(laterFit(p[0].fit, p[1].fit), p[2].fit) }

func rowsSeen(p *shared.Parts[relation]) float64 { return p[0].count + p[1].count + p[2].count }

// offer adds a copy of a row to this server's part of the relation, if its priority is small enough.
func offer(p *shared.Parts[relation], row numeric) {
	for i := range p {
		if rows := p[i].rows; len(rows) == relationRows && row.priority >= rows[relationRows-1].priority {
			return
		}
	}

	own := &p[2]
	kept := &numeric{priority: row.priority, at: row.at, values: slices.Clone(row.values)}
	i, _ := slices.BinarySearchFunc(own.rows, kept, byPriority)
	if i > 0 && slices.Equal(own.rows[i-1].keys, row.keys) {
		kept.keys = own.rows[i-1].keys
	} else {
		kept.keys = slices.Clone(row.keys)
	}
	own.rows = slices.Insert(own.rows, i, kept)
	own.rows = own.rows[:min(len(own.rows), relationRows)]
}

// appendValues appends the row's numbers for keys, which are ascending, or NaN where it has none.
func (r *numeric) appendValues(values []float64, keys []id) []float64 {
	i := 0
	for _, key := range keys {
		for i < len(r.keys) && r.keys[i] < key {
			i++
		}
		if i < len(r.keys) && r.keys[i] == key {
			values = append(values, r.values[i])
		} else {
			values = append(values, math.NaN())
		}
	}
	return values
}

// isOutdated reports whether a relation needs a new fit, given its number of rows. Fits of many columns are slow, and so rarer.
func (f fit) isOutdated(rows float64) bool {
	const shortest, usual, perColumn = 25, 250, 15
	interval := min(f.at/4, float64(max(usual, perColumn*len(f.keys))))
	return rows >= f.at+max(interval, shortest)
}

// refit returns the fit of a relation's rows. It leaves out the latest ones, which may belong to a fault that grows slowly.
func (r relation) refit() fit {
	newest := r.count - min(delay/2, r.count/3)
	rows := slices.DeleteFunc(slices.Clone(r.rows), func(row *numeric) bool { return row.at > newest })
	keys, since := currentKeys(rows)

	var table [][]float64
	for _, row := range rows {
		if row.at >= since {
			table = append(table, row.appendValues(make([]float64, 0, len(keys)), keys))
		}
	}

	model, used := gaussian.Fit(table)
	f := fit{at: r.count, model: model}
	for _, i := range used {
		f.keys = append(f.keys, keys[i])
	}
	return f
}

// sharperTail returns the distances of a relation's rows from a new fit, if its tail has many far larger
// ones. Those distances come from fits that did not know a mode of operation yet, and would hide faults.
func (r relation) sharperTail(f fit, s *Scratch) (fresh tail, ok bool) {
	const many = extreme / 2
	inflated := func(beyond float64) bool { return r.odd.above(math.Log2(narrowing*beyond)) > many*float64(r.odd.n) }
	if f.model == nil || !inflated(1) { // the mean distance, which saves the work below
		return tail{}, false
	}

	var distances []float64
	for _, row := range r.rows {
		if d, ok := f.distance(row, s); ok {
			distances = append(distances, d)
			fresh.record(newOddness(d, 0))
		}
	}
	slices.Sort(distances)
	return fresh, len(distances) >= few && inflated(distances[int((1-many)*float64(len(distances)))])
}

// distance returns the distance of a row from the fit, or false if it cannot be computed.
func (f fit) distance(row *numeric, s *Scratch) (distance float64, ok bool) {
	if f.model == nil {
		return 0, false
	}
	s.values = row.appendValues(s.values[:0], f.keys)
	return f.model.Distance(s.values, &s.gaussian)
}

// currentKeys returns the keys that are frequent enough for a fit, and the time since which all of them have occurred.
func currentKeys(rows []*numeric) (keys []id, since float64) {
	type usage struct {
		first, count int // the first occurrence and the number of occurrences in the rows, sorted by age
	}
	rows = slices.SortedFunc(slices.Values(rows), func(a, b *numeric) int { return cmp.Compare(a.at, b.at) })
	usages, widest := map[id]usage{}, 0
	for from, to := 0, 0; from < len(rows); from = to {
		for to < len(rows) && slices.Equal(rows[to].keys, rows[from].keys) {
			to++
		}
		for _, key := range rows[from].keys {
			u := cmp.Or(usages[key], usage{first: from})
			u.count += to - from
			usages[key] = u
		}
		widest = max(widest, len(rows[from].keys))
	}

	const rare = 5 // a key is left out unless 1/rare of the rows since its first occurrence have it
	for _, key := range slices.Sorted(maps.Keys(usages)) {
		u := usages[key]
		frequent := u.count >= gaussian.MinRows(widest) && rare*u.count >= len(rows)-u.first
		if frequent && len(keys) < gaussian.MaxColumns {
			keys, since = append(keys, key), max(since, rows[u.first].at)
		}
	}
	return keys, since
}
