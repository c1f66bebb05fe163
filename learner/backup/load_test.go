package backup

import (
	"errors"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// A cluster that has never had a server has no lock either. Loading into it fails as if its servers had stopped.
func TestLoadBeforeTheFirstServer(t *testing.T) {
	onSite(t, func(x *site) {
		archive := Merged{System: modelfile.System{Type: "graph"}}.Archive("a file")
		if _, err := x.Switch(x.Context(), archive, Cluster{"graph", "unused"}, Staged{}); !errors.Is(err, ErrNoServers) {
			x.Errorf("got %v", err)
		}
	})
}

// Only the holder of a manifest's hold saves or loads the model.
func TestHoldKeepsOthersOut(t *testing.T) {
	onSite(t, func(x *site) {
		_, err := x.backUp(x.cluster)
		x.must(err)
		archive := open(x.T, x.file)
		x.change(func(m manifest.Manifest, _ manifest.Servers) manifest.Manifest {
			m.Hold = "a file"
			return m
		})

		for _, step := range []struct {
			hold string
			want error
		}{{"", errHeld}, {"another file", errHeld}, {"a file", nil}} {
			x.Hold = step.hold
			if _, err := x.backUp(x.cluster); !errors.Is(err, step.want) {
				x.Errorf("a backup with the hold %q returns %v", step.hold, err)
			}
			if _, err := x.Servers.Load(x.Context(), archive, x.cluster); !errors.Is(err, step.want) {
				x.Errorf("a load with the hold %q returns %v", step.hold, err)
			}
		}
	})
}

// A MIX may combine old and new models once the lock is lost, so the load must not report success.
func TestLoadThatLosesItsLock(t *testing.T) {
	onSite(t, func(x *site) {
		_, err := x.backUp(x.cluster)
		x.must(err)
		x.during = func() {
			x.coordinator.(*coordtest.FakeClient).Expire()
			x.register(srvA)
			x.register(srvB)
		}

		x.calls = nil
		if _, err := x.Servers.Load(x.Context(), open(x.T, x.file), x.cluster); err == nil {
			x.Error("the load succeeds")
		}
		x.expectCalls("load", 1, 2)
	})
}
