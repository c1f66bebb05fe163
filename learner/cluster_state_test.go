package learner

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// kill ends a server as if its process were killed, and returns a copy of its state directory.
func (r *running) kill(t testing.TB) (state string) {
	t.Helper()
	r.coordinator.Expire()
	r.rpcServer.Close() // no call is answered anymore
	state = CopyState(t, r.opts.State)
	r.cancel()
	<-r.result
	close(r.result)
	return state
}

// CopyState returns a copy of the state directory of a server that may be running. It is exported
// for the tests of package learner_test.
func CopyState(t testing.TB, dir string) (state string) {
	t.Helper()
	poll.Until(t, "the state directory is copied", func() bool { // while no checkpoint is written
		state = filepath.Join(t.TempDir(), "state")
		before := goldentest.Glob(t, filepath.Join(dir, "*"))
		err := os.CopyFS(state, os.DirFS(dir))
		return err == nil && slices.Equal(before, goldentest.Glob(t, filepath.Join(dir, "*")))
	})
	return state
}

// teacher trains a classifier with its own label.
type teacher struct {
	label              string
	answered, attempts int
}

// teach trains random servers until ctx ends.
func (x *teacher) teach(ctx context.Context, random *rand.Rand, nodes func() []*running) {
	for ctx.Err() == nil {
		all := nodes()
		if len(all) == 0 {
			time.Sleep(time.Millisecond)
			continue
		}
		r := all[random.IntN(len(all))]
		x.attempts++
		example := []any{x.label, []any{[]any{[]any{"text", "a b " + x.label}}, []any{}, []any{}}}
		if _, err := r.client.CallArgs(ctx, "train", "", []any{example}); err == nil {
			x.answered++
		}
	}
}

// However servers of a cluster are killed, each example is counted once.
func TestClusterCountsOnce(t *testing.T) {
	need.Long(t)
	t.Parallel()
	seeds := need.Sample[uint64](1, 4)
	if need.Torturing() {
		seeds = 24
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			countOnce(t, seed)
		})
	}
}

func countOnce(t *testing.T, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	service := newService(t, `{"method":"perceptron","converter":{
		"string_rules":[{"key":"*","type":"space","sample_weight":"tf","global_weight":"idf"}]}}`)
	member := func(state string) *running {
		r := prepareMember(t, service, func(o *Options) {
			o.State, o.IntervalCount, o.Threads = state, 30, 4
			o.CheckpointPeriod, o.LowWaterMarkPeriod = 50*time.Millisecond, 100*time.Millisecond
		})
		r.run(t)
		return r
	}
	var mu sync.Mutex
	var nodes []*running
	var states []string
	for range 3 {
		nodes = append(nodes, member(filepath.Join(t.TempDir(), "state")))
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	teachers := make([]teacher, 4)
	var teaching sync.WaitGroup
	for i := range teachers {
		teachers[i].label = fmt.Sprint("label", i)
		choice := rand.New(rand.NewPCG(seed, uint64(i)+1))
		teaching.Go(func() {
			teachers[i].teach(ctx, choice, func() []*running {
				mu.Lock()
				defer mu.Unlock()
				return slices.DeleteFunc(slices.Clone(nodes), func(r *running) bool { return !r.cluster.mixer.Active() })
			})
		})
	}
	for range 8 {
		time.Sleep(time.Duration(random.IntN(200)) * time.Millisecond)
		mu.Lock()
		for range 1 + random.IntN(len(nodes)+1) {
			if len(nodes) > 0 {
				i := random.IntN(len(nodes))
				states = append(states, nodes[i].kill(t))
				nodes = slices.Delete(nodes, i, i+1)
			}
		}
		mu.Unlock()
		time.Sleep(time.Duration(random.IntN(100)) * time.Millisecond)
		for _, state := range states {
			r := member(state)
			mu.Lock()
			nodes = append(nodes, r)
			mu.Unlock()
		}
		states = nil
	}
	stop()
	teaching.Wait()
	for _, r := range nodes {
		poll.Until(t, "the server is active", r.cluster.mixer.Active)
	}
	shared(t, nodes)
	all := 0
	for _, x := range teachers {
		got := int(count(nodes[0].must(t, "get_labels", ""), x.label))
		if got < x.answered || got > x.attempts {
			t.Errorf("%s is counted %d times, want %d to %d", x.label, got, x.answered, x.attempts)
		}
		all += got
	}
	if n := nodes[0].documents(t); n != int64(all) {
		t.Errorf("the converter counts %d documents, want %d", n, all)
	}
}

// documents returns the number of documents that the converter has counted for idf.
func (r *running) documents(t *testing.T) int64 {
	t.Helper()
	r.model.RLock()
	defer r.model.RUnlock()
	model, err := goldentest.Decode(r.model.engine.Pack(nil))
	if err != nil {
		t.Fatal(err)
	}
	weights := model.(goldentest.List)[1].(goldentest.List)
	return weights[1].(goldentest.List)[0].(int64) + weights[2].(goldentest.List)[0].(int64)
}

func count(labels goldentest.Value, label string) int64 {
	for _, e := range labels.(goldentest.Map) {
		if e.Key == label {
			return e.Value.(int64)
		}
	}
	return 0
}

// shared mixes until all servers have the same labels.
func shared(t *testing.T, nodes []*running) {
	t.Helper()
	poll.Until(t, "all nodes have the same", func() bool {
		nodes[0].mix(t)
		for _, r := range nodes {
			if r.labels(t) != nodes[0].labels(t) || r.cluster.mixer.Stats().Unshared > 0 {
				return false
			}
		}
		return true
	})
}

// A server that was away does not bring back what was cleared, or replaced by a saved model.
func TestAwayWhileCleared(t *testing.T) {
	t.Parallel()
	for _, method := range []string{"clear", "load"} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			service := newService(t, perceptron)
			saved := t.TempDir()
			member := func(state string) *running {
				return startMember(t, service, func(o *Options) { o.State, o.DataDir = state, saved })
			}
			var nodes []*running
			for range 3 {
				nodes = append(nodes, member(filepath.Join(t.TempDir(), "state")))
			}
			nodes[0].train(t, "saved", "x", 1)
			nodes[0].mix(t)
			arguments := []any{""}
			if method == "load" {
				nodes[0].must(t, "save", "", "one")
				arguments = append(arguments, "one")
			}
			nodes[1].train(t, "shared", "x", 1)
			nodes[1].mix(t)
			nodes[2].train(t, "old", "x", 1) // and not shared
			state := nodes[2].kill(t)
			for _, r := range nodes[:2] {
				r.must(t, method, arguments...)
			}
			nodes[0].train(t, "new", "x", 1)
			nodes[2] = member(state)
			nodes[2].train(t, "later", "x", 1)
			shared(t, nodes)
			want := "[{later 1} {new 1}]"
			if method == "load" {
				want = "[{later 1} {new 1} {saved 1}]"
			}
			if got := nodes[2].labels(t); got != want {
				t.Errorf("labels %s, want %s", got, want)
			}
			var states []string // of all, which are killed now
			for _, r := range nodes {
				states = append(states, r.kill(t))
			}
			for i, state := range states {
				nodes[i] = member(state)
			}
			shared(t, nodes)
			if got := nodes[0].labels(t); got != want {
				t.Errorf("labels %s after a restart, want %s", got, want)
			}
		})
	}
}

// Servers delete changes that all have on disk. After that, none starts alone with an older model.
func TestFloor(t *testing.T) {
	t.Parallel()
	service := newService(t, perceptron)
	member := func(state string, change ...func(*Options)) *running {
		return prepareMember(t, service, append(change, func(o *Options) {
			o.State, o.CheckpointPeriod, o.LowWaterMarkPeriod = state, 20*time.Millisecond, time.Millisecond
		})...)
	}
	var nodes []*running
	for range 3 {
		r := member(filepath.Join(t.TempDir(), "state"))
		r.run(t)
		r.waitActive(t, service)
		nodes = append(nodes, r)
	}
	old := CopyState(t, nodes[0].opts.State)
	records := func(r *running) string { // the oldest
		return filepath.Base(slices.Min(goldentest.Glob(t, filepath.Join(r.opts.State, "journal-*"))))
	}
	newest := filepath.Base(slices.Max(goldentest.Glob(t, filepath.Join(nodes[1].opts.State, "journal-*"))))
	examples := 0
	defer func() {
		if t.Failed() {
			for _, r := range nodes {
				t.Log(r.log, r.model.durable.Kept(), r.model.version.Changes)
			}
		}
	}()
	poll.Until(t, "servers delete changes that are newer than the copy", func() bool {
		for _, r := range nodes {
			r.train(t, "yes", "x", 1)
			examples++
		}
		nodes[0].mix(t)
		return records(nodes[1]) > newest
	})
	shared(t, nodes)
	nodes[0].kill(t)
	nodes[2].kill(t)
	nodes[1].stop(t)

	below := member(old)
	below.run(t)
	poll.Until(t, "the server finds out that its model is too old", func() bool {
		return below.log.count("--accept_loss") > 0
	})
	if below.cluster.mixer.Active() {
		t.Error("it is active")
	}
	r := member(nodes[1].opts.State)
	r.run(t)
	for _, r := range []*running{r, below} {
		poll.Until(t, "the server is active", r.cluster.mixer.Active)
	}
	if got, want := below.labels(t), fmt.Sprintf("[{yes %d}]", examples); got != want {
		t.Errorf("labels %s, want %s", got, want)
	}
	r.kill(t)
	below.kill(t)

	r = member(old, func(o *Options) { o.AcceptLoss = true })
	r.run(t)
	poll.Until(t, "the server uses its old model", r.cluster.mixer.Active)
}

// A server can take its state directory into a cluster, and leave it again.
func TestStateMoves(t *testing.T) {
	service := newService(t, perceptron)
	state := filepath.Join(t.TempDir(), "state")
	standalone := func() *running {
		return start(t, configFile(t, perceptron), func(o *Options) {
			o.Type, o.Program, o.State = "classifier", "jubaclassifier", state
		})
	}
	r := standalone()
	r.train(t, "alone", "x", 1)
	r.stop(t)

	first := startMember(t, service, func(o *Options) { o.State = state })
	second := startMember(t, service, func(o *Options) { o.State = filepath.Join(t.TempDir(), "state") })
	second.train(t, "together", "x", -1)
	nodes := []*running{first, second}
	shared(t, nodes)
	want := "[{alone 1} {together 1}]"
	for _, r := range nodes {
		if got := r.labels(t); got != want {
			t.Errorf("labels %s, want %s", got, want)
		}
	}
	second.kill(t)
	first.stop(t)

	r = standalone()
	if got := r.labels(t); got != want {
		t.Errorf("standalone again: labels %s, want %s", got, want)
	}
	r.train(t, "again", "x", 1)
	killed := CopyState(t, state)
	r.stop(t)
	prepareMember(t, service, func(o *Options) { o.State = killed }).fails(t)
}
