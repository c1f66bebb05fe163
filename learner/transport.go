package learner

import (
	"context"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Local is the client.Transport to a server that was started with Open. Its other methods are for commands that train a
// model in their own process; calls over the network have no counterpart for them.
type Local struct {
	server *Server
	closed atomic.Bool
}

// Local returns a transport that calls the server's handlers directly.
func (s *Server) Local() *Local { return &Local{server: s} }

// Call implements client.Transport.
func (l *Local) Call(ctx context.Context, method string, params []byte, _ bool) ([]byte, error) {
	if l.closed.Load() {
		return nil, rpc.ErrClosed
	}
	return l.server.rpcServer.Call(ctx, method, params)
}

// Close implements client.Transport.
func (l *Local) Close() { l.closed.Store(true) }

// NewBatch returns an empty batch, or nil if the engine takes only encoded data.
func (l *Local) NewBatch() engine.Batch {
	if e, ok := l.server.model.engine.(engine.BatchLearner); ok {
		return e.NewBatch()
	}
	return nil
}

// LearnBatch learns a batch from NewBatch. Its errors are those of the method train.
func (l *Local) LearnBatch(ctx context.Context, b engine.Batch) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	c := engine.Call{Context: ctx}
	c.Begin(&l.server.model.RWMutex, service.Update)
	defer c.Unlock()
	err := l.server.model.engine.(engine.BatchLearner).LearnBatch(&c, b)
	l.server.executor.countUpdate(max(c.Learned, 1))
	return rpc.AsRemote(err)
}

// Settle tells the engine that no further examples will come.
func (l *Local) Settle() {
	if e, ok := l.server.model.engine.(engine.Settler); ok {
		l.server.model.Lock()
		defer l.server.model.Unlock()
		e.Settle()
	}
}

// TakeTest gives the engine the record of a test's answers, if it keeps such a record.
func (l *Local) TakeTest(record engine.Part) error {
	e, ok := l.server.model.engine.(engine.Tester)
	if !ok {
		return nil
	}
	l.server.model.Lock()
	defer l.server.model.Unlock()
	return e.TakeTest(record.Pack(nil))
}

// Silhouette returns how well the clusters fit their points, if the engine knows that.
func (l *Local) Silhouette() (mean float64, ok bool) {
	e, ok := l.server.model.engine.(engine.Clusterer)
	if !ok {
		return 0, false
	}
	l.server.model.RLock()
	defer l.server.model.RUnlock()
	return e.Silhouette()
}

// Export calls write with the two parts of a model file with the given id, which are only valid until it returns. The
// method save would instead choose a path that the models of other processes share.
func (l *Local) Export(ctx context.Context, id string, write func(head, model []byte) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	head, model, err := l.server.files.packModelWithFileHeader(ctx, id)
	if err != nil {
		return err
	}
	defer model.Release()
	return write(head, model.Bytes)
}
