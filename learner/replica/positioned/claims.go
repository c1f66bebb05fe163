package positioned

import (
	"sync"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// Claims has the sources for which calls are running. A retry must not begin while its first attempt may still advance
// the positions. The zero value is ready for use.
type Claims struct {
	mu      sync.Mutex
	sources map[string]bool
}

// Take claims the sources of the ranges, and reports whether all were free. If so, Release must follow.
func (c *Claims) Take(ranges []positions.Range) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range ranges {
		if c.sources[r.Source] {
			return false
		}
	}
	if c.sources == nil {
		c.sources = map[string]bool{}
	}
	for _, r := range ranges {
		c.sources[r.Source] = true
	}
	return true
}

// Release reverses Take.
func (c *Claims) Release(ranges []positions.Range) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range ranges {
		delete(c.sources, r.Source)
	}
}
