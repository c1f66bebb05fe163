package learner_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const largeConfig = `{"method":"AROW","parameter":{"regularization_weight":1.0},"converter":{
	"string_rules":[{"key":"*","type":"space","sample_weight":"bin","global_weight":"idf"}]}}`

// repeat does in this process what another one does for a server.
func repeat(ctx context.Context, dir, id string) error {
	parsed, err := config.Parse([]byte(largeConfig))
	if err != nil {
		return err
	}
	svc, _ := service.Lookup("classifier")
	factory, _ := engines.Lookup("classifier")
	log := slog.New(slog.DiscardHandler)
	e, err := factory(parsed, engine.Env{ID: id, Now: time.Now, Log: log})
	if err != nil {
		return err
	}
	return durable.New(durable.Options{
		Dir: dir, Service: svc, Engine: e, Model: new(sync.RWMutex), Config: parsed, Text: largeConfig, Now: time.Now, Log: log,
	}).Replay(ctx)
}

// learnWords trains a classifier with texts of new words, numbered from n, and returns the next
// number. With 100 texts, the model grows by 4 MB.
func (s *server) learnWords(t *testing.T, n, texts int) int {
	t.Helper()
	for i := range texts {
		var text strings.Builder
		for range 500 {
			fmt.Fprintf(&text, "word%d ", n)
			n++
		}
		example := []any{[]string{"a", "b"}[i%2], []any{[]any{[]any{"text", text.String()}}}}
		if _, err := s.client.CallArgs(t.Context(), "train", "", []any{example}); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

// Checkpoints of large models are written without copying them, while the server learns. Another
// model can be loaded at any time, and if there is no other process, the model is copied.
func TestCheckpointsOfLargeModels(t *testing.T) {
	need.CI(t)
	state := filepath.Join(t.TempDir(), "state")
	var written atomic.Int32
	var other atomic.Pointer[func(ctx context.Context) error] // replaces the other process
	s := serve(t, "classifier", largeConfig, state, begin, func(o *learner.Options) {
		o.Now, o.CheckpointPeriod = time.Now, 20*time.Millisecond
		o.Checkpoint = func(ctx context.Context, dir, id string) error {
			if f := other.Load(); f != nil {
				return (*f)(ctx)
			}
			err := repeat(ctx, dir, id)
			if err == nil {
				written.Add(1)
			}
			return err
		}
	})
	words := 0
	for n := range int32(2) {
		words = s.learnWords(t, words, 100)
		poll.Until(t, "another checkpoint is written", func() bool {
			s.learnWords(t, 0, 1) // again
			return written.Load() > n
		})
	}
	saved := s.model(t) // as "test"
	if got := serve(t, "classifier", largeConfig, crash(t, state), later).model(t); !bytes.Equal(got, saved) {
		t.Error("the model that was restored differs")
	}

	busy := make(chan struct{}, 1)
	wait := func(ctx context.Context) error {
		busy <- struct{}{}
		<-ctx.Done()
		return ctx.Err()
	}
	other.Store(&wait)
	words = s.learnWords(t, words, 100)
	<-busy
	if _, err := s.client.CallArgs(t.Context(), "load", "", "test"); err != nil {
		t.Fatal(err)
	}
	if got := serve(t, "classifier", largeConfig, crash(t, state), later).model(t); !bytes.Equal(got, saved) {
		t.Error("the model that was restored differs from the one that was loaded")
	}

	fail := func(context.Context) error { return errors.New("there is no other process") }
	other.Store(&fail)
	newest := func() string { return slices.Max(goldentest.Glob(t, filepath.Join(state, "checkpoint-*.jubatus"))) }
	before := newest()
	s.learnWords(t, words, 100)
	poll.Until(t, "the model is copied", func() bool { return newest() > before })
	s.stop(t)
	if got := strings.Count(s.log.String(), "there is no other process"); got == 0 {
		t.Errorf("no warning:\n%s", &s.log)
	}
}

// A large model that consists of arrays is copied: no other process replays its journal.
func TestCheckpointsCopyArrays(t *testing.T) {
	need.CI(t)
	const config = `{"edition":3,"method":"adaptive"}`
	state := filepath.Join(t.TempDir(), "state")
	s := serve(t, "classifier", config, state, begin, func(o *learner.Options) {
		o.Now, o.CheckpointPeriod = time.Now, 20*time.Millisecond
		o.Checkpoint = func(context.Context, string, string) error {
			t.Error("another process is asked to replay the journal")
			return errors.New("there is no other process")
		}
	})
	// Only a checkpoint after a large one can be left to another process.
	words, large := 0, map[string]bool{}
	poll.Until(t, "there are two large checkpoints", func() bool {
		words = s.learnWords(t, words, 10)
		for _, path := range goldentest.Glob(t, filepath.Join(state, "checkpoint-*.jubatus")) {
			if info, err := os.Stat(path); err == nil && info.Size() > 5<<20 {
				large[path] = true
			}
		}
		return len(large) >= 2
	})
	s.stop(t)
}
