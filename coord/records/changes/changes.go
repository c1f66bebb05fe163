// Package changes describes which changes a model contains, so that the servers of a cluster can share their models and count
// each change once.
//
// An incarnation is one start of a server, identified by a random number. Its changes have ascending numbers. A model that
// contains a change also contains all earlier changes of the same incarnation.
package changes

import (
	"cmp"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// VersionVector is a set of changes. It maps each incarnation to the number of its last change in the set.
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
	Name    uint64 // random, and new after each MIX; 0 before the first MIX
	Epoch   uint64 // how often the model was cleared or replaced by a saved one
	Mixes   uint64 // the number of MIX rounds in this epoch
	Changes VersionVector

	// Unknown is set if the model, or a MIX result in it, is from another implementation, which has no model versions. The other
	// fields are then unreliable.
	Unknown bool
}

// Same reports whether two servers have the same model, as far as their names show that.
func (m ModelVersion) Same(o ModelVersion) bool {
	bothKnown := !m.Unknown && !o.Unknown
	return !bothKnown || m.Name == o.Name && m.Epoch == o.Epoch
}

// Newer reports whether m takes precedence over a different model. The order is the same on all servers.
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

// Lacks returns how many of the changes in s are not in the model.
func (m ModelVersion) Lacks(s VersionVector) uint64 {
	return m.Changes.Union(s).sum() - m.Changes.sum()
}

// Overlap reports whether a and b share a change that the model lacks. Mixing both diffs would count that change twice.
func (m ModelVersion) Overlap(a, b VersionVector) bool {
	return !m.Unknown && m.Lacks(a.Intersection(b)) > 0
}

// Cleared returns the model version after the model was cleared or replaced by a saved one.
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
	ID   uint64        // a random id of the diff
	Of   ModelVersion  // the model on which the diff is based
	Own  VersionVector // this server's changes and those that it replayed for others; all are in the model or diff
	Kept VersionVector // the changes that all of the server's checkpoints contain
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
	Base         ModelVersion // the model to which the result must be added
	Diffs        []uint64     // the ids of the diffs in it
	ModelVersion              // the model after adding the result
}

// Mix describes the result of adding diffs to the model base. name is the random name of the resulting model.
func Mix(base ModelVersion, diffs []Diff, name uint64) Result {
	r := Result{Base: base, ModelVersion: ModelVersion{Changes: base.Changes}}
	for _, d := range diffs {
		r.Diffs = append(r.Diffs, d.ID)
		if d.Of.Same(base) { // changes that were mixed into a different model are not in the result
			r.Changes = r.Changes.Union(d.Of.Changes)
		}
		r.Changes = r.Changes.Union(d.Own)
	}
	r.Name, r.Epoch, r.Mixes = name, r.Base.Epoch, r.Base.Mixes+1
	r.Base.Changes = nil // omitted, because all servers with the base model know them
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

// What a server does with the result of a MIX.
const (
	// Ignore means that the model already contains the result, or has been cleared since that MIX.
	Ignore Decision = iota
	// Add means that the result contains no diff of this server. The server's own changes wait for the next MIX.
	Add
	// AddOwn means that the result contains this server's latest diff.
	AddOwn
	// Refuse means that the result does not fit the model. The server must copy the model of a peer.
	Refuse
)

// Decide returns what a server with model m does with the result r. sent has the ids of the diffs that the server has sent since
// it received the previous result, oldest first.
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
	default: // the result has an older diff, whose changes the latest diff repeats
		return Refuse
	}
}
