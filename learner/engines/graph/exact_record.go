package graph

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// record is what a server knows about a node or an edge in edition 2. Records are state-based CRDTs
// (Shapiro, Preguiça, Baquero and Zawirski, 2011): joining them in any order, any number of
// times, gives the same result.
//
// Times are nanoseconds since 1970 in a cluster, and counters on a standalone server.
type record struct {
	name       string // the name of a node, or of an edge's source; the record's key on the ring
	target     string // an edge's target; empty for a node
	id         uint64 // an edge's id
	changed    uint64 // when it was last updated or removed; 0 if never
	linked     uint64 // when an edge at a node was last created, which also creates the node
	live       bool   // whether the last change was an update
	properties properties
}

// recordKey identifies a node by its name, or an edge by its id.
type recordKey struct {
	name string
	id   uint64
}

func (r *record) isEdge() bool { return r.target != "" }

func (r *record) key() recordKey {
	if r.isEdge() {
		return recordKey{id: r.id}
	}
	return recordKey{name: r.name}
}

func compareRecords(a, b record) int {
	x, y := a.key(), b.key()
	return cmp.Or(cmp.Compare(x.name, y.name), cmp.Compare(x.id, y.id))
}

// present reports whether the record says that its node or edge exists.
func (r *record) present() bool { return r.live || r.linked > r.changed }

// tombstone reports whether the record says that its node or edge was removed.
func (r *record) tombstone() bool { return r.changed > 0 && !r.present() }

// removal returns the record that removes the node or edge.
func (r record) removal() record {
	r.changed, r.linked, r.live, r.properties = max(r.changed, r.linked), 0, false, nil
	return r
}

// withEnds returns the records that create the ends of a new edge, followed by the edge.
func (r record) withEnds() []record {
	return []record{{name: r.name, linked: 1}, {name: r.target, linked: 1}, r}
}

// after returns the record with the time now, or with a later time if that is needed to supersede old.
func (r record) after(old *record, now uint64) record {
	if r.changed == 0 && r.linked > 0 {
		r.linked = max(now, old.changed+1)
	} else {
		r.changed = max(now, r.changed+1, old.changed+1, old.linked+1)
	}
	return r
}

// join merges another record of the same node or edge into r, and reports whether that changed r.
func (r *record) join(other *record) (changed bool) {
	linked := max(r.linked, other.linked)
	changed = linked > r.linked
	if other.compareVersions(r) > 0 {
		*r, changed = *other, true
	}
	r.linked = linked
	return changed
}

// compareVersions orders the records of a node or an edge. The later one wins, except that the
// removal of an edge is final. Contents break ties, so that all servers choose the same record.
func (r *record) compareVersions(other *record) int {
	removed := func(r *record) int {
		if !r.live && r.changed > 0 {
			return 1
		}
		return 0
	}
	byRemoval := cmp.Compare(removed(r), removed(other))
	if r.isEdge() && byRemoval != 0 {
		return byRemoval
	}
	if c := cmp.Or(cmp.Compare(r.changed, other.changed), byRemoval, cmp.Compare(r.name, other.name), cmp.Compare(r.target, other.target)); c != 0 {
		return c
	}
	return slices.CompareFunc(r.properties, other.properties, func(a, b pair) int {
		return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.value, b.value))
	})
}

// append appends [name, changed, properties, linked] for a node, and [source, changed, properties,
// target, id] for an edge. The properties are nil unless it is live.
func (r *record) append(b []byte) []byte {
	size := 4
	if r.isEdge() {
		size = 5
	}
	b = mpack.AppendUint(mpack.AppendRaw(mpack.AppendArrayHeader(b, size), r.name), r.changed)
	if r.live {
		b = r.properties.append(b)
	} else {
		b = mpack.AppendNil(b)
	}
	if r.isEdge() {
		return mpack.AppendUint(mpack.AppendRaw(b, r.target), r.id)
	}
	return mpack.AppendUint(b, r.linked)
}

var errBadRecord = errors.New("a node or an edge is not valid")

func readRecord(d *mpack.Decoder) (r record) {
	size := d.Array()
	r.name, r.changed = d.String(), d.Uint64()
	r.properties = mpack.Read(d, func(in *mpack.Reader) (properties, error) {
		if r.live = !in.SkipNil(); !r.live {
			return nil, nil
		}
		return decodeProperties(in)
	})
	valid := false
	switch size {
	case 4:
		r.linked = d.Uint64()
		valid = r.changed > 0 || r.linked > 0 && !r.live
	case 5:
		r.target, r.id = d.String(), d.Uint64()
		valid = r.changed > 0 && r.target != ""
	}
	if !valid || r.name == "" || max(r.changed, r.linked, r.id) > math.MaxInt64 { // the limit leaves room for increments
		d.Fail(errBadRecord)
	}
	return r
}

func appendRecords(b []byte, list []record) []byte {
	b = mpack.AppendArrayHeader(b, len(list))
	for i := range list {
		b = list[i].append(b)
	}
	return b
}

// readRecords reads a list of records. It allocates memory only for valid records.
func readRecords(d *mpack.Decoder) (list []record) {
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		list = append(list, readRecord(d))
	}
	return list
}

// modelFormat is the first element of a model of edition 2.
const modelFormat = 2

// appendModel appends [2, next id, [record…]]. It sorts the records, so that equal graphs have equal models.
func appendModel(b []byte, next uint64, list []record) []byte {
	slices.SortFunc(list, compareRecords)
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 3), modelFormat)
	return appendRecords(mpack.AppendUint(b, next), list)
}

// readModel reads what appendModel wrote. next is larger than the ids of all edges.
func readModel(r *mpack.Reader) (next uint64, list []record, err error) {
	d := mpack.Decode(r)
	d.ArrayOf(3)
	if format := d.Uint64(); format != modelFormat {
		d.Fail(fmt.Errorf("it has the format %d, but this version reads only %d", format, modelFormat))
	}
	if next, list = d.Uint64(), readRecords(d); next > math.MaxInt64/2 {
		d.Fail(errBadRecord)
	}
	for i := range list {
		if list[i].isEdge() && list[i].id >= next {
			d.Fail(errBadRecord)
		}
	}
	if err := d.Err(); err != nil {
		return 0, nil, fmt.Errorf("graph model: %w", err)
	}
	return next, list, nil
}
