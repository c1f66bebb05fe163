package graph

import (
	"slices"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A server that rejoins its cluster with the nodes and edges that it had
// runs anti-entropy against the other servers:
//
//  1. All servers exchange what was removed.
//  2. Nodes that belong here and differ on another server are merged. Of
//     different properties, the latest are kept.
//  3. The other servers get what they lack, because they may have been down, too.
//  4. In a second pass some seconds later, stand-ins delete the nodes that they do not own.
//     Until then, processes may still send them calls for those nodes.
//     With a recorded ring, stand-ins delete them when all owners have collected.
//
// Each step can be retried, and calls can change nodes meanwhile.

// comparison is the state of the anti-entropy pass that a server runs when it rejoins.
type comparison struct {
	*Graph
	call   *engine.Call
	others *engine.Others[received]
}

// other is another server that takes part in the comparison.
type other = engine.Other[received]

type received struct {
	removals remembered
	digests  map[uint64]uint64 // the digests of the other server's graph nodes, by id
}

// Rejoin implements engine.Rejoiner.
func (g *Graph) Rejoin(c *engine.Call) error {
	others, err := engine.NewOthers[received](c.Context, g.peers)
	if err != nil {
		return err
	}
	x := comparison{Graph: g, call: c, others: others}
	others.Each(x.readRemovals)
	if len(others.List) == 0 {
		return others.Err()
	}
	releases := x.begin()
	if engine.Recorded(g.peers) {
		releases = g.peers.Releasing(c.Context)
	}
	x.applyRemovals()
	others.Each(x.sendRemovals)
	others.Each(x.copyNodes)
	var strays []uint64
	if releases {
		strays = x.strays()
	}
	others.Each(x.sendNodes)
	if releases {
		others.Each(x.releaseThere)
		x.releaseHere(strays)
	}
	return others.Err()
}

// ringDelay is the longest time until all processes know that a server has rejoined.
const ringDelay = 5 * time.Second

// begin reports whether this server rejoined at least ringDelay ago. On the first call, it forgets
// the query changes that MIX had shared before the server went down, and that were replayed when it
// restored its model.
func (x *comparison) begin() (known bool) {
	x.call.Lock()
	defer x.call.Unlock()
	x.call.Instead("put_nodes_here", noNumbers, noNumbers, noNumbers)
	if x.rejoined.IsZero() {
		x.later, x.sent, x.rejoined = journal{}, journal{}, x.now()
	}
	return x.now().Sub(x.rejoined) >= ringDelay
}

// copyNodes merges nodes that belong here and differ on another server.
func (x *comparison) copyNodes(o *other) error {
	o.Data.digests = map[uint64]uint64{}
	for from := uint64(0); ; {
		list, err := x.list(o, "list_nodes_here", from, 1)
		if err != nil {
			return err
		}
		var different []uint64
		for i := 1; i < len(list); i += 2 {
			id, digest := list[i], list[i+1]
			o.Data.digests[id] = digest
			if x.owns(id) && x.digestOf(id) != digest {
				different = append(different, id)
			}
		}
		for len(different) > 0 {
			n, err := x.copySome(o, different[:min(len(different), atOnce)])
			if err != nil {
				return err
			}
			different = different[n:]
		}
		if list[0] <= from {
			return nil
		}
		from = list[0]
	}
}

// atOnce is the number of nodes that are copied with one call.
const atOnce = 1000

// copySome merges the nodes for a prefix of ids, and returns the length of that prefix.
func (x *comparison) copySome(o *other, ids []uint64) (int, error) {
	answer, err := o.Call(x.call.Context, "get_nodes_here", appendNumbers(nil, ids...))
	if err != nil {
		return 0, err
	}
	r := mpack.NewReader(answer)
	n, err := r.ArrayHeader()
	if err == nil && (n == 0 || n > len(ids)) {
		err = mpack.ErrLength
	}
	if err != nil {
		return 0, err
	}
	return n, x.put(answer, noNumbers, noNumbers)
}

// sendNodes sends another server the nodes that belong there and differ.
func (x *comparison) sendNodes(o *other) error {
	different := slices.DeleteFunc(x.ids(), func(id uint64) bool {
		if x.digestOf(id) == o.Data.digests[id] {
			return true
		}
		there, _ := x.belongs(id, o.ID)
		return !there
	})
	for len(different) > 0 {
		x.call.RLock()
		nodes, n := x.copyFirst(different)
		x.call.Unlock()
		if _, err := o.Call(x.call.Context, "put_nodes_here", nodes, noNumbers, noNumbers); err != nil {
			return err
		}
		different = different[n:]
	}
	return nil
}

func (x *comparison) ids() []uint64 {
	x.call.RLock()
	defer x.call.Unlock()
	return x.store.ids()
}

// releaseThere lets another server delete nodes that do not belong there, and that
// have not changed since they were copied.
func (x *comparison) releaseThere(o *other) error {
	var stored []uint64
	for id, digest := range o.Data.digests {
		if there, complete := x.belongs(id, o.ID); !there && complete && x.owns(id) {
			stored = append(stored, id, digest)
		}
	}
	for list := range slices.Chunk(stored, 2*atOnce) {
		if _, err := o.Call(x.call.Context, "put_nodes_here", noNumbers, noNumbers, appendNumbers(nil, list...)); err != nil {
			return err
		}
	}
	return nil
}

// strays returns pairs of the id and the digest of the nodes that do not belong here.
func (x *comparison) strays() (pairs []uint64) {
	for _, id := range x.ids() {
		if !x.owns(id) {
			pairs = append(pairs, id, x.digestOf(id))
		}
	}
	return pairs
}

// releaseHere deletes the strays that all their owners have received, unless they have changed since.
func (x *comparison) releaseHere(strays []uint64) {
	var stored []uint64
	for pair := range slices.Chunk(strays, 2) {
		if _, complete := x.belongs(pair[0], ""); complete && !x.owns(pair[0]) {
			stored = append(stored, pair...)
		}
	}
	for list := range slices.Chunk(stored, 2*atOnce) {
		x.put(noNumbers, noNumbers, appendNumbers(nil, list...)) //nolint:errcheck // it is valid
	}
}

// belongs reports whether a node belongs on another server, and whether all servers
// on which it belongs have taken part in the comparison.
func (x *comparison) belongs(id uint64, server string) (there, complete bool) {
	owners, err := x.peers.Owners(x.call.Context, strconv.AppendUint(nil, id, 10), replicas)
	complete = err == nil
	for _, owner := range owners {
		there = there || owner.ID == server
		complete = complete && (owner.Self || slices.ContainsFunc(x.others.List, func(o *other) bool { return o.ID == owner.ID }))
	}
	return there, complete
}

func (x *comparison) digestOf(id uint64) uint64 {
	x.call.RLock()
	defer x.call.Unlock()
	return x.digest(id)
}

// put calls put_nodes_here on this server.
func (x *comparison) put(nodes, removed, stored []byte) error {
	r := mpack.NewReader(slices.Concat(nodes, removed, stored))
	p, err := readParcel(&r)
	if err != nil {
		return err
	}
	x.call.Lock()
	defer x.call.Unlock()
	x.call.Instead("put_nodes_here", nodes, removed, stored)
	x.putNodes(x.call, p)
	return nil
}

// list calls a method whose result is the given count of leading numbers, followed by pairs.
func (x *comparison) list(o *other, method string, from uint64, numbers int) ([]uint64, error) {
	answer, err := o.Call(x.call.Context, method, mpack.AppendUint(nil, from))
	if err != nil {
		return nil, err
	}
	r := mpack.NewReader(answer)
	d := mpack.Decode(&r)
	list := readIDs(d)
	if len(list) < numbers || (len(list)-numbers)%2 != 0 {
		d.Fail(mpack.ErrLength)
	}
	return list, d.Err()
}
