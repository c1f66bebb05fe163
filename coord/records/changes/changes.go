// Package changes describes which changes a model contains, so that the servers of a cluster
// can share their models and count each change once.
//
// A run is one start of a server, identified by a random number. Its changes have ascending
// numbers. A model that contains one of them also contains those before it.
package changes

import (
	"cmp"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Set is a set of changes: it has the number of the last one of each run.
type Set map[uint64]uint64

// Has reports whether a change is in the set.
func (s Set) Has(run, number uint64) bool { return number <= s[run] }

// Union returns a set with the changes of both.
func (s Set) Union(o Set) Set {
	all := make(Set, max(len(s), len(o)))
	maps.Copy(all, s)
	for run, number := range o {
		all[run] = max(all[run], number)
	}
	return all
}

func (s Set) sum() (n uint64) {
	for _, number := range s {
		n += number
	}
	return n
}

// Append appends {run: number}.
func (s Set) Append(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(s))
	for _, run := range slices.Sorted(maps.Keys(s)) {
		b = mpack.AppendUint(mpack.AppendUint(b, run), s[run])
	}
	return b
}

func (s *Set) read(d *mpack.Decoder) {
	type entry struct{ run, number uint64 }
	list := mpack.Entries(d, func(d *mpack.Decoder) entry { return entry{d.Uint64(), d.Uint64()} })
	*s = make(Set, len(list))
	for _, e := range list {
		(*s)[e.run] = e.number
	}
}

// Model describes what the models of a cluster's servers have in common: the results of MIX.
type Model struct {
	Name    uint64 // random, and another one after each MIX; 0 before the first
	Clears  uint64 // how often the model was cleared or replaced by a saved one
	Mixes   uint64 // since then
	Changes Set

	// Foreign is set if the model is from a server of another implementation, which does not
	// describe it, or has a result from one. The rest of the description is then not reliable.
	Foreign bool
}

// Same reports whether two servers have the same model, as far as their names show that.
func (m Model) Same(o Model) bool {
	return m.Name == o.Name && m.Clears == o.Clears || m.Foreign || o.Foreign
}

// Newer reports whether to use m if servers have different models. All servers agree on that.
func (m Model) Newer(than Model) bool {
	if m.Foreign || than.Foreign {
		return than.Foreign && !m.Foreign
	}
	return cmp.Or(m.compare(than), cmp.Compare(m.Name, than.Name)) > 0
}

func (m Model) compare(o Model) int {
	return cmp.Or(cmp.Compare(m.Clears, o.Clears), cmp.Compare(m.Changes.sum(), o.Changes.sum()), cmp.Compare(m.Mixes, o.Mixes))
}

// Rivals reports whether two models are different and equally new, so that only their names decide.
func (m Model) Rivals(o Model) bool { return !m.Same(o) && m.compare(o) == 0 }

// Lacks returns how many of some changes are not in the model.
func (m Model) Lacks(s Set) uint64 { return m.Changes.Union(s).sum() - m.Changes.sum() }

// Overlap reports whether two sets have a change in common that the model lacks. Diffs with them would add it twice.
func (m Model) Overlap(a, b Set) bool { return !m.Foreign && m.Lacks(a.Intersection(b)) > 0 }

// Cleared returns the description after the model was cleared or replaced by a saved one.
func (m Model) Cleared() Model { return Model{Clears: m.Clears + 1, Changes: m.Changes} }

// Append appends [name, clears, mixes, changes, foreign].
func (m Model) Append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 5), m.Name)
	b = mpack.AppendUint(mpack.AppendUint(b, m.Clears), m.Mixes)
	return mpack.AppendBool(m.Changes.Append(b), m.Foreign)
}

// Read reads what Append has written.
func (m *Model) Read(d *mpack.Decoder) {
	d.Tuple(&m.Name, &m.Clears, &m.Mixes, m.Changes.read, &m.Foreign)
}

// Diff describes what a server sends for a MIX.
type Diff struct {
	ID   uint64 // random
	Of   Model  // to which it belongs
	Own  Set    // the changes of this server and those that it has borrowed, all of which are in the model or the diff
	Kept Set    // those that all of its checkpoints have
}

// Append appends [id, model, own changes, kept changes].
func (d Diff) Append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 4), d.ID)
	return d.Kept.Append(d.Own.Append(d.Of.Append(b)))
}

// Read reads what Append has written.
func (d *Diff) Read(from *mpack.Decoder) { from.Tuple(&d.ID, d.Of.Read, d.Own.read, d.Kept.read) }

// Result describes the result of a MIX.
type Result struct {
	Base  Model    // to which it must be added
	Diffs []uint64 // the ids of the diffs in it
	Model          // that then results
}

// Mix returns the result of adding diffs to a model. Name is random.
func Mix(base Model, diffs []Diff, name uint64) Result {
	r := Result{Base: base, Model: Model{Changes: base.Changes}}
	for _, d := range diffs {
		r.Diffs = append(r.Diffs, d.ID)
		if d.Of.Same(base) { // the result lacks what another model has
			r.Changes = r.Changes.Union(d.Of.Changes)
		}
		r.Changes = r.Changes.Union(d.Own)
	}
	r.Name, r.Clears, r.Mixes = name, r.Base.Clears, r.Base.Mixes+1
	r.Base.Changes = nil // all servers with this model have the same
	return r
}

// Append appends [base, ids, model].
func (r Result) Append(b []byte) []byte {
	b = r.Base.Append(mpack.AppendArrayHeader(b, 3))
	b = mpack.AppendArrayHeader(b, len(r.Diffs))
	for _, id := range r.Diffs {
		b = mpack.AppendUint(b, id)
	}
	return r.Model.Append(b)
}

// Read reads what Append has written.
func (r *Result) Read(d *mpack.Decoder) {
	d.Tuple(r.Base.Read, func(d *mpack.Decoder) { r.Diffs = mpack.List(d, (*mpack.Decoder).Uint64) }, r.Model.Read)
}

// Verdict is what a server does with the result of a MIX.
type Verdict int

// The verdicts.
const (
	// Ignore means that the model has the result, or was cleared since.
	Ignore Verdict = iota
	// Add means that the result lacks all changes that this server has made since the last one.
	// They stay for the next MIX.
	Add
	// AddOwn means that the result has what this server sent last.
	AddOwn
	// Refuse means that the result does not fit the model. The server must copy another one's.
	Refuse
)

// Judge decides what a server with this model does with a result. The server has sent diffs
// with these ids since the last result, the latest of them last.
func (m Model) Judge(r Result, sent []uint64) Verdict {
	own := slices.IndexFunc(sent, func(id uint64) bool { return slices.Contains(r.Diffs, id) })
	switch {
	case !m.Foreign && (r.Clears < m.Clears || r.Name == m.Name):
		return Ignore
	case !r.Base.Same(m):
		return Refuse
	case own < 0:
		return Add
	case own == len(sent)-1:
		return AddOwn
	default: // what was sent later has this diff, too
		return Refuse
	}
}
