package web

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

// tokenPeriod is how often the token of a long request is checked. The RPC server checks certificates, and closes the
// connection.
const tokenPeriod = time.Second

// lifetime returns a context for a request that can take long. It ends when the server stops, or with the cause
// rpc.ErrToken when the request's token is removed or expires. The caller must call release.
func (s *site) lifetime(r *http.Request) (_ context.Context, release func()) {
	if !s.hasToken(r) {
		return s.closing, func() {}
	}

	ctx, cancel := context.WithCancelCause(s.closing)
	stop := wait.Go(ctx, func(ctx context.Context) {
		for wait.Sleep(ctx, tokenPeriod) {
			if s.tokenEnded(r) {
				cancel(rpc.ErrToken)
			}
		}
	})
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// lostAccess reports whether a lifetime has ended because of its token.
func lostAccess(lifetime context.Context) bool {
	return errors.Is(context.Cause(lifetime), rpc.ErrToken)
}

// hasToken reports whether a request has a token that matters. An open process ignores tokens.
func (s *site) hasToken(r *http.Request) bool { return s.server.Certs() != nil && secret(r) != "" }

// tokenEnded reports whether a request has a token that is no longer valid.
func (s *site) tokenEnded(r *http.Request) bool {
	if !s.hasToken(r) {
		return false
	}
	_, valid := s.server.Certs().Token(secret(r))
	return !valid
}
