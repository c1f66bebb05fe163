// Package embedded runs an engine in the calling process, without a server:
//
//	m, err := embedded.Open(embedded.Config{Type: "classifier", Text: config})
//	trained, err := m.Classifier("").Train(ctx, examples...)
//
// Open returns the same client as client.Dial, with the same results and errors
// as a server with the same configuration. A program can therefore start with
// Open and switch to a server later.
//
// Saved models have the same format as those of servers. A server can start
// with such a file (--model_file), and Config.Model may be a file saved by a
// server.
//
// This package is meant for users. See docs/go.md.
package embedded

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/typed"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// Config configures an engine. Text or Model is required. With both, the model must fit that configuration.
type Config struct {
	Type  string       // of the engine, as in the servers' names: "classifier", "nearest_neighbor"
	Text  string       // the configuration in JSON, as for servers
	Model string       // the path of a saved model, which contains its configuration
	Dir   string       // where Save and Load keep models; empty means the current directory
	Log   *slog.Logger // receives what a server would log; may be nil

	// Now returns the time at which data arrive, to learn from old ones as if they
	// were new. If it is nil, time.Now is used.
	Now func() time.Time

	// Predicted, if set, receives each answer that a classifier or regression evaluates before it learns
	// the example: the label, or the value. Slow methods evaluate only some. It must not call the model.
	// The examples of a call are then evaluated and learned one by one, in their order.
	Predicted func(label string, value float64)
}

// Open creates an engine and returns a client for it, which is safe for
// concurrent use. Cluster names passed to the client's methods are ignored.
func Open(c Config) (*client.Client, error) {
	factory, ok := engines.Lookup(c.Type)
	if !ok {
		return nil, fmt.Errorf("open engine: there is no type %q", c.Type)
	}
	if c.Text == "" && c.Model == "" {
		return nil, fmt.Errorf("open %s: there is neither a configuration nor a model", c.Type)
	}
	m := &model{}
	n, err := learner.New(learner.Options{
		Type: c.Type, Program: os.Args[0], Version: "embedded",
		Addr:    "127.0.0.1", // the start of the names of model files, as for servers
		DataDir: c.Dir, ModelPath: c.Model, Log: c.Log, Now: c.Now, Predicted: c.Predicted,
	}, func(cfg *config.Value, env engine.Env) (_ engine.Engine, err error) {
		m.engine, err = factory(cfg, env)
		return m.engine, err
	})
	if err == nil {
		err = n.Open(c.Text)
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", c.Type, err)
	}
	m.server = n.RPCServer()
	return client.New(m), nil
}

// model is a client.Transport that calls the engine's handlers directly.
type model struct {
	server *rpc.Server
	engine engine.Engine
	closed atomic.Bool
}

// Call implements client.Transport.
func (m *model) Call(ctx context.Context, method string, params []byte, _ bool) ([]byte, error) {
	if m.closed.Load() {
		return nil, rpc.ErrClosed
	}
	return m.server.Call(ctx, method, params)
}

// NewBatch implements typed.Model.
func (m *model) NewBatch() typed.Batch {
	if e, ok := m.engine.(typed.Model); ok {
		return e.NewBatch()
	}
	return nil
}

// Settle tells an engine that can make use of it that no further examples will come. No call may be in progress.
func (m *model) Settle() {
	if e, ok := m.engine.(interface{ Settle() }); ok {
		e.Settle()
	}
}

// Test implements typed.Tester. An engine without quantiles has no ranges.
func (m *model) Test(pairs []typed.Pair) typed.Coverage {
	if e, ok := m.engine.(typed.Tester); ok {
		return e.Test(pairs)
	}
	return typed.Coverage{}
}

// Close implements client.Transport.
func (m *model) Close() { m.closed.Store(true) }
