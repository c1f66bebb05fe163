package handover

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// ringOf returns the ring of a view that has some servers.
func ringOf(servers manifest.Servers) *coord.Ring {
	points := map[string]coord.Identity{}
	for _, s := range servers {
		for _, point := range coord.VirtualNodes(s.Identity) {
			points[point] = s.Identity
		}
	}
	return coord.NewRing(points)
}

// For a client's call, the next server stands in for an owner that is not running. A comparison never gets a stand-in.
func TestOwners(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		p, key := r.Placement(), r.key(false)
		all, withoutB := manifest.Servers{r.self, peerB, peerC}, manifest.Servers{r.self, peerC}
		expect := func(when string, owners []engine.Peer, want ...string) {
			var got []string
			for _, owner := range owners {
				got = append(got, owner.Addr)
			}
			slices.Sort(got)
			if !slices.Equal(got, want) {
				r.Errorf("%s, the owners are %q, want %q", when, got, want)
			}
		}

		expect("while all run", r.Owners(r.Context(), p, ringOf(all), key, 2), "B:9199", "C:9199")
		view := ringOf(withoutB)
		expect("while one is away", r.Owners(r.Context(), p, view, key, 2), "A:9199", "C:9199")
		comparison := withPass(r.Context(), &pass{Placement: p, members: withoutB})
		expect("in a comparison without one", r.Owners(comparison, p, view, key, 2), "", "C:9199")

		points := coord.RingPath("graph", "m")
		r.must(coord.CreateDirs(r.Context(), r.client, points))
		_, err := r.client.Create(r.Context(), points+"/point", []byte(peerB.Identity.String()), coord.Ephemeral)
		r.must(err)
		r.change(func(m manifest.Manifest) manifest.Manifest { return m.Own(peerB.ID) })
		expect("before the view shows its return", r.Owners(r.Context(), r.Placement(), view, key, 2), "B:9199", "C:9199")
	})
}
