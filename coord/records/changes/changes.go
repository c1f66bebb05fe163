// Package changes describes which changes a model contains, so that the servers of a cluster
// can share their models and count each change once.
//
// An incarnation is one start of a server, identified by a random number. Its changes have ascending
// numbers. A model that contains one of them also contains those before it.
package changes

import (
	"cmp"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// VersionVector is a set of changes: it has the number of the last one of each incarnation.
type VersionVector map[uint64]uint64

// Has reports whether a change is in the set.
func (s VersionVector) Has(incarnation, number uint64) bool { return number <= s[incarnation] }

// Union returns a set with the changes of both.
func (s VersionVector) Union(o VersionVector) VersionVector {
	all := make(VersionVector, max(len(s), len(o)))
	maps.Copy(all, s)
	for incarnation, number := range o {
		all[incarnation] = max(all[incarnation], number)
	}
	return all
}

func (s VersionVector) sum() (n uint64) {
	for _, number := range s {
		n += number
	}
	return n
}

// Append appends {incarnation: number}.
func (s VersionVector) Append(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(s))
	for _, incarnation := range slices.Sorted(maps.Keys(s)) {
		b = mpack.AppendUint(mpack.AppendUint(b, incarnation), s[incarnation])
	}
	return b
}

func (s *VersionVector) read(d *mpack.Decoder) {
	type entry struct{ incarnation, number uint64 }
	list := mpack.Entries(d, func(d *mpack.Decoder) entry { return entry{d.Uint64(), d.Uint64()} })
	*s = make(VersionVector, len(list))
	for _, e := range list {
		(*s)[e.incarnation] = e.number
	}
}

// ModelVersion describes what the models of a cluster's servers have in common: the results of MIX.
type ModelVersion struct {
	Name    uint64 // random, and another one after each MIX; 0 before the first
	Epoch   uint64 // how often the model was cleared or replaced by a saved one
	Mixes   uint64 // since then
	Changes VersionVector

	// Unknown is set if the model is from a server of another implementation, which does not
	// describe it, or has a result from one. The rest of the description is then not reliable.
	Unknown bool
}

// Same reports whether two servers have the same model, as far as their names show that.
func (m ModelVersion) Same(o ModelVersion) bool {
	return m.Name == o.Name && m.Epoch == o.Epoch || m.Unknown || o.Unknown
}

// Newer reports whether to use m if servers have different models. All servers agree on that.
func (m ModelVersion) Newer(than ModelVersion) bool {
	if m.Unknown || than.Unknown {
		return than.Unknown && !m.Unknown
	}
	return cmp.Or(m.compare(than), cmp.Compare(m.Name, than.Name)) > 0
}

func (m ModelVersion) compare(o ModelVersion) int {
	return cmp.Or(cmp.Compare(m.Epoch, o.Epoch), cmp.Compare(m.Changes.sum(), o.Changes.sum()), cmp.Compare(m.Mixes, o.Mixes))
}

// Rivals reports whether two models are different and equally new, so that only their names decide.
func (m ModelVersion) Rivals(o ModelVersion) bool { return !m.Same(o) && m.compare(o) == 0 }

// Lacks returns how many of some changes are not in the model.
func (m ModelVersion) Lacks(s VersionVector) uint64 {
	return m.Changes.Union(s).sum() - m.Changes.sum()
}

// Overlap reports whether two sets have a change in common that the model lacks. Diffs with them would add it twice.
func (m ModelVersion) Overlap(a, b VersionVector) bool {
	return !m.Unknown && m.Lacks(a.Intersection(b)) > 0
}

// Cleared returns the description after the model was cleared or replaced by a saved one.
func (m ModelVersion) Cleared() ModelVersion {
	return ModelVersion{Epoch: m.Epoch + 1, Changes: m.Changes}
}

// Append appends [name, clears, mixes, changes, foreign].
func (m ModelVersion) Append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 5), m.Name)
	b = mpack.AppendUint(mpack.AppendUint(b, m.Epoch), m.Mixes)
	return mpack.AppendBool(m.Changes.Append(b), m.Unknown)
}

// Read reads what Append has written.
func (m *ModelVersion) Read(d *mpack.Decoder) {
	d.Tuple(&m.Name, &m.Epoch, &m.Mixes, m.Changes.read, &m.Unknown)
}

// Diff describes what a server sends for a MIX.
type Diff struct {
	ID   uint64        // random
	Of   ModelVersion  // to which it belongs
	Own  VersionVector // the changes of this server and those that it has borrowed, all of which are in the model or the diff
	Kept VersionVector // those that all of its checkpoints have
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
	Base         ModelVersion // to which it must be added
	Diffs        []uint64     // the ids of the diffs in it
	ModelVersion              // that then results
}

// Mix returns the result of adding diffs to a model. Name is random.
func Mix(base ModelVersion, diffs []Diff, name uint64) Result {
	r := Result{Base: base, ModelVersion: ModelVersion{Changes: base.Changes}}
	for _, d := range diffs {
		r.Diffs = append(r.Diffs, d.ID)
		if d.Of.Same(base) { // the result lacks what another model has
			r.Changes = r.Changes.Union(d.Of.Changes)
		}
		r.Changes = r.Changes.Union(d.Own)
	}
	r.Name, r.Epoch, r.Mixes = name, r.Base.Epoch, r.Base.Mixes+1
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
	return r.ModelVersion.Append(b)
}

// Read reads what Append has written.
func (r *Result) Read(d *mpack.Decoder) {
	d.Tuple(r.Base.Read, func(d *mpack.Decoder) { r.Diffs = mpack.List(d, (*mpack.Decoder).Uint64) }, r.ModelVersion.Read)
}

// Decision is what a server does with the result of a MIX.
type Decision int

// The verdicts.
const (
	// Ignore means that the model has the result, or was cleared since.
	Ignore Decision = iota
	// Add means that the result lacks all changes that this server has made since the last one.
	// They stay for the next MIX.
	Add
	// AddOwn means that the result has what this server sent last.
	AddOwn
	// Refuse means that the result does not fit the model. The server must copy another one's.
	Refuse
)

// Decide decides what a server with this model does with a result. The server has sent diffs
// with these ids since the last result, the latest of them last.
func (m ModelVersion) Decide(r Result, sent []uint64) Decision {
	own := slices.IndexFunc(sent, func(id uint64) bool { return slices.Contains(r.Diffs, id) })
	switch {
	case !m.Unknown && (r.Epoch < m.Epoch || r.Name == m.Name):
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
