package similar

import (
	"hash/crc32"
	"iter"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// OwnedRows keeps the original features of each row on its owners, the servers to which the ring
// assigns it. MIX does not share them, so a server that rejoins compares its copies with those of
// the other servers. OwnedRows implements engine.Rejoiner and engine.Owner.
type OwnedRows struct {
	index    *Index
	update   func(id []byte, v *fv.Vector) error
	remove   func(id []byte)
	rejoined bool // whether Rejoin has been called
}

// NewOwnedRows returns the OwnedRows of an index. update and remove change rows like the methods of Index,
// together with all else that the engine stores about them.
func NewOwnedRows(x *Index, update func(id []byte, v *fv.Vector) error, remove func(id []byte)) *OwnedRows {
	return &OwnedRows{index: x, update: update, remove: remove}
}

// AddHandlers adds the methods that Rejoin calls on other servers, and returns the map. h is nil
// for an engine without original features.
func (h *OwnedRows) AddHandlers(to map[string]engine.Handler) map[string]engine.Handler {
	for name, handler := range map[string]engine.Handler{listRows: h.list, getRows: h.get, putRows: h.put} {
		to[name] = handler
		if h == nil {
			to[name] = func(*engine.Call) error { return engine.ErrNotComparable }
		}
	}
	return to
}

// AssumeKeys implements engine.RingDependent.
func (h *OwnedRows) AssumeKeys(past engine.Keys) {
	if past == nil {
		past = engine.PresentKeys(h.index.env.Peers)
	}
	h.index.keys = past
}

// KeepOwn implements engine.Owner. Of the peer's original features, only those of rows that this server never
// had remain. With a recorded ring, none remain: the server collects them together with their times.
func (h *OwnedRows) KeepOwn() (restore func()) {
	x, own := h.index, *h.index.originals
	return func() {
		var v fv.Vector
		own.SetTime(0)
		adopts := !engine.Recorded(x.env.Peers)
		for id := range x.originals.IDs {
			_, has := own.Row([]byte(id))
			if _, removed := own.Times([]byte(id)); adopts && !has && removed == 0 {
				x.originals.Vector([]byte(id), &v)
				own.Merge([]byte(id), &v)
			}
		}
		*x.originals = own
		for id := range x.originals.IDs { // the other servers have removed the row, or the journal adds it again
			if _, ok := x.Rows.Find([]byte(id)); !ok && !x.setAgain([]byte(id)) {
				x.originals.Remove([]byte(id))
			}
		}
	}
}

const (
	listRows = "list_rows_here"
	getRows  = "get_rows_here"
	putRows  = "put_rows_here"
)

// atOnce is the number of rows that are read with one call, or while the model is locked.
const atOnce = 500

// list returns a raw with [number of all rows, {id: digest}] for one of several parts of the rows.
func (h *OwnedRows) list(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	clears, part, parts := d.Uint64(), d.Uint32(), d.Uint32()
	if err := d.Err(); err != nil {
		return err
	}
	c.RLock()
	same, n := h.clears() == clears, h.index.originals.Len()
	c.Unlock()
	if !same {
		return engine.ErrNotComparable
	}
	digests := h.digests(c, part, parts)
	b := mpack.AppendMapHeader(mpack.AppendUint(mpack.AppendArrayHeader(nil, 2), uint64(n)), len(digests))
	for id, digest := range digests {
		b = mpack.AppendUint(mpack.AppendRaw(b, id), digest)
	}
	c.Out = mpack.AppendRaw(c.Out, b)
	return nil
}

// clears returns the generation of the model, which is locked.
func (h *OwnedRows) clears() uint64 {
	if h.index.env.Epoch == nil {
		return 0
	}
	return h.index.env.Epoch()
}

// digests returns the digests of the rows in one of several parts, by id. Calls can change rows meanwhile.
func (h *OwnedRows) digests(c *engine.Call, part, parts uint32) map[string]uint64 {
	digests := map[string]uint64{}
	if part >= parts {
		return digests
	}
	c.RLock()
	defer c.Unlock()
	var id []byte
	n := 0
	for _, ids := range []iter.Seq[string]{h.index.originals.IDs, h.index.originals.RemovedIDs} {
		for name := range ids {
			if id = append(id[:0], name...); crc32.ChecksumIEEE(id)%parts == part && h.offers(id) {
				digests[name] = h.index.copyOf(id).digest()
			}
			if n++; n%atOnce == 0 {
				c.Unlock()
				c.RLock()
			}
		}
	}
	return digests
}

// offers reports whether other servers may need this server's copy of a row. They do not if it was
// evicted. Unless this server is an owner, they also do not need it if MIX has removed the row, or
// if it only came with the model of a peer, which does not happen with a recorded ring.
func (h *OwnedRows) offers(id []byte) bool {
	x := h.index
	if _, stored := x.originals.Row(id); !stored || x.setAgain(id) {
		return true // other servers may lack the removal
	}
	times, _ := x.originals.Times(id)
	_, exists := x.Rows.Find(id)
	return exists && (len(times) > 0 || engine.Recorded(x.env.Peers)) || (exists || x.unlearner == nil) && x.env.Owns(id, copies)
}

// get returns copies of rows. The result may cover only the first ids.
func (h *OwnedRows) get(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	var list copyList
	c.Acquire()
	for n := min(d.Array(), atOnce); list.n < n && !list.full(); {
		list.add(h.index.copyOf(d.Raw()))
	}
	c.Out = list.append(c.Out)
	return d.Err()
}

// put merges copies of rows. It ignores unknown rows: either an unlearner has evicted them, or
// they are sent again after MIX has shared them.
func (h *OwnedRows) put(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	clears := d.Uint64()
	h.index.stamps.Replay(c)
	for range d.Array() {
		row := readCopy(d)
		if d.Err() != nil {
			break
		}
		c.RLock()
		_, exists := h.index.Rows.Find(row.id)
		_, removed := h.index.originals.Times(row.id)
		c.Unlock()
		if exists || removed > 0 || row.removed > 0 || c.Replaying() {
			h.store(c, clears, row)
		}
	}
	c.Out = mpack.AppendBool(c.Out, true)
	return d.Err()
}

// store merges a copy into its row, unless the model is of another generation. The next MIX shares
// the row, even if it has not changed.
func (h *OwnedRows) store(c *engine.Call, clears uint64, row rowCopy) {
	c.Lock()
	defer c.Unlock()
	var stored copyList
	if c.Replaying() || h.clears() == clears {
		old := h.index.copyOf(row.id)
		row = old.merge(row)
		h.replace(old, row)
		h.index.stamps.Note(c, row.latest(), h.index.env.Now())
		stored.add(row)
		c.Learned++
	}
	c.Instead(putRows, mpack.AppendUint(nil, clears), stored.append(nil))
}

// replace replaces this server's copy of a row.
func (h *OwnedRows) replace(old, row rowCopy) {
	var vector fv.Vector
	times := make(map[string]uint64, len(row.values))
	for _, v := range row.values {
		if v.feature == noFeature {
			vector.SetZero()
		} else {
			vector.AppendString(v.feature, v.number)
		}
		times[v.feature] = v.time
	}
	gone := func(v value) bool {
		_, ok := times[v.feature]
		return !ok
	}
	if row.removed > 0 && len(row.values) == 0 || slices.ContainsFunc(old.values, gone) {
		h.remove(row.id)
	}
	h.index.originals.MarkRemoved(row.id, row.removed)
	// If the unlearner has no room, the row stays on the other servers.
	if len(row.values) > 0 && h.update(row.id, &vector) == nil {
		h.index.originals.SetTimes(row.id, func(feature string) uint64 { return times[feature] })
	}
}
