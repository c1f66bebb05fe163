package lshindex

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/search/index/mixrows"
)

// buckets lists the rows in each bucket, ascending. Every row is in one bucket
// of each table, as stored in its record.
type buckets struct {
	content *mixrows.Content
	layout  layout
	rows    map[uint64][]uint32
}

func newBuckets(c *mixrows.Content, l layout) *buckets {
	return &buckets{content: c, layout: l, rows: map[uint64][]uint32{}}
}

// Enter implements mixrows.Watcher.
func (b *buckets) Enter(row int) {
	for _, bucket := range b.layout.buckets(b.content.Record(row)) {
		list := b.rows[bucket]
		if at, ok := slices.BinarySearch(list, uint32(row)); !ok {
			b.rows[bucket] = slices.Insert(list, at, uint32(row))
		}
	}
}

// Leave implements mixrows.Watcher.
func (b *buckets) Leave(row int) {
	for _, bucket := range b.layout.buckets(b.content.Record(row)) {
		list := b.rows[bucket]
		at, ok := slices.BinarySearch(list, uint32(row))
		switch {
		case ok && len(list) == 1:
			delete(b.rows, bucket)
		case ok:
			b.rows[bucket] = slices.Delete(list, at, at+1)
		}
	}
}
