package consumers

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// state returns what a consumer reads.
func (r *rig) state(t *testing.T) positions.State {
	t.Helper()
	c := engine.Call{Context: t.Context()}
	c.Begin(r.server.Model.RWMutex, service.Analysis)
	defer c.Unlock()
	if err := r.GetPositions(&c); err != nil {
		t.Fatalf("GetPositions: %v", err)
	}
	state, err := positions.ReadState(c.Out)
	if err != nil {
		t.Fatalf("decoding the state: %v", err)
	}
	return state
}

func TestIdentityOfAStandaloneServer(t *testing.T) {
	start := func(run, dir string) positions.State {
		r := newRig(run, nil)
		r.IdentifyDirectory(dir)
		return r.state(t)
	}
	dir, copied := t.TempDir(), t.TempDir()
	first := start("first", dir)
	if again := start("second", dir); again.Model != first.Model || again.Epoch == first.Epoch {
		t.Errorf("a restart has changed %+v to %+v, want the same model in another epoch", first, again)
	}

	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	if start("third", copied).Model == first.Model {
		t.Error("a copy of the directory has the identity of the original")
	}

	path := filepath.Join(dir, identityFile)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if start("fourth", dir).Model == first.Model {
		t.Error("an emptied directory has kept its identity")
	}

	if err := errors.Join(os.Remove(path), os.Mkdir(path, 0o700)); err != nil {
		t.Fatal(err)
	}
	if start("fifth", dir).Model == start("sixth", dir).Model {
		t.Error("the identity has outlasted the process, although its file cannot be used")
	}
}

// clusterIn returns a linearCluster in the coordination service fake.
func clusterIn(t *testing.T, fake *coordtest.Fake) *Cluster {
	t.Helper()
	c := linearCluster()
	c.Timeout, c.Member.Store.Coordinator = time.Minute, fake.Open()
	if err := coord.Prepare(t.Context(), c.Member.Store.Coordinator, "classifier", "c"); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestIdentityOfACluster(t *testing.T) {
	for _, epochs := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			start := func(run string, fake *coordtest.Fake) *rig {
				c := clusterIn(t, fake)
				c.Member.Epochs = epochs
				if epochs {
					if err := c.Member.Connect(t.Context()); err != nil {
						t.Fatal(err)
					}
					fake.Stop() // the member already knows the id
					defer fake.Start()
				}
				r := newRig(run, c)
				r.state(t)
				return r
			}
			fake := coordtest.NewFake()
			r, peer, stranger := start("a", fake), start("b", fake), start("a", coordtest.NewFake())
			fake.Stop()

			own := r.state(t)
			if got := peer.state(t); got.Model != own.Model || got.Epoch != own.Epoch || !got.Shared {
				t.Errorf("epochs=%t: two servers report %+v and %+v, want one shared model", epochs, own, got)
			}
			if got := stranger.state(t); got.Model == own.Model || epochs && got.Epoch == own.Epoch {
				t.Errorf("epochs=%t: two clusters report %+v and %+v, want them to differ", epochs, own, got)
			}
			r.version.Epoch++
			if got := r.state(t); got.Model != own.Model || got.Epoch == own.Epoch {
				t.Errorf("epochs=%t: a clear has changed %+v to %+v, want the same model in another epoch", epochs, own, got)
			}
		})
	}
}

func TestIdentityIsNotGuessedDuringAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := coordtest.NewFake()
		r, peer := newRig("a", clusterIn(t, fake)), newRig("b", clusterIn(t, fake))

		fake.Stop()
		if err := r.GetPositions(&engine.Call{Context: t.Context()}); !errors.As(err, new(lifecycle.Refusal)) {
			t.Errorf("GetPositions returned %v, want a refusal", err)
		}
		fake.Start()
		if got, want := r.state(t).Model, peer.state(t).Model; got != want {
			t.Errorf("after the outage, the model is %s, want %s", got, want)
		}
	})
}

func TestIdentityOfAWantedModel(t *testing.T) {
	own, other := certtest.New(t), certtest.New(t)
	identify := func(authority certtest.Authority, name string) string {
		c := clusterIn(t, coordtest.NewFake()) // with a new id, as after a promotion
		c.Certs, c.Wanted = authority.Node(t, "server"), name
		return newRig("run", c).state(t).Model
	}

	model := identify(own, "spam")
	if identify(own, "spam") != model {
		t.Error("a promotion has changed the identity")
	}
	if identify(own, "ham") == model {
		t.Error("another model has the same identity")
	}
	if identify(other, "spam") == model {
		t.Error("a model under another authority has the same identity")
	}
	if first, second := identify(own, ""), identify(own, ""); first == second {
		t.Error("two clusters without a wanted model have the same identity")
	}
}
