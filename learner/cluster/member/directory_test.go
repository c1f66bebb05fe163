package member

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
)

func (r *rig) serviceID() string {
	r.t.Helper()
	id, err := coord.ID(r.ctx, r.client, testType, testName)
	r.must(err)
	return id
}

// leaveCard writes the card of an earlier process, which was the member "earlier". edit changes it first.
func (r *rig) leaveCard(edit func(*card)) {
	r.t.Helper()
	r.enroll(manifest.Server{ID: "earlier", Disk: true})
	c := card{ID: "earlier", Type: testType, Name: testName, Service: r.serviceID(), Hosts: "hosts", cached: r.stored().Manifest}
	edit(&c)
	r.must(os.WriteFile(filepath.Join(r.Member.Dir, cardName), c.text(), 0o600))
}

func sameCard(*card) {}

func sameManifest(*manifest.Manifest) {}

func TestOpenTakesTheIdentityOfTheDirectory(t *testing.T) {
	otherService := func(c *card) { c.Service = "another service" }
	for _, tc := range []struct {
		name     string
		card     func(*card)
		manifest func(*manifest.Manifest)
		explicit bool
		rank     durable.Rank
		keepsID  bool
		err      error
	}{
		{"a member", sameCard, sameManifest, false, durable.RankEnrolled, true, nil},
		{"a former member", sameCard, func(m *manifest.Manifest) { *m = m.Forget("earlier") }, false, durable.RankFormer, true, nil},
		{"a member whose manifest is lost", sameCard, makeLegacy, false, durable.RankEnrolled, true, nil},
		{"a leaving member whose manifest is lost", func(c *card) { c.Leaving = true }, makeLegacy, false, durable.RankFormer, true, nil},
		{"a server that has seen no manifest", func(c *card) { makeLegacy(&c.cached) }, sameManifest, false, durable.RankUnknown, true, nil},
		{"another name", func(c *card) { c.Name = "other" }, sameManifest, false, durable.RankUnknown, false, nil},
		{"another type", func(c *card) { c.Type = "other" }, sameManifest, false, durable.RankUnknown, false, nil},
		{"another cluster", sameCard, makeForeign, true, durable.RankForeign, false, membership.ErrForeign},
		{"a default directory in a new service", otherService, makeLegacy, false, durable.RankForeign, false, membership.ErrForeign},
		{"a chosen directory in a new service", otherService, makeLegacy, true, durable.RankForeign, true, nil},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.leaveCard(tc.card)
			r.change(tc.manifest)
			r.Member.Explicit = tc.explicit
			r.must(r.Member.Connect(r.ctx))
			if got := r.Member.Rank(r.Member.Dir); got != tc.rank {
				t.Errorf("the rank is %d, want %d", got, tc.rank)
			}

			r.expectError("Open", r.Member.Open(), tc.err)
			if id := r.id(); id == "" || (id == "earlier") != tc.keepsID {
				t.Errorf("the id is %q, want the earlier one: %t", id, tc.keepsID)
			}
			if c, _ := readCard(r.Member.Dir); tc.err == nil && (c.ID != r.id() || c.Service != r.serviceID()) {
				t.Errorf("the card is %+v, want the server's id and service", c)
			}
		})
	}
}

func TestOpenRefusesAnUnreadableCard(t *testing.T) {
	for name, text := range map[string]string{"damaged": `{"id": `, "of a later release": `{"version": 2}`} {
		simulate(t, name, func(t *testing.T, r *rig) {
			path := filepath.Join(r.Member.Dir, cardName)
			r.must(os.WriteFile(path, []byte(text), 0o600))
			err := r.Member.Open()
			if left, _ := os.ReadFile(path); err == nil || string(left) != text {
				t.Errorf("Open returned %v and left %q, want an error and no change", err, left)
			}
		})
	}
}

func TestOffline(t *testing.T) {
	for _, tc := range []struct {
		name string
		card func(*card)
		want bool
	}{
		{"a member", sameCard, true},
		{"a member that may have left", func(c *card) { c.Leaving = true }, false},
		{"a server outside the roster", func(c *card) { c.ID = "other" }, false},
		{"other hosts", func(c *card) { c.Hosts = "other" }, false},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.leaveCard(tc.card)
			if config, ok := r.Member.Offline(); ok != tc.want || ok && config != testConfig {
				t.Errorf("Offline() = %q, %t; want %t", config, ok, tc.want)
			}
		})
	}

	simulate(t, "a server without manifests", func(t *testing.T, r *rig) {
		r.leaveCard(sameCard)
		r.Member.Epochs = false
		if _, ok := r.Member.Offline(); ok {
			t.Error("it may start without the service")
		}
	})

	simulate(t, "a detached directory", func(t *testing.T, r *rig) {
		r.leaveCard(sameCard)
		r.must(Detach(r.Member.Dir))
		r.must(Detach(r.Member.Dir))
		if _, ok := r.Member.Offline(); ok {
			t.Error("it may start without the service")
		}
	})

	simulate(t, "a directory whose card cannot be removed", func(t *testing.T, r *rig) {
		r.must(os.MkdirAll(filepath.Join(r.Member.Dir, cardName, "content"), 0o700))
		if Detach(r.Member.Dir) == nil {
			t.Error("Detach has succeeded, although the directory still has a card")
		}
	})

	simulate(t, "the service turns out to have another cluster", func(t *testing.T, r *rig) {
		r.leaveCard(sameCard)
		r.Member.Offline()
		r.must(r.Member.Open())
		r.change(makeForeign)
		r.expectError("Connect", r.Member.Connect(r.ctx), membership.ErrForeign)
	})
}

func TestNewCluster(t *testing.T) {
	simulate(t, "has the id of the service only after an upgrade", func(t *testing.T, r *rig) {
		r.change(makeLegacy)
		r.must(r.Member.Connect(r.ctx))
		if got := r.Member.NewCluster(); got != r.serviceID() {
			t.Errorf("after an upgrade, the id is %q, want that of the service", got)
		}

		r.must(r.client.Delete(r.ctx, r.store.Path()))
		r.must(r.Member.Connect(r.ctx))
		if r.Member.NewCluster() == r.serviceID() {
			t.Error("a new cluster has the id of a deleted one")
		}
	})
}
