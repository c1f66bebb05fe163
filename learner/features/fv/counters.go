package fv

import (
	"math"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// counters stores a count for each key, in parts as in package shared: the
// common part is the sum of all servers; own and sent parts are the diff, which
// this server has counted since the last MIX.
type counters struct {
	keys    keyTable
	list    []counter // by id in keys
	diff    []uint32  // ids of the keys in the diff
	commons int       // the number of keys with common counts
}

type counter struct {
	own, sent, common float64
	in                tables // the tables that contain the key
	document          uint32 // the last document that was counted; 0 if unknown
}

type tables uint8

const (
	inOwn tables = 1 << iota
	inSent
	inCommon
	inDiff = inOwn | inSent
)

// intern returns the id of a key and assigns one if it has none.
func (t *counters) intern(key []byte, hash uint32) uint32 {
	id, added := t.keys.intern(key, hash)
	if added {
		t.list = append(t.list, counter{})
	}
	return id
}

// add adds to an own count.
func (t *counters) add(id uint32, x float64) {
	c := &t.list[id]
	if c.in&inDiff == 0 {
		t.diff = append(t.diff, id)
	}
	c.own += x
	c.in |= inOwn
}

// addCommon adds to a common count.
func (t *counters) addCommon(id uint32, x float64) {
	c := &t.list[id]
	if c.in&inCommon == 0 {
		t.commons++
	}
	c.common += x
	c.in |= inCommon
}

// prefetch loads what lookups of keys with these hashes will read, doing each step for all keys
// before the next. There must be at most prefetch.Most / 2 hashes.
func (t *counters) prefetch(lines *prefetch.Lines, hashes []uint32) {
	k := &t.keys
	if len(k.keys) < 1<<12 {
		return // a small table is in the cache anyway
	}
	mask := uint32(len(k.slots) - 1)
	for _, h := range hashes {
		lines.Add(unsafe.Pointer(&k.slots[h&mask]))
	}
	lines.Load()
	for _, h := range hashes {
		if id := k.slots[h&mask]; id != 0 {
			lines.Add(unsafe.Pointer(&k.keys[id-1]))
			lines.Add(unsafe.Pointer(&t.list[id-1]))
		}
	}
	lines.Load()
	for _, h := range hashes {
		if id := k.slots[h&mask]; id != 0 {
			if r := &k.keys[id-1]; r.hash == h && r.size > 0 {
				lines.Add(unsafe.Pointer(&k.chunks[r.chunk][r.start]))
			}
		}
	}
	lines.Load()
}

// total returns the count of a key.
func (t *counters) total(key []byte, hash uint32) float64 {
	id, ok := t.keys.find(key, hash)
	if !ok {
		return 0
	}
	c := &t.list[id]
	return c.own + c.sent + c.common
}

// frequency returns the count of an id for computing weights: the integer part
// of the diff plus that of the common count. It is not negative, whatever other
// servers have sent.
func (t *counters) frequency(id uint32) float64 {
	c := &t.list[id]
	return max(0, math.Trunc(c.own+c.sent)+math.Trunc(c.common))
}

// send marks the diff as sent. The next Put drops it.
func (t *counters) send() {
	for _, id := range t.diff {
		if c := &t.list[id]; c.in&inOwn != 0 {
			c.sent += c.own
			c.own = 0
			c.in = c.in&^inOwn | inSent
		}
	}
}

// requeue moves the sent counts back to the own ones.
func (t *counters) requeue() {
	for _, id := range t.diff {
		if c := &t.list[id]; c.in&inSent != 0 {
			c.own += c.sent
			c.sent = 0
			c.in = c.in&^inSent | inOwn
		}
	}
}

// dropSent removes the sent counts, because the mixed diff contains them.
func (t *counters) dropSent() {
	kept := t.diff[:0]
	for _, id := range t.diff {
		c := &t.list[id]
		c.sent = 0
		c.in &^= inSent
		if c.in&inOwn != 0 {
			kept = append(kept, id)
		}
	}
	t.diff = kept
}

// addTo calls add for every key of the diff.
func (t *counters) addTo(to *counters, add func(t *counters, id uint32, x float64)) {
	for _, id := range t.diff {
		add(to, to.intern(t.keys.key(id), t.keys.keys[id].hash), t.list[id].own)
	}
}

// appendDiff appends the diff as a map in an array of length 1.
func (t *counters) appendDiff(b []byte) []byte {
	b = mpack.AppendMapHeader(mpack.AppendArrayHeader(b, 1), len(t.diff))
	for _, id := range t.diff {
		b = mpack.AppendRaw(b, t.keys.key(id))
		b = mpack.AppendFloat64(b, t.list[id].own+t.list[id].sent)
	}
	return b
}

// appendCommon appends the common counts as a map in an array of length 1.
func (t *counters) appendCommon(b []byte) []byte {
	b = mpack.AppendMapHeader(mpack.AppendArrayHeader(b, 1), t.commons)
	for id := range t.list {
		if t.list[id].in&inCommon != 0 {
			b = mpack.AppendRaw(b, t.keys.key(uint32(id)))
			b = mpack.AppendFloat64(b, t.list[id].common)
		}
	}
	return b
}

// setDiff sets the diff of an id that has none.
func (t *counters) setDiff(id uint32, x float64) {
	t.add(id, 0)
	t.list[id].own = x
}

// setCommon sets the common count of an id that has none.
func (t *counters) setCommon(id uint32, x float64) {
	t.addCommon(id, 0)
	t.list[id].common = x
}
