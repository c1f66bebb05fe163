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

// This file chooses the learning server, the one server that gets all examples of a model with recommended settings.
//
// Such a model learns best if one server gets all examples in their order: an average of what several servers have
// learned is worse, and far worse if their examples differ. So all proxies put a model's servers in the same order, and
// call the first one that works. They need not agree on which that is, because MIX merges what several servers have
// learned.

const (
	// queryFailoverDelay is how long a server may leave calls unanswered before queries and predictions go to the next
	// one.
	queryFailoverDelay = 50 * time.Millisecond
	// updateFailoverDelay is how long a server may leave updates unanswered before further ones go to the next server.
	// It is longer than queryFailoverDelay, because an update on another server makes the model worse.
	updateFailoverDelay = 500 * time.Millisecond
	// heldUpdatePollPeriod is how often an update checks whether it can be sent, while the proxy holds it back because
	// its server is slow to answer an earlier one.
	heldUpdatePollPeriod = time.Millisecond
)

// rankServers returns servers in the order of preference for the learning server, the one that gets all examples of the
// cluster name. The order differs between clusters, and that of two servers does not depend on the others (rendezvous
// hashing).
func rankServers(name string, servers []*backend) []*backend {
	rank := func(server *backend) []byte {
		sum := sha256.Sum256([]byte(name + "\x00" + server.addr))
		return sum[:]
	}
	return slices.SortedFunc(slices.Values(servers), func(a, b *backend) int { return bytes.Compare(rank(a), rank(b)) })
}

// awaitLearningServer returns the one server to which all calls of class should go, or nil if they may be spread over
// all servers. The cluster must have active servers.
//
// An update cannot be hedged, so it would be lost if it went to a server that has just frozen or whose disk hangs.
// Therefore it waits here while an earlier update is overdue, until that server answers or another takes its place.
// Waiting here also keeps the order of the connection's calls.
func (c *cluster) awaitLearningServer(ctx context.Context, b *rpc.Batch, class workload.Class) *backend {
	if class == workload.Other || c.currentLoadEstimate(ctx, b).shouldSpreadCalls(class) {
		return nil
	}

	for {
		server := c.learningServer(class, nil)
		if server == nil || !class.Writes() {
			return server
		}
		updates := &server.flight.backlogs[class]
		if updates.timeWithoutProgress(c.p.backends.clock.now()) == 0 {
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

// nextLearningServer returns the next server in the cluster's order of preference, for retrying a call that the servers
// in tried have not executed. It returns nil if the call can go to any server.
func (c *cluster) nextLearningServer(class workload.Class, tried []*backend) *backend {
	if d := c.survey.latestEstimate.Load(); class == workload.Other || d == nil || d.shouldSpreadCalls(class) {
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

// canBeLearningServer reports whether b is healthy and responsive enough to be the one server that gets all calls of
// class. now is the time of backendSet.clock.
func (b *backend) canBeLearningServer(class workload.Class, now time.Duration) bool {
	// Queries also avoid a server that cannot journal updates, because they should go to the server that has the latest
	// updates.
	if b.healthForRouting() != healthy || b.isReadOnly() {
		return false
	}

	if class.Waits() && b.nearPredictionLimit.Load() {
		return false
	}
	if class.Writes() {
		return b.flight.backlogs[class].timeWithoutProgress(now) < updateFailoverDelay
	}
	return b.flight.longestTimeWithoutProgress(now) < queryFailoverDelay
}
