package unlearner

import (
	"container/list"
	"maps"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// LRU evicts the least recently updated id. Ids that match a pattern are
// sticky: they count toward the limit but are never evicted.
type LRU struct {
	size     int
	isSticky func(id []byte) bool
	evict    func(id string)

	recent *list.List // of string, the newest in front
	held   map[string]*list.Element
	sticky map[string]struct{}
}

// NewLRU returns an LRU for up to size ids, at least one. isSticky reports
// whether an id must never be evicted; it may be nil.
func NewLRU(size int, isSticky func(id []byte) bool) *LRU {
	if isSticky == nil {
		isSticky = func([]byte) bool { return false }
	}
	u := &LRU{size: size, isSticky: isSticky, evict: func(string) {}}
	u.Clear()
	return u
}

// OnEvict implements Unlearner.
func (u *LRU) OnEvict(evict func(id string)) { u.evict = evict }

// CanTouch implements Unlearner. It returns false for a new id if there are
// only sticky ids and no room for another.
func (u *LRU) CanTouch(id []byte) bool { return len(u.sticky) < u.size || u.Has(id) }

// Has implements Unlearner.
func (u *LRU) Has(id []byte) bool {
	if _, ok := u.held[string(id)]; ok {
		return true
	}
	_, ok := u.sticky[string(id)]
	return ok
}

// Touch implements Unlearner.
func (u *LRU) Touch(id []byte) bool {
	if e, ok := u.held[string(id)]; ok {
		u.recent.MoveToFront(e)
		return true
	}
	if _, ok := u.sticky[string(id)]; ok {
		return true
	}
	if len(u.held)+len(u.sticky) >= u.size {
		oldest := u.recent.Back()
		if oldest == nil {
			return false
		}
		victim := oldest.Value.(string)
		u.evict(victim)
		u.recent.Remove(oldest)
		delete(u.held, victim)
	}
	if u.isSticky(id) {
		u.sticky[string(id)] = struct{}{}
	} else {
		u.held[string(id)] = u.recent.PushFront(string(id))
	}
	return true
}

// Remove implements Unlearner.
func (u *LRU) Remove(id []byte) bool {
	if e, ok := u.held[string(id)]; ok {
		u.recent.Remove(e)
		delete(u.held, string(id))
		return true
	}
	_, ok := u.sticky[string(id)]
	delete(u.sticky, string(id))
	return ok
}

// Clear implements Unlearner.
func (u *LRU) Clear() {
	u.recent, u.held, u.sticky = list.New(), map[string]*list.Element{}, map[string]struct{}{}
}

// Pack implements Unlearner: [[id, newest first…], [sticky id…]].
func (u *LRU) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendArrayHeader(b, u.recent.Len())
	for e := u.recent.Front(); e != nil; e = e.Next() {
		b = mpack.AppendRaw(b, e.Value.(string))
	}
	b = mpack.AppendArrayHeader(b, len(u.sticky))
	for _, id := range slices.Sorted(maps.Keys(u.sticky)) {
		b = mpack.AppendRaw(b, id)
	}
	return b
}

// Unpack implements Unlearner.
func (u *LRU) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	fresh, d := NewLRU(u.size, u.isSticky), mpack.Decode(r)
	d.Fields(func(d *mpack.Decoder) {
		for _, id := range mpack.List(d, (*mpack.Decoder).String) {
			if _, ok := fresh.held[id]; !ok {
				fresh.held[id] = fresh.recent.PushBack(id)
			}
		}
	}, func(d *mpack.Decoder) {
		for _, id := range mpack.List(d, (*mpack.Decoder).String) {
			fresh.sticky[id] = struct{}{}
		}
	})
	return func() { u.recent, u.held, u.sticky = fresh.recent, fresh.held, fresh.sticky }, d.Err()
}

// Status implements Unlearner. Despite its name, the first key counts the ids
// that can be evicted.
func (u *LRU) Status(set func(key, value string)) {
	set("num_unlearner_unlearned_ids", strconv.Itoa(u.recent.Len()))
	set("num_unlearner_sticky_ids", strconv.Itoa(len(u.sticky)))
}
