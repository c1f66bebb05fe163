package similar

import (
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Rejoin implements engine.Rejoiner. It compares digests of the rows that this server has or should
// have, merges all copies of those that differ, and stores the result on their owners.
func (h *OwnedRows) Rejoin(c *engine.Call) error {
	others, err := engine.NewOthers[listing](c.Context, h.index.env.Peers)
	if err != nil {
		return err
	}
	c.RLock()
	x := comparison{OwnedRows: h, call: c, others: others, generation: h.clears(), rows: h.index.originals.Len()}
	x.forgotten = h.index.forgottenUntil()
	c.Unlock()
	x.listOthers(0, 0) // fetch only the number of rows on each server
	parts := uint32(1 + x.rows/listedRows)
	for part := uint32(0); part < parts && len(others.List) > 0; part++ {
		x.listOthers(part, parts)
		x.own = h.digests(c, part, parts)
		for ids := range slices.Chunk(x.different(), atOnce) {
			x.repair(ids)
		}
	}
	h.rejoined = true
	return others.Err()
}

// forgottenUntil returns the time up to which this server may have dropped removals for lack of room, or 0. If it collected
// those again, they would only make it drop others.
func (x *Index) forgottenUntil() uint64 {
	const nearLimit = 1 << 18 // fewer removals than remain at the limit, unless ids are long
	count, oldest := 0, uint64(math.MaxUint64)
	for id := range x.originals.RemovedIDs {
		if _, removed := x.originals.Times([]byte(id)); removed != stoodIn {
			count++
			oldest = min(oldest, removed)
		}
	}
	if count < nearLimit {
		return 0
	}
	return oldest
}

// listedRows is about the largest number of digests in a message.
const listedRows = 1 << 17

// comparison is the state of a call of Rejoin.
type comparison struct {
	*OwnedRows
	call       *engine.Call
	others     *engine.Others[listing]
	own        listing
	generation uint64
	rows       int    // the number of rows on the server that has the most
	forgotten  uint64 // see Index.forgottenUntil
}

// listing maps row ids to the digests of a server's copies.
type listing map[string]uint64

type other = engine.Other[listing]

// listOthers gets the digests of the rows in one of several parts.
func (x *comparison) listOthers(part, parts uint32) {
	x.others.Each(func(o *other) error {
		answer, err := o.Call(x.call.Context, listRows,
			mpack.AppendUint(nil, x.generation), mpack.AppendUint(nil, uint64(part)), mpack.AppendUint(nil, uint64(parts)))
		if err != nil {
			return err
		}
		r := mpack.NewReader(answer)
		if answer, err = r.Raw(); err != nil {
			return err
		}
		r = mpack.NewReader(answer)
		d := mpack.Decode(&r)
		d.ArrayOf(2)
		x.rows, o.Data = max(x.rows, int(d.Uint32())), listing{}
		for range d.Map() {
			id := d.String()
			o.Data[id] = d.Uint64()
		}
		return d.Err()
	})
}

// different returns the ids of rows that this server has or should have, and that another server
// has with other values, or lacks although it is an owner. They include those that MIX has overruled.
func (x *comparison) different() []string {
	ids := map[string]bool{}
	for _, o := range x.others.List {
		for id, digest := range o.Data {
			// A removed row has the digest 0. An owner that knows nothing of it must still collect it.
			own, listed := x.own[id]
			differs := listed && own != digest
			lacks := !listed && x.index.env.Owns([]byte(id), copies)
			if differs || lacks {
				ids[id] = true
			}
		}
	}
	for id, digest := range x.own {
		if slices.ContainsFunc(x.otherOwners(id), func(o *other) bool { return o.Data[id] != digest }) || x.overruled(id) {
			ids[id] = true
		}
	}
	return slices.Sorted(maps.Keys(ids))
}

// overruled reports whether MIX has removed a row that this server owns and that was set again, or added one that
// was removed. That can happen if different servers receive the two calls, because the ring changes.
func (x *comparison) overruled(name string) bool {
	id := []byte(name)
	x.call.RLock()
	_, exists := x.index.Rows.Find(id)
	_, removed := x.index.originals.Times(id)
	row, stored := x.index.originals.Row(id)
	differs := len(row) > 0 && !exists || !stored && exists && removed > 0
	x.call.Unlock()
	return differs && x.index.env.Owns(id, copies) && len(x.otherOwners(name)) == copies-1
}

// otherOwners returns the owners of a row that take part, except for this server.
func (x *comparison) otherOwners(id string) (found []*other) {
	owners, _ := x.index.env.Peers.Owners(x.call.Context, []byte(id), copies) // there are no owners without a ring
	for _, o := range x.others.List {
		if slices.Contains(owners, o.Peer) {
			found = append(found, o)
		}
	}
	return found
}

// repair merges all copies of the rows, and stores the result where it is missing.
func (x *comparison) repair(ids []string) {
	merged := make(map[string]rowCopy, len(ids))
	x.call.RLock()
	for _, id := range ids {
		merged[id] = x.index.copyOf([]byte(id))
	}
	x.call.Unlock()
	x.others.Each(func(o *other) error { return x.fetch(o, ids, merged) })
	missing := map[*other][]rowCopy{}
	for _, id := range ids {
		row := merged[id]
		digest := row.digest()
		// An outdated copy here must not reach other servers through MIX. On a later call, it may already
		// have reached them: then the owners, which get all updates, share their copies again.
		own, listed := x.own[id]
		lacksRemoval := !listed && row.removed > x.forgotten
		outdated := own != digest || lacksRemoval
		shareAgain := outdated && x.rejoined && !x.index.env.Owns(row.id, copies)
		if outdated && !shareAgain || x.overruled(id) {
			x.store(x.call, x.generation, row)
		}
		for _, o := range x.otherOwners(id) {
			if shareAgain || o.Data[id] != digest {
				missing[o] = append(missing[o], row)
			}
		}
	}
	x.others.Each(func(o *other) error { return x.send(o, missing[o]) })
}

// fetch merges another server's copies of rows into merged.
func (x *comparison) fetch(o *other, ids []string, merged map[string]rowCopy) error {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		_, ok := o.Data[id]
		return !ok
	})
	for len(ids) > 0 {
		list := mpack.AppendArrayHeader(nil, len(ids))
		for _, id := range ids {
			list = mpack.AppendRaw(list, id)
		}
		answer, err := o.Call(x.call.Context, getRows, list)
		if err != nil {
			return err
		}
		r := mpack.NewReader(answer)
		d := mpack.Decode(&r)
		rows := mpack.List(d, readCopy)
		if len(rows) == 0 || len(rows) > len(ids) {
			d.Fail(mpack.ErrLength)
		}
		if err := d.Err(); err != nil {
			return err
		}
		for i, row := range rows {
			merged[ids[i]] = merged[ids[i]].merge(row)
		}
		ids = ids[len(rows):]
	}
	return nil
}

// send sends copies of rows to another server.
func (x *comparison) send(o *other, rows []rowCopy) error {
	for len(rows) > 0 {
		var list copyList
		for ; len(rows) > 0 && !list.full(); rows = rows[1:] {
			list.add(rows[0])
		}
		if _, err := o.Call(x.call.Context, putRows, mpack.AppendUint(nil, x.generation), list.append(nil)); err != nil {
			return err
		}
	}
	return nil
}
