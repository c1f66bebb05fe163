package proxy

import (
	"math/rand/v2"
	"slices"
)

// chooseRandom returns the less loaded of two random servers that have not been tried, or
// nil if all have. Healthy ones take precedence.
func chooseRandom(actives, tried []*backend) *backend {
	if len(tried) == 0 {
		i, j := twoOf(len(actives), rand.Uint64())
		b := lessLoaded(actives[i], actives[j])
		if b.state() == healthy {
			return b
		}
	}
	states := make([]condition, len(actives))
	excluded := make([]bool, len(actives))
	for i, b := range actives {
		states[i] = b.state()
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

// chooseFor returns the server for a call that any can execute. Calls with a key go to the same one while that is healthy,
// so that it recognizes their retries.
func chooseFor(key []byte, actives []*backend) *backend {
	if len(key) > 0 {
		if b := healthyFor(key, actives); b != nil {
			return b
		}
	}
	return chooseRandom(actives, nil)
}

// chooseWritable returns a healthy server that records updates, or else fallback.
func chooseWritable(actives []*backend, fallback *backend) *backend {
	readOnly := slices.DeleteFunc(slices.Clone(actives), func(b *backend) bool { return !b.isReadOnly() })
	if b := chooseRandom(actives, readOnly); b != nil && b.state() == healthy {
		return b
	}
	return fallback
}

// lessLoaded returns one of two servers.
func lessLoaded(a, b *backend) *backend {
	if preferSecond(a.state(), b.state(), a.flight.load.Load(), b.flight.load.Load()) {
		return b
	}
	return a
}
