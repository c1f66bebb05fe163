package examples

import (
	"bytes"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// appendSorted is like AppendDatum with the keys in the order of their bytes, as clients send them. Some methods
// round differently in another order.
func (c *Converter) appendSorted(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = c.textSorter.append(b, c.texts)
	b = c.numberSorter.append(b, c.numbers)
	return mpack.AppendArrayHeader(b, 0)
}

// sorter sorts lists of pairs. Most rows have the keys of the previous one, so it tries that order first.
type sorter struct {
	keys, pairs [][]byte
	order       []int
}

// append appends the pairs as a list, sorted by key.
func (s *sorter) append(b []byte, p pairs) []byte {
	s.keys, s.pairs = s.keys[:0], s.pairs[:0]
	r := mpack.NewReader(p.b)
	for d := mpack.Decode(&r); len(s.keys) < p.n; {
		rest := r.Rest()
		d.Array()
		s.keys = append(s.keys, d.Raw())
		d.Skip()
		s.pairs = append(s.pairs, rest[:len(rest)-r.Len()])
	}
	if len(s.order) != p.n {
		s.order = s.order[:0]
		for i := range p.n {
			s.order = append(s.order, i)
		}
	}
	byKey := func(i, j int) int { return bytes.Compare(s.keys[i], s.keys[j]) }
	if !slices.IsSortedFunc(s.order, byKey) {
		slices.SortFunc(s.order, byKey)
	}
	b = mpack.AppendArrayHeader(b, p.n)
	for _, i := range s.order {
		b = append(b, s.pairs[i]...)
	}
	return b
}
