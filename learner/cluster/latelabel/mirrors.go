package latelabel

import (
	"context"

	"github.com/jubatus/jubatus-go/learner/cluster/mirroring"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file connects the predictions with package mirroring.

// openMirrors begins to mirror the predictions, and to hold the mirrors of other servers. That needs a roster. The choices of
// a bandit are not mirrored, because they expire within calls, which cannot wait for a mirror to drop them.
func (s *Service) openMirrors(ctx context.Context) error {
	cluster := s.server.Cluster
	if cluster == nil || cluster.Mirroring == nil || !cluster.Member.Epochs || s.learn == nil {
		return nil
	}

	holder, err := mirroring.NewHolder(*cluster.Mirroring, s.store, &s.learning)
	if err != nil {
		return err
	}
	owner := mirroring.NewOwner(ctx, *cluster.Mirroring, s.store)

	s.holder.Store(holder)
	s.owner.Store(owner)
	s.startTask(holder.Run)
	s.startTask(owner.Run)
	return nil
}

// HandleMirror handles mirroring.Method.
func (s *Service) HandleMirror(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	holder := s.holder.Load()
	if holder == nil {
		return nil, mirroring.ErrRefused
	}
	return holder.Handle(ctx, req, out)
}

// RequireMirror returns a handler that refuses a call of m if it could not be committed, because the mirror does not follow.
func (s *Service) RequireMirror(m *service.Method, next rpc.Handler) rpc.Handler {
	updatesThisServer := m.Role == service.Write && m.Lock != service.Analysis && m.Routing != service.Broadcast
	if s.store == nil || !s.store.HasDefault() || !updatesThisServer {
		return next
	}

	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		// Calls share their commits, so one label that the mirror lacks would make any update fail.
		if owner := s.owner.Load(); owner != nil && (m.Name == "label" || !owner.Committed()) {
			if err := owner.Check(req); err != nil {
				return nil, outcome.ReadOnly.With(err)
			}
		}
		return next(ctx, req, out)
	}
}

// release reports whether the due predictions may be learned, because no other server can learn them anymore.
func (s *Service) release() bool {
	owner := s.owner.Load()
	return owner == nil || owner.Release()
}
