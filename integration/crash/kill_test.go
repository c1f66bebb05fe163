package crash

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// lives is how often a server is killed with the same state directory.
const lives = 5

// Servers that are killed at any time come back with the calls that were answered, and each of
// the last others as a whole or not at all.
func TestKill(t *testing.T) {
	need.Long(t)
	t.Parallel()
	all := subjects(t)
	for seed := range amount(2, 11, 200) {
		s := all[seed%len(all)]
		syncs := []journal.Sync{journal.Process, journal.Second, journal.Always}
		sync := syncs[seed%len(syncs)]
		t.Run(fmt.Sprintf("seed=%d/%s/%s/%s", seed, s.typ, s.name, sync), func(t *testing.T) {
			t.Parallel()
			k := newKilling(t, s, sync, uint64(seed))
			for life := range lives {
				k.live(t)
				if t.Failed() {
					t.Fatalf("after life %d", life)
				}
			}
		})
	}
}

// amount returns how much to test: usually, in CI and in a torture.
func amount(usual, ci, torture int) int {
	switch {
	case need.Torturing():
		return torture
	case need.All():
		return ci
	}
	return usual
}

// killing is a server that is killed again and again.
type killing struct {
	settings
	subject
	random *rand.Rand
	calls  *calltest.Source
	model  *model        // that the server must have
	pause  time.Duration // at most, between calls
	halt   func(pid int) // kills the server
	served bool          // whether a server has answered calls; before, there may be no model
}

func newKilling(t *testing.T, s subject, sync journal.Sync, seed uint64) *killing {
	dir := t.TempDir()
	k := &killing{
		settings: settings{Type: s.typ, Config: filepath.Join(dir, "config.json"), Dir: dir, State: filepath.Join(dir, "state"), Sync: sync},
		subject:  s,
		random:   rand.New(rand.NewPCG(seed, 2)),
		calls:    calltest.New(s.typ, seed),
		model:    s.build(t, func() time.Time { return began }),
		pause:    time.Millisecond,
		halt:     func(pid int) { syscall.Kill(pid, syscall.SIGKILL) }, //nolint:errcheck // it has not been waited for
	}
	if err := errors.Join(os.WriteFile(k.Config, []byte(s.config), 0o600), os.Mkdir(k.State, 0o700)); err != nil {
		t.Fatal(err)
	}
	return k
}

// never is longer than the time since began.
const never = math.MaxInt64

// pickPeriod makes the next server write checkpoints all the time or only one.
func (k *killing) pickPeriod() {
	k.Period = never
	if k.random.IntN(2) == 0 {
		k.Period = 20 * time.Millisecond
	}
}

// live starts the server, makes calls until it is killed, and checks what is left.
func (k *killing) live(t *testing.T) {
	t.Helper()
	k.pickPeriod()
	p := start(t, k.settings)
	defer p.stop(t)
	var calls []calltest.Call
	answered := 0
	if k.random.IntN(5) == 0 { // while it restores its model
		time.Sleep(k.duration(60 * time.Millisecond))
		p.kill()
	} else {
		calls, answered = k.use(t, p, k.duration(150*time.Millisecond))
		k.served = true
	}
	if k.served {
		k.check(t, calls, answered)
	}
}

// use makes calls until it kills the server after some time, and returns them and the number
// of those that were answered.
func (k *killing) use(t *testing.T, p *server, after time.Duration) (all []calltest.Call, answered int) {
	t.Helper()
	pid := p.await()
	if pid == 0 {
		t.Fatal("the server does not start")
	}
	c := dial(t, p.addr)
	defer c.Close()
	all = []calltest.Call{k.file("save")}
	if answered = c.do(all); answered != 1 {
		t.Fatal("the server does not save")
	}
	killer := time.AfterFunc(after, func() { k.halt(pid) })
	defer killer.Stop()
	for answered == len(all) {
		calls := k.some()
		answered += c.do(calls)
		all = append(all, calls...)
		time.Sleep(k.duration(k.pause))
	}
	p.Wait() //nolint:errcheck // it was killed
	return all, answered
}

func (k *killing) duration(most time.Duration) time.Duration {
	return time.Duration(k.random.Int64N(int64(most)))
}

// some returns calls to make at once. Loading a model writes a checkpoint.
func (k *killing) some() []calltest.Call {
	calls := make([]calltest.Call, 1+k.random.IntN(20))
	for i := range calls {
		calls[i] = k.calls.Update()
		if k.Period != never && k.random.IntN(200) == 0 {
			calls[i] = k.file("load")
		}
	}
	return calls
}

// file returns a call to save the model, or to load it again.
func (k *killing) file(method string) calltest.Call {
	s, _ := service.Lookup(k.typ)
	m, _ := s.Method(method)
	params := mpack.AppendArrayHeader(nil, 2)
	params = mpack.AppendRaw(params, "")
	return calltest.Call{Method: m, Params: mpack.AppendRaw(params, "test")}
}

// check checks that the model is on disk that has learned the answered calls, and perhaps the
// ones after them.
func (k *killing) check(t *testing.T, calls []calltest.Call, answered int) {
	t.Helper()
	restored, err := k.restore(t, k.State)
	if err != nil {
		t.Fatal(err)
	}
	for _, call := range calls[:answered] {
		k.model.learn(call)
	}
	if err := k.model.find(restored, calls[answered:]); err != nil {
		t.Errorf("the model is not that of the first %d to %d of the last calls:\n%v", answered, len(calls), err)
	}
	k.model = restored
}
