package journal

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
)

const extension = ".jubatus"

// newStore returns the store of a state directory, as a server with the given id has it.
func newStore(dir, id string, log *slog.Logger) (*durable.Store, error) {
	s, err := open(dir)
	if err != nil {
		return nil, err
	}
	s.journal.Close()
	text := s.last().Config
	parsed, err := config.Parse([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("read the configuration: %w", err)
	}
	o, err := durable.ReadOrigin(dir, s.last().Next)
	if err != nil {
		return nil, err
	}
	factory, _ := engines.Lookup(s.service.Type)
	env := engine.Env{ID: id, Now: time.Now, Log: log}
	if o.Cluster != "" {
		env.Cluster, env.CompatibilityMode, env.Peers = true, o.CompatibilityMode, engine.Alone{}
		env.LinearMixer = true
	}
	e, err := factory(parsed, env)
	if err != nil {
		return nil, fmt.Errorf("read the configuration: %w", err)
	}
	return durable.New(durable.Options{
		Dir: dir, Service: s.service, Engine: e, Model: new(sync.RWMutex), Config: parsed, Text: text, Now: time.Now, Log: log,
		Cluster: o.Cluster, CompatibilityMode: o.CompatibilityMode, Mixing: mix.Replayers,
	}), nil
}

// saveModel restores the model from a state directory, as a server does, and saves it. It reports
// calls that fail to warnings.
func saveModel(ctx context.Context, warnings io.Writer, dir, path string) error {
	store, err := newStore(dir, "journal", slog.New(slog.NewTextHandler(warnings, &slog.HandlerOptions{Level: slog.LevelWarn})))
	if err != nil {
		return err
	}
	if err := store.Restore(ctx); err != nil {
		return err
	}
	id := strings.TrimSuffix(filepath.Base(path), extension)
	system := modelfile.System{Time: time.Now().Unix(), Type: store.Service.Type, ID: id, Config: store.Text}
	if err := modelfile.Write(path, files.Private, system, store.Engine.Pack(nil)); err != nil {
		return fmt.Errorf("write %s: %w", path, modelfile.Detailed(err))
	}
	return nil
}
