package learner

import (
	"context"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// newActivityOverview returns the component that serves the activity of the node and its cluster to "jubatus top" and
// the web page.
func (n *Node) newActivityOverview() *overview.Node {
	epoch := epochReader{node: n}
	o := overview.Options{
		Settings: n.opts.Overview,
		Kind:     activity.Server,
		Addr:     func() string { return net.JoinHostPort(n.opts.Addr, strconv.Itoa(n.opts.Port)) },
		Cluster:  activity.Cluster{Type: n.opts.Type, Name: n.opts.Name},
		Counted:  n.service.Public,
		Figures:  func(_ context.Context, f *activity.Figures) { f.Active, f.Epoch = true, epoch.read() },
		Unshared: n.learnedExamples.Load,
	}
	o.Versions = func(context.Context, activity.Cluster) ([]versions.Version, versions.Lineage) {
		entries, lineage := n.storedVersions()
		return lineage.Public(entries), lineage
	}
	if n.cluster != nil {
		own := o.Cluster
		o.Clusters = func(context.Context) ([]activity.Cluster, error) {
			return []activity.Cluster{{Type: own.Type, Name: n.names.userFacingName()}}, nil
		}
		o.Members = func(ctx context.Context, _ activity.Cluster) ([]activity.Process, error) {
			return n.cluster.members(ctx, own)
		}
		o.Figures = func(_ context.Context, f *activity.Figures) {
			f.Active, f.Delay = n.checkReady() == nil, n.mixStats().Delay.Round(time.Millisecond).Seconds()
			f.Epoch = epoch.read()
			if n.hasEngineAndJournal() && n.hasLearningServer() {
				f.LearnsIn = own.Name
			}
		}
		o.Unshared = func() uint64 { return n.mixStats().Unshared }
		o.Rounds = n.recentRounds
		o.Lost = n.cluster.lostServers
	}
	return overview.New(n.server, o)
}

// epochReader reads the epoch of a node's model without waiting, because a report must not be delayed by a long call.
type epochReader struct {
	node *Node
	last atomic.Pointer[uint64]
}

// read returns the present epoch or, while the model is locked, the one that it has read last. That may be nil.
func (r *epochReader) read() *uint64 {
	if n := r.node; n.hasEngineAndJournal() && n.model.TryRLock() {
		r.last.Store(new(n.replica.Version().Clears))
		n.model.RUnlock()
	}
	return r.last.Load()
}

// members returns the processes of the cluster.
func (c *cluster) members(ctx context.Context, of activity.Cluster) ([]activity.Process, error) {
	return c.view.Members(ctx, of)
}

// lostServers returns the servers of the cluster that have recently lost their sessions.
func (c *cluster) lostServers() []activity.Loss {
	list := []activity.Loss{}
	if l := c.lostSessions.Load(); l != nil {
		for id, at := range l.List() {
			list = append(list, activity.Loss{Addr: id.Addr(), At: activity.Seconds(at)})
		}
	}
	return list
}

// mixStats returns what the mixer has done, if it exists yet.
func (n *Node) mixStats() mix.Stats {
	if !n.hasEngineAndJournal() {
		return mix.Stats{}
	}
	return n.cluster.mixer.Stats()
}

// recentRounds returns the latest rounds of the mixer.
func (n *Node) recentRounds() []activity.Round {
	recent := n.mixStats().Recent
	rounds := make([]activity.Round, len(recent))
	for i, r := range recent {
		rounds[i] = activity.Round{
			ID: r.ID, At: activity.Seconds(r.At), Took: r.Took.Seconds(), Bytes: r.Bytes, Version: r.Version, Examples: r.Examples,
		}
	}
	return rounds
}
