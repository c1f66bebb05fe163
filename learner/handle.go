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

// nonEngineHandlers returns the handlers of the methods that the node implements instead of its engine. They need no
// thread of the server, so get_status and get_config never wait for other calls, and a long load or save delays no call.
func (n *Node) nonEngineHandlers() map[string]engine.Handler {
	return map[string]engine.Handler{"get_config": n.getConfig, "save": n.save, "load": n.load, "get_status": n.getStatus}
}

// registerMethods registers the methods of the service, whose calls wait or fail until the
// lifecycle admits them.
func (n *Node) registerMethods() {
	n.handlers = map[string]*rpc.Handler{}
	register := func(m *service.Method, unbounded bool) {
		n.handlers[m.Name] = new(rpc.Handler)
		if h := n.withAdmission(m, n.handlers[m.Name]); unbounded {
			n.server.HandleUnbounded(m.Name, h)
		} else {
			n.server.Handle(m.Name, h)
		}
	}
	for i := range n.service.Methods {
		m := &n.service.Methods[i]

		// A call that waits for other servers must not occupy a thread, because they may be waiting for this server.
		changesAllServers := m.Name == "clear" || m.Commits
		waitsForCluster := n.cluster != nil && changesAllServers
		register(m, n.mayEngineCallPeers() || waitsForCluster)
	}
	for _, m := range positions.Methods(n.service) {
		// get_positions does not occupy one of the server's threads, because it may wait for the coordination service.
		register(&m, m.Role == service.Read)
	}
	n.setUpLateLabelService()
	for name := range n.nonEngineHandlers() {
		m, _ := n.service.Method(name) // every service has these methods
		register(m, true)
	}
	if n.cluster != nil {
		n.cluster.handover = n.newHandover()
		n.setUpWatchdog()
		n.addLoadMeter()
		n.registerManifestMethods()
		n.server.HandleUnbounded(methodHold, n.handleHold)
		n.server.HandleUnbounded(optional.MethodShare, n.handlePreSaveMixRequest)
	}
}

// routingLayer is the middleware that decides whether a call of m is executed only on this node, by the handler local,
// or by the whole cluster.
func (n *Node) routingLayer(m *service.Method, local rpc.Handler) rpc.Handler {
	switch {
	case m.Name == "clear" && n.history != nil:
		return n.history.archiveBeforeClear(local)
	case m.Name == "clear":
		return n.clusterClearHandler(m, local)
	case m.Commits && n.cluster != nil:
		return n.broadcastUpdateHandler(m, local)
	}
	return n.requireOwnership(m, local)
}

// membershipProtocol returns the protocol by which the node takes part in changes that affect all servers of its
// cluster.
func (n *Node) membershipProtocol() member.Protocol {
	if n.cluster == nil {
		return member.Unmanaged{}
	}
	return n.cluster.membership.Protocol
}

// clusterClearHandler returns the handler of the method clear in a cluster. With a manifest, it begins a new epoch,
// which clears all servers. Otherwise it clears only this node, by calling the handler named alone.
func (n *Node) clusterClearHandler(m *service.Method, alone rpc.Handler) rpc.Handler {
	unlocked := *m
	unlocked.Lock, unlocked.Counts = service.None, false
	envelope := n.wrapEngineHandler(&unlocked, func(*engine.Call) error { return nil })
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if !n.cluster.member.Epochs {
			return alone(ctx, req, out)
		}
		if _, err := envelope(ctx, req, out); err != nil {
			return nil, err
		}
		var result []byte
		err := n.membershipProtocol().Clear(ctx, func() (err error) {
			result, err = alone(ctx, req, out)
			return err
		})
		if err != nil || result != nil {
			return result, err
		}
		n.updates.Add(1)
		n.sizeLimiter.noteDeletion()
		return mpack.AppendBool(out, true), nil
	}
}

// broadcastUpdateHandler returns the handler of m, a method whose calls must reach all nodes. With a manifest, it
// distributes a call with the result of a MIX. Without one, a proxy sends the call to each node, so the handler changes
// only this node, by calling the handler named alone.
func (n *Node) broadcastUpdateHandler(m *service.Method, alone rpc.Handler) rpc.Handler {
	unlocked := *m
	unlocked.Lock, unlocked.Counts = service.None, false
	commit := n.wrapEngineHandler(&unlocked, func(c *engine.Call) error {
		result, err := n.membershipProtocol().Broadcast(c.Context, engine.Change{Method: m.Name, N: c.N, Args: bytes.Clone(c.Args.Rest())})
		if errors.Is(err, member.ErrNotBroadcast) {
			return lifecycle.Refusal(service.NotReady + ": " + err.Error())
		}
		c.Out = append(c.Out, result...)
		if !mpack.IsCast(err) {
			n.updates.Add(1)
			n.learnedExamples.Add(1)
		}
		return err
	})
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		switch c, legacy := handoverCallOf(m, req), n.cluster.member.Placement().Legacy; {
		case c.Relayed && c.Stamped == legacy:
			return nil, lifecycle.Refusal(manifest.ErrOutdated.Error())
		case legacy:
			return alone(ctx, req, out)
		case n.life.State().Phase != lifecycle.Serving:
			return nil, lifecycle.ErrLeaving
		}
		return commit(ctx, req, out)
	}
}

// mayEngineCallPeers reports whether the engine's handlers may call other nodes, which is so for services that use the
// ring and have handlers that lock the model themselves. Calls must then not wait for a thread, or two nodes that call
// each other could deadlock.
func (n *Node) mayEngineCallPeers() bool {
	if n.cluster == nil || !n.service.Ring {
		return false
	}
	return slices.ContainsFunc(n.service.Methods, func(m service.Method) bool { return m.Lock == service.None })
}

// wrapEngineHandler returns an RPC handler for the method m. It checks the number of a call's arguments, reads the
// cluster name that precedes them, passes the call to the engine's handler h, and counts the examples that h has
// learned.
func (n *Node) wrapEngineHandler(m *service.Method, h engine.Handler) rpc.Handler {
	grows, count := m.Grows(), n.tally.counterFor(m)
	return func(ctx context.Context, req *rpc.Request, out []byte) (_ []byte, err error) {
		if grows {
			if err := n.sizeLimiter.checkMayGrow(); err != nil {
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
		reserved, err := n.scratchLimit.Reserve(ctx, req, m, args)
		if err != nil {
			return nil, err
		}

		c, _ := n.callPool.Get().(*engine.Call)
		if c == nil {
			c = new(engine.Call)
		}
		c.Context, c.Name, c.Args, c.N, c.Out = ctx, name, args, argc-1, out
		c.Limiter, c.MaxOut = req, req.MaxResult()
		c.Begin(&n.model, m.Lock)
		// Unlock the model even if the handler panics. Calls with invalid
		// arguments do not count as updates.
		defer func() {
			c.Unlock()
			n.scratchLimit.Release(reserved)
			if m.Role != service.Read && !grows {
				n.sizeLimiter.noteDeletion()
			}
			// In a service that generates ids, each successful call, such as one that creates a node or edge of a
			// graph, counts as an example.
			callIsExample := m.Counts || n.service.IDs
			if count != nil && callIsExample && err == nil {
				count(max(c.Learned, 1))
			} else if count != nil {
				count(c.Learned)
			}
			if (m.Counts || c.Learned > 0) && !mpack.IsCast(err) {
				n.countUpdate(max(c.Learned, 1))
				if n.cluster != nil && m.Role == service.Admin {
					n.cluster.mixer.Replaced()
				}
			}
			*c = engine.Call{}
			n.callPool.Put(c)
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
func (n *Node) countUpdate(examples int) {
	n.updates.Add(1)
	n.learnedExamples.Add(uint64(examples))
	if n.cluster != nil {
		n.cluster.mixer.Updated(examples)
	}
}
