package latelabel

import (
	"context"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// This file tells the store when labels can be delivered, because no other time counts toward their timeout.

// watchOutages sends heartbeats while predictions wait, until ctx ends.
func (s *Service) watchOutages(ctx context.Context) {
	for wait.Sleep(ctx, waiting.HeartbeatPeriod) {
		s.store.AwaitEntries(ctx)
		s.heartbeat()
	}
}

func (s *Service) heartbeat() {
	owner := s.owner.Load()
	mirrorFails := owner != nil && owner.RefusesLabels()
	s.store.Heartbeat(s.server.Life.State().Phase == lifecycle.Serving && s.server.Ready() && !mirrorFails)
}
