package timeline

import (
	"sync"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// bestsellers caches the ratings of the most common items by user, so that a search for similar users can use
// vector instructions in place of their long lists of takers. It is empty until the first search.
type bestsellers struct {
	mu      sync.Mutex // guards the cache among concurrent searches
	columns map[uint32]column
}

// column has an item's ratings by user. Ratings beyond its end are 0.
type column []layers.Vec

// An item is a bestseller if at least 1/usersPerTaker of the users have it. It keeps its column down to half that share.
const usersPerTaker = 6

func (t *Timeline) isBestseller(item uint32) bool {
	return t.Frequency(item) >= layers.Width && t.Frequency(item)*usersPerTaker >= len(t.users.list)
}

// columnOf returns the column of a bestseller.
func (t *Timeline) columnOf(item uint32) column {
	b := &t.bestsellers
	b.mu.Lock()
	defer b.mu.Unlock()

	c, cached := b.columns[item]
	if cached {
		return c
	}

	c = make(column, len(t.users.list)/layers.Width+1)
	for _, x := range t.items.list[item].takers {
		c = c.with(x.user, x.rating)
	}
	if b.columns == nil {
		b.columns = map[uint32]column{}
	}
	b.columns[item] = c
	return c
}

// updateColumn must be called after an item has gained or lost a taker.
func (t *Timeline) updateColumn(item, user uint32, rating float32) {
	columns := t.bestsellers.columns
	switch c, cached := columns[item]; {
	case !cached:
	case 2*t.Frequency(item)*usersPerTaker < len(t.users.list):
		delete(columns, item)
	default:
		columns[item] = c.with(user, rating)
	}
}

func (c column) with(user uint32, rating float32) column {
	for int(user/layers.Width) >= len(c) {
		c = append(c, layers.Vec{})
	}
	c[user/layers.Width][user%layers.Width] = rating
	return c
}
