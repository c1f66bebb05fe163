package latelabel

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// leavePrediction leaves a state directory with a prediction, and returns the id of that.
func leavePrediction(t *testing.T, dir string) (id string) {
	n := newNode(t, newStore())
	n.must(os.MkdirAll(dir, 0o700))
	n.must(n.Open(t.Context(), dir, false))

	id = n.predict("a")
	n.must(n.Close())
	if n.has(id) {
		t.Fatal("the state directory is still open")
	}
	return id
}

// found gives the server's cluster a manifest with an id.
func (n *node) found(cluster string) {
	_, err := n.server.Cluster.Member.Update(n.Context(), func(manifest.Manifest, manifest.Servers) (manifest.Manifest, error) {
		return manifest.Manifest{Cluster: cluster}, nil
	})
	n.must(err)
}

// markForeign makes a state directory that of another cluster with the same name.
func markForeign(t *testing.T, dir string) {
	n := newNode(t, nil)
	n.join()
	n.server.Cluster.Member.Dir = dir
	n.must(n.server.Cluster.Member.Open())
	n.found("another")
}

// A server with a default directory takes over the predictions of directories that no server will use again, and of no others.
func TestClaim(t *testing.T) {
	type setup struct {
		*node
		client *coordtest.FakeClient
		dir    string // with the prediction
	}
	nothing := func(setup) {}
	wanted := func(s setup) { s.server.Cluster.Wanted = true }
	for name, test := range map[string]struct {
		own, other string // the server's directory, and the one with the prediction
		isDefault  bool
		prepare    func(setup)
		claimed    bool
	}{
		"its own":                 {"m/own", "m/own", true, nothing, true},
		"one that was set aside":  {"m/own", "m/other.old", true, nothing, true},
		"one of another cluster":  {"m/own", "m/other", true, func(s setup) { markForeign(s.T, s.dir) }, true},
		"one of another server":   {"m/own", "m/other", true, nothing, false},
		"beside the user's":       {"m/own", "m/other.old", false, nothing, false},
		"of a standalone server":  {"m/own", "m/other.old", true, func(s setup) { s.server.Cluster = nil }, false},
		"of an ended rival":       {"m/own", "m%402/other", true, wanted, true},
		"of an unrelated cluster": {"m/own", "m%402/other", true, nothing, false},
		"in an unrelated folder":  {"x/own", "xm%402/other", true, wanted, false},
		"of a rival that exists": {"m/own", "m%402/other", true, func(s setup) {
			wanted(s)
			s.must(coord.CreateDirs(s.Context(), s.client, coord.ConfigPath("classifier", "m@2")))
		}, false},
		"of a rival that may exist": {"m/own", "m%402/other", true, func(s setup) {
			wanted(s)
			s.client.Cut()
		}, false},
	} {
		simulate(t, name, func(t *testing.T) {
			top := t.TempDir()
			own, other := filepath.Join(top, test.own), filepath.Join(top, test.other)
			id := leavePrediction(t, other)
			n := newNode(t, newStore())
			client := n.join()
			n.found("cluster")
			test.prepare(setup{n, client, other})

			n.must(os.MkdirAll(own, 0o700))
			n.must(n.Open(t.Context(), own, test.isDefault))

			_, gone := os.Stat(filepath.Join(other, waitingDir))
			if moved := test.claimed && own != other; n.has(id) != test.claimed || (gone != nil) != moved {
				t.Errorf("the server has the prediction: %t; a look at its first place returns %v", n.has(id), gone)
			}
		})
	}
}

// resumer notes whether a prediction was restored when the engine resumed.
type resumer struct {
	node     *node
	id       string
	restored bool
}

func (r *resumer) Resume() { r.restored = r.node.has(r.id) }

// An engine resumes once its predictions are restored, and these survive the replacement of its model.
func TestOpen(t *testing.T) {
	dir := t.TempDir()
	n := newNode(t, newStore())
	r := &resumer{node: n, id: leavePrediction(t, dir)}
	n.Attach(engine.Capabilities{Waiting: n.store, Resumer: r})

	n.must(n.Open(t.Context(), dir, false))
	n.must(n.Preserve(func() error {
		n.store.Clear()
		return nil
	}))

	if !r.restored || !n.has(r.id) {
		t.Errorf("the engine has found the prediction: %t; it remains: %t", r.restored, n.has(r.id))
	}
}

// A server does not start without predictions that it cannot read.
func TestOpenFails(t *testing.T) {
	dir := t.TempDir()
	n := newNode(t, newStore())
	n.must(os.WriteFile(filepath.Join(dir, waitingDir), nil, 0o600))

	if err := n.Open(t.Context(), dir, false); !errors.Is(err, syscall.ENOTDIR) {
		t.Errorf("got %v", err)
	}
}

// In a cluster, the id of a prediction names its server's member, so that its label finds the server at another address.
func TestIDNamesTheMember(t *testing.T) {
	n := newNode(t, newStore())
	n.join()
	n.must(n.Open(t.Context(), t.TempDir(), false))

	if id, member := n.predict("a"), n.server.Cluster.Member.Server().ID; !strings.Contains(id, member) {
		t.Errorf("the id %s lacks the member %s", id, member)
	}
}
