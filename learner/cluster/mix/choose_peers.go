package mix

import (
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
)

// peerStrategy chooses the peers with which the server self exchanges rows in one round of a push mixer. nodes is sorted, and may
// lack self.
type peerStrategy func(nodes []coord.Identity, self coord.Identity) []coord.Identity

// otherServers returns all servers but self. It is the strategy of the broadcast mixer.
func otherServers(nodes []coord.Identity, self coord.Identity) []coord.Identity {
	return slices.DeleteFunc(slices.Clone(nodes), func(id coord.Identity) bool { return id == self })
}

// peersAtHalvingDistances chooses the servers at a distance of 1/2, 1/4, 1/8… of the list from the
// server itself, so that an update reaches all n servers in log n rounds.
func peersAtHalvingDistances(nodes []coord.Identity, self coord.Identity) []coord.Identity {
	n := len(nodes)
	at := slices.Index(nodes, self)
	if at < 0 {
		at = n
	}
	var peers []coord.Identity
	for stride := n / 2; stride > 0; stride /= 2 {
		if id := nodes[(at+stride)%n]; id != self {
			peers = append(peers, id)
		}
	}
	return peers
}

func randomPeer(nodes []coord.Identity, self coord.Identity) []coord.Identity {
	all := otherServers(nodes, self)
	if len(all) == 0 {
		return nil
	}
	i := rand.IntN(len(all))
	return all[i : i+1]
}
