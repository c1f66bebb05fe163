package mix

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/coord"
	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
)

// ids returns the identities of servers on these ports.
func ids(ports ...int) []coord.Identity {
	var list []coord.Identity
	for _, port := range ports {
		list = append(list, coord.Identity{Host: "10.0.0.1", Port: port})
	}
	return list
}

func TestPeers(t *testing.T) {
	four := ids(1111, 1112, 1113, 1114)
	tests := []struct {
		name    string
		choose  peerStrategy
		servers []coord.Identity
		self    int
		want    []coord.Identity
	}{
		{"skip of two", peersAtHalvingDistances, four[:2], 1112, ids(1111)},
		{"skip of four", peersAtHalvingDistances, four, 1112, ids(1114, 1113)},
		{"skip of one", peersAtHalvingDistances, four[:1], 1111, nil},
		{"skip of another node", peersAtHalvingDistances, four[:3], 9999, ids(1112)},
		{"skip of none", peersAtHalvingDistances, nil, 1111, nil},
		{"others", otherServers, four, 1113, ids(1111, 1112, 1114)},
		{"others of another node", otherServers, four[:2], 9999, four[:2]},
		{"others of one", otherServers, four[:1], 1111, nil},
		{"random of one", randomPeer, four[:1], 1111, nil},
		{"random of two", randomPeer, four[:2], 1111, ids(1112)},
	}
	for _, tt := range tests {
		if diff := cmp.Diff(tt.want, tt.choose(tt.servers, ids(tt.self)[0]), cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.name, diff)
		}
	}
	counts := map[int]int{}
	for range 3000 {
		for _, m := range randomPeer(four, four[1]) {
			counts[m.Port]++
		}
	}
	for _, m := range []int{1111, 1113, 1114} {
		if counts[m] < 800 || counts[m] > 1200 {
			t.Errorf("%d was chosen %d times in 3000", m, counts[m])
		}
	}
}

// Every server has peers, and none is its own, for any number of servers.
func TestSkipAlwaysFindsPeers(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		n := rapid.IntRange(2, 40).Draw(rt, "n")
		var nodes []coord.Identity
		for i := range n {
			nodes = append(nodes, ids(1000+i)...)
		}
		for _, self := range nodes {
			peers := peersAtHalvingDistances(nodes, self)
			if len(peers) == 0 || slices.Contains(peers, self) {
				rt.Fatalf("%s of %d has the peers %v", self, n, peers)
			}
		}
	})
}
