package calls

import (
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A block is the part of a call that is read before any of it is learned. Nearly all calls are one block.
const (
	maxBlock = 1 << 20 // the most examples in a block
	// The rows of a block are cached up to these limits. Further ones are read twice.
	maxCached     = 1 << 12
	maxCachedSize = 1 << 16 // the total size of the rows, in values and words
	// Cached rows can keep the memory of earlier calls reachable, so they are dropped after this number of bytes.
	maxPinned = 32 << 20
)

// block is the memory for a block.
type block[H any] struct {
	examples []example
	cache    []*cached[H]
	capacity int    // the sum of the capacities of the cached rows
	pinned   int    // the bytes of the calls that have used the cache
	part     []byte // a chunk for the journal
}

// example locates an example of a block.
type example struct {
	start, end int   // the position of its encoding in the list
	cached     int32 // its index in the cache, or -1
	weighty    bool  // whether its weight is above 0
	doubtful   bool  // whether the model may refuse it
}

// cached is an example that has been read.
type cached[H any] struct {
	head     H
	row      rows.Row
	capacity int // the largest size that the row has had
}

// readBlock reads up to n examples. If one fails, the block and the call's arguments stop before it.
func (c *training[H, S]) readBlock(n int) error {
	cacheable := maxCached
	if c.large { // allocating rows for a single use costs more than reading them twice
		cacheable = chunk
	}
	most := chunk
	if c.together {
		most = maxBlock
	}
	args := &c.call.Args
	c.encoded = args.Rest()
	c.examples = c.examples[:0]
	size := 0
	for i := range min(n, most) {
		x := example{start: len(c.encoded) - args.Len(), cached: -1}
		row := &c.spare
		if i < cacheable && size < maxCachedSize {
			if i == len(c.cache) {
				c.cache = append(c.cache, new(cached[H]))
			}
			x.cached = int32(i)
			row = &c.cache[i].row
		}
		before := *args
		head, err := c.handlers.readExample(c.call, c.batch, args, row)
		if x.cached >= 0 {
			c.cache[i].head = head
			c.capacity += c.cache[i].grow()
		}
		if err != nil {
			*args = before
			return err
		}
		size += row.Size()
		x.end = len(c.encoded) - args.Len()
		x.weighty = row.Weight > 0
		if c.together && x.weighty {
			c.seed += row.Print
			c.hasIDs = c.hasIDs || row.HasIDs
			x.doubtful = len(row.Elements) > 0 && c.mayRefuse(row)
		}
		c.examples = append(c.examples, x)
	}
	return nil
}

// grow adjusts the capacity to a row that has been read, and returns the increase. That memory stays allocated for later rows.
func (x *cached[H]) grow() int {
	growth := max(x.row.Size()-x.capacity, 0)
	x.capacity += growth
	return growth
}

// trim releases memory that is too large to keep for later calls.
func (b *block[H]) trim() {
	if b.capacity > 2*maxCachedSize || cap(b.examples) > 4*maxCached || b.pinned > maxPinned {
		*b = block[H]{}
	}
}

// load returns an example of the block. Unless that is cached, it is read into a row.
func (c *training[H, S]) load(x example, into *rows.Row) (H, *rows.Row, error) {
	if x.cached >= 0 {
		found := c.cache[x.cached]
		return found.head, &found.row, c.call.Steps(found.row.Size())
	}
	from := mpack.NewReader(c.encoded[x.start:])
	head, err := c.handlers.readExample(c.call, c.batch, &from, into)
	return head, into, err
}

// head returns the head of an example of the block.
func (c *training[H, S]) head(x example) H {
	from := mpack.NewReader(c.encoded[x.start:])
	head, _ := c.handlers.example(&from, from.Skip) // it has been read before
	return head
}

// borrow returns a copy of a row for a question to the model, which resolves values in place. The row itself
// must reach Learn as it does in a replay. The copy is valid until the next one is made.
func (b *batch[H, S]) borrow(row *rows.Row) *rows.Row {
	memory := b.borrowed
	b.borrowed = *row
	b.borrowed.Numbers = append(memory.Numbers[:0], row.Numbers...)
	b.borrowed.Cells = append(memory.Cells[:0], row.Cells...)
	return &b.borrowed
}
