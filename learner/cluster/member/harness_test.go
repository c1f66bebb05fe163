package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	testType, testName = "classifier", "c"
	testConfig         = "config" // fits all configurations that begin with it
	firstEpoch         = 1
	ownRun             = 100 // the run of the tested server's updates
)

var (
	quiet       = slog.New(slog.DiscardHandler)
	errInjected = errors.New("injected failure")

	peer = manifest.Server{Identity: coord.Identity{Host: "127.0.0.1", Port: 2}, ID: "peer", Disk: true}
)

// rig is one real Server. Its engine, journal, mixer and peers are fakes, which record what they are asked to do.
type rig struct {
	*Server
	t      *testing.T
	ctx    context.Context
	fake   *coordtest.Fake
	client *hookedClient  // belongs to the server
	store  manifest.Store // belongs to all other processes

	// The following fields are guarded by the replica's lock.
	model   string
	version changes.ModelVersion

	mixer   Mixer
	options LowWaterMarkOptions
	disk    fakeDisk

	flushErr, switchErr, clearErr error
	retireErr                     error
	aside                         replica.Aside    // the result of Retire
	refusesSwitch                 bool             // the journal fails before it has replaced the model
	absent                        []coord.Identity // these servers send no diff
	beforeLead                    func()           // is called while the server waits for the master lock
	// answer plays the other servers.
	answer func(method string, argument []byte) ([]byte, error)

	mu     sync.Mutex
	events []string
}

// hookedClient lets a test act between the server's reads and writes of the manifest. Each hook is called once.
type hookedClient struct {
	*coordtest.FakeClient
	afterRead, beforeWrite func()
	afterWrite             func() error // returns the error of the write

	fault atomic.Pointer[fault] // nil if no request fails
}

// request is a call to the coordination service.
type request struct{ method, path string }

var (
	readManifest  = request{"Get", coord.LowWaterMarkPath(testType, testName)}
	writeManifest = request{"Replace", coord.LowWaterMarkPath(testType, testName)}
	listServers   = request{"List", coord.NodesPath(testType, testName)}
)

// fault makes one occurrence of a request fail.
type fault struct {
	request
	countdown atomic.Int64 // reaches 0 with the occurrence that fails
}

// failRequest makes the nth occurrence of req from now on fail with errInjected. The first one has the number 1.
func (r *rig) failRequest(req request, nth int64) {
	f := &fault{request: req}
	f.countdown.Store(nth)
	r.client.fault.Store(f)
}

// inject returns errInjected if this occurrence of req has to fail.
func (c *hookedClient) inject(req request) error {
	f := c.fault.Load()
	if f == nil || f.request != req {
		return nil
	}
	if f.countdown.Add(-1) == 0 {
		return errInjected
	}
	return nil
}

func callOnce(hook *func()) {
	if f := *hook; f != nil {
		*hook = nil
		f()
	}
}

func (c *hookedClient) Get(ctx context.Context, path string) (coord.Node, error) {
	if err := c.inject(request{"Get", path}); err != nil {
		return coord.Node{}, err
	}

	node, err := c.FakeClient.Get(ctx, path)
	if coord.IsLowWaterMark(path) {
		callOnce(&c.afterRead)
	}
	return node, err
}

func (c *hookedClient) List(ctx context.Context, path string, known func(string) bool) ([]coord.Child, error) {
	if err := c.inject(request{"List", path}); err != nil {
		return nil, err
	}
	return c.FakeClient.List(ctx, path, known)
}

func (c *hookedClient) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	if err := c.inject(request{"Replace", path}); err != nil {
		return 0, err
	}

	callOnce(&c.beforeWrite)
	version, err := c.FakeClient.Replace(ctx, path, data, version)
	if f := c.afterWrite; f != nil {
		c.afterWrite = nil
		err = f()
	}
	return version, err
}

// simulate runs test as a subtest in simulated time. The cluster has a manifest with an empty roster. The server has a
// state directory, which is not open, and needs attach or start.
func simulate(t *testing.T, name string, test func(*testing.T, *rig)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(t, newRig(t)) })
	})
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, ctx: t.Context(), fake: coordtest.NewFake(), model: "learned", version: changes.ModelVersion{Name: 1, Epoch: firstEpoch}}
	r.client = &hookedClient{FakeClient: r.fake.Open()}
	r.store = manifest.Store{Coordinator: r.fake.Open(), Type: testType, Name: testName}
	r.answer = func(string, []byte) ([]byte, error) { return nil, nil }
	r.must(coord.Prepare(r.ctx, r.store.Coordinator, testType, testName))
	r.must(coord.CreateDirs(r.ctx, r.store.Coordinator,
		coord.NodesPath(testType, testName), coord.ActivesPath(testType, testName)))
	r.change(func(m *manifest.Manifest) {
		*m = manifest.Manifest{Cluster: "cluster", Epoch: manifest.Epoch{Number: firstEpoch, Config: testConfig}}
	})

	dir := t.TempDir()
	r.Server = &Server{
		Member: r.newMember(dir), Life: lifecycle.New(), Config: testConfig,
		Fits:      func(config string) bool { return strings.HasPrefix(config, testConfig) },
		Find:      func(id string) (string, error) { return filepath.Join(dir, "own_"+id), nil },
		ConfigFor: func(learned string) string { return learned },
		Unpack:    r.unpack,
		Keep:      func(_ context.Context, cause string, epoch uint64) { r.note("keep %s %d", cause, epoch) },
	}

	model := replica.New(fakeEngine{model: &r.model}, new(sync.RWMutex), &r.version)
	r.mixer = Mixer{
		Context: r.ctx, Presence: coord.NewPresence(r.client, quiet), Replica: model,
		Journal: fakeJournal{replica.Memory(model), r}, Disk: &r.disk,
		Exchange: fakeLock{r}, Master: fakeMaster{r}, Mix: r.mix, Limit: 10 * time.Second,
		Running:       func() bool { return true },
		Changed:       func(bool) {},
		FinishUpdates: func(context.Context) { r.note("finish updates") },
		Settle:        func() error { r.note("settle"); return nil },
		SettleScratch: func(engine.Engine) error { r.note("settle scratch"); return nil },
		Reset:         func() { r.note("reset") },
		CatchUp:       func(context.Context) error { r.note("catch up"); return nil },
		Dial:          func() (Caller, func()) { return r.call, func() {} },
	}
	t.Cleanup(func() { r.mixer.Presence.Close(r.ctx) })
	return r
}

// newMember returns the member of a new process with the state directory dir.
func (r *rig) newMember(dir string) *Member {
	return New(Options{
		Store:    manifest.Store{Coordinator: r.client, Type: testType, Name: testName},
		Identity: coord.Identity{Host: "127.0.0.1", Port: 1}, Hosts: "hosts", Epochs: true, Dir: dir, Log: quiet,
	})
}

// useNoDisk takes the server's state directory away. It must be called before attach.
func (r *rig) useNoDisk() {
	r.Member = r.newMember("")
	r.mixer.Disk = nil
}

func (r *rig) attach() { r.Attach(r.mixer, r.options) }

// start makes the server a serving member, followed by peers. It forgets the events up to then.
func (r *rig) start(peers ...manifest.Server) {
	r.t.Helper()
	r.attach()
	r.must(r.Protocol.Enter(r.ctx))
	r.register(r.Member.Server())
	r.Status.Step(membership.Event{Kind: membership.Restored, Own: r.version})
	r.Status.Report(membership.Alone)
	r.must(r.follow())

	for _, s := range peers {
		r.register(s)
		r.enroll(s)
	}
	r.must(r.follow())
	r.takeEvents()
}

func (r *rig) follower() *follower { return r.Protocol.(managed).follower }

// follow makes one full pass over the manifest.
func (r *rig) follow() error { return r.follower().pass(r.ctx, membership.Follow) }

func (r *rig) id() string { return r.Member.Server().ID }

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("unexpected error: %v", err)
	}
}

// stored returns the manifest in the coordination service.
func (r *rig) stored() manifest.Record {
	r.t.Helper()
	record, err := r.store.Read(r.ctx)
	r.must(err)
	return record
}

// change changes the manifest as another process would.
func (r *rig) change(edit func(*manifest.Manifest)) {
	r.t.Helper()
	read := r.stored()
	next := read.Manifest
	edit(&next)
	_, err := r.store.Replace(r.ctx, read, next)
	r.must(err)
}

func makeLegacy(m *manifest.Manifest) { *m = manifest.Manifest{Legacy: true} }

func makeForeign(m *manifest.Manifest) { m.Cluster = "another cluster" }

func (r *rig) enroll(s manifest.Server) {
	r.change(func(m *manifest.Manifest) { m.Roster[s.ID] = s.Member() })
}

func (r *rig) forgetSelf() { r.change(func(m *manifest.Manifest) { *m = m.Forget(r.id()) }) }

// beginEpoch lets another server begin the epoch e.
func (r *rig) beginEpoch(e manifest.Epoch) {
	r.t.Helper()
	registered, err := r.store.Registered(r.ctx)
	r.must(err)
	e.Config = testConfig
	r.change(func(m *manifest.Manifest) { *m = m.Begin(e, true, registered, time.Now()) })
}

func (r *rig) create(path string, data []byte) {
	r.t.Helper()
	_, err := r.store.Coordinator.Create(r.ctx, path, data, coord.Ephemeral)
	r.must(err)
}

func (r *rig) register(s manifest.Server) {
	r.create(coord.NodePath(testType, testName, s.Identity), s.Entry())
}

func (r *rig) unregister(s manifest.Server) {
	r.must(r.store.Coordinator.Delete(r.ctx, coord.NodePath(testType, testName, s.Identity)))
}

// handle calls a method that the server offers to other members.
func (r *rig) handle(method string, argument []byte) ([]byte, error) {
	return r.Protocol.Methods()[method](argument, func() {})
}

func (r *rig) note(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, fmt.Sprintf(format, args...))
}

// noteLog makes each message that the server logs an event with its level, such as "log WARN". It must be called before
// attach.
func (r *rig) noteLog() { r.Member.Log = slog.New(notingHandler{slog.DiscardHandler, r}) }

type notingHandler struct {
	slog.Handler
	r *rig
}

func (notingHandler) Enabled(context.Context, slog.Level) bool { return true }

func (h notingHandler) Handle(_ context.Context, record slog.Record) error {
	h.r.note("log %s", record.Level)
	return nil
}

func (r *rig) takeEvents() (events []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	events, r.events = r.events, nil
	return events
}

// expectEvents checks the events since its last call, as far as they begin with one of some prefixes. want lists them
// with commas. The prefix "" selects all.
func (r *rig) expectEvents(want string, prefixes ...string) {
	r.t.Helper()
	events := slices.DeleteFunc(r.takeEvents(), func(event string) bool {
		return !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(event, prefix) })
	})
	if got := strings.Join(events, ", "); got != want {
		r.t.Errorf("the events are\n\t%q, want\n\t%q", got, want)
	}
}

// expectModel checks that the server has the model want, in the epoch of the stored manifest.
func (r *rig) expectModel(want string) {
	r.t.Helper()
	if epoch := r.stored().Epoch.Number; r.model != want || r.version.Epoch != epoch {
		r.t.Errorf("the model is %q in epoch %d, want %q in epoch %d", r.model, r.version.Epoch, want, epoch)
	}
}

// expectError checks an error. If want is nil, there must be none.
func (r *rig) expectError(call string, got, want error) {
	r.t.Helper()
	if !errors.Is(got, want) {
		r.t.Errorf("%s returned %v, want %v", call, got, want)
	}
}

func (r *rig) call(_ context.Context, _, method string, argument []byte) ([]byte, error) {
	r.note("call %s", method)
	return r.answer(method, argument)
}

// mix makes a MIX of all registered servers. The result of each call that it carries is the call's method.
func (r *rig) mix(ctx context.Context, seal func(Round) []engine.Change) (Round, error) {
	r.note("mix")
	time.Sleep(100 * time.Millisecond) // a loop of MIXes must not stop the simulated clock
	reading, err := r.LowWaterMark.Read(ctx)
	if err != nil || seal == nil {
		return Round{}, err
	}

	round := Round{Reading: reading, Result: &changes.Result{ModelVersion: r.mixer.Replica.Current()}}
	round.Result.Name, round.Result.Changes = NewName(), round.Result.Changes.Union(r.disk.updates)
	registered, err := r.store.Registered(ctx)
	for _, s := range registered {
		round.Nodes = append(round.Nodes, s.Identity)
		if !slices.Contains(r.absent, s.Identity) {
			round.From = append(round.From, s.Identity)
		}
	}

	var outcomes []replica.Outcome
	for _, call := range seal(round) {
		r.note("execute %s", call.Method)
		outcomes = append(outcomes, replica.Outcome{Result: []byte(call.Method)})
	}
	r.Protocol.Executed(round.Result.Name, outcomes)
	r.mixer.Replica.Lock()
	defer r.mixer.Replica.Unlock()
	r.version = round.Result.ModelVersion
	return round, err
}

// unpack accepts every model except "bad".
func (r *rig) unpack(f *modelfile.File, _ string) (commit func(), err error) {
	content, err := f.Model()
	if err != nil {
		return nil, err
	}
	model, err := content.String()
	if model == "bad" {
		return nil, errInjected
	}
	return func() { r.model = model }, err
}

// fileWith returns a model file with the text model, saved now.
func fileWith(model string) []byte {
	packed := mpack.AppendRaw(nil, model)
	return append(modelfile.Head(modelfile.System{Time: time.Now().Unix(), Type: testType, Config: testConfig}, packed), packed...)
}

// fakeEngine has a text as its model.
type fakeEngine struct {
	engine.Engine
	model *string
}

func (e fakeEngine) Pack(b []byte) []byte     { return mpack.AppendRaw(b, *e.model) }
func (fakeEngine) Mixables() []engine.Mixable { return nil }

func (e fakeEngine) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{"clear": func(c *engine.Call) error {
		c.Acquire()
		*e.model = ""
		return nil
	}}
}

type fakeJournal struct {
	replica.Journal
	r *rig
}

func (j fakeJournal) Flush(context.Context) error { return j.r.flushErr }

func (j fakeJournal) Clear(ctx context.Context, epoch uint64) error {
	j.r.note("clear")
	if j.r.clearErr != nil {
		return j.r.clearErr
	}
	return j.Journal.Clear(ctx, epoch)
}

func (j fakeJournal) Switch(ctx context.Context, s replica.Switch) (replica.Aside, error) {
	if j.r.refusesSwitch {
		return replica.Aside{}, errInjected
	}
	if s.File != "" {
		j.r.note("switch by renaming")
	} else {
		j.r.note("switch")
	}
	return replica.Aside{}, errors.Join(j.Replace(ctx, s.Size, s.Commit), j.r.switchErr)
}

func (j fakeJournal) Retire(_ context.Context, keep replica.Retention) (replica.Aside, error) {
	names := map[replica.Retention]string{replica.Previous: "previous", replica.Brief: "brief", replica.Unmerged: "unmerged"}
	j.r.note("retire %s", names[keep])
	return j.r.aside, j.r.retireErr
}

type fakeDisk struct {
	imported bool
	updates  changes.VersionVector
}

func (d *fakeDisk) Imported() bool                 { return d.imported }
func (d *fakeDisk) Updated() bool                  { return len(d.updates) > 0 }
func (d *fakeDisk) Updates() changes.VersionVector { return d.updates }

type fakeLock struct{ r *rig }

func (l fakeLock) Lock()   { l.r.note("lock") }
func (l fakeLock) Unlock() { l.r.note("unlock") }

// fakeMaster always gets the lock at once.
type fakeMaster struct{ r *rig }

func (fakeMaster) Try(waiting, working context.Context, needed func() bool, do func(context.Context) error) error {
	if waiting.Err() != nil || !needed() {
		return waiting.Err()
	}
	return do(working)
}

func (m fakeMaster) Lead(_ context.Context, do func(context.Context) error) error {
	callOnce(&m.r.beforeLead)
	return do(m.r.ctx)
}

func (fakeMaster) Answering(ctx context.Context) (context.Context, func()) {
	return context.WithCancel(ctx)
}
