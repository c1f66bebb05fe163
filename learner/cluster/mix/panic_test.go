package mix

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// brittle is an engine with a set of labels, which both kinds of mixers can
// share. It panics in the methods that a test has broken. Those that would have
// changed the labels remove all of them first.
type brittle struct {
	engine.Engine
	*shared.Counts

	mu       sync.Mutex
	broken   []string
	panicked map[string]bool
}

// breaks breaks these methods and repairs all others.
func (b *brittle) breaks(methods ...string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.broken, b.panicked = methods, map[string]bool{}
}

// allPanicked reports whether every broken method has been called.
func (b *brittle) allPanicked() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.panicked) == len(b.broken)
}

func (b *brittle) reads(method string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if slices.Contains(b.broken, method) {
		b.panicked[method] = true
		panic(method + " is broken")
	}
}

func (b *brittle) writes(method string) {
	defer func() {
		if cause := recover(); cause != nil {
			b.Clear()
			panic(cause)
		}
	}()
	b.reads(method)
}

func (b *brittle) Mixables() []engine.Mixable { return []engine.Mixable{b} }

func (b *brittle) Pack(out []byte) []byte {
	b.reads("Pack")
	return b.Counts.Pack(out)
}

func (b *brittle) Unpack(r *mpack.Reader, from engine.Source) (func(), error) {
	b.reads("Unpack")
	commit, err := b.Counts.Unpack(r, from)
	return func() { b.writes("commit"); commit() }, err
}

func (b *brittle) Version() uint64 {
	b.reads("Version")
	return b.Counts.Version()
}

func (b *brittle) Diff(out []byte) []byte {
	b.reads("Diff")
	return b.Counts.Diff(out)
}

func (b *brittle) Requeue() { b.writes("Requeue") }

func (b *brittle) Put(r *mpack.Reader) (ok bool, err error) {
	b.writes("Put")
	return b.Counts.Put(r)
}

func (b *brittle) NewFold() engine.Fold {
	b.reads("NewFold")
	return brittleFold{b, b.Counts.NewFold()}
}

type brittleFold struct {
	b *brittle
	engine.Fold
}

func (f brittleFold) Add(diff *mpack.Reader) error {
	f.b.reads("Add")
	return f.Fold.Add(diff)
}

func (f brittleFold) Append(out []byte) []byte {
	f.b.reads("Append")
	return f.Fold.Append(out)
}

func (b *brittle) PullArgument(out []byte) []byte {
	b.reads("PullArgument")
	return mpack.AppendNil(out)
}

func (b *brittle) Pull(_ *mpack.Reader, out []byte) ([]byte, error) {
	b.reads("Pull")
	labels := map[string]bool{}
	for _, l := range b.IDs() {
		labels[l] = true
	}
	return appendNames(out, labels), nil
}

func (b *brittle) Push(r *mpack.Reader) error {
	b.writes("Push")
	labels, err := readNames(r)
	for l := range labels {
		b.Enter([]byte(l))
	}
	return err
}

// brittleNode is a server with a brittle engine.
type brittleNode struct {
	*testNode
	*brittle
}

func startBrittle(t testing.TB, service *coordtest.Fake, mixer string) brittleNode {
	t.Helper()
	b := &brittle{Counts: shared.NewCounts()}
	return brittleNode{startNode(t, service, mixer, b), b}
}

// learn adds a label, once the model is free.
func (n brittleNode) learn(t testing.TB, label string) {
	t.Helper()
	poll.Until(t, "the model is not locked", n.Model.TryLock)
	defer n.Model.Unlock()
	n.Enter([]byte(label))
}

// has reports whether the model is free and has these labels.
func (n brittleNode) has(labels ...string) bool {
	if !n.Model.TryRLock() {
		return false
	}
	defer n.Model.RUnlock()
	return !slices.ContainsFunc(labels, func(l string) bool { return n.Find([]byte(l)) < 0 })
}

// answers makes sure that a call is answered, if only with an error.
func (n brittleNode) answers(t testing.TB, method string, args ...any) {
	t.Helper()
	var remote *rpc.RemoteError
	if _, err := n.call(t, method, args...); err != nil && !errors.As(err, &remote) {
		t.Fatalf("%s is not answered: %v", method, err)
	}
}

// A server whose engine panics still answers calls, does not keep the others from
// mixing, and has the same model as they do once the engine works again.
func TestPanics(t *testing.T) {
	need.Long(t)
	tests := []struct{ mixer, broken string }{
		{LinearMixer, "Diff"},
		{LinearMixer, "Diff Requeue"},
		{LinearMixer, "NewFold"},
		{LinearMixer, "Add"},
		{LinearMixer, "Append"},
		{LinearMixer, "Put"},
		{LinearMixer, "Version"},
		{LinearMixer, "Pack"},
		{LinearMixer, "Put Unpack"},
		{LinearMixer, "Put commit"},
		{RandomMixer, "PullArgument"},
		{RandomMixer, "Pull"},
		{RandomMixer, "Push"},
		{BroadcastMixer, "PullArgument"},
		{BroadcastMixer, "Pull"},
		{BroadcastMixer, "Push"},
		{SkipMixer, "PullArgument"},
		{SkipMixer, "Pull"},
		{SkipMixer, "Push"},
	}
	for _, tt := range tests {
		t.Run(tt.mixer+" "+tt.broken, func(t *testing.T) {
			t.Parallel()
			service := coordtest.NewFake()
			a, b, c := startBrittle(t, service, tt.mixer), startBrittle(t, service, tt.mixer), startBrittle(t, service, tt.mixer)
			// share adds a label to the first server and mixes until all have it.
			share := func(label string, nodes ...brittleNode) {
				t.Helper()
				nodes[0].learn(t, label)
				poll.Until(t, label+" is shared", func() bool {
					for _, n := range nodes {
						n.mix(t)
					}
					return !slices.ContainsFunc(nodes, func(n brittleNode) bool { return !n.has(label) })
				})
			}
			share("first", b, a, c)

			a.breaks(strings.Fields(tt.broken)...)
			poll.Until(t, "the engine panics", func() bool {
				b.mix(t)
				a.answers(t, "do_mix")
				if tt.mixer == LinearMixer {
					a.answers(t, "get_model", 0)
				}
				return a.allPanicked()
			})
			a.learn(t, "second")
			share("third", b, c)

			a.breaks()
			poll.Until(t, "the node has recovered", func() bool {
				b.mix(t)
				a.mix(t)
				return a.active(t) && a.has("first", "third")
			})
			share("fourth", a, b, c)

			// A panic in its last round does not keep a server from stopping.
			a.breaks(strings.Fields(tt.broken)...)
			a.mixer.Updated(1)
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			a.mixer.Drain(ctx)
			poll.Until(t, "all locks are released", func() bool {
				waiting, err := b.Coordinator.Children(t.Context(), coord.MasterLockPath("t", "n"))
				return err == nil && len(waiting) == 0 && a.has()
			})
		})
	}
}

// A server that has put a diff only in part is not current until it has the model of
// another server.
func TestIncompletePut(t *testing.T) {
	service := coordtest.NewFake()
	a, b := startBrittle(t, service, LinearMixer), startBrittle(t, service, LinearMixer)
	b.learn(t, "first")
	a.breaks("Put", "Unpack")
	b.mix(t)
	a.breaks("Unpack")
	b.learn(t, "second")
	b.mix(t)
	status := map[string]string{}
	a.mixer.Status(func(key, value string) { status[key] = value })
	if a.has("first") || status["linear_mixer.is_obsolete"] != "1" {
		t.Errorf("labels %v, status %v", a.IDs(), status)
	}
	a.breaks()
	poll.Until(t, "the node has recovered", func() bool { return a.active(t) && a.has("first", "second") })
}

// halves is a brittle engine with a second part, which can refuse results.
type halves struct {
	*brittle
	second *refusing
}

func (h halves) Mixables() []engine.Mixable { return []engine.Mixable{h.brittle, h.second} }

type refusing struct {
	*shared.Counts
	refuses atomic.Bool
}

func (r *refusing) Put(diff *mpack.Reader) (ok bool, err error) {
	if r.refuses.Load() {
		return false, errors.New("this part refuses the result")
	}
	return r.Counts.Put(diff)
}

// A checkpoint has the model's version, but not the state of its server. So after a restart, only the version shows that
// another model is better.
func TestPartOfAResultMakesAnOlderModel(t *testing.T) {
	service := coordtest.NewFake()
	start := func() (brittleNode, *refusing) {
		e := halves{&brittle{Counts: shared.NewCounts()}, &refusing{Counts: shared.NewCounts()}}
		return brittleNode{startNode(t, service, LinearMixer, e), e.brittle}, e.second
	}
	versionOf := func(n brittleNode) changes.ModelVersion { return n.mixer.(*linearMixer).participant.replica.Current() }

	intact, _ := start()
	damaged, second := start()
	second.refuses.Store(true)
	damaged.breaks("Unpack") // so that it keeps its model
	intact.learn(t, "first")
	intact.mix(t)

	own, other := versionOf(damaged), versionOf(intact)
	if !damaged.has("first") || own.Same(other) || own.Rivals(other) || !other.Newer(own) {
		t.Errorf("the damaged model has the labels %v and the version %v, and the intact one has %v", damaged.IDs(), own, other)
	}
}
