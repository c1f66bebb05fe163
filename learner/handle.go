package learner

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// nonEngineHandlers returns the handlers of the methods that the server implements instead of its engine. They need no
// thread of the server, so get_status and get_config never wait for other calls, and a long load or save delays no call.
func (s *Server) nonEngineHandlers() map[string]engine.Handler {
	return map[string]engine.Handler{"get_config": s.getConfig, "save": s.save, "load": s.load, "get_status": s.getStatus}
}

// registerMethods registers the methods of the service, whose calls wait or fail until the
// lifecycle admits them.
func (s *Server) registerMethods() {
	s.handlers = map[string]*rpc.Handler{}
	register := func(m *service.Method, unbounded bool) {
		s.handlers[m.Name] = new(rpc.Handler)
		if h := s.admission.withAdmission(m, s.handlers[m.Name]); unbounded {
			s.rpcServer.HandleUnbounded(m.Name, h)
		} else {
			s.rpcServer.Handle(m.Name, h)
		}
	}
	for i := range s.service.Methods {
		m := &s.service.Methods[i]

		// A call that waits for other servers must not occupy a thread, because they may be waiting for this server.
		changesAllServers := m.Name == "clear" || m.Commits
		waitsForCluster := s.cluster != nil && changesAllServers
		register(m, s.mayEngineCallPeers() || waitsForCluster)
	}
	for _, m := range positions.Methods(s.service) {
		// get_positions does not occupy one of the server's threads, because it may wait for the coordination service.
		register(&m, m.Role == service.Read)
	}
	s.setUpLateLabelService()
	for name := range s.nonEngineHandlers() {
		m, _ := s.service.Method(name) // every service has these methods
		register(m, true)
	}
	if s.cluster != nil {
		s.cluster.handover = s.newHandover()
		s.setUpWatchdog()
		s.addLoadMeter()
		s.cluster.registerManifestMethods(s.rpcServer)
		s.rpcServer.HandleUnbounded(methodHold, s.handleHold)
		s.rpcServer.HandleUnbounded(optional.MethodShare, s.handlePreSaveMixRequest)
	}
}

// routingLayer is the middleware that decides whether a call of m is executed only on this server, by the handler local,
// or by the whole cluster.
func (s *Server) routingLayer(m *service.Method, local rpc.Handler) rpc.Handler {
	switch {
	case m.Name == "clear" && s.history != nil:
		return s.history.archiveBeforeClear(local)
	case m.Name == "clear":
		return s.executor.clusterClearHandler(m, local)
	case m.Commits && s.cluster != nil:
		return s.executor.broadcastUpdateHandler(m, local)
	}
	return s.cluster.requireOwnership(m, local)
}

// membershipProtocol returns the protocol by which the server takes part in changes that affect all servers of its
// cluster. c is nil if the server is standalone.
func (c *cluster) membershipProtocol() member.Protocol {
	if c == nil {
		return member.Unmanaged{}
	}
	return c.membership.Protocol
}

// mayEngineCallPeers reports whether the engine's handlers may call other servers, which is so for services that use the
// ring and have handlers that lock the model themselves. Calls must then not wait for a thread, or two servers that call
// each other could deadlock.
func (s *Server) mayEngineCallPeers() bool {
	if s.cluster == nil || !s.service.Ring {
		return false
	}
	return slices.ContainsFunc(s.service.Methods, func(m service.Method) bool { return m.Lock == service.None })
}
