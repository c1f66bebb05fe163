package graph

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// ledger has the records that a server of a cluster stores, and lists them in the order of their
// last changes, so that other servers can fetch only what is new.
type ledger struct {
	entries map[recordKey]*entry
	log     []logged // in order of position; an element is outdated if its entry has changed since
	end     cursor
	next    uint64 // larger than the ids of all edges

	nodes, edges, tombstones int
	maxTombstones            int
}

type entry struct {
	record
	position uint64 // the log position of the entry's last change; 0 if the entry was dropped
}

type logged struct {
	position uint64
	entry    *entry
}

func (l logged) outdated() bool { return l.entry.position != l.position }

// cursor is a position in the log of a ledger. It is not part of the model.
type cursor struct {
	// log is a random number that identifies the log. It changes if what was fetched before is no
	// longer valid: after a restart, clear or load, and when tombstones are forgotten.
	log      uint64
	position uint64
}

func newLogID() uint64 { return max(rand.Uint64(), 1) }

func newLedger() *ledger {
	return &ledger{entries: map[recordKey]*entry{}, end: cursor{log: newLogID()}, maxTombstones: maxRemovals}
}

// stored returns the record with a key, or the zero record.
func (l *ledger) stored(k recordKey) *record {
	if e := l.entries[k]; e != nil {
		return &e.record
	}
	return new(record)
}

// lacks reports whether merging a record would change the ledger.
func (l *ledger) lacks(r *record) bool {
	mine := *l.stored(r.key())
	return mine.join(r)
}

// merge joins a record with what the ledger has.
func (l *ledger) merge(r *record) {
	if !l.lacks(r) {
		return
	}
	e := l.entries[r.key()]
	if e == nil {
		e = new(entry)
		l.entries[r.key()] = e
	}
	l.count(e, -1)
	e.join(r)
	l.count(e, 1)
	if r.isEdge() {
		l.next = max(l.next, r.id+1)
	}
	l.end.position++
	e.position = l.end.position
	l.log = append(l.log, logged{e.position, e})
	if l.tombstones > l.maxTombstones {
		l.forget()
	}
	l.compact()
}

// release drops a record that other servers store, unless the ledger has changes that r lacks.
func (l *ledger) release(r record) {
	if e := l.entries[r.key()]; e != nil && !r.join(&e.record) {
		l.drop(e)
		l.compact()
	}
}

// forget drops the oldest quarter of the tombstones.
func (l *ledger) forget() {
	var all []*entry
	for _, e := range l.entries {
		if e.tombstone() {
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.changed, b.changed), compareRecords(a.record, b.record))
	})
	for _, e := range all[:len(all)/4] {
		l.drop(e)
	}
	l.end.log = newLogID()
}

func (l *ledger) drop(e *entry) {
	l.count(e, -1)
	e.position = 0
	delete(l.entries, e.key())
}

func (l *ledger) count(e *entry, n int) {
	switch {
	case e.tombstone():
		l.tombstones += n
	case e.isEdge():
		l.edges += n
	case e.present():
		l.nodes += n
	}
}

// compact keeps the log at most twice as long as necessary.
func (l *ledger) compact() {
	if len(l.log) > 2*len(l.entries) {
		l.log = slices.DeleteFunc(l.log, logged.outdated)
	}
}

// records returns all records, in the order of their last changes.
func (l *ledger) records() []record {
	list := make([]record, 0, len(l.entries))
	for _, x := range l.log {
		if !x.outdated() {
			list = append(list, x.entry.record)
		}
	}
	return list
}

// page is a part of a ledger's log.
type page struct {
	end     cursor
	more    bool
	records []record
	server  string // the id of the server that sent the page; empty if unknown
}

// size returns about how many bytes a record has in a message.
func (r *record) size() int {
	n := 32 + len(r.name) + len(r.target)
	for _, p := range r.properties {
		n += 4 + len(p.key) + len(p.value)
	}
	return n
}

// since returns the records that have changed after a cursor, as many as fit into a message. For a
// cursor of another log, it begins with the first record.
func (l *ledger) since(from cursor) page {
	if from.log != l.end.log {
		from.position = 0
	}
	i, found := slices.BinarySearchFunc(l.log, from.position, func(x logged, p uint64) int { return cmp.Compare(x.position, p) })
	if found {
		i++
	}
	p, size := page{end: l.end}, 0
	for _, x := range l.log[i:] {
		if size >= copiedBytes {
			p.end.position, p.more = x.position-1, true
			break
		}
		if !x.outdated() {
			p.records, size = append(p.records, x.entry.record), size+x.entry.size()
		}
	}
	return p
}

// append appends [log, position, more, [record…]], and then the server's id.
func (p *page) append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendUint(mpack.AppendArrayHeader(b, 4), p.end.log), p.end.position)
	b = appendRecords(mpack.AppendBool(b, p.more), p.records)
	return mpack.AppendRaw(b, []byte(p.server))
}

func readPage(d *mpack.Decoder) page {
	d.ArrayOf(4)
	p := page{end: cursor{d.Uint64(), d.Uint64()}, more: d.Bool(), records: readRecords(d)}
	p.server = d.String()
	return p
}
