package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"
)

// login has a user's token. It replaces that of clientv3, which needs a running member when a client
// is created, and does not renew the token of a stream.
type login struct {
	user, password string

	mu    sync.Mutex
	token string // empty if there is none yet, or it has expired
}

// authorize returns the context for requests of the user, if there is one.
func (l *login) authorize(ctx context.Context, c *clientv3.Client) (context.Context, error) {
	if l.user == "" {
		return ctx, nil
	}
	l.mu.Lock()
	token := l.token
	l.mu.Unlock()
	if token == "" {
		resp, err := c.Authenticate(ctx, l.user, l.password)
		if errors.Is(err, rpctypes.ErrAuthNotEnabled) {
			return ctx, nil
		} else if err != nil {
			return ctx, fmt.Errorf("log in as %s: %w", l.user, err)
		}
		token = resp.Token
		l.mu.Lock()
		l.token = token
		l.mu.Unlock()
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token), nil
}

// reject drops the token in a context of authorize, unless it has been replaced already.
func (l *login) reject(ctx context.Context) {
	sent, _ := metadata.FromOutgoingContext(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.Contains(sent.Get(rpctypes.TokenFieldNameGRPC), l.token) {
		l.token = ""
	}
}

// expired reports whether a request has failed because it needs a new token.
func expired(err error) bool {
	return errors.Is(err, rpctypes.ErrInvalidAuthToken) || errors.Is(err, rpctypes.ErrAuthOldRevision)
}
