package etcd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/notify"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// revokeTimeout bounds how long Close tries to end the session.
const revokeTimeout = 2 * time.Second

// session keeps a client's lease alive and replaces it when it is lost.
type session struct {
	c       *Client
	changes notify.Group
	check   chan struct{} // receives when the lease may be lost
	expiry  *time.Timer   // notifies subscribers when the session is not valid any more

	mu        sync.Mutex
	lease     clientv3.LeaseID // 0 if there is none
	ttl       time.Duration    // the lease's TTL, as granted by etcd
	confirmed time.Time        // when the last answered keepalive was sent
	abandoned clientv3.LeaseID // lease to revoke before a new one is granted; 0 if none
	ended     int              // number of leases that were lost
}

func newSession(c *Client) *session {
	s := &session{c: c, check: c.endpoints.outage.probe}
	s.expiry = time.AfterFunc(time.Hour, s.changes.NotifyAll)
	s.expiry.Stop()
	return s
}

// state returns the session's state as a coord.Session.
func (s *session) state() coord.Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lease == 0 {
		return coord.Session{Lost: s.ended}
	}
	return coord.Session{
		ID: owner(s.lease), Valid: time.Since(s.confirmed) < validFor(s.ttl), Timeout: s.ttl, Lost: s.ended,
	}
}

// validFor returns how long after sending a keepalive the session is valid.
// That is less than the lease's time to live because clocks differ, and because
// the holder of a lock takes some time between checking the session and acting.
func validFor(ttl time.Duration) time.Duration { return ttl - ttl/5 }

// owner formats a lease for coord.Node.Owner.
func owner(lease clientv3.LeaseID) string { return strconv.FormatInt(int64(lease), 16) }

// current returns the lease for new ephemeral nodes.
func (s *session) current() (clientv3.LeaseID, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lease == 0 {
		return 0, coord.ErrNoSession
	}
	return s.lease, nil
}

// open gets a new lease.
func (s *session) open(ctx context.Context) error {
	seconds := int64((s.c.config.SessionTimeout + time.Second - 1) / time.Second)
	return s.c.endpoints.probe(ctx, func(ctx context.Context, c *clientv3.Client, _ bool) error {
		sent := time.Now()
		resp, err := c.Grant(ctx, seconds)
		if err != nil {
			return fmt.Errorf("grant lease: %w", err)
		}
		s.mu.Lock()
		s.set(resp.ID, time.Duration(resp.TTL)*time.Second, sent)
		s.mu.Unlock()
		s.changes.NotifyAll()
		return nil
	})
}

// confirm records that a keepalive sent at this time was answered.
func (s *session) confirm(lease clientv3.LeaseID, ttl time.Duration, sent time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lease != lease || !sent.After(s.confirmed) {
		return // the answer is for an old lease, or a later keepalive was already confirmed
	}
	wasInvalid := time.Since(s.confirmed) >= validFor(s.ttl)
	s.set(lease, ttl, sent)
	if wasInvalid {
		s.changes.NotifyAll()
	}
}

// set sets the current lease and when it was confirmed. The caller holds the
// lock.
func (s *session) set(lease clientv3.LeaseID, ttl time.Duration, sent time.Time) {
	s.lease, s.ttl, s.confirmed = lease, ttl, sent
	s.expiry.Reset(time.Until(sent.Add(validFor(ttl))))
}

// lost records that the lease does not exist any more.
func (s *session) lost(lease clientv3.LeaseID) {
	s.mu.Lock()
	same := s.lease == lease
	if same {
		s.lease = 0
		s.ended++
		s.expiry.Stop()
	}
	s.mu.Unlock()
	if same {
		s.changes.NotifyAll()
	}
}

// abandon ends the session after etcd was restored from a snapshot.
func (s *session) abandon() {
	if lease, err := s.current(); err == nil {
		s.c.logger.Error("etcd was restored from a snapshot; ending the session", "session", owner(lease))
		s.replace(lease)
	}
}

// replace makes run revoke a lease that may still exist, and get a new one.
func (s *session) replace(lease clientv3.LeaseID) {
	s.mu.Lock()
	s.abandoned = lease
	s.mu.Unlock()
	s.lost(lease)
	s.checkSoon()
}

// checkSoon makes run renew the lease at once, which shows whether it still
// exists.
func (s *session) checkSoon() { wait.Wake(s.check) }

// run renews the lease, and replaces a lost one, until the client is closed.
func (s *session) run() {
	ctx, logger := s.c.ctx, s.c.logger
	defer s.expiry.Stop()
	failed := false // whether the previous attempt failed
	wait := s.period()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.check:
		case <-time.After(wait):
		}
		lease, err := s.current()
		if err == nil {
			limit := max(s.period(), time.Second, 2*s.c.endpoints.congestion.timeout())
			err = s.c.endpoints.probeWithin(ctx, limit, s.renewal(lease))
		}
		switch {
		case errors.Is(err, rpctypes.ErrLeaseNotFound):
			logger.Error("etcd session expired", "session", owner(lease))
			s.lost(lease)
			err = s.reopen(ctx)
		case errors.Is(err, coord.ErrNoSession):
			err = s.reopen(ctx)
		}
		wait = s.period()
		switch {
		case ctx.Err() != nil:
			return
		case err != nil && !failed:
			logger.Warn("etcd session lost", "error", err)
		case err == nil && failed:
			logger.Info("etcd session recovered", "endpoint", s.c.Endpoint())
			s.c.restartWatches()
		}
		if failed = err != nil; failed {
			wait = lastPause
		}
	}
}

// period returns the time between two keepalives.
func (s *session) period() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ttl / 3
}

// reopen opens a new session after one was lost.
func (s *session) reopen(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, s.c.config.SessionTimeout)
	defer cancel()
	s.mu.Lock()
	abandoned := s.abandoned
	s.abandoned = 0 // if revoking fails, the lease expires
	s.mu.Unlock()
	if abandoned != 0 {
		if err := s.end(limited, abandoned); err != nil {
			return err
		}
	}
	if err := s.open(limited); err != nil {
		return err
	}
	s.c.restartWatches()
	s.c.logger.Info("etcd session established", "session", s.state().ID, "endpoint", s.c.Endpoint())
	return nil
}

// renewal returns an attempt that renews the lease.
func (s *session) renewal(lease clientv3.LeaseID) attempt {
	return func(ctx context.Context, c *clientv3.Client, _ bool) error {
		sent := time.Now()
		ttl, err := s.keepAlive(ctx, c, lease)
		if err != nil {
			return fmt.Errorf("keep lease alive: %w", err)
		}
		s.confirm(lease, ttl, sent)
		return nil
	}
}

// keepAlive makes one attempt to renew a lease, and returns its time to live. It
// replaces clientv3's KeepAliveOnce, which retries without a pause when a member
// refuses connections.
func (s *session) keepAlive(ctx context.Context, c *clientv3.Client, lease clientv3.LeaseID) (time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx) // also ends the stream
	defer cancel()
	answered := s.c.endpoints.history.expect(false)
	stream, err := pb.NewLeaseClient(c.ActiveConnection()).LeaseKeepAlive(ctx)
	if err != nil {
		return 0, rpctypes.Error(err)
	}
	if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(lease)}); err != nil {
		// Recv returns the reason why the send failed.
		if _, rerr := stream.Recv(); rerr != nil {
			err = rerr
		}
		return 0, rpctypes.Error(err)
	}
	resp, err := stream.Recv()
	if err != nil {
		return 0, rpctypes.Error(err)
	}
	if err := s.c.endpoints.identity.check(resp.Header); err != nil {
		return 0, err
	}
	if resp.TTL <= 0 {
		return 0, rpctypes.ErrLeaseNotFound
	}
	answered(resp.Header.GetRevision())
	return time.Duration(resp.TTL) * time.Second, nil
}

// revoke ends the session, which deletes its ephemeral nodes, if the service
// answers.
func (s *session) revoke() {
	lease, err := s.current()
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), revokeTimeout)
	defer cancel()
	if err := s.end(ctx, lease); err != nil {
		s.c.logger.Warn("etcd session not ended; it expires by itself", "error", err)
	}
	s.lost(lease)
}

// end revokes a lease, unless it has expired.
func (s *session) end(ctx context.Context, lease clientv3.LeaseID) error {
	return s.c.endpoints.probe(ctx, func(ctx context.Context, c *clientv3.Client, _ bool) error {
		if _, err := c.Revoke(ctx, lease); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return err
		}
		return nil
	})
}
