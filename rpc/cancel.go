package rpc

import (
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file lets a proxy cancel individual queries. Other clients cancel a query by closing its connection, but a proxy
// cannot, because its connection also carries the calls of other callers. A server reads each connection in order, so a
// cancellation must use another connection to overtake the call that it cancels.

// methodCancel is the method that cancels calls on another connection from the caller's host. Its arguments are the
// source port of that connection and the ids of the calls. A server that lacks this method simply executes the calls.
const methodCancel = "__cancel__"

const (
	// maxCanceledIDs is the number of canceled ids that a server keeps for a connection. It ignores further cancellations.
	maxCanceledIDs = 1 << 14
	// cancelTimeout is how long a proxy waits for the reply to a cancellation.
	cancelTimeout = 10 * time.Second
)

// errCanceled ends a canceled call.
var errCanceled = errors.New("the call was canceled")

// Cancel asks servers to end the calls in flight for which shouldCancel returns true. Each call still gets its
// response, which may be an error. The cancellations are sent over a second pool, via, and Cancel does not wait for
// them.
//
// Cancel is meant for queries. A server with Options.Access ignores the cancellation of any other call, but a server
// without that option cannot tell queries from other calls.
//
// shouldCancel gets the handler and index that were passed to Client.Start, and must neither block nor use p.
func (p *Pool) Cancel(via *Pool, shouldCancel func(h ResponseHandler, index int) bool) {
	for _, c := range p.clients() {
		params := c.encodeCancellation(shouldCancel)
		if params == nil {
			continue
		}

		// Errors are ignored. If the cancellation is lost, the server executes the calls, which does no harm.
		if other, err := via.Client(c.addr, 0); err == nil {
			_ = other.Start(new(Call), discardingResponseHandler{}, 0, methodCancel, params, time.Now().Add(cancelTimeout), nil)
		}
	}
}

// encodeCancellation returns the params of methodCancel for the calls that shouldCancel selects and that have not been
// canceled yet, or nil if there are none.
func (c *Client) encodeCancellation(shouldCancel func(h ResponseHandler, index int) bool) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state != stateOpen {
		return nil
	}

	var ids []uint32
	for id, ca := range c.pending {
		if !ca.canceled && shouldCancel(ca.handler, ca.index) {
			ca.canceled = true
			ids = append(ids, id)
		}
	}
	local, isTCP := c.nc.LocalAddr().(*net.TCPAddr)
	if len(ids) == 0 || !isTCP {
		return nil
	}

	params := mpack.AppendUint(mpack.AppendArrayHeader(nil, 2), uint64(local.Port))
	params = mpack.AppendArrayHeader(params, len(ids))
	for _, id := range ids {
		params = mpack.AppendUint(params, uint64(id))
	}
	return params
}

// discardingResponseHandler discards a response.
type discardingResponseHandler struct{}

func (discardingResponseHandler) HandleResponse(*Batch, int, []byte, error) {}

// isCancellation reports whether the current request calls methodCancel, and its caller has a role that may cancel
// calls.
func (c *conn) isCancellation() bool {
	return string(c.req.Method) == methodCancel && c.role.Includes(role.Admin)
}

// answerCancellation executes the current request, a call of methodCancel, and appends the error and result fields of
// its reply to c.out.
func (c *conn) answerCancellation() {
	port, ids, err := parseCancellation(c.req.Params)
	if err != nil {
		c.out = appendError(c.out, ErrArgument)
		return
	}

	if target := c.s.findConnFromPort(c.req.Remote, port); target != nil {
		target.canceled.add(ids)
	}
	c.out = mpack.AppendNil(mpack.AppendNil(c.out))
}

// parseCancellation returns the arguments of methodCancel, with at most maxCanceledIDs ids.
func parseCancellation(params []byte) (port int, ids []uint32, err error) {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.ArrayOf(2)
	port = int(d.Uint32())
	for range min(d.Array(), maxCanceledIDs) {
		ids = append(ids, d.Uint32())
	}
	return port, ids, d.Err()
}

// findConnFromPort returns the connection that comes from port on the host of peer, or nil.
func (s *Server) findConnFromPort(peer net.Addr, port int) *conn {
	host, ok := peer.(*net.TCPAddr)
	if !ok {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		from, ok := c.req.Remote.(*net.TCPAddr)
		if ok && from.Port == port && from.IP.Equal(host.IP) {
			return c
		}
	}
	return nil
}

// canceledCallIDs is the set of ids of a connection's canceled calls. Any goroutine may add to it.
type canceledCallIDs struct {
	// nonEmpty is set if ids has elements. It lets most calls skip locking mu.
	nonEmpty atomic.Bool
	mu       sync.Mutex

	// ids is sorted in the order in which the calls were made.
	ids []uint32
}

// compareCallIDs orders two call ids by when a Client issued them. It allows for wraparound, and ignores relayBit.
func compareCallIDs(a, b uint32) int { return int(int32((a - b) << 1)) }

func (x *canceledCallIDs) add(ids []uint32) {
	x.mu.Lock()
	defer x.mu.Unlock()
	room := maxCanceledIDs - len(x.ids)
	x.ids = append(x.ids, ids[:min(len(ids), room)]...)
	slices.SortFunc(x.ids, compareCallIDs)
	x.nonEmpty.Store(len(x.ids) > 0)
}

// containsAndDropEarlier reports whether the call with the id current is canceled. It also forgets the ids of earlier
// calls, because the client will reuse them for new calls when its ids wrap around.
func (x *canceledCallIDs) containsAndDropEarlier(current uint32) bool {
	if !x.nonEmpty.Load() {
		return false
	}

	x.mu.Lock()
	defer x.mu.Unlock()
	i, found := slices.BinarySearchFunc(x.ids, current, compareCallIDs)
	x.ids = x.ids[i:]
	x.nonEmpty.Store(len(x.ids) > 0)
	return found
}

// abortCallIfCanceled makes the current call fail if it is a canceled query.
func (c *conn) abortCallIfCanceled() {
	if c.canceled.containsAndDropEarlier(c.req.ID) && c.schedule.cancelable {
		c.s.stats.disconnected.Add(1)
		c.schedule.abortErr = errCanceled
	}
}
