package signature

import "sync"

// cache caches the deviates of seeds, which take much longer to compute than to
// add. When it is full, a new seed replaces another one. It is safe for
// concurrent use.
type cache struct {
	n     int // deviates per seed
	limit int // maximum number of seeds

	mu   sync.RWMutex
	held map[uint32][]float32 // by seed
}

const (
	// cacheBytes is the approximate memory of a cache without a higher limit of
	// seeds.
	cacheBytes = 32 << 20
	// overhead is the memory per seed in addition to its deviates.
	overhead = 64
)

// newCache returns a cache of n deviates per seed for at least the given number
// of seeds, or more if they need little memory.
func newCache(n, seeds int) *cache {
	return &cache{n: n, limit: max(seeds, cacheBytes/(4*n+overhead), 1), held: map[uint32][]float32{}}
}

// get sets dst to the deviates of seeds, which must not be changed.
func (c *cache) get(seeds []uint32, dst [][]float32) {
	missing := false
	c.mu.RLock()
	for i, seed := range seeds {
		dst[i] = c.held[seed]
		missing = missing || dst[i] == nil
	}
	c.mu.RUnlock()
	if !missing {
		return
	}
	for i, seed := range seeds {
		if dst[i] == nil {
			dst[i] = make([]float32, c.n)
			gauss(seed, dst[i])
			c.put(seed, dst[i])
		}
	}
}

func (c *cache) put(seed uint32, deviates []float32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.held[seed]; !ok && len(c.held) >= c.limit {
		for other := range c.held {
			delete(c.held, other)
			break
		}
	}
	c.held[seed] = deviates
}
