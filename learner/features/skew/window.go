package skew

import (
	"bytes"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	// windowQueries is how many of the latest queries are compared with the examples.
	windowQueries = 256

	// A window advances by segments. A segment ends when it has its share of the queries, or too many bytes.
	segments       = 8
	segmentQueries = windowQueries / segments
	segmentBytes   = 256 << 10
)

// window keeps the latest queries. It only copies their bytes, because decoding would delay the calls.
type window struct {
	ring   [segments + 1]segment // includes the segment that is being filled
	filled uint64                // the number of complete segments so far
	total  uint64                // the number of queries so far
}

type segment struct {
	bytes   []byte
	calls   []call
	queries int
}

// call locates the data of one call in a segment. The last data may be cut off, or followed by other arguments.
type call struct{ from, to, queries int }

// add keeps the beginning of n encoded data, and reports whether that has completed a segment.
func (w *window) add(data []byte, n int) (advanced bool) {
	w.total += uint64(n)
	size := len(data)
	if n > windowQueries {
		size = min(size, (size/n+1)*windowQueries)
	}

	s := &w.ring[w.filled%uint64(len(w.ring))]
	from := len(s.bytes)
	s.bytes = append(s.bytes, data[:min(size, segmentBytes)]...)
	s.calls = append(s.calls, call{from, len(s.bytes), n})
	s.queries += n
	if s.queries < segmentQueries && len(s.bytes) < segmentBytes {
		return false
	}

	w.filled++
	next := &w.ring[w.filled%uint64(len(w.ring))]
	*next = segment{bytes: next.bytes[:0], calls: next.calls[:0]}
	return true
}

// latest returns copies of the segments with the latest queries, the oldest first. It returns none until there are enough.
func (w *window) latest() (list []segment) {
	queries := 0
	for i := w.filled; i > 0; i-- {
		s := &w.ring[(i-1)%uint64(len(w.ring))]
		list = append(list, segment{bytes: bytes.Clone(s.bytes), calls: slices.Clone(s.calls)})
		queries += s.queries
		if queries >= windowQueries || len(list) == segments {
			slices.Reverse(list)
			return list
		}
	}
	return nil
}

// dataOf returns the complete data in some segments.
func dataOf(list []segment) (data [][]byte) {
	for _, s := range list {
		for _, c := range s.calls {
			data = appendData(data, s.bytes[c.from:c.to], c.queries)
		}
	}
	return data
}

// appendData splits off up to n objects, but no more than a window has.
func appendData(data [][]byte, encoded []byte, n int) [][]byte {
	r := mpack.NewReader(encoded)
	for range min(n, windowQueries) {
		datum, err := r.Object()
		if err != nil {
			break
		}
		data = append(data, datum)
	}
	return data
}
