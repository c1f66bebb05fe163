package replica

import (
	"errors"
	"maps"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

var errRefused = errors.New("the engine refuses the call")

// notes is an engine whose model is a text that MIX shares, and one that only its server has.
type notes struct {
	engine.Engine
	shared, own string
	stuck       bool   // whether clear fails
	ids         uint64 // that push has used
	epochs      int    // calls of NewEpoch
	mixable     resetCounter
}

func (n *notes) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{"push": n.push, "clear": n.clear}
}

// push appends its argument and a new id. It fails after the change if the argument is "!".
func (n *notes) push(c *engine.Call) error {
	text, _ := c.Args.String()
	id, err := c.Number(func() (uint64, error) {
		n.ids++
		return n.ids, nil
	})

	c.Acquire()
	if text == "!" {
		return errRefused
	}
	n.shared += text + string(rune('0'+id))
	c.Out = mpack.AppendUint(c.Out, id)
	return err
}

func (n *notes) clear(c *engine.Call) error {
	c.Acquire()
	if n.stuck || !c.Replaying() { // a new call would also clear other servers
		return errRefused
	}
	n.shared = ""
	return nil
}

func (n *notes) NewEpoch() { n.epochs++ }

func (n *notes) KeepOwn() (restore func()) {
	own := n.own
	return func() { n.own = own }
}

func (n *notes) Mixables() []engine.Mixable { return []engine.Mixable{nil, &n.mixable} }

// resetCounter is a mixable that counts how often its version was reset.
type resetCounter struct {
	engine.Mixable
	resets int
}

func (c *resetCounter) ResetVersion() { c.resets++ }

// minimal is an engine without optional methods.
type minimal struct{ engine.Engine }

// first is the version with which the replicas of the tests begin.
var first = changes.ModelVersion{Name: 5, Epoch: 1, Mixes: 2, Changes: changes.VersionVector{7: 3}}

func newReplica(e engine.Engine) *Replica { return New(e, new(sync.RWMutex), new(first)) }

func expectVersion(t *testing.T, r *Replica, want changes.ModelVersion) {
	t.Helper()
	if diff := cmp.Diff(want, r.Current()); diff != "" {
		t.Errorf("version (-want +got):\n%s", diff)
	}
}

// The version advances only with a result that has changed the model. An invalid model claims no changes, and stays in its epoch.
func TestVersionFollowsTheModel(t *testing.T) {
	r := newReplica(new(notes))
	next := changes.ModelVersion{Name: 6, Epoch: 1, Mixes: 3, Changes: changes.VersionVector{7: 4}}

	r.Mix(next, func() bool { return false })
	expectVersion(t, r, first)
	r.Mix(next, func() bool { return true })
	expectVersion(t, r, next)

	r.Invalidate(9)
	expectVersion(t, r, changes.ModelVersion{Name: 9, Epoch: 1})
}

// An engine learns of a replacement only if that begins another epoch.
func TestReplace(t *testing.T) {
	n := new(notes)
	r := newReplica(n)

	r.Replace(func() { n.shared = "copied" }, changes.ModelVersion{Name: 6, Epoch: 1})
	if n.shared != "copied" || n.epochs != 0 {
		t.Errorf("the model is %q, after %d new epochs", n.shared, n.epochs)
	}

	for _, r := range []*Replica{r, newReplica(minimal{n})} {
		r.Replace(nil, changes.ModelVersion{Epoch: 2})
		expectVersion(t, r, changes.ModelVersion{Epoch: 2})
	}
	if n.epochs != 1 {
		t.Errorf("%d epochs have begun", n.epochs)
	}
}

// The data that only this server has survive the adoption of another model, unless that was cleared since.
func TestAdopt(t *testing.T) {
	for name, test := range map[string]struct {
		wrap   func(*notes) engine.Engine
		clears uint64
		want   string
	}{
		"the same epoch":       {func(n *notes) engine.Engine { return n }, first.Epoch, "own"},
		"another epoch":        {func(n *notes) engine.Engine { return n }, first.Epoch + 1, "other"},
		"MIX carries all data": {func(n *notes) engine.Engine { return minimal{n} }, first.Epoch, "other"},
	} {
		n := &notes{own: "own"}
		r := newReplica(test.wrap(n))

		_, err := Memory(r).Take(t.Context(), func() {
			r.Replace(func() { n.own = "other" }, changes.ModelVersion{Epoch: test.clears})
		})
		if err != nil || n.own != test.want {
			t.Errorf("%s: the server has %q, want %q: %v", name, n.own, test.want, err)
		}
	}
}

// A clear begins an epoch, and keeps the changes and positions that must not come back. One that fails changes nothing.
func TestClear(t *testing.T) {
	n := &notes{shared: "a", stuck: true}
	r := newReplica(n)
	r.stored.Positions["topic"] = positions.Position{Offset: 4}

	if err := Memory(r).Clear(t.Context(), 9); !errors.Is(err, errRefused) {
		t.Errorf("got %v", err)
	}
	expectVersion(t, r, first)

	n.stuck = false
	if err := Memory(r).Clear(t.Context(), 9); err != nil || n.shared != "" {
		t.Errorf("the model is %q: %v", n.shared, err)
	}
	expectVersion(t, r, changes.ModelVersion{Epoch: 9, Changes: first.Changes})
	if cleared := r.stored.Positions.Cleared("topic"); cleared != 4 || n.mixable.resets != 1 {
		t.Errorf("the topic is cleared up to %d, and the versions were reset %d times", cleared, n.mixable.resets)
	}
}

func pushing(text string) engine.Change {
	return engine.Change{Method: "push", N: 1, Args: mpack.AppendRaw(nil, text)}
}

// Other servers repeat exactly the calls of a commit that have succeeded, with the same values from outside.
func TestExecuteAndReplay(t *testing.T) {
	master, other := new(notes), &notes{ids: 6}

	outcomes, made := newReplica(master).Execute([]engine.Change{pushing("a"), pushing("!"), {Method: "unknown"}, pushing("b")})
	for i, fails := range []bool{false, true, true, false} {
		if outcome := outcomes[i]; (outcome.Err != nil) != fails || (outcome.Result == nil) != fails {
			t.Errorf("call %d returns %+v", i, outcome)
		}
	}

	sent := mpack.NewReader(AppendCalls(nil, made))
	err := newReplica(other).Replay(ReadCalls(mpack.Decode(&sent)))
	if err != nil || master.shared != "a1b3" || other.shared != master.shared {
		t.Errorf("the models are %q and %q: %v", master.shared, other.shared, err)
	}
}

// A replay reports a call that fails, and continues with the others.
func TestFailedReplay(t *testing.T) {
	n := new(notes)
	valid := pushing("a")
	valid.Outside = mpack.AppendUint(nil, 1)

	if err := newReplica(n).Replay([]engine.Change{pushing("!"), valid}); !errors.Is(err, errRefused) || n.shared != "a1" {
		t.Errorf("the model is %q: %v", n.shared, err)
	}
}

// switching is a journal that sets models aside.
type switching struct {
	Journal
	Switcher
}

// A journal with a state directory switches models itself. Any other one replaces the model under its lock, and keeps no copy.
func TestSwitcherOf(t *testing.T) {
	r := newReplica(new(notes))
	if own := (switching{}); SwitcherOf(own) != Switcher(own) {
		t.Error("the journal's own switcher is not used")
	}

	locked := false
	aside, err := SwitcherOf(Memory(r)).Switch(t.Context(), Switch{Keep: Previous, Commit: func() { locked = !r.TryRLock() }})
	if err != nil || !locked || aside != (Aside{}) {
		t.Errorf("the model is replaced under its lock: %t, and %+v is set aside: %v", locked, aside, err)
	}
	if kept := Memory(r).Kept(); !maps.Equal(kept, first.Changes) {
		t.Errorf("the changes %v are kept", kept)
	}
}

// A clear is recorded while the model is still locked, so that no update comes in between.
func TestClearIsRecordedUnderTheLock(t *testing.T) {
	r := newReplica(new(notes))
	locked := false

	if err := r.Clear(t.Context(), 9, func() { locked = !r.TryRLock() }); err != nil || !locked {
		t.Errorf("the model is locked: %t, with the error %v", locked, err)
	}
}

// owner is an engine that keeps its data, and compares them with those of other servers.
type owner struct{ minimal }

func (owner) KeepsOwn()                 {}
func (owner) Rejoin(*engine.Call) error { return nil }

// The optional methods of an engine decide how it gets its data back, even if it is wrapped.
func TestRejoin(t *testing.T) {
	if got := newReplica(positioned.Wrap(owner{})).Rejoin; got != (Rejoin{Keeps: true, Rejoiner: owner{}}) {
		t.Errorf("for an owner: %+v", got)
	}
	if got := newReplica(minimal{}).Rejoin; got != (Rejoin{}) {
		t.Errorf("for an engine without optional methods: %+v", got)
	}
}
