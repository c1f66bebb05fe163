package coord

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// lostServerRetention is how long Losses remembers a server whose session has ended while it was active.
const lostServerRetention = 10 * time.Minute

// Losses remembers the servers of a cluster that were lost, meaning that their sessions ended while they were active. A
// lost server vanishes from the lists of active and of registered servers at once. A server that stops properly can be
// told apart, because it first leaves the list of active servers, and only later that of registered servers.
type Losses struct {
	c                      Coordinator
	activesPath, nodesPath string
	stop                   func()

	mu sync.Mutex

	// lostAt has the time at which each server was found to be lost.
	lostAt map[Identity]time.Time
}

// FollowLosses starts to record which servers of a cluster lose their sessions while they are active. The caller must
// close the result.
func FollowLosses(c Coordinator, typ, name string) *Losses {
	l := &Losses{c: c, activesPath: ActivesPath(typ, name), nodesPath: NodesPath(typ, name), lostAt: make(map[Identity]time.Time)}
	l.stop = wait.Go(context.Background(), l.watchActiveServers)
	return l
}

// Close stops watching the cluster's servers.
func (l *Losses) Close() { l.stop() }

// List returns when each server was lost. It omits servers that have registered again, or were lost more than ten
// minutes ago.
func (l *Losses) List() map[Identity]time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.lostAt, func(_ Identity, at time.Time) bool { return time.Since(at) > lostServerRetention })
	return maps.Clone(l.lostAt)
}

func (l *Losses) watchActiveServers(ctx context.Context) {
	changes := l.c.Watch(ctx, l.activesPath)
	var before []Identity
	var session string
	for {
		now, err := FetchNodes(ctx, l.c, l.activesPath)
		var nodes []Identity
		if err == nil {
			nodes, err = FetchNodes(ctx, l.c, l.nodesPath)
		}
		if err == nil {
			// If this process's session has changed, there was probably an outage. The servers may have lost their
			// sessions too, and will register again, so they do not count as lost.
			if id := l.c.Session().ID; id == session {
				l.recordLostServers(serversLostBetween(before, now, nodes), nodes)
			} else {
				session = id
			}
			before = now
		}
		if !wait.For(ctx, changes) {
			return
		}
	}
}

// serversLostBetween compares two successive lists of active servers, before and now, and returns the servers that have
// lost their sessions in between. These are the servers that are in before, but neither in now nor in nodes, which
// lists all registered servers.
func serversLostBetween(before, now, nodes []Identity) []Identity {
	return slices.DeleteFunc(slices.Clone(before), func(id Identity) bool {
		return slices.Contains(now, id) || slices.Contains(nodes, id)
	})
}

func (l *Losses) recordLostServers(lost, nodes []Identity) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range lost {
		l.lostAt[id] = time.Now()
	}
	for _, id := range nodes {
		delete(l.lostAt, id)
	}
}
