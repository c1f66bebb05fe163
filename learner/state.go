package learner

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/replay"
	"github.com/jubatus/jubatus-go/learner/mix"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// This file connects a node with its state directory, if it has one.

func (n *Node) newStore(ctx context.Context) (*durable.Store, error) {
	o := durable.Options{
		Dir: n.opts.State, Sync: n.opts.Sync, Period: n.opts.CheckpointPeriod,
		Service: n.service, Engine: n.engine, Model: &n.model, Config: n.config, Text: n.configText,
		Now: n.opts.Now, Log: n.log,
		Build: func(c *config.Value) (engine.Engine, error) { return n.newEngine(c, false) },
	}
	if n.cluster != nil {
		o.Cluster, o.Foreign, o.Shared = n.opts.Name, n.opts.Foreign, &n.common
		if n.opts.Mixer == mix.LinearMixer {
			o.Mixing = mix.Repeating
			o.Floor = func(ctx context.Context) (changes.Floor, error) {
				f, _, err := mix.ReadFloor(ctx, n.cluster.coordinator, n.opts.Type, n.opts.Name)
				if errors.Is(err, coord.ErrClosed) { // the node is stopping, and deletes nothing
					err = nil
				}
				return f, err
			}
			fits := func(config string) bool { return durable.Keeps(n.opts.Type, config, n.config) }
			o.First = func(ctx context.Context) (changes.Model, error) {
				return mix.First(ctx, n.cluster.coordinator, n.opts.Type, n.opts.Name, n.configText, fits)
			}
		}
	}
	if write := n.opts.Checkpoint; write != nil && (n.cluster == nil || o.Floor != nil) {
		o.Checkpoint = func(ctx context.Context, dir string) error { return write(ctx, dir, n.opts.id()) }
	}
	if n.opts.DefaultState {
		id, err := coord.ID(ctx, n.cluster.coordinator, n.opts.Type, n.opts.Name)
		if err != nil {
			return nil, err
		}
		o.Default, o.ID = true, id
	}
	return durable.New(o), nil
}

// restoreWait is how long clients wait for a connection while the node restores its model. After
// that, calls return an error with the progress.
const restoreWait = 2 * time.Second

// restore restores the model from the state directory, if there is one. It returns when that has
// ended or takes long, and the channel receives the result.
func (n *Node) restore(ctx context.Context) <-chan error {
	result := make(chan error, 1)
	if n.durable == nil {
		result <- nil
		return result
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		result <- n.durable.Open(ctx)
	}()
	select {
	case <-ended:
	case <-time.After(restoreWait):
	}
	return result
}

// keep returns the RPC handler of an engine's method. If the node has a state directory, what
// calls change is recorded there before they are answered.
func (n *Node) keep(m *service.Method, h engine.Handler) rpc.Handler {
	if n.durable == nil {
		if m.Name == "clear" {
			h = n.clear(h)
		}
		return n.handler(m, h)
	}
	if !durable.Records(m) {
		return n.whenRestored(n.handler(m, h))
	}
	handle := n.handler(m, func(c *engine.Call) error {
		return replay.Record(n.durable, m.Name, n.durable.NextCall(), c, h)
	})
	return n.whenRestored(func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if err := n.durable.Begin(req); err != nil {
			return nil, err
		}
		defer n.durable.End()
		req.Commit()
		return handle(ctx, req, out)
	})
}

// returns reports whether the node must compare its data with other nodes' before it answers.
func (n *Node) returns() bool {
	_, ok := n.engine.(engine.Returner)
	return ok && n.durable != nil
}

// prepareReturn keeps clients and other nodes from reading outdated data.
func (n *Node) prepareReturn(ctx context.Context) error {
	n.model.RLock()
	if n.common.Name != 0 || n.common.Clears != 0 { // else the state directory is new
		n.superseding.Store(true)
	}
	n.model.RUnlock()
	return n.durable.ClearOutdated(ctx)
}

const (
	returnAttempts = 3
	returnPause    = time.Second
)

// compare compares the data of an engine that stores it only on some nodes with theirs: this node
// may have been away. Nodes that cannot be reached compare theirs when they return.
func (n *Node) compare(ctx context.Context) error {
	for attempt := 1; ; attempt++ {
		err := n.tryCompare(ctx)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		if attempt == returnAttempts {
			n.log.Warn("this server may lack changes of others until they return: " + err.Error())
			return nil
		}
		select {
		case <-time.After(returnPause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// laterPauses is how long after its return a node compares its data again. Until processes have
// noticed that it is back, they change data on the others alone, for a few seconds at most.
var laterPauses = []time.Duration{2 * time.Second, 10 * time.Second, time.Minute}

// compareLater compares the data again after these pauses, and also each time when the node was
// missing in the ring, because it had lost its session. The returned function stops that.
func (n *Node) compareLater(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var comparing sync.WaitGroup
	comparing.Go(func() {
		sessions := n.cluster.coordinator.SessionChanges(ctx)
		for {
			returned, session := time.Now(), n.cluster.coordinator.Session().ID
			for _, pause := range laterPauses {
				select {
				case <-time.After(time.Until(returned.Add(pause))):
				case <-ctx.Done():
					return
				}
				if n.compare(ctx) != nil {
					return
				}
			}
			for id := session; id == session || id == ""; id = n.cluster.coordinator.Session().ID {
				select {
				case <-sessions:
				case <-ctx.Done():
					return
				}
			}
		}
	})
	return func() {
		cancel()
		comparing.Wait()
	}
}

func (n *Node) tryCompare(ctx context.Context) error {
	if err := n.durable.Begin(alone{}); err != nil {
		return err
	}
	defer n.durable.End()
	c := &engine.Call{Context: ctx}
	c.Begin(&n.model, service.None)
	c.Record(n.durable, "", n.durable.NextCall())
	defer c.Recorded()
	err := n.engine.(engine.Returner).Return(c)
	if c.Learned > 0 {
		n.cluster.mixer.Updated(c.Learned)
	}
	return errors.Join(err, n.durable.Commit())
}

// mayMix returns an error while a MIX would share outdated data, or make the node active with them.
func (n *Node) mayMix() error {
	if n.durable == nil {
		return nil
	}
	if err := n.durable.Ready(); err != nil {
		return err
	}
	if n.returns() && !n.compared.Load() {
		return errors.New("the server is comparing its data with those of the others")
	}
	return nil
}

// alone is a durable.Pauser for a call that no client has made.
type alone struct{}

func (alone) Pause(wait func()) error {
	wait()
	return nil
}

// clear returns the handler of the method clear for a node without a state directory.
func (n *Node) clear(h engine.Handler) engine.Handler {
	return func(c *engine.Call) error {
		err := h(c)
		if err == nil {
			n.common = n.common.Cleared() // the model is still locked
		}
		return err
	}
}

// whenRestored returns a handler that fails until the node has restored its model.
func (n *Node) whenRestored(h rpc.Handler) rpc.Handler {
	if n.durable == nil {
		return h
	}
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if err := n.durable.Ready(); err != nil {
			return nil, err
		}
		return h(ctx, req, out)
	}
}

// ready returns an error if the node, which is in a cluster, should receive no calls.
func (n *Node) ready() error {
	if n.opts.State != "" {
		if err := n.restored(); err != nil {
			return err
		}
	}
	return n.cluster.ready()
}

// restored returns an error until the node has restored its model. It has a state directory.
func (n *Node) restored() error {
	if n.durable == nil {
		return errors.New("the server is starting")
	}
	return n.durable.Ready()
}

// commit makes all changes durable, before calls are answered.
func (n *Node) commit() error { return n.durable.Commit() }
