package timeline

import (
	"cmp"
	"iter"
	"slices"
)

// Summary is what servers share besides the histories of users.
type Summary struct {
	now        uint64
	mixed      uint64 // the time of the last MIX
	horizon    moment // users who were not active after this moment are evicted
	rehearsals uint64 // how many events have been sampled
	order      order
	blends     [audiences]blend
}

// Merge adds the summaries of all servers in a MIX. They continue with the mean of what they have learned.
func (s *Summary) Merge(all []*Summary) {
	total := 0.0
	for _, other := range all {
		s.now = max(s.now, other.now)
		s.rehearsals = max(s.rehearsals, other.rehearsals)
		if other.horizon.compare(s.horizon) > 0 {
			s.horizon = other.horizon
		}
		total += float64(other.rehearsals)
	}
	s.mixed = s.now
	if total == 0 {
		return
	}

	differs := func(other *Summary) bool { return other.order != all[0].order || other.blends != all[0].blends }
	if !slices.ContainsFunc(all, differs) {
		s.order, s.blends = all[0].order, all[0].blends // rounding must not change the answers of an idle cluster
		return
	}

	s.order, s.blends = order{}, [audiences]blend{}
	for _, other := range all {
		share := float64(other.rehearsals) / total
		s.order.add(share, other.order)
		for i := range s.blends {
			s.blends[i].add(share, &other.blends[i])
		}
	}
}

// History is a copy of what a timeline knows about a user.
type History struct {
	progress
	stamps []itemStamp // sorted by hash
}

type itemStamp struct {
	hash uint64
	stamp
}

func compareHashes(a, b itemStamp) int { return cmp.Compare(a.hash, b.hash) }

// stampOf returns the stamp of an item, or zero.
func (h *History) stampOf(hash uint64) stamp {
	if at, found := slices.BinarySearchFunc(h.stamps, itemStamp{hash: hash}, compareHashes); found {
		return h.stamps[at].stamp
	}
	return stamp{}
}

// Adopt gives a user the items in a row from a MIX result, with the histories that the servers sent. Both owners of a
// user count each event, so the highest count is right. A server without a timeline sends no histories; its new items
// count as one new event. Adopt reports whether a history had all events that this server has counted.
func (t *Timeline) Adopt(id string, row Row, histories []History) (superseded bool) {
	p := t.find(id).progress

	// If another server knows all events, its times replace this server's, which no later MIX would share.
	superseded = slices.ContainsFunc(histories, func(h History) bool { return h.events >= p.events })
	if superseded {
		p.latest = 0
	}
	for _, h := range histories {
		p.merge(h.progress)
	}

	unstamped := stamp{t.now + 1, 1}
	t.store(id, row, p, func(hash uint64, own stamp) stamp {
		var shared stamp
		for i := range histories {
			shared = shared.merge(histories[i].stampOf(hash))
		}
		if superseded && shared.time > 0 {
			own.time = 0
		}
		return cmp.Or(own.merge(shared), unstamped)
	})
	return superseded
}

func (s stamp) merge(other stamp) stamp {
	return stamp{max(s.time, other.time), max(s.count, other.count)}
}

// Stored is a timeline as a model file has it, without the rows.
type Stored struct {
	summary   Summary
	sorting   sorting
	retired   uint64
	histories map[string]History
}

// Load returns the timeline of a model's rows. stored is nil for a model from before release 1.6.0.
func Load(repeats bool, stored *Stored, rows iter.Seq2[string, Row], fromPeer bool) *Timeline {
	t := New(repeats)
	var histories map[string]History
	if stored != nil {
		t.Summary = stored.summary
		t.sorting = stored.sorting
		t.retired = int(stored.retired)
		histories = stored.histories
	}

	t.loading = true
	for id, row := range rows {
		h := histories[id]
		h.secondhand = h.secondhand || fromPeer
		t.store(id, row, h.progress, func(hash uint64, _ stamp) stamp { return cmp.Or(h.stampOf(hash), stamp{count: 1}) })
	}
	t.loading = false

	for i := range t.items.list {
		it := &t.items.list[i]
		slices.SortFunc(it.takers, t.compareTakers)
		it.noteTimes()
	}
	return t
}
