// Package retention decides which ids a bounded table keeps.
//
// Evicting the least recently updated id loses everything once the ids arrive in turns and outnumber the table: the
// victim is always the next to arrive. Growing up to the memory limit instead would fill the memory with ids that never
// return. So an [Index] has a usual size, and grows beyond it only for ids that have proved to recur:
//
//   - A new id is on probation. Such ids replace each other, least recently updated first.
//   - After some updates, it is established, and is replaced only when it has gone silent.
//   - If a sample shows that evicted ids keep returning, ids on probation get time for their next turn; see probes.go.
//
// Time is counted in updates of the table, so an outage makes no id silent, and a replay makes the same decisions.
package retention

import (
	"container/list"
	"time"
)

const (
	// establishing is the number of updates that ends an id's probation.
	establishing = 16
	// mature is the number of updates from which an id is kept for matureHours even if it is silent, as long as there
	// is room. In a file that is sorted by hosts, all hosts but the last one are silent.
	mature      = 200
	matureHours = 24
	// silentGaps is how many of its longest recent gaps an established id must miss to count as silent.
	silentGaps = 32
)

// Plain is the limit with which an index keeps its usual size, and always evicts the least recently updated id.
// Journals that record no limit were written that way.
const Plain = 0

// Index has the ids of a table. The empty id is never refused or evicted. All methods need exclusive access, except
// for those that only return numbers, and Pack.
type Index struct {
	usual int
	evict func(id string)

	limit int
	hour  uint64 // hour of the latest update, counted from 1970
	contents

	losses Losses
}

// contents is what Clear removes.
type contents struct {
	entries                map[string]*list.Element // of *entry
	probation, established *list.List               // the next candidates for eviction are at the back
	hasEmpty               bool

	clock  uint64 // counts updates
	probes probes
}

type entry struct {
	id      string
	last    uint64 // the clock at the id's latest update
	gap     uint64 // the longest recent time between two updates
	hour    uint32 // the hour of the id's latest update; 0 if unknown
	updates uint8  // the number of updates, capped at mature
	unmixed bool   // whether this server has updated the id since the last MIX
}

// Losses counts the updates that a table has discarded since it was created or cleared.
type Losses struct {
	Refused uint64 // because the table was full
	Evicted uint64 // an estimate, for ids that recur too rarely and irregularly to be established
}

// Total returns the number of all lost updates.
func (l Losses) Total() uint64 { return l.Refused + l.Evicted }

// New returns an empty index with the limit Plain. It calls evict for each id that it evicts.
func New(usual int, evict func(id string)) *Index {
	return &Index{usual: usual, evict: evict, contents: newContents()}
}

func newContents() contents {
	return contents{entries: map[string]*list.Element{}, probation: list.New(), established: list.New()}
}

// SetLimit sets the number of ids beyond which the table does not grow. It may be below the usual size.
func (x *Index) SetLimit(ids int) { x.limit = ids }

// SetTime sets the time of the following updates.
func (x *Index) SetTime(now time.Time) { x.hour = uint64(max(now.Unix(), 0) / 3600) }

// capacity returns the number of ids beyond which the table does not grow.
func (x *Index) capacity() int {
	if x.limit == Plain {
		return x.usual
	}
	return x.limit
}

// Len returns the number of ids.
func (x *Index) Len() int {
	if x.hasEmpty {
		return len(x.entries) + 1
	}
	return len(x.entries)
}

// Losses returns what the table has not kept.
func (x *Index) Losses() Losses { return x.losses }

// Clear removes all ids, without calling evict.
func (x *Index) Clear() {
	x.contents = newContents()
	x.losses = Losses{}
}

// Touch records an update by this server, and reports whether the table may have the id.
func (x *Index) Touch(id []byte) bool {
	admitted := x.update(id, 0, true)
	if !admitted {
		x.losses.Refused++
	}
	return admitted
}

// Merge is like Touch for an id in a MIX result. updates is a lower bound on the number of updates of the id.
func (x *Index) Merge(id []byte, updates float64) bool {
	if element := x.entries[string(id)]; element != nil && x.limit != Plain {
		// The result includes this server's own updates, which would make regular gaps look irregular.
		if e := element.Value.(*entry); e.unmixed {
			e.unmixed = false
			return true
		}
	}
	return x.update(id, updates, false)
}

// Restore adds an id of a saved table that has size rows, even beyond the limit.
func (x *Index) Restore(id string, updates float64, size int) {
	if id == "" {
		x.hasEmpty = true
		return
	}
	x.clock++
	x.insert(&entry{id: id, last: x.clock, gap: uint64(size), updates: uint8(min(updates, mature))})
}

func (x *Index) update(id []byte, updates float64, local bool) (admitted bool) {
	if len(id) == 0 {
		if !x.hasEmpty {
			x.makeRoom()
		}
		x.hasEmpty = true
		return true
	}

	x.clock++
	element := x.entries[string(id)]
	if x.limit != Plain && x.isCrowded() {
		evicted := x.probes.observe(id, x.clock, element != nil)
		if x.probation.Len() > 0 { // otherwise, these updates have been counted as refused
			x.losses.Evicted += evicted
		}
	}

	if element == nil {
		if !x.makeRoom() {
			return false
		}
		element = x.insert(&entry{id: string(id), last: x.clock})
		if updates > 1 { // the id's earlier updates were on other servers, so its gaps are unknown
			element.Value.(*entry).gap = uint64(x.Len())
		}
	}
	x.refresh(element, updates, local)
	return true
}

// refresh counts an update of an id that the index has.
func (x *Index) refresh(element *list.Element, updates float64, local bool) {
	const fading = 256

	e := element.Value.(*entry)
	before := x.listOf(e)
	e.gap = max(x.clock-e.last, e.gap-e.gap/fading)
	e.last = x.clock
	e.hour = uint32(x.hour)
	e.updates = uint8(min(max(float64(e.updates)+1, updates), mature))
	e.unmixed = local

	if x.listOf(e) == before {
		before.MoveToFront(element)
		return
	}
	before.Remove(element)
	x.insert(e)
}

func (c *contents) listOf(e *entry) *list.List {
	if e.updates >= establishing {
		return c.established
	}
	return c.probation
}

func (c *contents) insert(e *entry) *list.Element {
	element := c.listOf(e).PushFront(e)
	c.entries[e.id] = element
	return element
}
