package graph

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// remembered is what another server remembers of removals.
type remembered struct {
	all, allAt uint64            // see removals.all and removals.allAt
	smallest   uint64            // the smallest id of a node on that server
	times      map[uint64]uint64 // the removal time of each id
}

func (x *comparison) readRemovals(o *other) error {
	r := remembered{times: map[uint64]uint64{}}
	for from := uint64(0); ; {
		list, err := x.list(o, "list_removed_here", from, 3)
		if err != nil {
			return err
		}
		r.all, r.allAt, r.smallest = list[0], list[1], list[2]
		if len(list) == 3 {
			o.Data.removals = r
			return nil
		}
		for i := 3; i < len(list); i += 2 {
			r.times[list[i]] = list[i+1]
		}
		from += uint64(len(list)-3) / 2
	}
}

// applyRemovals removes what was removed on other servers.
func (x *comparison) applyRemovals() {
	times := map[uint64]uint64{}
	for _, o := range x.others.List {
		for id, at := range o.Data.removals.times {
			times[id] = max(times[id], at)
		}
	}
	x.call.RLock()
	below, at := x.missedClear()
	applied := map[uint64]uint64{}
	for id := range times {
		if x.nodes.get(id) == nil && x.edges.get(id) == nil {
			applied[id] = x.removed.times[id]
		}
	}
	x.call.Unlock()
	if below > 0 {
		x.put(noNumbers, appendNumbers(nil, below, at), noNumbers) //nolint:errcheck // it is valid
	}
	for list := range slices.Chunk(newer(times, applied), 2*listedRemovals) {
		x.put(noNumbers, appendRemovals(list), noNumbers) //nolint:errcheck // it is valid
	}
}

// sendRemovals sends another server the removals that it does not remember.
func (x *comparison) sendRemovals(o *other) error {
	x.call.RLock()
	pairs := newer(x.removed.times, o.Data.removals.times)
	x.call.Unlock()
	for list := range slices.Chunk(pairs, 2*listedRemovals) {
		if _, err := o.Call(x.call.Context, "put_nodes_here", noNumbers, appendRemovals(list), noNumbers); err != nil {
			return err
		}
	}
	return nil
}

// appendRemovals returns the second argument of put_nodes_here for single removals.
func appendRemovals(pairs []uint64) []byte {
	return appendNumbers(nil, append([]uint64{0, 0}, pairs...)...)
}

// newer returns pairs of the ids and times that are later than those known, in the
// order of time: the edges of a node are removed before the node.
func newer(times, known map[uint64]uint64) (pairs []uint64) {
	var ids []uint64
	for id, at := range times {
		if at > known[id] {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b uint64) int { return cmp.Or(cmp.Compare(times[a], times[b]), cmp.Compare(a, b)) })
	for _, id := range ids {
		pairs = append(pairs, id, times[id])
	}
	return pairs
}

// sameClear is the maximum time between the executions of the same clear or load on different
// servers.
const sameClear = uint64(time.Minute)

// missedClear returns what a clear or load of all other servers has removed, as in removals, if
// this server has not executed it. If one of the others has older nodes, the clear was not meant
// for the whole cluster.
func (x *comparison) missedClear() (below, at uint64) {
	for _, o := range x.others.List {
		at = max(at, o.Data.removals.allAt)
	}
	if at <= x.removed.allAt+sameClear {
		return 0, 0
	}
	oldest := uint64(math.MaxUint64) // the smallest node id on servers that have not executed the clear either
	for _, o := range x.others.List {
		if r := &o.Data.removals; r.allAt+sameClear >= at {
			below = max(below, r.all)
		} else {
			oldest = min(oldest, r.smallest)
		}
	}
	if oldest < below {
		return 0, 0
	}
	return below, at
}
