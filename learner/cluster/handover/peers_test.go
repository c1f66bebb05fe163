package handover

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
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

		r.expectOwners("while all run", r.Owners(r.Context(), p, ringOf(all), key, 2), "B:9199", "C:9199")
		view := ringOf(withoutB)
		r.expectOwners("while one is away", r.Owners(r.Context(), p, view, key, 2), "A:9199", "C:9199")
		comparison := withPass(r.Context(), &pass{Placement: p, members: withoutB})
		r.expectOwners("in a comparison without one", r.Owners(comparison, p, view, key, 2), "", "C:9199")

		points := coord.RingPath("graph", "m")
		r.must(coord.CreateDirs(r.Context(), r.client, points))
		_, err := r.client.Create(r.Context(), points+"/point", []byte(peerB.Identity.String()), coord.Ephemeral)
		r.must(err)
		r.change(func(m manifest.Manifest) manifest.Manifest { return m.Own(peerB.ID) })
		r.expectOwners("before the view shows its return", r.Owners(r.Context(), r.Placement(), view, key, 2), "B:9199", "C:9199")

		r.must(r.client.Delete(r.Context(), points+"/point"))
		r.expectOwners("when it has stopped again", r.Owners(r.Context(), r.Placement(), ringOf(withoutB), key, 2), "A:9199", "C:9199")
	})
}

// expectOwners checks the addresses of some owners, in any order.
func (r *ring) expectOwners(when string, owners []engine.Peer, want ...string) {
	r.Helper()
	var got []string
	for _, owner := range owners {
		got = append(got, owner.Addr)
	}

	slices.Sort(got)
	if !slices.Equal(got, want) {
		r.Errorf("%s, the owners are %q, want %q", when, got, want)
	}
}

// A comparison reaches all members that take part, also former owners, at their present addresses and by its own layout.
func TestOwnersInAComparison(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		before, key := r.Placement(), r.key(false)
		r.resignPeer(peerB)
		now := r.Placement()
		moved := peerC
		moved.Identity.Host = "D"
		owners := func(p *manifest.Placement, n int, members ...manifest.Server) []engine.Peer {
			return r.Owners(withPass(r.Context(), &pass{Placement: p, members: members}), now, nil, key, n)
		}

		r.expectOwners("for all data", owners(now, 9, r.self, peerB, moved), "A:9199", "B:9199", "D:9199")
		r.expectOwners("for all data, without one", owners(now, 9, r.self, peerB), "A:9199", "B:9199")
		r.expectOwners("by an earlier layout", owners(before, 2, r.self, peerB, peerC), "B:9199", "C:9199")
	})
}

// A client's call never goes to a former owner, and reaches this server even if the view lacks it.
func TestOwnersOfACall(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.resignPeer(peerB)

		owners := r.Owners(r.Context(), r.Placement(), ringOf(manifest.Servers{peerB}), []byte("key"), 2)
		r.expectOwners("while only a former owner runs", owners, "A:9199")
	})
}

// The stand-in for an owner is on another machine than the remaining owner, so that one failure cannot take both copies.
func TestStandInIsOnAnotherMachine(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		own, neighbor := peerC, peer("D")
		own.Machine = r.self.Machine
		neighbor.Machine = peerB.Machine
		all := manifest.Servers{r.self, peerB, own, neighbor}
		r.change(func(m manifest.Manifest) manifest.Manifest {
			return m.Admit(neighbor, all).Own(neighbor.ID).Locate(all)
		})
		view := ringOf(manifest.Servers{r.self, own, neighbor})

		for key := range byte(50) {
			owners := r.Owners(r.Context(), r.Placement(), view, []byte{key}, 2)
			onNeighbor := slices.ContainsFunc(owners, func(p engine.Peer) bool { return p.Addr == neighbor.Identity.Addr() })
			if len(owners) != 2 || !onNeighbor {
				r.Fatalf("the owners of key %d are %v", key, owners)
			}
		}
	})
}

// A server that has the address of a former member does not count as two owners.
func TestOwnersWithOneAddress(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		successor := peerB
		successor.ID = "successor"
		r.change(func(m manifest.Manifest) manifest.Manifest { return m.Admit(successor, nil).Own(successor.ID) })

		owners := r.Owners(r.Context(), r.Placement(), ringOf(manifest.Servers{r.self, peerB, peerC}), []byte("key"), 9)
		r.expectOwners("for all data", owners, "A:9199", "B:9199", "C:9199")
	})
}
