package proxy

import (
	"math/rand/v2"
	"slices"
)

// chooseRandom returns the less loaded of two random servers in actives that are not in tried, or nil if all are. It
// prefers healthy servers.
func chooseRandom(actives, tried []*backend) *backend {
	if len(tried) == 0 {
		i, j := pickTwoIndexes(len(actives), rand.Uint64())
		b := lessLoaded(actives[i], actives[j])
		if b.healthForRouting() == healthy {
			return b
		}
	}
	states := make([]serverCondition, len(actives))
	excluded := make([]bool, len(actives))
	for i, b := range actives {
		states[i] = b.healthForRouting()
		excluded[i] = slices.Contains(tried, b)
	}
	i := pickRandom(states, excluded, rand.IntN)
	if i < 0 {
		return nil
	}
	excluded[i] = true
	j := pickRandom(states, excluded, rand.IntN)
	if j < 0 {
		return actives[i]
	}
	return lessLoaded(actives[i], actives[j])
}

// chooseByKeyOrRandom returns one of actives for a call that any server can execute. Calls with the same non-empty key
// go to the same server while that is healthy, so that it can recognize retries.
func chooseByKeyOrRandom(key []byte, actives []*backend) *backend {
	if len(key) > 0 {
		if b := chooseHealthyByHash(key, actives); b != nil {
			return b
		}
	}
	return chooseRandom(actives, nil)
}

// chooseWritable returns a healthy server in actives that can journal updates, or fallback if there is none.
func chooseWritable(actives []*backend, fallback *backend) *backend {
	readOnly := slices.DeleteFunc(slices.Clone(actives), func(b *backend) bool { return !b.isReadOnly() })
	if b := chooseRandom(actives, readOnly); b != nil && b.healthForRouting() == healthy {
		return b
	}
	return fallback
}

// lessLoaded returns the one of a and b that is healthy, or else the one with fewer calls in flight.
func lessLoaded(a, b *backend) *backend {
	if isSecondServerBetter(a.healthForRouting(), b.healthForRouting(), a.flight.load.Load(), b.flight.load.Load()) {
		return b
	}
	return a
}
