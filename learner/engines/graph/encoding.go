package graph

import (
	"errors"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine/ids"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// errBadID is the error for a node id without a number. Despite its text, it is
// not an argument error for clients.
var errBadID = errors.New("std::bad_cast")

// parseID reads the number that a node id begins with.
func parseID(text []byte) (uint64, error) {
	id, ok := ids.Number(text)
	if !ok {
		return 0, errBadID
	}
	return id, nil
}

// appendID appends a node id as text.
func appendID(b []byte, id uint64) []byte {
	var room [20]byte
	return mpack.AppendRaw(b, strconv.AppendUint(room[:0], id, 10))
}

// request contains the arguments of a method for a node or an edge. Each method
// has some of them.
type request struct {
	key        []byte // the id of the node or of the edge's source, by which proxies choose servers
	id         uint64 // the id of the node or the edge
	properties properties
	at         uint64 // when the call changes the model, as in removals; 0 if standalone
	copied     bool   // whether to return a nodeCopy, too
}

// after returns a time for this change that is later than changed.
func (q *request) after(changed uint64) uint64 {
	if q.at == 0 {
		return 0
	}
	return max(q.at, changed+1)
}

func readNode(r *mpack.Reader) (q request, err error) {
	if q.key, err = r.Raw(); err == nil {
		q.id, err = parseID(q.key)
	}
	return q, err
}

// readNodeQuestion is like readNode for get_node. It leaves additional arguments.
func readNodeQuestion(r *mpack.Reader) (request, error) {
	q, err := readNode(r)
	more := *r
	n, failed := more.Uint64()
	q.copied = failed == nil && n == copyWanted
	return q, err
}

func readNodeUpdate(r *mpack.Reader) (q request, err error) {
	d := mpack.Decode(r)
	q.key, q.properties = d.Raw(), readProperties(d)
	if err := d.Err(); err != nil {
		return q, err
	}
	q.id, err = parseID(q.key)
	return q, err
}

func readEdge(r *mpack.Reader) (request, error) {
	d := mpack.Decode(r)
	return request{key: d.Raw(), id: d.Uint64()}, d.Err()
}

func readEdgeUpdate(r *mpack.Reader) (request, error) {
	d := mpack.Decode(r)
	return request{key: d.Raw(), id: d.Uint64(), properties: readEdgeValue(d).properties}, d.Err()
}

// edgeValue is an edge as clients send and receive it: [properties, source,
// target]. What is missing at the end is empty.
type edgeValue struct {
	properties     properties
	source, target []byte
}

func readEdgeValue(d *mpack.Decoder) (v edgeValue) {
	n := d.Array()
	if n > 0 {
		v.properties = readProperties(d)
	}
	if n > 1 {
		v.source = d.Raw()
	}
	if n > 2 {
		v.target = d.Raw()
	}
	for range n - 3 {
		d.Skip()
	}
	return v
}

// edge returns v as an edge with the given id.
func (v *edgeValue) edge(id uint64) (e edge, err error) {
	e = edge{id: id, properties: v.properties}
	if e.source, err = parseID(v.source); err == nil {
		e.target, err = parseID(v.target)
	}
	return e, err
}

func (e *edge) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = e.properties.append(b)
	b = appendID(b, e.source)
	return appendID(b, e.target)
}

// appendNode appends a node in the format of both models and results.
func (s *store) appendNode(b []byte, n *node) []byte {
	return s.appendNodeFields(mpack.AppendArrayHeader(b, 3), n)
}

func (s *store) appendNodeFields(b []byte, n *node) []byte {
	b = n.properties.append(b)
	for _, list := range [...][]uint32{n.in, n.out} {
		b = mpack.AppendArrayHeader(b, len(list))
		for _, slot := range list {
			b = mpack.AppendUint(b, s.edges.rows[slot].id)
		}
	}
	return b
}

func readIDs(d *mpack.Decoder) []uint64 { return mpack.List(d, (*mpack.Decoder).Uint64) }
