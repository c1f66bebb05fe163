package learner

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines/classifier"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// yesterday is a clock by which checkpoints are always due. Otherwise the time between them is a
// multiple of the time that they take, which is long on a busy machine.
func yesterday() time.Time { return time.Now().AddDate(0, 0, -1) }

// storeOf returns the store of a perceptron's state directory, as another process has it.
func storeOf(dir, id string) (*durable.Store, error) {
	parsed, err := config.Parse([]byte(perceptron))
	if err != nil {
		return nil, err
	}
	log := slog.New(slog.DiscardHandler)
	e, err := classifier.New(parsed, engine.Env{ID: id, Cluster: true, Peers: engine.Alone{}, Now: time.Now, Log: log})
	if err != nil {
		return nil, err
	}
	svc, _ := service.Lookup("classifier")
	return durable.New(durable.Options{
		Dir: dir, Service: svc, Engine: e, Model: new(sync.RWMutex), Config: parsed, Text: perceptron, Now: yesterday, Log: log,
		Cluster: "test", Mixing: mix.Replayers,
	}), nil
}

// largeMember runs a server whose checkpoints are counted if another process writes them.
func largeMember(t *testing.T, s *coordtest.Fake, written *atomic.Int32) *running {
	return startMember(t, s, func(o *Options) {
		o.State, o.CheckpointPeriod = filepath.Join(t.TempDir(), "state"), 50*time.Millisecond
		o.Now = yesterday
		o.Checkpoint = func(ctx context.Context, dir, id string) error {
			store, err := storeOf(dir, id)
			if err == nil {
				err = store.Replay(ctx)
			}
			if err == nil {
				written.Add(1)
			}
			return err
		}
	})
}

// learnMany trains a server with many numbers, so that the model grows by megabytes.
func (r *running) learnMany(t *testing.T, label string, first int) {
	t.Helper()
	for i := range 10 {
		var numbers []any
		for j := range 10000 {
			numbers = append(numbers, []any{fmt.Sprint("number", first+10000*i+j), 1.5})
		}
		r.must(t, "train", "", []any{[]any{label, []any{[]any{}, numbers, []any{}}}})
	}
}

// Another process writes the checkpoints of large models also in a cluster, where MIX changes them.
func TestLargeModelsInClusters(t *testing.T) {
	need.CI(t)
	s := newService(t, perceptron)
	var written [2]atomic.Int32
	first := largeMember(t, s, &written[0])
	first.train(t, "b", "x", 1)
	first.learnMany(t, "a", 0)
	first.mix(t)
	second := largeMember(t, s, &written[1])
	poll.Until(t, "the second server has a checkpoint of the model that it took over", func() bool {
		newest := slices.Max(goldentest.Glob(t, filepath.Join(second.opts.State, "checkpoint-*.jubatus")))
		info, err := os.Stat(newest)
		return err == nil && info.Size() > 4<<20
	})
	nodes := []*running{first, second}
	for i, r := range nodes {
		before := written[i].Load()
		r.learnMany(t, "b", 100000*i)
		first.mix(t)
		poll.Until(t, "another process writes a checkpoint", func() bool {
			r.train(t, "b", "y", 1)
			first.mix(t)
			return written[i].Load() > before+1
		})
	}
	shared(t, nodes)
	if n := second.log.count("calls wait while the model is copied"); n > 0 {
		t.Errorf("the model of the second server was copied:\n%s", second.log)
	}

	// The journal leads to the present model, whoever has learned what is in it.
	second.model.RLock()
	want, name := second.model.engine.Pack(nil), second.model.version.Name
	second.model.RUnlock()
	store, err := storeOf(second.kill(t), second.opts.serverID())
	if err == nil {
		err = store.Restore(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	if store.Version.Name != name {
		t.Errorf("the restored model is not the last one: %+v", store.Version)
	}
	goldentest.SameObject(t, "model", want, store.Engine.Pack(nil), goldentest.AsIs, 1e-6)
}
