package rpc

import (
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/limits/overload"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file makes a proxy delay queries while the queried model is overloaded; see package overload. While a query
// waits, the proxy reads no further requests from its connection. That keeps the connection's calls in order and bounds
// the memory that they occupy.

const (
	// admissionPollInterval is the time between two checks whether the client of a query that waits for admission is still
	// connected.
	admissionPollInterval = 100 * time.Millisecond
	// maxAdmissionWait limits how long a query waits for admission, so that a caller without a timeout does not wait
	// forever.
	maxAdmissionWait = 30 * time.Second
)

// A queryAdmission records how a query has passed the server's overload gate. leaveOverloadGate needs it to tell the
// gate that the query has ended. It is the zero value for calls that are not queries.
type queryAdmission struct {
	isQuery bool

	// modelHash is the hash of the name of the queried model.
	modelHash uint64
	ticket    *overload.Ticket

	// clientGone is set if the client had been seen to close the connection before the query was forwarded. The client
	// may have closed only its sending side, and still be waiting for replies.
	clientGone bool
}

// admitQuery blocks while the model that the call in c.req queries is overloaded, and returns once a proxy may forward
// the call.
func (c *conn) admitQuery(m *registeredMethod) queryAdmission {
	if m.role != role.Read {
		return queryAdmission{}
	}

	a := queryAdmission{isQuery: true, modelHash: overload.Key(modelName(c.req.Params))}
	if !c.schedule.clientGone {
		a.ticket = c.s.gate.Enter(a.modelHash)
	}
	if a.ticket != nil && !c.awaitAdmission(a.ticket) {
		c.s.gate.Skip(a.ticket)
	}
	a.clientGone = c.schedule.clientGone
	return a
}

// awaitAdmission waits until the overload gate admits the query with the ticket t, and reports whether it did. If not,
// the query is forwarded anyway, because a client that seems to have disconnected may still be waiting for its replies.
// If it really has disconnected, the proxy soon cancels the query.
func (c *conn) awaitAdmission(t *overload.Ticket) bool {
	c.batch.Flush()
	for range maxAdmissionWait / admissionPollInterval {
		select {
		case <-t.Admitted:
			return true
		case <-c.s.stop:
			return false
		case <-c.ctx.Done():
			return false
		case <-time.After(admissionPollInterval):
		}

		if c.schedule.clientGone = c.isDisconnected(); c.schedule.clientGone {
			return false
		}
	}
	return false
}

// leaveOverloadGate tells the overload gate that a call which it has admitted has ended.
func (s *Server) leaveOverloadGate(a queryAdmission, abandoned bool) {
	if a.isQuery {
		s.gate.End(a.modelHash, a.ticket, abandoned || a.clientGone)
	}
}

// modelName returns the first argument of a call, or nil if that is no string.
func modelName(params []byte) []byte {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.Array()
	return d.Raw()
}
