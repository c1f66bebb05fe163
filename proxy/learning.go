package proxy

import (
	"context"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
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
// cluster name.
func rankServers(name string, servers []*backend) []*backend {
	return slices.SortedFunc(slices.Values(servers), func(a, b *backend) int { return workload.CompareServers(name, a.addr, b.addr) })
}

// awaitLearningServer returns the server for a call of class from the connection conn, or nil if it may go to any. That
// is the model's learning server, unless the connection has another one of its own; see source.go. The cluster must have
// active servers.
//
// An update cannot be hedged, so it would be lost if it went to a server that has just frozen or whose disk hangs.
// Therefore it waits here while an earlier update is overdue, until that server answers or another takes its place.
// Waiting here also keeps the order of the connection's calls.
func (c *cluster) awaitLearningServer(ctx context.Context, b *rpc.Batch, class workload.Class, conn uint64) *backend {
	if class == workload.Other {
		return nil
	}

	for {
		server := c.preferredServer(c.currentLoadEstimate(ctx, b), class, conn)
		if server == nil || !class.Writes() {
			return server
		}
		if server.flight.backlogs[class].timeWithoutProgress(c.p.backends.clock.now()) == 0 {
			return server
		}

		if b != nil {
			b.Flush()
		}
		if !wait.Sleep(c.p.ctx, heldUpdatePollPeriod) {
			return nil
		}
	}
}

// preferredServer returns the server that should now get a call of class from the connection conn, or nil if any will do.
func (c *cluster) preferredServer(d *loadEstimate, class workload.Class, conn uint64) *backend {
	if class != workload.Query && !d.alwaysSpread && conn != workload.NoSource {
		if server := c.serverFor(conn, class, d); server != nil {
			return server
		}
	}
	if d.shouldSpreadCalls(class) {
		return nil
	}
	return c.learningServer(class, nil)
}

// nextLearningServer returns the next server in the cluster's order of preference, for retrying a call that the servers
// in tried have not executed. It returns nil if the call can go to any server.
//
// Updates go there even during an overload, because those of one source must not be scattered by their retries.
func (c *cluster) nextLearningServer(class workload.Class, tried []*backend) *backend {
	d := c.survey.latestEstimate.Load()
	if class == workload.Other || d == nil || d.alwaysSpread {
		return nil
	}
	if !class.Writes() && d.shouldSpreadCalls(class) {
		return nil
	}
	return c.learningServer(class, tried)
}

// learningServer returns the highest-ranked active server that can take a call of class and is not in tried, or nil.
func (c *cluster) learningServer(class workload.Class, tried []*backend) *backend {
	return firstUsable(c.lastActives.Load().ranked, class, tried, c.p.backends.clock.now())
}

// firstUsable returns the first of servers that can take a call of class and is not in tried, or nil. now is the time of
// backendSet.clock.
func firstUsable(servers []*backend, class workload.Class, tried []*backend, now time.Duration) *backend {
	for _, server := range servers {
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
		return b.flight.backlogs[class].timeWithoutProgress(now) < updateFailoverDelay || b.isLearning()
	}

	// A query would wait for an update on which the server is working, but not for one that only waits for disks. In the
	// second case, queries leave the server when the updates do.
	updatePatience := updateFailoverDelay
	if b.isLearning() {
		updatePatience = queryFailoverDelay
	}
	reads, updates := b.flight.longestTimesWithoutProgress(now)
	return reads < queryFailoverDelay && updates < updatePatience
}

// isLearning reports whether the server has just reported that its processor is working on updates. That distinguishes a
// long call from a hung disk.
func (b *backend) isLearning() bool { return clock.MonotonicNow() < b.learningUntil.Load() }
