package consumers

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

const source = "topic/id/0"

var (
	trainMethod = service.Method{Name: "train", Args: make([]service.Field, 1), Role: service.Write, Routing: service.Random}

	errBadExample = errors.New("bad example")
	errUsual      = errors.New("the usual handler was called")
)

// rig is a service whose examples are the offsets of their records.
type rig struct {
	*Service
	version changes.ModelVersion
	learned []int64
	calls   int // of the engine
	// beforeExample is called while the model is unlocked. Its error ends the call.
	beforeExample func(offset int64) error
}

func newRig(run string, cluster *Cluster) *rig {
	r := &rig{beforeExample: func(int64) error { return nil }}
	stored := positioned.Wrap(emptyEngine{})
	r.Service = New(Server{ID: "server", Incarnation: run, Model: replica.New(stored, new(sync.RWMutex), &r.version), Stored: stored, Cluster: cluster})
	return r
}

// linearCluster returns a cluster that has the linear mixer and no manifest.
func linearCluster() *Cluster {
	store := manifest.Store{Type: "classifier", Name: "c"}
	return &Cluster{Member: member.New(member.Options{Store: store}), Linear: true, Advanced: func() {}}
}

func (r *rig) learn(c *engine.Call) error {
	r.calls++
	if c.N != 1 {
		return fmt.Errorf("the engine got %d arguments", c.N)
	}
	d := mpack.Decode(&c.Args)
	for _, offset := range mpack.List(d, (*mpack.Decoder).Int64) {
		if err := r.beforeExample(offset); err != nil {
			return err
		}
		r.learned = append(r.learned, offset)
		c.Learned++
	}
	return d.Err()
}

// call calls method with n encoded arguments.
func (r *rig) call(method service.Method, n int, args []byte) error {
	c := engine.Call{N: n, Args: mpack.NewReader(args)}
	c.Begin(r.server.Model.RWMutex, service.Update)
	return r.Advancing(&method, r.learn, func(*engine.Call) error { return errUsual })(&c)
}

// request returns the request for the records in [from, to).
func request(epoch uint64, from, to int64) positions.Request {
	r := positions.Request{Epoch: epoch, Ranges: []positions.Range{{Source: source, From: from, To: positions.Position{Offset: to}}}}
	for offset := from; offset < to; offset++ {
		r.Steps = append(r.Steps, positions.Step{Offset: offset + 1})
	}
	return r
}

// arguments returns an example for each step of r, followed by r.
func arguments(r positions.Request) []byte {
	args := mpack.AppendArrayHeader(nil, len(r.Steps))
	for _, step := range r.Steps {
		args = mpack.AppendInt(args, step.Offset-1)
	}
	return r.Append(args)
}

// train sends the records in [from, to). With epoch 0, the call is a copy for a challenger.
func (r *rig) train(epoch uint64, from, to int64) error {
	return r.call(trainMethod, 2, arguments(request(epoch, from, to)))
}

func (r *rig) mustTrain(t *testing.T, epoch uint64, from, to int64) {
	t.Helper()
	if err := r.train(epoch, from, to); err != nil {
		t.Fatalf("training with the records from %d to %d: %v", from, to, err)
	}
}

func (r *rig) failAt(bad int64) {
	r.beforeExample = func(offset int64) error {
		if offset == bad {
			return errBadExample
		}
		return nil
	}
}

func (r *rig) expect(t *testing.T, position int64, learned ...int64) {
	t.Helper()
	if got := r.server.Stored.Positions[source].Offset; got != position || !slices.Equal(r.learned, learned) {
		t.Errorf("the model has learned %v and is at %d, want %v and %d", r.learned, got, learned, position)
	}
}

func TestOtherCallsGoToTheUsualHandler(t *testing.T) {
	query, broadcast := trainMethod, trainMethod
	query.Role, broadcast.Routing = service.Read, service.Broadcast
	withRequest := arguments(request(0, 0, 1))
	for _, tc := range []struct {
		name   string
		method service.Method
		n      int
		args   []byte
	}{
		{"a query", query, 2, withRequest},
		{"a broadcast", broadcast, 2, withRequest},
		{"a user's argument that resembles a request", trainMethod, 1, request(0, 0, 1).Append(nil)},
		{"a surplus argument that is no request", trainMethod, 2, mpack.AppendNil(mpack.AppendArrayHeader(nil, 0))},
	} {
		if err := newRig("run", nil).call(tc.method, tc.n, tc.args); !errors.Is(err, errUsual) {
			t.Errorf("%s returned %v, want %v", tc.name, err, errUsual)
		}
	}
}

func TestMalformedCallsChangeNothing(t *testing.T) {
	badStep := request(0, 1, 2)
	badStep.Steps[0].Range = 1
	oneExample := mpack.AppendInt(mpack.AppendArrayHeader(nil, 1), 0)
	for name, args := range map[string][]byte{
		"a step without a range":   arguments(badStep),
		"more steps than examples": request(0, 0, 2).Append(oneExample),
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig("run", nil)
			r.mustTrain(t, 0, 0, 1)
			if err := r.call(trainMethod, 2, args); err == nil {
				t.Error("the call succeeded")
			}
			r.expect(t, 1, 0)
		})
	}
}

func TestOutdatedRequestsAreRefused(t *testing.T) {
	r := newRig("run", nil)
	epoch := r.epoch()
	r.mustTrain(t, epoch, 0, 2)
	if err := r.train(epoch, 1, 3); !errors.Is(err, errMoved) {
		t.Errorf("a call with a learned record returned %v, want %v", err, errMoved)
	}
	r.mustTrain(t, epoch, 2, 3)

	r.version.Epoch++
	if err := r.train(epoch, 3, 4); !errors.Is(err, errMoved) {
		t.Errorf("a call from before a clear returned %v, want %v", err, errMoved)
	}
	r.expect(t, 3, 0, 1, 2)
}

func TestRetryDuringTheFirstAttemptIsRefused(t *testing.T) {
	r := newRig("run", nil)
	r.beforeExample = func(int64) error {
		r.failAt(-1)
		if err := r.train(r.epoch(), 0, 2); !errors.Is(err, errMoved) {
			t.Errorf("the retry returned %v, want %v", err, errMoved)
		}
		return nil
	}
	r.mustTrain(t, r.epoch(), 0, 2)
	r.expect(t, 2, 0, 1)
}

func TestFailedCallAdvancesPastItsLearnedExamples(t *testing.T) {
	r := newRig("run", nil)
	r.failAt(2)
	if err := r.train(r.epoch(), 0, 4); !errors.Is(err, errBadExample) {
		t.Errorf("the call returned %v, want %v", err, errBadExample)
	}
	r.expect(t, 2, 0, 1)
}

func TestModelThatIsReplacedDuringACallKeepsItsPositions(t *testing.T) {
	r := newRig("run", nil)
	r.beforeExample = func(int64) error {
		r.version.Epoch++
		return nil
	}
	r.mustTrain(t, r.epoch(), 0, 1)
	r.expect(t, 0, 0)
}

func TestPushMixersStoreNoPositions(t *testing.T) {
	cluster := linearCluster()
	cluster.Linear = false
	r := newRig("run", cluster)
	r.mustTrain(t, 0, 0, 1)
	r.expect(t, 0, 0)
}

func TestForgetDeletesPositions(t *testing.T) {
	r := newRig("run", nil)
	r.mustTrain(t, r.epoch(), 0, 1)
	r.Forget()
	r.expect(t, 0, 0)
}

func TestChallengerLearnsEachRecordOnce(t *testing.T) {
	r := newRig("run", nil)
	r.mustTrain(t, 0, 0, 2)
	r.mustTrain(t, 0, 4, 5) // overtakes the records 2 and 3
	for _, tc := range []struct {
		name    string
		request *positions.Request
		want    bool
	}{
		{"no request", nil, false},
		{"a checked request", new(request(r.epoch(), 0, 2)), false},
		{"a copy of overtaken records", new(request(0, 2, 4)), false},
		{"a copy with a learned record", new(request(0, 1, 3)), true},
	} {
		if got := r.Repeats(tc.request); got != tc.want {
			t.Errorf("Repeats(%s) = %t, want %t", tc.name, got, tc.want)
		}
	}

	r.failAt(6)
	if err := r.train(0, 0, 7); !errors.Is(err, errBadExample) {
		t.Errorf("the copy with a bad example returned %v, want %v", err, errBadExample)
	}
	calls := r.calls
	r.mustTrain(t, 0, 0, 6)
	if r.calls != calls {
		t.Error("a copy without new examples has reached the engine")
	}
	r.expect(t, 6, 0, 1, 4, 2, 3, 5)
}

func TestNumberOfSourcesIsLimited(t *testing.T) {
	r := newRig("run", nil)
	r.server.Stored.Positions = make(positions.Map, maxSources)
	for i := range maxSources {
		r.server.Stored.Positions[strconv.Itoa(i)] = positions.Position{}
	}
	if err := r.train(r.epoch(), 0, 1); !errors.Is(err, outcome.TooManySources) {
		t.Errorf("a call with another source returned %v, want %v", err, outcome.TooManySources)
	}
	r.expect(t, 0)
}

func TestPositionsWithoutExamplesAskForAMix(t *testing.T) {
	cluster, requests := linearCluster(), 0
	cluster.Advanced = func() { requests++ }
	r := newRig("run", cluster)
	for _, tc := range []struct {
		name     string
		from, to int64
		examples int
		want     int
	}{
		{"a call with examples", 0, 1, 1, 0},
		{"a call that skips a record", 1, 2, 0, 1},
		{"a call that changes nothing", 2, 2, 0, 0},
	} {
		requests = 0
		req := request(r.epoch(), tc.from, tc.to)
		req.Steps = req.Steps[:tc.examples]
		if err := r.call(trainMethod, 2, arguments(req)); err != nil || requests != tc.want {
			t.Errorf("%s returned %v and asked for %d MIXes, want %d", tc.name, err, requests, tc.want)
		}
	}
}

// journal records the method and the call of each change.
type journal []string

func (j *journal) Changed(c engine.Change) { *j = append(*j, fmt.Sprintf("%s/%d", c.Method, c.Call)) }
func (*journal) Between()                  {}

func TestExamplesAndPositionsAreOneCallInTheJournal(t *testing.T) {
	r := newRig("run", nil)
	var got journal
	recording := positioned.Recording{To: &got, Call: 7}
	err := r.advance(new(engine.Call), request(r.epoch(), 0, 1), &recording, func() error {
		recording.Changed(engine.Change{Method: "train"})
		return nil
	})
	if want := (journal{"train/7", "set_positions/7", "/7"}); err != nil || !slices.Equal(got, want) {
		t.Errorf("the call returned %v and recorded %q, want %q", err, got, want)
	}
}

// emptyEngine has no model besides the positions.
type emptyEngine struct{ engine.Engine }

func (emptyEngine) Handlers() map[string]engine.Handler { return nil }
func (emptyEngine) Mixables() []engine.Mixable          { return nil }
func (emptyEngine) Pack(b []byte) []byte                { return mpack.AppendNil(b) }

func TestPositionsReachTheStateDirectory(t *testing.T) {
	r := newRig("run", nil)
	table, _ := service.Lookup("classifier")
	store := durable.New(durable.Options{
		Dir: t.TempDir(), Sync: durable.Process, Service: table, Text: "{}", Config: &config.Value{Kind: config.Object},
		Engine: r.server.Stored, Model: r.server.Model.RWMutex, Now: time.Now, Log: slog.New(slog.DiscardHandler),
	})
	if err := store.Open(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer store.Close()

	r.server.Journal = store
	before := maps.Clone(store.Updates())
	r.mustTrain(t, r.epoch(), 0, 1)
	if maps.Equal(store.Updates(), before) {
		t.Error("the journal has no record of the call")
	}
}

func TestGetPositions(t *testing.T) {
	r := newRig("run", nil)
	r.mustTrain(t, r.state(t).Epoch, 0, 2)
	if got, want := r.state(t), (positions.Map{source: {Offset: 2}}); !maps.Equal(got.Positions, want) || got.Shared {
		t.Errorf("a standalone server reports %+v, want the positions %v, not shared", got, want)
	}
}
