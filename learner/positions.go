package learner

import (
	"github.com/jubatus/jubatus-go/learner/cluster/consumers"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
)

// This file connects a server with its consumers.Service.

// newConsumerService returns the service that tracks the model's read positions in message topics. The server must have
// its engine and its journal.
func (s *Server) newConsumerService() *consumers.Service {
	server := consumers.Server{ID: s.opts.serverID(), Incarnation: s.executor.tally.incarnation, Model: s.model.replica, Stored: s.model.storedEngine, Journal: s.model.durable}
	if c := s.cluster; c != nil {
		server.Cluster = &consumers.Cluster{
			Member: c.member, Linear: c.Mixer == mix.LinearMixer, Wanted: c.Versions.Name, Certs: c.Access.Certs,
			Timeout: c.CallTimeout(), Advanced: func() { c.mixer.Updated(0) }, Identified: c.keepClusterID,
		}
	}
	return consumers.New(server)
}

// clearModelKeepPredictions implements member.Server.Preserve. It calls the function empty to clear a model that
// is being replaced. It keeps the predictions that wait for labels, but forgets the read positions in message topics.
func (s *Server) clearModelKeepPredictions(empty func() error) error {
	s.executor.consumers.Forget()
	return s.lateLabels.Preserve(empty)
}
