package etcd

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// doorman counts the logins at a member, and treats the tokens of the first ones as a restarted or restored etcd does.
type doorman struct {
	delay  time.Duration // of each login but the first
	silent bool          // whether requests with a forgotten token hang, instead of being refused

	logins    atomic.Int64
	forgotten atomic.Int64 // the number of the last login whose token is forgotten
	tokens    sync.Map     // the number of its login, by token
}

func (d *doorman) admit(ctx context.Context) error {
	for _, token := range metadata.ValueFromIncomingContext(ctx, rpctypes.TokenFieldNameGRPC) {
		if n, _ := d.tokens.Load(token); n.(int64) > d.forgotten.Load() {
			continue
		}
		if d.silent {
			<-ctx.Done()
			return ctx.Err()
		}
		return rpctypes.ErrGRPCInvalidAuthToken
	}
	return nil
}

func (d *doorman) unary(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if _, isLogin := req.(*pb.AuthenticateRequest); !isLogin {
		if err := d.admit(ctx); err != nil {
			return nil, err
		}
		return handle(ctx, req)
	}

	n := d.logins.Add(1)
	if n > 1 {
		wait.Sleep(ctx, d.delay)
	}
	resp, err := handle(ctx, req)
	if err == nil {
		d.tokens.Store(resp.(*pb.AuthenticateResponse).Token, n)
	}
	return resp, err
}

func (d *doorman) stream(srv any, s grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	if info.FullMethod == pb.Watch_Watch_FullMethodName {
		if err := d.admit(s.Context()); err != nil {
			return err
		}
	}
	return handle(srv, s)
}

func (d *doorman) start(t *testing.T) *member {
	return startMember(t, grpc.ChainUnaryInterceptor(d.unary), grpc.ChainStreamInterceptor(d.stream))
}

func (m *member) requireLogin(t *testing.T) {
	admin, ok := m.plain(), succeeds(t)
	ok(admin.RoleAdd(t.Context(), "root"))
	ok(admin.UserAdd(t.Context(), "root", "secret"))
	ok(admin.UserGrantRole(t.Context(), "root", "root"))
	ok(admin.AuthEnable(t.Context()))
}

func (m *member) openAsRoot(t *testing.T) *Client {
	c, err := Open(t.Context(), Config{Endpoints: []string{m.client}, User: "root", Password: "secret", Logger: quiet()})
	succeeds(t)(c, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// useConcurrently begins many watches and calls at once, and returns when all of them work.
func useConcurrently(t *testing.T, c *Client) {
	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	defer cancel()

	var users sync.WaitGroup
	for i := range 20 {
		users.Go(func() {
			path := fmt.Sprint("/jubatus/", i)
			changes := c.Watch(ctx, path)
			<-changes // the first notification precedes the request

			if _, err := c.Create(ctx, path, []byte("x"), coord.Persistent); err != nil {
				t.Error(err)
			}
			if !wait.For(ctx, changes) {
				t.Errorf("the watch of %s is silent", path)
			}
		})
	}
	users.Wait()
}

func TestOneLoginReplacesAForgottenToken(t *testing.T) {
	need.Long(t)
	t.Parallel()
	for name, d := range map[string]*doorman{
		"restart":    {},
		"slow login": {delay: firstAttempt},
		"restore":    {silent: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := d.start(t)
			m.requireLogin(t)
			c := m.openAsRoot(t)

			// After the client's own first requests, nothing but a dropped token restarts a watch.
			members := c.Watch(t.Context(), MembersKey)
			<-members
			<-members
			for wait.Within(t.Context(), members, 100*time.Millisecond) {
				continue
			}

			d.forgotten.Store(1)
			useConcurrently(t, c)
			if n := d.logins.Load(); n != 2 {
				t.Errorf("%d logins, want one before and one after", n)
			}
		})
	}
}

func TestLoginBecomesRequired(t *testing.T) {
	need.Long(t)
	t.Parallel()
	d := new(doorman)
	m := d.start(t)
	c := m.openAsRoot(t)
	useConcurrently(t, c)
	if n := d.logins.Load(); n != 1 {
		t.Errorf("%d logins while etcd requires none", n)
	}

	m.requireLogin(t)
	succeeds(t)(c.Get(t.Context(), "/jubatus/0"))
}

func TestRefusedLoginsPause(t *testing.T) {
	need.Long(t)
	t.Parallel()
	d := new(doorman)
	m := d.start(t)
	m.requireLogin(t)
	e, err := dial(Config{Endpoints: []string{m.client}, User: "root", Password: "wrong", Logger: quiet()}, func() {})
	succeeds(t)(e, err)
	defer e.close()

	began := time.Now()
	for range 2 {
		if _, err := e.login.get(t.Context(), e.current); err == nil || transient(err) {
			t.Errorf("a wrong password: %v", err)
		}
	}
	if took := time.Since(began); took < loginPause {
		t.Errorf("two logins within %v", took)
	}
}
