package timeline

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/tight"
)

// Amends reports whether Learn needs only the ratings of an event, and not the user's whole row.
func (t *Timeline) Amends(e Event) bool {
	const fewRatings = 128 // each rating can shift part of the history, so more than this are faster to store together
	return e.Owned && len(e.Ratings) <= fewRatings && t.find(e.User).original
}

// amend changes some ratings of a user, with the same result as replaceRow. A new stamp has either the old time or
// the present one.
func (t *Timeline) amend(number uint32, ratings []Rating, next restamp) {
	u := &t.users.list[number]
	appended := true
	for _, r := range ratings {
		appended = t.rate(number, r, next) && appended
	}
	u.squares.repair(u.entries, appended)
}

// rate changes one rating of a user, and reports whether all earlier entries have stayed in place.
func (t *Timeline) rate(number uint32, r Rating, next restamp) (appended bool) {
	u := &t.users.list[number]
	item, known := t.items.numbers[r.Item]
	if !known && r.Value == 0 {
		return true
	}
	if !known {
		item = t.addItem(r.Item)
	}

	var old entry
	at, had := t.findEntry(number, item)
	if had {
		old = u.entries[at]
		t.unlink(number, old)
	}
	if r.Value == 0 {
		if had {
			u.remove(at)
			t.retireIfUnused(item)
		}
		return !had
	}

	s := next(t.items.list[item].hash, stamp{old.time, old.count})
	e := entry{time: s.time, count: s.count, item: item, step: old.step, rating: narrow(r.Value)}
	if had && e.time != old.time {
		u.remove(at)
	}
	if !had || e.time != old.time {
		at, e.step = t.placeOf(e, u.entries)
		u.makeRoom(at)
	}
	u.set(at, e, r.Value)
	t.link(number, e)
	return !had && at == len(u.entries)-1
}

// findEntry returns the index of a user's entry for an item. It searches the history and the takers together from their
// ends: a rare item has few takers, and a common one is recent in a long history.
func (t *Timeline) findEntry(user, item uint32) (at int, found bool) {
	entries, it := t.users.list[user].entries, &t.items.list[item]
	for back := 1; back <= min(len(entries), len(it.takers)); back++ {
		if entries[len(entries)-back].item == item {
			return len(entries) - back, true
		}

		if x := it.takers[len(it.takers)-back]; x.user == user {
			first := t.locate(entries, moment{x.time, it.hash}) // the first of the entries with that hash
			return first + slices.IndexFunc(entries[first:], func(e entry) bool { return e.item == item }), true
		}
	}
	return 0, false
}

// has reports whether a user has an item.
func (t *Timeline) has(id, name string) bool {
	user, knownUser := t.users.numbers[id]
	item, knownItem := t.items.numbers[name]
	if !knownUser || !knownItem {
		return false
	}
	_, found := t.findEntry(user, item)
	return found
}

// placeOf returns the index and the step for an entry that is not older than any other.
func (t *Timeline) placeOf(e entry, entries []entry) (at int, step int32) {
	if len(entries) == 0 {
		return 0, 0
	}

	last := entries[len(entries)-1]
	if last.time < e.time {
		return len(entries), last.step + 1
	}
	at, _ = slices.BinarySearchFunc(entries, e, t.compareEntries)
	return at, last.step
}

// makeRoom inserts an empty entry.
func (u *user) makeRoom(at int) {
	u.entries = tight.Insert(u.entries, at, entry{})
	if u.precise != nil {
		u.precise = tight.Insert(u.precise, at, 0)
	}
}

// set replaces an entry. rating is its rating in full precision.
func (u *user) set(at int, e entry, rating float64) {
	u.squares.add(-square(u.entries[at].rating))
	u.squares.add(square(e.rating))
	u.entries[at] = e
	u.setPrecise(at, rating)
}

// remove removes an entry. If no other entry has its step, the steps on the shorter side are shifted to close the gap.
func (u *user) remove(at int) {
	e := u.entries[at]
	before, after := u.entries[:at], u.entries[at+1:]
	sharedBefore := len(before) > 0 && before[at-1].step == e.step
	sharedAfter := len(after) > 0 && after[0].step == e.step
	switch {
	case sharedBefore, sharedAfter:
	case len(before) < len(after):
		shiftSteps(before, 1)
	default:
		shiftSteps(after, -1)
	}

	u.squares.add(-square(e.rating))
	u.entries = tight.Delete(u.entries, at)
	if u.precise != nil {
		u.precise = tight.Delete(u.precise, at)
	}
}

func shiftSteps(entries []entry, by int32) {
	for i := range entries {
		entries[i].step += by
	}
}
