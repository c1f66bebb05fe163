package latelabel

import (
	"context"

	"github.com/jubatus/jubatus-go/learner/cluster/mirroring"
	"github.com/jubatus/jubatus-go/rpc"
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

// release reports whether the due predictions may be learned, because no other server can learn them anymore.
func (s *Service) release(ctx context.Context) bool {
	owner := s.owner.Load()
	return owner == nil || owner.Release(ctx)
}
