package proxy

import (
	"errors"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file decides which of a key's two servers to believe in a cluster without a manifest.
//
// The original C++ Jubatus sends a key to two neighboring points of the ring. If both belong to one server, that is the
// key's primary: only it has what the C++ programs have written, so its answer decides. This proxy also writes to a
// second server, which answers while the primary is down.
//
// Other keys go to the same two servers in both implementations. One of these may have joined without the key's data,
// so an answer with data is preferred to an empty one.

// primaryIndex finds the keys for which the same server owns two consecutive points of the hash ring: the point that
// the key maps to, and the next one. The proxy of the original C++ Jubatus writes such a key only to that server, which
// is called the key's primary.
type primaryIndex struct {
	ring *coord.Ring

	// shiftedRing has the same points as ring, but maps each to the server of the following point.
	shiftedRing *coord.Ring
}

func newPrimaryIndex(ring *coord.Ring) *primaryIndex {
	servers := map[string]coord.Identity{}
	var points []string
	for _, id := range ring.Successors(nil, nil, ring.Len()) {
		for _, point := range coord.VirtualNodes(id) {
			servers[point] = id
			points = append(points, point)
		}
	}
	slices.Sort(points)

	next := make(map[string]coord.Identity, len(points))
	for i, point := range points {
		next[point] = servers[points[(i+1)%len(points)]]
	}
	return &primaryIndex{ring: ring, shiftedRing: coord.NewRing(next)}
}

// isSoleOwnerInOriginalProxy reports whether first, the owner of the point for key on ring, also owns the next point.
// The proxy of the original C++ Jubatus then writes the key only to that server, which is called its primary.
func (c *cluster) isSoleOwnerInOriginalProxy(first *backend, ring *coord.Ring, key []byte) bool {
	n := c.primaries.Load()
	if n == nil || n.ring != ring {
		n = newPrimaryIndex(ring)
		c.primaries.Store(n)
	}

	var memory [1]coord.Identity
	return n.shiftedRing.Successors(memory[:0], key, 1)[0] == first.id
}

// mayKeyReplicasDiverge reports whether the two servers of the call's key can have different data, because a proxy of
// the original C++ Jubatus may have written to only one of them.
func (c *call) mayKeyReplicasDiverge() bool {
	// A proxy of the original C++ Jubatus can only use a cluster that has no manifest and is not behind a gateway.
	unmanaged := c.placement == nil && c.p.routes == nil
	return unmanaged && c.m.Routing == service.Hashed && c.m.Copies > 1
}

// decisiveAttempt returns the index of the attempt whose outcome counts for the whole call, in case the key's two
// servers have different data. ok is false if no attempt takes precedence. The caller holds the lock.
func (c *call) decisiveAttempt() (i int, ok bool) {
	if !c.mayKeyReplicasDiverge() {
		return 0, false
	}

	if i, ok := c.findEndedAttempt(c.isAttemptOnPrimary); ok {
		err := c.attempts[i].err
		switch {
		case !c.isRead():
			// The update has succeeded if c.primary has executed it and the second server has answered too, even with
			// an error: that server may reject the update because it lacks the key.
			_, missed := c.findEndedAttempt(func(a *attempt) bool { return !wasAnswered(a.err) })
			return i, err == nil && !missed
		case wasAnswered(err):
			return i, true
		case errors.Is(err, rpc.ErrTimeout) && !c.hasAnyNonEmptyResult():
			// c.primary, which may have the only copy of the key, has timed out, and the second server has no data.
			// Report the timeout, because the empty answer may be wrong.
			return i, true
		}
	}

	if c.isRead() {
		return c.findEndedAttempt(hasNonEmptyResult)
	}
	return 0, false
}

// mustAwaitOtherReplica reports whether a read that one server has answered must still wait for slowServer, because
// slowServer may have data for the key that the other server lacks. The caller holds the lock.
func (c *call) mustAwaitOtherReplica(slowServer *backend) bool {
	// If a server has refused the call because its routing is outdated, the cluster has a manifest. The call is then
	// sent again, routed by that manifest, so there is no need to wait.
	hasManifest := slices.ContainsFunc(c.failures, isOutdatedManifestError)
	if !c.mayKeyReplicasDiverge() || hasManifest {
		return false
	}

	mayAnswer := serverCondition(slowServer.condition.Load()) != unreachable
	switch c.primary {
	case nil:
		return mayAnswer && !c.hasAnyNonEmptyResult()
	case slowServer:
		return mayAnswer || !c.hasAnyNonEmptyResult()
	default:
		return false
	}
}

// findEndedAttempt returns the index of the first finished attempt for which meets returns true.
func (c *call) findEndedAttempt(meets func(*attempt) bool) (i int, ok bool) {
	for _, i := range c.endedAttempts {
		if meets(&c.attempts[i]) {
			return i, true
		}
	}
	return 0, false
}

func (c *call) isAttemptOnPrimary(a *attempt) bool { return a.server == c.primary }

// hasAnyNonEmptyResult reports whether any attempt of the call has returned a result that is not empty.
func (c *call) hasAnyNonEmptyResult() bool {
	_, found := c.findEndedAttempt(hasNonEmptyResult)
	return found
}

// hasNonEmptyResult reports whether the result of a contains any value. For an unknown row, servers return only empty
// arrays.
func hasNonEmptyResult(a *attempt) bool {
	if a.err != nil {
		return false
	}

	r := mpack.NewReader(a.result)
	for r.Len() > 0 {
		if _, err := r.ArrayHeader(); err != nil {
			return true
		}
	}
	return false
}

// discardOtherAttemptOutcomes discards the outcomes of all attempts but the i-th. The caller holds the lock.
func (c *call) discardOtherAttemptOutcomes(i int) {
	c.endedAttempts = append(c.endedAttempts[:0], i)

	clear(c.failures)
	c.failures = c.failures[:0]
	if err := c.attempts[i].err; err != nil {
		c.failures = append(c.failures, err)
	}
}
