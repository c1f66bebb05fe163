package learner

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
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
		if h := s.withAdmission(m, s.handlers[m.Name]); unbounded {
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
		s.registerManifestMethods()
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
		return s.clusterClearHandler(m, local)
	case m.Commits && s.cluster != nil:
		return s.broadcastUpdateHandler(m, local)
	}
	return s.requireOwnership(m, local)
}

// membershipProtocol returns the protocol by which the server takes part in changes that affect all servers of its
// cluster.
func (s *Server) membershipProtocol() member.Protocol {
	if s.cluster == nil {
		return member.Unmanaged{}
	}
	return s.cluster.membership.Protocol
}

// clusterClearHandler returns the handler of the method clear in a cluster. With a manifest, it begins a new epoch,
// which clears all servers. Otherwise it clears only this server, by calling the handler named alone.
func (s *Server) clusterClearHandler(m *service.Method, alone rpc.Handler) rpc.Handler {
	unlocked := *m
	unlocked.Lock, unlocked.Counts = service.None, false
	envelope := s.wrapEngineHandler(&unlocked, func(*engine.Call) error { return nil })
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if !s.cluster.member.Epochs {
			return alone(ctx, req, out)
		}
		if _, err := envelope(ctx, req, out); err != nil {
			return nil, err
		}
		var result []byte
		err := s.membershipProtocol().Clear(ctx, func() (err error) {
			result, err = alone(ctx, req, out)
			return err
		})
		if err != nil || result != nil {
			return result, err
		}
		s.updates.Add(1)
		s.sizeLimiter.noteDeletion()
		return mpack.AppendBool(out, true), nil
	}
}

// broadcastUpdateHandler returns the handler of m, a method whose calls must reach all servers. With a manifest, it
// distributes a call with the result of a MIX. Without one, a proxy sends the call to each server, so the handler changes
// only this server, by calling the handler named alone.
func (s *Server) broadcastUpdateHandler(m *service.Method, alone rpc.Handler) rpc.Handler {
	unlocked := *m
	unlocked.Lock, unlocked.Counts = service.None, false
	commit := s.wrapEngineHandler(&unlocked, func(c *engine.Call) error {
		result, err := s.membershipProtocol().Broadcast(c.Context, engine.Change{Method: m.Name, N: c.N, Args: bytes.Clone(c.Args.Rest())})
		if errors.Is(err, member.ErrNotBroadcast) {
			return lifecycle.Refusal(service.NotReady + ": " + err.Error())
		}
		c.Out = append(c.Out, result...)
		if !mpack.IsCast(err) {
			s.updates.Add(1)
			s.learnedExamples.Add(1)
		}
		return err
	})
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		switch c, legacy := handoverCallOf(m, req), s.cluster.member.Placement().Legacy; {
		case c.Relayed && c.Stamped == legacy:
			return nil, lifecycle.Refusal(manifest.ErrOutdated.Error())
		case legacy:
			return alone(ctx, req, out)
		case s.life.State().Phase != lifecycle.Serving:
			return nil, lifecycle.ErrLeaving
		}
		return commit(ctx, req, out)
	}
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

// wrapEngineHandler returns an RPC handler for the method m. It checks the number of a call's arguments, reads the
// cluster name that precedes them, passes the call to the engine's handler h, and counts the examples that h has
// learned.
func (s *Server) wrapEngineHandler(m *service.Method, h engine.Handler) rpc.Handler {
	grows, count := m.Grows(), s.tally.counterFor(m)
	return func(ctx context.Context, req *rpc.Request, out []byte) (_ []byte, err error) {
		if grows {
			if err := s.sizeLimiter.checkMayGrow(); err != nil {
				return nil, err
			}
		}
		args := mpack.NewReader(req.Params)
		argc, err := args.ArrayHeader()
		if err != nil {
			return nil, err
		}
		if argc < 1+len(m.Args) {
			return nil, mpack.ErrLength
		}
		name, err := args.Raw()
		if err != nil {
			return nil, err
		}
		reserved, err := s.scratchLimit.Reserve(ctx, req, m, args)
		if err != nil {
			return nil, err
		}

		c, _ := s.callPool.Get().(*engine.Call)
		if c == nil {
			c = new(engine.Call)
		}
		c.Context, c.Name, c.Args, c.N, c.Out = ctx, name, args, argc-1, out
		c.Limiter, c.MaxOut, c.Relayed = req, req.MaxResult(), req.Relayed()
		c.Begin(&s.model, m.Lock)
		// Unlock the model even if the handler panics. Calls with invalid
		// arguments do not count as updates.
		defer func() {
			c.Unlock()
			s.scratchLimit.Release(reserved)
			if m.Role != service.Read && !grows {
				s.sizeLimiter.noteDeletion()
			}
			// In a service that generates ids, each successful call, such as one that creates a node or edge of a
			// graph, counts as an example.
			callIsExample := m.Counts || s.service.IDs
			if count != nil && callIsExample && err == nil {
				count(max(c.Learned, 1))
			} else if count != nil {
				count(c.Learned)
			}
			if (m.Counts || c.Learned > 0) && !mpack.IsCast(err) {
				s.countUpdate(max(c.Learned, 1))
				if s.cluster != nil && m.Role == service.Admin {
					s.cluster.mixer.Replaced()
				}
			}
			*c = engine.Call{}
			s.callPool.Put(c)
		}()
		err = h(c)
		if err != nil && argc > 1+len(m.Args) && optional.WantsCount(req.Params) && isExampleRejection(err) {
			err = optional.Counted(err, c.Learned)
		}
		return c.Out, err
	}
}

// isExampleRejection reports whether err means that an update has rejected one of its examples. MessagePack type errors
// do not count, because clients receive them without a message, so there is no text in which to say which example was
// rejected.
func isExampleRejection(err error) bool {
	kind := outcome.Of(err)
	return !mpack.IsCast(err) && kind.Retry == outcome.WithOtherData && kind.Effect != outcome.UnknownEffect
}

// countUpdate counts one call that has changed the model, and has learned the given number of examples.
func (s *Server) countUpdate(examples int) {
	s.updates.Add(1)
	s.learnedExamples.Add(uint64(examples))
	if s.cluster != nil {
		s.cluster.mixer.Updated(examples)
	}
}
