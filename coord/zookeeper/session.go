package zookeeper

import (
	"context"
	"fmt"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/jubatus/jubatus-go/coord"
)

// session is the state of a Client's session. It is guarded by Client.mu.
type session struct {
	id        string
	timeout   time.Duration // the session timeout negotiated with the server
	connected bool
	// confirmed is when the last request was sent that the service has answered
	// in this session. The time of the answer would not do: it may have been in
	// a buffer while this process was stopped.
	confirmed time.Time
	wasValid  bool // validity when subscribers were last notified
	lapsed    bool // whether it was invalid at any time since the last notification
	timedOut  bool // whether the possible loss of the session was logged
	lost      int  // number of sessions before this one
}

// valid reports whether the session certainly exists. The service expires it when
// the timeout has passed since the last request. A third of that is subtracted
// because clocks differ, and because the holder of a lock takes some time between
// checking the session and acting.
func (s *session) valid(now time.Time) bool {
	return s.id != "" && now.Sub(s.confirmed) < s.timeout*2/3
}

// Session implements coord.Coordinator.
func (c *Client) Session() coord.Session {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return coord.Session{}
	}
	return coord.Session{ID: c.session.id, Valid: c.session.valid(time.Now()), Timeout: c.session.timeout, Lost: c.session.lost}
}

// SessionChanges implements coord.Coordinator.
func (c *Client) SessionChanges(ctx context.Context) <-chan struct{} {
	return c.sessions.Subscribe(ctx, "")
}

// CheckSession implements coord.Coordinator.
func (c *Client) CheckSession(ctx context.Context) error {
	c.mu.Lock()
	id := c.session.id
	c.mu.Unlock()
	if id == "" {
		return coord.ErrNoSession
	}
	sent, err := call(ctx, c, false, func() (time.Time, error) {
		sent := time.Now()
		_, err := c.conn.Sync(c.full("/"))
		return sent, err
	})
	if err != nil {
		return err
	}
	if !c.confirm(id, sent) {
		return coord.ErrNoSession
	}
	return nil
}

// confirm records that the service has answered a request that was sent at this
// time in a session, and reports whether that is still the current one.
func (c *Client) confirm(id string, sent time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session.id != id {
		return false
	}
	// A subscriber may have seen a lapse that began after the last check, and now waits for its end.
	c.session.lapsed = c.session.lapsed || !c.session.valid(time.Now())
	if sent.After(c.session.confirmed) {
		c.session.confirmed = sent
	}
	return true
}

// ping sends a request several times per session timeout, and notifies
// subscribers when the session becomes valid or invalid. The library's own
// pings would keep the session, but it does not report when they were answered.
// The request is a sync, which needs the leader: only that extends sessions, while
// a follower that is cut off from it still answers reads.
func (c *Client) ping() {
	defer c.wg.Done()
	for {
		c.mu.Lock()
		id, timeout, connected := c.session.id, c.session.timeout, c.session.connected
		generation := c.generation
		c.mu.Unlock()
		interval := max(timeout/6, 20*time.Millisecond)
		if timeout == 0 {
			interval = time.Second
		}
		if connected {
			ctx, cancel := context.WithTimeout(c.ctx, 3*interval)
			sent, err := call(ctx, c, true, func() (time.Time, error) {
				sent := time.Now()
				_, err := c.conn.Sync(c.full("/"))
				return sent, err
			})
			cancel()
			if err == nil {
				c.confirm(id, sent)
			}
		}
		c.checkValidity()
		select {
		case <-time.After(interval):
		case <-generation:
		case <-c.ctx.Done():
			return
		}
	}
}

// checkValidity notifies subscribers if the session has become valid or invalid.
func (c *Client) checkValidity() {
	c.mu.Lock()
	s := &c.session
	valid := s.valid(time.Now())
	changed := valid != s.wasValid || s.lapsed
	s.wasValid, s.lapsed = valid, false
	log, connected := !valid && s.id != "" && !s.timedOut, s.connected
	s.timedOut = !valid && s.id != ""
	c.mu.Unlock()
	switch {
	case log && connected:
		c.log.Error("the ZooKeeper server does not confirm the session; it may have lost its leader", "server", c.dialer.server())
	case log:
		c.wg.Go(func() { // the diagnosis must not delay the next ping
			c.log.Error("ZooKeeper session recovery timed out: state CONNECTING_STATE(1)", "error", c.dialer.diagnose(c.ctx))
		})
	}
	if changed {
		c.sessions.Notify("")
	}
}

// onEvent records changes of the connection. The library's connection waits
// until it returns, so it must not send requests.
func (c *Client) onEvent(event zk.Event) {
	if event.Type != zk.EventSession {
		return
	}
	c.log.Debug("got ZooKeeper event", "state", event.State.String())
	switch event.State {
	case zk.StateHasSession:
		c.onSession()
	case zk.StateDisconnected:
		c.mu.Lock()
		lost := c.session.connected && !c.closed
		c.session.connected = false
		c.connectionChanged()
		c.mu.Unlock()
		if lost {
			c.log.Warn("ZooKeeper session lost")
		}
	case zk.StateExpired:
		c.mu.Lock()
		c.session = session{lost: c.session.lost + 1}
		c.connectionChanged()
		c.mu.Unlock()
		c.log.Error("ZooKeeper session expired")
		c.sessions.Notify("")
	}
}

// onSession records the session of a new connection.
func (c *Client) onSession() {
	id, timeout, sent := c.dialer.handshake()
	c.mu.Lock()
	before := c.session.id
	c.session = session{
		id: sessionID(id), timeout: timeout, connected: true, confirmed: sent, wasValid: true,
		lost: c.session.lost,
	}
	c.connectionChanged()
	c.mu.Unlock()
	c.log.Info(fmt.Sprintf("ZooKeeper session established: connected to %s, negotiated timeout %d ms",
		c.dialer.server(), timeout.Milliseconds()))
	if before == sessionID(id) {
		c.log.Info("ZooKeeper session recovered before timeout")
	}
	c.sessions.Notify("")
}
