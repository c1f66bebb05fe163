// Package similar finds rows that are similar to a vector or to another row, by any of the
// recommender's methods. The packages in learner/search/index store the rows; the engines convert
// data and answer calls.
package similar

import (
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/stamps"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
	"github.com/jubatus/jubatus-go/learner/search/index/rowstore"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Rows stores rows and finds those nearest to a vector. Servers share the stored
// data through MIX. Methods that change it need exclusive access; the others
// may be called concurrently. Hash needs no lock.
//
// Rows have ids and numbers. Numbers are valid until the rows change.
type Rows interface {
	engine.Mixable
	engine.Part

	// Hash sets q to the query for a vector, whose features may be in any order
	// and repeat. The vector must not be modified while the query is in use.
	Hash(v *fv.Vector, q *signature.Query)

	// Set stores a query as the row with an id. It fails if there is no room
	// for another row.
	Set(id []byte, q *signature.Query) error
	// Remove removes the row with an id and reports whether there was one.
	Remove(id []byte) bool
	Clear()

	Len() int
	// All yields the numbers and ids of all rows.
	All(yield func(row int, id []byte) bool)
	Find(id []byte) (row int, ok bool)
	// ID returns the id of a row, which must not be changed.
	ID(row int) []byte

	// Nearest returns up to limit rows nearest to a query, the nearest first,
	// in dst if it has enough capacity.
	Nearest(q *signature.Query, limit int, dst []topk.Match) []topk.Match
	// Scale returns the scale of the scores in matches.
	Scale() topk.Scale

	// SetUnlearner sets the unlearner that decides which rows of other servers to
	// store.
	SetUnlearner(u unlearner.Unlearner)
}

// AppendIDs appends a list of the ids of all rows.
func AppendIDs(b []byte, rows Rows) []byte {
	b = mpack.AppendArrayHeader(b, rows.Len())
	for _, id := range rows.All {
		b = mpack.AppendRaw(b, id)
	}
	return b
}

// AppendMatches appends [[id, score]…].
func AppendMatches(b []byte, rows Rows, list []topk.Match) []byte {
	b = mpack.AppendArrayHeader(b, len(list))
	for _, m := range list {
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendRaw(b, rows.ID(m.Row))
		b = mpack.AppendFloat64(b, m.Score)
	}
	return b
}

// Index stores rows together with their original features. The original features stay on the server
// that has received them; only the data for comparing rows are shared. A row received through MIX
// therefore has no original features. Methods that change an Index need exclusive access; the
// others may be called concurrently.
type Index struct {
	Rows         Rows // for reading, and for MIX
	engine.Parts      // [originals, rows], preceded by the unlearner if there is one
	originals    *rowstore.Store
	unlearner    unlearner.Unlearner // nil for none
	env          engine.Env
	keys         engine.Keys       // the keys that this server owns; during a replay, those it owned at the time of the change
	stamps       *stamps.Corrector // nil unless the server is in a cluster

	// nearestTo ranks rows by the stored data of a row. If it is nil, the
	// original features of the row are used.
	nearestTo func(row, limit int, dst []topk.Match) []topk.Match
	// values, if set, returns the rows with their original values, as all servers have them.
	values func() *points.Column
	// optional, if set, reports whether a row without a feature has a missing value, not 0.
	optional   func(feature string) bool
	merges     bool // whether Rows.Set keeps other features of a row
	touchFirst bool // whether the unlearner makes room before a row is set

	now    uint64          // see Begin
	query  signature.Query // reusable buffer for Update
	vector fv.Vector
}

// originalsPart is the part of a model with the original features of rows.
type originalsPart struct {
	*rowstore.Store
	env  engine.Env
	rows Rows
	keys *engine.Keys // points to Index.keys
}

// outdated reports whether a copy of a row must stay out of a combined model: a server that does
// not own the row misses its updates and its removal.
func (p originalsPart) outdated(id []byte) bool {
	if p.env.Peers == nil || !p.env.Peers.Strays() {
		return false
	}
	_, known := p.Row(id)
	_, exists := p.rows.Find(id)
	return known || !exists
}

// copies is the number of servers that store the original features of a row.
const copies = 2

// Unpack implements engine.Part.
func (p originalsPart) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	if !p.env.Combine {
		return p.Store.Unpack(r, from)
	}
	next := rowstore.New()
	if commit, err = next.Unpack(r, from); err != nil {
		return nil, err
	}
	commit()
	return func() {
		var v fv.Vector
		for _, id := range slices.Sorted(next.IDs) {
			if p.env.Owns([]byte(id), copies) && !p.outdated([]byte(id)) {
				next.Vector([]byte(id), &v)
				p.Merge([]byte(id), &v)
			}
		}
	}, nil
}

// Original sets v to the original features of a row, in the order in which they
// were first used. It is empty if this server does not have them.
func (x *Index) Original(id []byte, v *fv.Vector) { x.originals.Vector(id, v) }

// OriginalIDs returns the sorted ids of the rows whose original features this server has.
func (x *Index) OriginalIDs() []string { return slices.Sorted(x.originals.IDs) }

// HasOriginal reports whether this server has the original features of a row.
func (x *Index) HasOriginal(id []byte) bool {
	row, _ := x.originals.Row(id)
	return len(row) > 0
}

// Begin is called before a client's call changes rows. In a cluster, the changes get the call's time.
func (x *Index) Begin(c *engine.Call) {
	if x.env.Peers != nil {
		now := c.Time(x.env.Now)
		x.now = uint64(now.UnixNano())
		x.stamps.Note(c, x.now, now)
		x.originals.SetTime(x.now)
	}
}

// MarkRemoved records that this call removes a row, so that older copies do not bring it back.
func (x *Index) MarkRemoved(id []byte) {
	if _, earlier := x.originals.Times(id); earlier > x.now { // the later time is kept, and now stands for this removal
		x.stamps.Raised(earlier, time.Unix(0, int64(x.now)))
	}
	x.originals.MarkRemoved(id, x.now)
}

// setAgain reports whether a client has removed a row and set it again. Its original features then
// stay if MIX removes it, because another server can share that removal late. With an unlearner,
// they do not stay, because the row may have been evicted.
func (x *Index) setAgain(id []byte) bool {
	_, removed := x.originals.Times(id)
	return removed > 0 && x.unlearner == nil && x.HasOriginal(id)
}

// stoodIn is recorded as the time of a row's removal if this server has stored it in place of its
// owners. It may have the only copy, which then stays and is offered like one that was set again.
const stoodIn = 1

// guards reports whether the original features of a row stay although MIX or a peer's model lacks it.
// An owner in a recorded ring gets every removal with its time, by a call or a comparison, whereas
// MIX can bring one late.
func (x *Index) guards(id []byte) bool {
	return x.unlearner == nil && x.keys.Recorded() && x.keys.Owns(id, copies)
}

// Update merges the features of a vector into the row with an id and adds the
// row if necessary. If the unlearner cannot make room, Update fails and changes
// nothing.
func (x *Index) Update(id []byte, v *fv.Vector) error {
	switch u := x.unlearner; {
	case u == nil:
	case x.touchFirst && !u.Touch(id):
		return unlearner.Full("ID", id)
	case !x.touchFirst && !u.CanTouch(id):
		return unlearner.Full("row", id)
	}
	standsIn := x.StandsIn(id)
	x.originals.Merge(id, v)
	if standsIn {
		x.originals.MarkRemoved(id, stoodIn)
	}
	if !x.setMerges() {
		v = &x.vector
		x.originals.Vector(id, v)
	}
	if standsIn && x.values != nil {
		x.addShared(id, v)
	}
	x.Rows.Hash(v, &x.query)
	if err := x.Rows.Set(id, &x.query); err != nil {
		return err
	}
	if x.unlearner != nil && !x.touchFirst {
		x.unlearner.Touch(id)
	}
	return nil
}

// merger is implemented by Rows that decide for each call of Set whether it keeps the other features of the row.
type merger interface{ Merges() bool }

// setMerges reports whether the next call of Rows.Set needs only the features that change.
func (x *Index) setMerges() bool {
	if m, ok := x.Rows.(merger); ok {
		return m.Merges()
	}
	return x.merges
}

// StandsIn reports whether a recorded ring assigns a row to other servers. What this server has of its
// original features may then be incomplete.
func (x *Index) StandsIn(id []byte) bool {
	return x.keys.Recorded() && !x.keys.Owns(id, copies)
}

// addShared appends the features of a row in the index that a vector lacks. A stand-in has only the
// latest features, but MIX may prefer its row to that of the owner.
func (x *Index) addShared(id []byte, v *fv.Vector) {
	row, ok := x.Rows.Find(id)
	if !ok {
		return
	}
	has := make(map[string]bool, v.Len())
	for i := range v.Len() {
		has[string(v.Key(i))] = true
	}
	rows := x.values().Store()
	for feature, value := range rows.Values(row) {
		if name := rows.Name(feature); !has[name] {
			v.AppendString(name, value)
		}
	}
}

// Remove removes a row, if there is one.
func (x *Index) Remove(id []byte) {
	x.drop(id)
	if x.unlearner != nil {
		x.unlearner.Remove(id)
	}
}

// drop removes a row, but not from the unlearner.
func (x *Index) drop(id []byte) {
	x.originals.Remove(id)
	x.Rows.Remove(id)
}

// Clear removes all rows.
func (x *Index) Clear() {
	x.originals.Clear()
	x.Rows.Clear()
	if x.unlearner != nil {
		x.unlearner.Clear()
	}
}

// Status reports the keys of the unlearner, if there is one.
func (x *Index) Status(set func(key, value string)) {
	if x.unlearner != nil {
		x.unlearner.Status(set)
	}
}

// Mixables returns what servers share: the rows without their original features.
func (x *Index) Mixables() []engine.Mixable { return []engine.Mixable{x.Rows} }
