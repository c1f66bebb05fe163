package rpc

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

const (
	// DefaultConnections is the maximum number of connections unless configured otherwise.
	DefaultConnections = 10_000
	// maxExcessConnections is how many connections above the limits may stay open to receive an error. Further ones are
	// closed at once.
	maxExcessConnections = 100
	// excessLogInterval is the minimum time between two log lines about one address that exceeds a limit.
	excessLogInterval = time.Minute
)

// connectionCounts counts the open connections of a server. Server.mu guards it.
type connectionCounts struct {
	served, excess int

	// countByAddr counts the served connections by their address.
	countByAddr map[netip.Addr]int
}

// ErrConnections is the error for a connection above the limits. The messages of all such refusals begin with its text.
var ErrConnections error = outcome.TooManyConnections

// checkConnectionLimits returns an error unless the server may accept one more connection. The parameter all is the
// number of open connections, and same is how many of them have the same address as the new connection.
func checkConnectionLimits(limit, all, same int) error {
	switch half := (limit + 1) / 2; {
	case all >= limit:
		return fmt.Errorf("%w: there may be %d (option --max_connections); try again later", ErrConnections, limit)
	case same >= half:
		return fmt.Errorf("%w: one address may have %d, half of option --max_connections", ErrConnections, half)
	}
	return nil
}

// maxConnections returns the maximum number of connections.
func (s *Server) maxConnections() int {
	if s.opt.Connections > 0 {
		return s.opt.Connections
	}
	return DefaultConnections
}

// countNewConnection counts a new connection from the address from. If the connection exceeds the limits, excess is the
// error with which to refuse it. ok is false if the connection must be closed at once, without being sent that error.
// The caller holds s.mu.
func (s *Server) countNewConnection(from net.Addr) (excess error, ok bool) {
	addr := access.Addr(from)
	if excess = checkConnectionLimits(s.maxConnections(), s.connCounts.served, s.connCounts.countByAddr[addr]); excess == nil {
		s.connCounts.served++
		s.connCounts.countByAddr[addr]++
		return nil, true
	}
	s.stats.excessConnections.Add(1)
	if s.connCounts.excess >= maxExcessConnections {
		return excess, false
	}
	s.connCounts.excess++
	return excess, true
}

// removeConnection reverses countNewConnection for a connection that has ended. The caller holds s.mu.
func (s *Server) removeConnection(from net.Addr, excess error) {
	if excess != nil {
		s.connCounts.excess--
		return
	}
	addr := access.Addr(from)
	s.connCounts.served--
	if s.connCounts.countByAddr[addr]--; s.connCounts.countByAddr[addr] == 0 {
		delete(s.connCounts.countByAddr, addr)
	}
}

// logLimitExceeded logs that a connection or a request exceeds a limit, unless that was logged
// recently for its address.
func (s *Server) logLimitExceeded(from net.Addr, excess error) {
	if s.excessLogged.First(access.Addr(from), excessLogInterval) {
		s.log.Warn(excess.Error(), "peer", access.Text(from))
	}
}

// refuseExcessConnection answers the first request of a connection above the limits.
func (c *conn) refuseExcessConnection() error {
	for {
		msg, err := c.in.next()
		switch {
		case msg != nil && c.in.s.parseRequest(msg, &c.req), err == errTooLarge && c.in.s.parsePartialRequest(c.in.buf[c.in.r:c.in.w], &c.req):
			if !c.req.Notify {
				c.out = appendError(appendResponseHeader(c.out, c.req.ID), c.limitErr)
			}
			c.stopReading = true
			return nil
		case msg != nil, err == errTooLarge:
			return errBadMessage
		case err != nil:
			return err
		}
		more, err := c.read()
		if errors.Is(err, budget.ErrFull) {
			err = errBadMessage
		}
		if err != nil || !more {
			return err
		}
	}
}

// refuseExcessHTTP answers an HTTP connection above the limits with an error response.
func (c *conn) refuseExcessHTTP() error {
	text, err := json.Marshal(map[string]any{"error": map[string]string{"code": outcome.TooManyConnections.Code, "message": c.limitErr.Error()}})
	if err != nil {
		return err
	}
	status := outcome.TooManyConnections.Status
	c.out = fmt.Appendf(c.out, "HTTP/1.1 %d %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s\n",
		status, http.StatusText(status), len(text)+1, text)
	c.stopReading = true
	return nil
}
