package etcd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// loginLimit is the timeout of a login. It outlasts the calls that wait for it: etcd hashes the password even if
	// its client has given up, so beginning again would only add to the load.
	loginLimit = 4 * lastAttempt

	// loginPause is the minimum time between two logins at one endpoint. It limits the load that a wrong password causes.
	loginPause = time.Second
)

// login has the token that all calls and watches of a user share. It replaces clientv3's authentication, which needs a
// running member when a client is created, and does not renew the token of a stream.
type login struct {
	user, password string
	running        sync.WaitGroup // attempts, which end when their endpoint is closed

	mu    sync.Mutex
	token *token // nil if there is none yet, or it was dropped
}

// token is the result of a login.
type token struct {
	text string          // empty if etcd requires no login
	kept context.Context // ends when the token is dropped
	drop context.CancelFunc
}

// anonymous is the token of a client without a user. It is never dropped.
var anonymous = &token{kept: context.Background()}

// attach returns the context for requests with the token.
func (t *token) attach(ctx context.Context) context.Context {
	if t.text == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, t.text)
}

// loginAttempt is one login at an endpoint.
type loginAttempt struct {
	done chan struct{} // closed once the other fields are set

	token *token
	err   error
	ended time.Time
}

// get returns the present token. If there is none, it waits for a login at an endpoint.
func (l *login) get(ctx context.Context, ep *endpoint) (*token, error) {
	if l.user == "" {
		return anonymous, nil
	}
	present, attempt := l.begin(ep)
	if present != nil {
		return present, nil
	}

	if attempt == nil {
		return nil, context.Canceled
	}
	if !wait.For(ctx, attempt.done) {
		return nil, fmt.Errorf("log in as %s: %w", l.user, ctx.Err())
	}
	return attempt.token, attempt.err
}

// begin returns the present token, or else the attempt to wait for. Both are nil if the endpoint is closed.
func (l *login) begin(ep *endpoint) (*token, *loginAttempt) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.token != nil || ep.client.Ctx().Err() != nil {
		return l.token, nil
	}

	var earliest time.Time
	if last := ep.lastLogin; last != nil {
		if !wait.Closed(last.done) {
			return nil, last
		}
		earliest = last.ended.Add(loginPause)
	}

	attempt := &loginAttempt{done: make(chan struct{})}
	ep.lastLogin = attempt
	l.running.Go(func() {
		defer close(attempt.done)
		wait.Sleep(ep.client.Ctx(), time.Until(earliest))
		attempt.token, attempt.err = l.authenticate(ep.client)
		attempt.ended = time.Now()
	})
	return nil, attempt
}

// authenticate logs in, unless a login has succeeded at another endpoint meanwhile.
func (l *login) authenticate(c *clientv3.Client) (*token, error) {
	if present := l.present(); present != nil {
		return present, nil
	}

	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(c.Ctx()), loginLimit)
	defer cancel()
	text := ""
	switch resp, err := c.Authenticate(ctx, l.user, l.password); {
	case err == nil:
		text = resp.Token
	case !errors.Is(err, rpctypes.ErrAuthNotEnabled):
		return nil, fmt.Errorf("log in as %s: %w", l.user, err)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.token == nil {
		l.token = &token{text: text}
		l.token.kept, l.token.drop = context.WithCancel(context.Background())
	}
	return l.token, nil
}

func (l *login) present() *token {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.token
}

// reject drops a token, unless it has been replaced already.
func (l *login) reject(t *token) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.token == t {
		l.token = nil
		t.drop()
	}
}

// close waits for all attempts. The endpoints must have been closed.
func (l *login) close() {
	l.present() // waits for a call of begin that has found its endpoint open
	l.running.Wait()
}

// expired reports whether a request has failed because it needs a new token.
func expired(err error) bool {
	return errors.Is(err, errLoginRequired) || errors.Is(err, rpctypes.ErrInvalidAuthToken) || errors.Is(err, rpctypes.ErrAuthOldRevision)
}

// errLoginRequired means that authentication has been enabled since the last login.
var errLoginRequired = errors.New("etcd requires a login now")
