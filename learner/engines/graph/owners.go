package graph

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has the methods that a rejoining server calls on the others.

const (
	listedNodes    = 1 << 14 // the most nodes in an answer of list_nodes_here
	listedRemovals = 1 << 15 // the most removals in an answer of list_removed_here
	copiedBytes    = 1 << 20 // the approximate size of the node copies in one message
)

// parcel contains the arguments of put_nodes_here.
type parcel struct {
	nodes []nodeCopy
	// removed contains what clear or load has removed, as in removals, and pairs of
	// the id of a node or edge and when it was removed. It may be empty.
	removed []uint64
	// stored contains pairs of the id and the digest of nodes that their owners have, so that the
	// receiver can delete them unless they have changed.
	stored []uint64
}

// noNumbers is an empty list.
var noNumbers = mpack.AppendArrayHeader(nil, 0)

func readParcel(r *mpack.Reader) (p parcel, err error) {
	d := mpack.Decode(r)
	for range d.Array() {
		encoded := mpack.NewReader(d.Raw())
		if encoded.Len() == 0 {
			continue // a node that was removed meanwhile
		}
		n := mpack.Decode(&encoded)
		p.nodes = append(p.nodes, readNodeCopy(n))
		d.Fail(n.Err())
		if d.Err() != nil {
			break
		}
	}
	p.removed, p.stored = readIDs(d), readIDs(d)
	if len(p.removed)%2+len(p.stored)%2 != 0 {
		d.Fail(mpack.ErrLength)
	}
	return p, d.Err()
}

// handlePutNodes handles the method put_nodes_here.
func (g *Graph) handlePutNodes(c *engine.Call) error {
	p, err := readParcel(&c.Args)
	if err != nil {
		return err
	}
	g.stamps.Replay(c)

	c.Acquire()
	g.putNodes(c, p)
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// putNodes merges copies of nodes and removals into the model.
func (g *Graph) putNodes(c *engine.Call, p parcel) {
	g.noteParcel(c, p)
	if len(p.removed) > 0 {
		g.removeAll(p.removed[0], p.removed[1])
		pairs := p.removed[2:]
		for i := 0; i < len(pairs); i += 2 {
			g.edgeRemoved(pairs[i], pairs[i+1])
		}
		for i := 0; i < len(pairs); i += 2 {
			g.nodeRemoved(pairs[i], pairs[i+1])
		}
	}
	for _, n := range p.nodes {
		g.mergeNode(n)
	}
	for i := 0; i < len(p.stored); i += 2 {
		if id := p.stored[i]; g.digest(id) == p.stored[i+1] {
			g.dropNode(id)
		}
	}
}

// appendNumbers appends a list of numbers.
func appendNumbers(b []byte, list ...uint64) []byte {
	b = mpack.AppendArrayHeader(b, len(list))
	for _, n := range list {
		b = mpack.AppendUint(b, n)
	}
	return b
}

// getNodes returns copies of nodes. The result may cover only the first ids.
func (g *Graph) getNodes(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	ids := readIDs(d)
	if err := d.Err(); err != nil {
		return err
	}
	c.Acquire()
	nodes, _ := g.copyFirst(ids)
	c.Out = append(c.Out, nodes...)
	return nil
}

// copyFirst encodes the first argument of put_nodes_here: copies of the first n of ids, as many as
// fit into a message. The copy of a node that does not exist is empty.
func (s *store) copyFirst(ids []uint64) (list []byte, n int) {
	var copied, all []byte
	for n < len(ids) && len(all) < copiedBytes {
		copied = copied[:0]
		if c, ok := s.copyOf(ids[n]); ok {
			copied = c.append(copied)
		}
		all = mpack.AppendRaw(all, copied)
		n++
	}
	return append(mpack.AppendArrayHeader(nil, n), all...), n
}

// listNodes returns where to continue, 0 at the end, and pairs of the id and the
// digest of a node.
func (g *Graph) listNodes(out []byte, from uint64) ([]byte, error) {
	size := uint64(len(g.nodes.rows))
	from = min(from, size)
	next := min(from+listedNodes, size)
	list := []uint64{next}
	for slot := from; slot < next; slot++ {
		id := g.nodes.rows[slot].id
		if at, ok := g.nodes.find(id); ok && uint64(at) == slot {
			list = append(list, id, g.digest(id))
		}
	}
	if next == size {
		list[0] = 0
		for id := range g.unlisted {
			if digest := g.digest(id); digest != 0 {
				list = append(list, id, digest)
			}
		}
	}
	return appendNumbers(out, list...), nil
}

// listRemoved returns what clear or load has removed, the smallest id of a node
// here, and pairs of the id of a node or edge and when it was removed.
func (g *Graph) listRemoved(out []byte, from uint64) ([]byte, error) {
	r := &g.removed
	list := []uint64{r.all, r.allAt, g.smallest()}
	from = min(from, uint64(len(r.ids)))
	for _, id := range r.ids[from:min(from+listedRemovals, uint64(len(r.ids)))] {
		list = append(list, id, r.times[id])
	}
	return appendNumbers(out, list...), nil
}
