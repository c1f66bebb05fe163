package access

import (
	"net/netip"
	"sync"
	"time"
)

// maxRecent is the number of addresses that a Recent remembers.
const maxRecent = 1000

// Recent remembers addresses for some time, to limit how often something is done for
// each. Beyond maxRecent, new addresses have to wait for others to be forgotten.
type Recent struct {
	mu   sync.Mutex
	seen map[netip.Addr]time.Time
}

// First reports whether it is called for an address for the first time in a period.
func (r *Recent) First(a netip.Addr, period time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if at, ok := r.seen[a]; ok && now.Sub(at) < period {
		return false
	}
	if len(r.seen) >= maxRecent {
		for other, at := range r.seen {
			if now.Sub(at) >= period {
				delete(r.seen, other)
			}
		}
		if len(r.seen) >= maxRecent {
			return false
		}
	}
	if r.seen == nil {
		r.seen = make(map[netip.Addr]time.Time)
	}
	r.seen[a] = now
	return true
}
