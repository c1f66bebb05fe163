package proxy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/internal/wire/workload"
	"github.com/jubatus/jubatus-go/rpc"
)

// This file chooses the learning server of a recommended model.
//
// Such a model learns best if one server gets all examples in their order: an average of what several servers have learned
// is worse, and far worse if their examples differ. So all proxies put a model's servers in the same order, and call the
// first one that works. They need not agree on which that is, because MIX merges what several servers have learned.

const (
	// queryFailoverDelay is how long a server may leave calls unanswered before queries and predictions go to the next
	// one.
	queryFailoverDelay = 50 * time.Millisecond
	// updateFailoverDelay is how long a server may leave updates unanswered before further ones go to the next server.
	// It is longer than queryFailoverDelay, because an update on another server makes the model worse.
	updateFailoverDelay = 500 * time.Millisecond
	// heldUpdatePollPeriod is how often an update that waits in the proxy for a slow learning server checks whether it
	// can be sent.
	heldUpdatePollPeriod = time.Millisecond
)

// rankServers sorts servers into the order in which they become the learning server of the cluster name. The order
// differs between clusters, and that of two servers does not depend on the others (rendezvous hashing).
func rankServers(name string, servers []*backend) []*backend {
	rank := func(server *backend) []byte {
		sum := sha256.Sum256([]byte(name + "\x00" + server.addr))
		return sum[:]
	}
	return slices.SortedFunc(slices.Values(servers), func(a, b *backend) int { return bytes.Compare(rank(a), rank(b)) })
}

// awaitLearningServer returns the server for a new call of class, or nil if any server will do. The cluster must have
// active servers.
//
// An update cannot be hedged, so it is lost to a server that has just frozen or whose disk hangs. Therefore it waits
// here while an earlier update is late, until the server answers or is replaced as the learning server. Waiting here
// also keeps the order of the connection's calls.
func (c *cluster) awaitLearningServer(ctx context.Context, b *rpc.Batch, class workload.Class) *backend {
	if class == workload.Other || c.currentDemand(ctx, b).shouldSpread(class) {
		return nil
	}

	for {
		server := c.learningServer(class, nil)
		if server == nil || !class.Writes() {
			return server
		}
		updates := &server.flight.backlogs[class]
		if updates.age(c.p.backends.clock.now()) == 0 {
			return server
		}

		if b != nil {
			b.Flush()
		}
		updates.heldCalls.Add(1)
		running := wait.Sleep(c.p.ctx, heldUpdatePollPeriod)
		updates.heldCalls.Add(-1)
		if !running {
			return nil
		}
	}
}

// nextLearningServer returns the learning server on which to retry a call that the servers in tried have not executed.
// It returns nil if the call can go to any server.
func (c *cluster) nextLearningServer(class workload.Class, tried []*backend) *backend {
	if d := c.survey.latestDemand.Load(); class == workload.Other || d == nil || d.shouldSpread(class) {
		return nil
	}
	return c.learningServer(class, tried)
}

// learningServer returns the highest-ranked active server that can take a call of class and is not in tried, or nil.
func (c *cluster) learningServer(class workload.Class, tried []*backend) *backend {
	now := c.p.backends.clock.now()
	for _, server := range c.lastActives.Load().ranked {
		if server.canBeLearningServer(class, now) && !slices.Contains(tried, server) {
			return server
		}
	}
	return nil
}

// canBeLearningServer reports whether b works well enough to be the learning server for a call of class. now is the
// time of the proxy's clock.
func (b *backend) canBeLearningServer(class workload.Class, now time.Duration) bool {
	// Queries also avoid a server that cannot journal updates, because they should go to the server that has the latest
	// updates.
	if b.state() != healthy || b.isReadOnly() {
		return false
	}

	if class.Waits() && b.nearPredictionLimit.Load() {
		return false
	}
	if class.Writes() {
		return b.flight.backlogs[class].age(now) < updateFailoverDelay
	}
	return b.flight.longestBacklogAge(now) < queryFailoverDelay
}
