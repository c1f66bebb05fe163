package calls

import (
	"math/bits"
	"math/rand/v2"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
)

// keepsOrder reports whether the examples must be learned as they were sent, so that each gets the history from before it. If
// some labels arrive sooner, that order would end with all of them, and they would find only each other in the recent history.
func (c *training[H, S]) keepsOrder() bool {
	if !c.hasIDs {
		return false
	}
	c.call.RLock()
	defer c.call.Unlock()
	return !c.model.HidesDates()
}

// shuffle puts the examples of the block in an order that depends only on their values. No example moves
// past one that the model may refuse, so a refused call has learned exactly the examples before that one.
func (c *training[H, S]) shuffle() {
	if !c.hasRoom() {
		return
	}
	random := rand.NewPCG(c.seed, 0)
	first := 0 // the first example after the last doubtful one
	for i, x := range c.examples {
		if x.doubtful {
			first = i + 1
			continue
		}
		offset, _ := bits.Mul64(random.Uint64(), uint64(i+1-first))
		j := first + int(offset)
		c.examples[i], c.examples[j] = c.examples[j], c.examples[i]
	}
}

// hasRoom reports whether the model has room for all heads of the block.
func (c *training[H, S]) hasRoom() bool {
	if c.model.HasRoom == nil {
		return true
	}
	block := *c // only this copy escapes to the heap
	c.call.RLock()
	defer c.call.Unlock()
	return c.model.HasRoom(func(yield func(H) bool) {
		for _, x := range block.examples {
			if !yield(block.head(x)) {
				return
			}
		}
	})
}

// anyLength stands for vectors of different lengths. A column that has learned two accepts all.
const anyLength = -1

// mayRefuse reports whether the model may refuse a row for the length of a vector, after it has learned the
// previous rows of the call.
func (c *training[H, S]) mayRefuse(row *rows.Row) bool {
	if c.vectors == nil {
		c.vectors = map[uint64]int{}
	}
	var unchecked, doubtful bool
	for i := range row.Cells {
		x := &row.Cells[i]
		if x.Kind != cell.Vector {
			continue
		}
		switch length, seen := c.vectors[x.Key.Hash]; {
		case !seen && len(c.vectors) == cell.MaxColumns:
			doubtful = true
		case !seen:
			c.vectors[x.Key.Hash] = x.To - x.From
			unchecked = true
		case length != x.To-x.From && length != anyLength:
			c.vectors[x.Key.Hash] = anyLength
			doubtful = true
		}
	}
	if doubtful || !unchecked {
		return doubtful
	}
	c.call.RLock()
	defer c.call.Unlock()
	return c.model.Check(c.borrow(row)) != nil
}
