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
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/engines"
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
	server, err := learner.New(learner.Options{
		Type: c.Type, Program: os.Args[0], Version: "embedded",
		Addr:    "127.0.0.1", // the start of the names of model files, as for servers
		DataDir: c.Dir, ModelPath: c.Model, Log: c.Log, Now: c.Now, Predicted: c.Predicted,
	}, factory)
	if err == nil {
		err = server.Open(c.Text)
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", c.Type, err)
	}
	return client.New(server.Local()), nil
}
