package learner

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/consumers"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/replay"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/footprint"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// executor is the innermost part of each call's handler. It passes the call to the engine, journals its changes, and counts it.
type executor struct {
	service     *service.Service
	model       *servedModel
	cluster     *cluster // nil if the server is standalone
	life        *lifecycle.Lifecycle
	sizeLimiter *sizeLimiter

	// consumers is set once the server has its engine and its journal.
	consumers *consumers.Service

	scratchLimit *footprint.Limit
	callPool     sync.Pool // of unused *engine.Call values

	// updates counts the calls that have changed the model, and learnedExamples counts the examples in these calls.
	updates         atomic.Uint64
	learnedExamples atomic.Uint64
	tally           *changeCounters
}

// wrapEngineHandler returns an RPC handler for the method m. It checks the number of a call's arguments, reads the
// cluster name that precedes them, passes the call to the engine's handler h, and counts the examples that h has
// learned.
func (x *executor) wrapEngineHandler(m *service.Method, h engine.Handler) rpc.Handler {
	grows, count := m.Grows(), x.tally.counterFor(m)
	return func(ctx context.Context, req *rpc.Request, out []byte) (_ []byte, err error) {
		if grows {
			if err := x.sizeLimiter.checkMayGrow(); err != nil {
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
		reserved, err := x.scratchLimit.Reserve(ctx, req, m, args)
		if err != nil {
			return nil, err
		}

		c, _ := x.callPool.Get().(*engine.Call)
		if c == nil {
			c = new(engine.Call)
		}
		c.Context, c.Name, c.Args, c.N, c.Out = ctx, name, args, argc-1, out
		c.Limiter, c.MaxOut, c.Relayed = req, req.MaxResult(), req.Relayed()
		c.Begin(&x.model.RWMutex, m.Lock)
		// Unlock the model even if the handler panics. Calls with invalid
		// arguments do not count as updates.
		defer func() {
			c.Unlock()
			x.scratchLimit.Release(reserved)
			if m.Role != service.Read && !grows {
				x.sizeLimiter.noteDeletion()
			}
			// In a service that generates ids, each successful call, such as one that creates a node or edge of a
			// graph, counts as an example.
			callIsExample := m.Counts || x.service.IDs
			if count != nil && callIsExample && err == nil {
				count(max(c.Learned, 1))
			} else if count != nil {
				count(c.Learned)
			}
			if (m.Counts || c.Learned > 0) && !mpack.IsCast(err) {
				x.countUpdate(max(c.Learned, 1))
				if x.cluster != nil && m.Role == service.Admin {
					x.cluster.mixer.Replaced()
				}
			}
			*c = engine.Call{}
			x.callPool.Put(c)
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
func (x *executor) countUpdate(examples int) {
	x.updates.Add(1)
	x.learnedExamples.Add(uint64(examples))
	if x.cluster != nil {
		x.cluster.mixer.Updated(examples)
	}
}

// journaledHandler returns the RPC handler for m, which the engine's handler h implements. If the server has a state
// directory, the changes of a call are journaled before it is answered.
func (x *executor) journaledHandler(m *service.Method, h engine.Handler) rpc.Handler {
	if !durable.Records(m) {
		return x.model.retryIfColumnsChanged(x.wrapEngineHandler(m, h))
	}
	if x.model.durable == nil {
		if m.Name == "clear" {
			h = x.model.wrapClearToBeginEpoch(h)
		}
		return x.wrapEngineHandler(m, x.consumers.Advancing(m, h, h))
	}
	handle := x.wrapEngineHandler(m, x.consumers.Advancing(m, h, func(c *engine.Call) error {
		return replay.Record(x.model.durable, m.Name, x.model.durable.NextCall(), c, h)
	}))
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if err := x.model.durable.CheckHolder(m.Name, req); err != nil {
			return nil, err
		}
		if err := x.model.durable.Begin(req); err != nil {
			return nil, err
		}
		defer x.model.durable.End()
		req.Commit()
		return handle(ctx, req, out)
	}
}

// wrapClearToBeginEpoch wraps h, the engine's handler of clear, so that a successful clear also begins a new epoch of
// the model. It is for servers without a state directory.
func (s *servedModel) wrapClearToBeginEpoch(h engine.Handler) engine.Handler {
	return func(c *engine.Call) error {
		err := h(c)
		if err == nil {
			// The handler has locked the model, which stays locked until the call ends.
			s.replica.Cleared(s.replica.NextEpoch())
		}
		return err
	}
}

// clusterClearHandler returns the handler of the method clear in a cluster. With a manifest, it begins a new epoch,
// which clears all servers. Otherwise it clears only this server, by calling the handler named alone.
func (x *executor) clusterClearHandler(m *service.Method, alone rpc.Handler) rpc.Handler {
	unlocked := *m
	unlocked.Lock, unlocked.Counts = service.None, false
	envelope := x.wrapEngineHandler(&unlocked, func(*engine.Call) error { return nil })
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if !x.cluster.member.Epochs {
			return alone(ctx, req, out)
		}
		if _, err := envelope(ctx, req, out); err != nil {
			return nil, err
		}
		var result []byte
		err := x.cluster.membershipProtocol().Clear(ctx, func() (err error) {
			result, err = alone(ctx, req, out)
			return err
		})
		if err != nil || result != nil {
			return result, err
		}
		x.updates.Add(1)
		x.sizeLimiter.noteDeletion()
		return mpack.AppendBool(out, true), nil
	}
}

// broadcastUpdateHandler returns the handler of m, a method whose calls must reach all servers. With a manifest, it
// distributes a call with the result of a MIX. Without one, a proxy sends the call to each server, so the handler changes
// only this server, by calling the handler named alone.
func (x *executor) broadcastUpdateHandler(m *service.Method, alone rpc.Handler) rpc.Handler {
	unlocked := *m
	unlocked.Lock, unlocked.Counts = service.None, false
	commit := x.wrapEngineHandler(&unlocked, func(c *engine.Call) error {
		result, err := x.cluster.membershipProtocol().Broadcast(c.Context, engine.Change{Method: m.Name, N: c.N, Args: bytes.Clone(c.Args.Rest())})
		if errors.Is(err, member.ErrNotBroadcast) {
			return lifecycle.Refusal(service.NotReady + ": " + err.Error())
		}
		c.Out = append(c.Out, result...)
		if !mpack.IsCast(err) {
			x.updates.Add(1)
			x.learnedExamples.Add(1)
		}
		return err
	})
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		switch c, legacy := handoverCallOf(m, req), x.cluster.member.Placement().Legacy; {
		case c.Relayed && c.Stamped == legacy:
			return nil, lifecycle.Refusal(manifest.ErrOutdated.Error())
		case legacy:
			return alone(ctx, req, out)
		case x.life.State().Phase != lifecycle.Serving:
			return nil, lifecycle.ErrLeaving
		}
		return commit(ctx, req, out)
	}
}
