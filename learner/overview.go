package learner

import (
	"context"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// newActivityOverview returns the component that serves the activity of the server and its cluster to "jubatus top" and
// the web page.
func (s *Server) newActivityOverview() *overview.Reporter {
	epoch := epochReader{server: s}
	o := overview.Options{
		Settings: s.opts.Overview,
		Kind:     activity.Server,
		Addr:     func() string { return net.JoinHostPort(s.opts.Addr, strconv.Itoa(s.opts.Port)) },
		Cluster:  activity.Cluster{Type: s.opts.Type, Name: s.opts.Name},
		Counted:  s.service.Public,
		Metrics:  func(_ context.Context, f *activity.Metrics) { f.Active, f.Epoch = true, epoch.read() },
		Unshared: s.executor.learnedExamples.Load,
	}
	o.Versions = func(context.Context, activity.Cluster) ([]activity.Version, []activity.Replacement) {
		entries, lineage := s.model.storedVersions()
		return lineage.Public(entries), lineage
	}
	if s.cluster != nil {
		own := o.Cluster
		o.Clusters = func(context.Context) ([]activity.Cluster, error) {
			return []activity.Cluster{{Type: own.Type, Name: s.admission.names.userFacingName()}}, nil
		}
		o.Members = func(ctx context.Context, _ activity.Cluster) ([]activity.Process, error) {
			return s.cluster.members(ctx, own)
		}
		o.Metrics = func(_ context.Context, f *activity.Metrics) {
			f.Active, f.Delay = s.admission.checkReady() == nil, s.mixStats().Delay.Round(time.Millisecond).Seconds()
			f.Epoch = epoch.read()
			if s.admission.hasEngineAndJournal() && s.model.hasLearningServer() {
				f.LearnsIn = own.Name
			}
		}
		o.Unshared = func() uint64 { return s.mixStats().Unshared }
		o.Rounds = s.recentRounds
		o.Lost = s.cluster.lostServers
	}
	return overview.New(s.rpcServer, o)
}

// epochReader reads the epoch of a server's model without waiting, because a report must not be delayed by a long call.
type epochReader struct {
	server *Server
	last   atomic.Pointer[uint64]
}

// read returns the present epoch or, while the model is locked, the one that it has read last. That may be nil.
func (r *epochReader) read() *uint64 {
	if s := r.server; s.admission.hasEngineAndJournal() && s.model.TryRLock() {
		r.last.Store(new(s.model.replica.Version().Epoch))
		s.model.RUnlock()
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
func (s *Server) mixStats() mix.Stats {
	if !s.admission.hasEngineAndJournal() {
		return mix.Stats{}
	}
	return s.cluster.mixer.Stats()
}

// recentRounds returns the latest rounds of the mixer.
func (s *Server) recentRounds() []activity.Round {
	recent := s.mixStats().Recent
	rounds := make([]activity.Round, len(recent))
	for i, r := range recent {
		rounds[i] = activity.Round{
			ID: r.ID, At: activity.Seconds(r.At), Took: r.Took.Seconds(), Bytes: r.Bytes, Version: r.Version, Examples: r.Examples,
		}
	}
	return rounds
}
