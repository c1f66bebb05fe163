package graph

import (
	"bytes"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// pair is a property, or a condition of a query on one.
type pair struct{ key, value string }

// properties are sorted by key.
type properties []pair

func readProperties(d *mpack.Decoder) properties { return mpack.Read(d, decodeProperties) }

// decodeProperties reads a map of text. If a key repeats, the last value is
// used.
func decodeProperties(r *mpack.Reader) (properties, error) {
	n, err := r.MapHeader()
	if err != nil || n == 0 {
		return nil, err
	}
	var room [16]struct{ key, value []byte }
	raw := room[:0]
	size := 0
	for range n {
		k, err := r.Raw()
		if err != nil {
			return nil, err
		}
		v, err := r.Raw()
		if err != nil {
			return nil, err
		}
		raw = append(raw, struct{ key, value []byte }{k, v})
		size += len(k) + len(v)
	}
	slices.SortStableFunc(raw, func(a, b struct{ key, value []byte }) int { return bytes.Compare(a.key, b.key) })
	// All strings share one allocation.
	var text strings.Builder
	text.Grow(size)
	kept := 0
	for i, p := range raw {
		if i+1 < len(raw) && bytes.Equal(p.key, raw[i+1].key) {
			continue
		}
		text.Write(p.key)
		text.Write(p.value)
		raw[kept] = p
		kept++
	}
	all := text.String()
	ps := make(properties, kept)
	for i, p := range raw[:kept] {
		k, v := len(p.key), len(p.value)
		ps[i] = pair{all[:k], all[k : k+v]}
		all = all[k+v:]
	}
	return ps, nil
}

func (p properties) append(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(p))
	for _, e := range p {
		b = mpack.AppendRaw(b, e.key)
		b = mpack.AppendRaw(b, e.value)
	}
	return b
}

// match reports whether p has all properties of a list.
func (p properties) match(list []pair) bool {
	for _, want := range list {
		i, ok := slices.BinarySearchFunc(p, want.key, func(e pair, key string) int { return strings.Compare(e.key, key) })
		if !ok || p[i].value != want.value {
			return false
		}
	}
	return true
}

// query is a preset query: conditions on edges and on nodes.
type query struct{ edges, nodes []pair }

// matchesAll reports whether the query has no conditions.
func (q *query) matchesAll() bool { return len(q.edges) == 0 && len(q.nodes) == 0 }

// readQuery reads a preset query, in which lists may be missing, and returns
// its canonical encoding, which is complete and as short as possible. Queries
// are equal if these bytes are. The result may alias the Reader's bytes.
func readQuery(r *mpack.Reader) ([]byte, error) {
	var room [128]byte
	read := r.Rest()
	d := mpack.Decode(r)
	b := mpack.AppendArrayHeader(room[:0], 2)
	n := d.Array()
	for i := range 2 {
		pairs := 0
		if i < n {
			pairs = d.Array()
		}
		b = mpack.AppendArrayHeader(b, pairs)
		for range pairs {
			d.ArrayOf(2)
			b = mpack.AppendArrayHeader(b, 2)
			b = mpack.AppendRaw(b, d.Raw())
			b = mpack.AppendRaw(b, d.Raw())
		}
	}
	for range n - 2 {
		d.Skip()
	}
	if err := d.Err(); err != nil {
		return nil, err
	}
	if read = read[:len(read)-r.Len()]; bytes.Equal(read, b) {
		return read, nil
	}
	return bytes.Clone(b), nil
}

// parseQuery parses what readQuery has returned.
func parseQuery(key string) query {
	r := mpack.NewReader([]byte(key))
	d := mpack.Decode(&r)
	pairs := func(d *mpack.Decoder) []pair {
		return mpack.List(d, func(d *mpack.Decoder) pair {
			d.ArrayOf(2)
			return pair{d.String(), d.String()}
		})
	}
	d.ArrayOf(2)
	return query{edges: pairs(d), nodes: pairs(d)}
}
