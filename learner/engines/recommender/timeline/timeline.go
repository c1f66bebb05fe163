// Package timeline records in which order users took their items, and predicts the next ones from that.
//
// Time is a logical clock that counts updates, so a log gives the same model however fast it is learned. A timeline has
// the ratings that the recommender searches and shares, with a time and a count for each. No result depends on
// the order in which a server has stored users or items.
package timeline

import (
	"cmp"
	"hash/fnv"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/google/btree"

	"github.com/jubatus/jubatus-go/learner/kernels/tight"
)

// Timeline has the histories of all users. Methods that change it need exclusive access; the others may be called
// concurrently.
type Timeline struct {
	Summary
	repeats bool // whether a user's own items are recommended, too

	users    registry[user]
	items    registry[item]
	activity *btree.BTreeG[active] // all users, the least recently active first
	sorting  sorting

	norms       []float64 // the norm of each user's ratings; searches read many of them
	bestsellers bestsellers

	events  uint64 // the number of events of all users
	bytes   int    // see Bytes
	retired int    // see Retired

	loading  bool      // whether the lists of takers are sorted later
	incoming []float32 // memory of store: ratings by item, all 0 between calls
	precise  []float64 // memory of store: the same in full precision, never reset
	arrived  []uint32  // reusable buffer for store
	search   Search    // reusable buffers for Learn
}

// Row yields a user's items with their ratings. No item repeats.
type Row = iter.Seq2[string, float64]

type user struct {
	entries []entry // the oldest first
	hash    uint64  // the hash of the id
	progress

	precise  []float64 // the ratings of the entries; may be nil if narrow has changed none
	squares  squares
	original bool // whether the ratings are known to be those of this server's original data
}

// entry is an item of a user.
type entry struct {
	time   uint64 // when the user took it last; 0 in a model from before release 1.6.0
	count  uint32 // how often the user took it
	item   uint32
	step   int32 // grows by 1 from each of the user's times to the next; only differences count
	rating float32
}

type item struct {
	takers []taker // the oldest first
	likes  int     // how many takers' ratings are positive
	takes  uint64  // the sum of their counts, where times are known
	hash   uint64  // the hash of the name

	// The times of the first taker, and of the first of the latest paceSample takers. Caching them
	// saves a search a cache miss for each candidate.
	first, paced uint64
}

// noteTimes must be called after the takers have changed.
func (it *item) noteTimes() {
	if len(it.takers) > 0 {
		it.first = it.takers[0].time
		it.paced = latest(it.takers, paceSample)[0].time
	}
}

// taker is a user who has an item.
type taker struct {
	time   uint64
	user   uint32
	rating float32
}

// moment is a place in the order of users or of a user's items. The hash of the name breaks ties.
type moment struct{ time, hash uint64 }

func (m moment) compare(other moment) int {
	if m.time != other.time {
		return cmp.Compare(m.time, other.time)
	}
	return cmp.Compare(m.hash, other.hash)
}

// active is the latest update of a user.
type active struct {
	moment
	user uint32
}

func earlier(a, b active) bool {
	if a.time != b.time {
		return a.time < b.time
	}
	return a.hash < b.hash || a.hash == b.hash && a.user < b.user
}

// New returns an empty timeline. With repeats, it also recommends the items that a user has.
func New(repeats bool) *Timeline {
	const degree = 32
	return &Timeline{Summary: Summary{blends: priors}, repeats: repeats, activity: btree.NewG(degree, earlier)}
}

// Remove removes a user, if there is one with the id.
func (t *Timeline) Remove(id string) {
	number, ok := t.users.numbers[id]
	if !ok {
		return
	}

	u := &t.users.list[number]
	for _, e := range u.entries {
		t.unlink(number, e)
		t.retireIfUnused(e.item)
	}
	t.activity.Delete(t.activityOf(number))
	t.bytes -= u.bytes(id)
	t.events -= u.events
	if t.sorting.user == u.hash {
		t.sorting.user, t.sorting.item = 0, 0
	}
	t.users.remove(number)
}

// find returns a user, which is empty for an unknown id. The caller must not change it.
func (t *Timeline) find(id string) *user {
	if number, ok := t.users.numbers[id]; ok {
		return &t.users.list[number]
	}
	return &unknownUser
}

var unknownUser user

func (t *Timeline) activityOf(number uint32) active {
	u := &t.users.list[number]
	return active{moment{u.latest, u.hash}, number}
}

// stamp is the time and the count of an entry. It is zero for an item that the user lacks.
type stamp struct {
	time  uint64
	count uint32
}

// restamp returns the new stamp for the item with a hash.
type restamp func(hash uint64, old stamp) stamp

// store adds or replaces a user.
func (t *Timeline) store(id string, row Row, p progress, next restamp) {
	t.change(id, p, func(number uint32) { t.replaceRow(number, row, next) })
}

// change adds a user if necessary, sets the progress, and calls a function that changes the entries.
func (t *Timeline) change(id string, p progress, edit func(number uint32)) {
	number, known := t.users.numbers[id]
	if known {
		t.activity.Delete(t.activityOf(number))
		t.bytes -= t.users.list[number].bytes(id)
	} else {
		number = t.users.add(id, user{hash: hashOf(id)})
	}
	if int(number) == len(t.norms) {
		t.norms = append(t.norms, 0)
	}

	u := &t.users.list[number]
	t.events += p.events - u.events
	u.progress = p
	edit(number)
	t.norms[number] = math.Sqrt(u.squares.value())
	if n := len(u.entries); n > 0 {
		u.latest = max(u.latest, u.entries[n-1].time)
	}

	t.now = max(t.now, u.latest)
	t.activity.ReplaceOrInsert(t.activityOf(number))
	t.bytes += u.bytes(id)
}

// replaceRow gives a user the items in a row.
func (t *Timeline) replaceRow(number uint32, row Row, next restamp) {
	t.receive(row)
	t.replaceEntries(number, next)

	u := &t.users.list[number]
	rank(u.entries)
	u.squares = squaresOf(u.entries)
	u.original = false
	u.precise = nil
	for i, e := range u.entries {
		u.setPrecise(i, t.precise[e.item])
	}
}

// addItem registers a new item, and returns its number.
func (t *Timeline) addItem(name string) uint32 {
	number := t.items.add(name, item{hash: hashOf(name)})
	t.bytes += itemBytes(name)
	if int(number) == len(t.incoming) {
		t.incoming = append(t.incoming, 0)
		t.precise = append(t.precise, 0)
	}
	return number
}

// receive puts a row into incoming and arrived, and registers its new items.
func (t *Timeline) receive(row Row) {
	t.arrived = t.arrived[:0]
	for name, rating := range row {
		if rating == 0 {
			continue
		}

		number, known := t.items.numbers[name]
		if !known {
			number = t.addItem(name)
		}
		t.precise[number] = rating
		t.incoming[number] = narrow(rating)
		t.arrived = append(t.arrived, number)
	}
}

// replaceEntries gives a user the received items. It touches the takers only of the items that change.
func (t *Timeline) replaceEntries(number uint32, next restamp) {
	update := func(e entry) entry {
		s := next(t.items.list[e.item].hash, stamp{e.time, e.count})
		e.time, e.count = s.time, s.count
		e.rating = t.incoming[e.item]
		t.incoming[e.item] = 0
		return e
	}

	u := &t.users.list[number]
	kept := u.entries[:0]
	var changed []entry
	for _, old := range u.entries {
		switch e := update(old); {
		case e == old:
			kept = append(kept, e)
		case e.rating == 0:
			t.unlink(number, old)
			t.retireIfUnused(old.item)
		default:
			t.unlink(number, old)
			changed = append(changed, e)
		}
	}
	for _, item := range t.arrived {
		if t.incoming[item] != 0 {
			changed = append(changed, update(entry{item: item}))
		}
	}

	for _, e := range changed {
		t.link(number, e)
	}
	slices.SortFunc(changed, t.compareEntries)
	inOrder := len(kept) == 0 || len(changed) == 0 || kept[len(kept)-1].time < changed[0].time
	kept = append(tight.Grow(kept, len(changed)), changed...)
	if !inOrder {
		slices.SortFunc(kept, t.compareEntries)
	}
	u.entries = kept
}

// rank sets the steps of sorted entries.
func rank(entries []entry) {
	step := int32(0)
	for i := range entries {
		e := &entries[i]
		if i > 0 && e.time != entries[i-1].time {
			step++
		}
		e.step = step
	}
}

func (t *Timeline) compareEntries(a, b entry) int {
	if a.time != b.time {
		return cmp.Compare(a.time, b.time)
	}
	return cmp.Compare(t.items.list[a.item].hash, t.items.list[b.item].hash)
}

// locate returns the index of the entry at a moment, or of one next to it. There must be entries.
func (t *Timeline) locate(entries []entry, m moment) int {
	at, _ := slices.BinarySearchFunc(entries[:len(entries)-1], m, func(e entry, m moment) int {
		if e.time != m.time {
			return cmp.Compare(e.time, m.time)
		}
		return cmp.Compare(t.items.list[e.item].hash, m.hash)
	})
	return at
}

func (t *Timeline) compareTakers(a, b taker) int {
	if a.time != b.time {
		return cmp.Compare(a.time, b.time)
	}
	if order := cmp.Compare(t.users.list[a.user].hash, t.users.list[b.user].hash); order != 0 {
		return order
	}
	return strings.Compare(t.users.names[a.user], t.users.names[b.user])
}

// link adds a user to the takers of an entry's item.
func (t *Timeline) link(user uint32, e entry) {
	it := &t.items.list[e.item]
	x := taker{e.time, user, e.rating}
	at := len(it.takers)
	if !t.loading && at > 0 && it.takers[at-1].time >= x.time {
		at, _ = slices.BinarySearchFunc(it.takers, x, t.compareTakers)
	}

	it.takers = tight.Insert(it.takers, at, x)
	t.updateColumn(e.item, user, e.rating)
	it.noteTimes()
	if e.rating > 0 {
		it.likes++
	}
	if e.time > 0 {
		it.takes += uint64(e.count)
	}
}

// unlink undoes link.
func (t *Timeline) unlink(user uint32, e entry) {
	it := &t.items.list[e.item]
	at, _ := slices.BinarySearchFunc(it.takers, taker{time: e.time, user: user}, t.compareTakers)
	it.takers = tight.Delete(it.takers, at)
	t.updateColumn(e.item, user, 0)
	it.noteTimes()

	// A former bestseller must not keep the memory of its long list.
	const fewTakers = 16
	if len(it.takers) == fewTakers {
		it.takers = slices.Clone(it.takers)
	}
	if e.rating > 0 {
		it.likes--
	}
	if e.time > 0 {
		it.takes -= uint64(e.count)
	}
}

// maxRating is the largest magnitude of an entry's rating, and the inverse of the smallest.
const maxRating = 1e15

// narrow converts a rating other than 0, so that products of ratings neither overflow nor vanish.
func narrow(rating float64) float32 {
	return float32(math.Copysign(min(max(math.Abs(rating), 1/maxRating), maxRating), rating))
}

// hashOf identifies a name in stored models, so it must never change.
func hashOf(name string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(name)) // never fails
	return scramble(h.Sum64())
}

// scramble is the finalizer of SplitMix64.
func scramble(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
