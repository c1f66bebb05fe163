package web

import (
	"errors"
	"net/http"
	"slices"

	"github.com/jubatus/jubatus-go/internal/access"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/role"
)

// forwardingHeaders are those that reverse proxies add.
var forwardingHeaders = []string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip"}

var errForwarded = errors.New(access.Prefix + "a request that a reverse proxy has forwarded needs a token")

// forwarded reports whether a reverse proxy on this machine has made a request to a closed process.
// The role of loopback connections is not for its clients.
func (s *site) forwarded(r *http.Request) bool {
	return s.server.Certs() != nil && access.Addr(peer(r.RemoteAddr)).IsLoopback() &&
		slices.ContainsFunc(forwardingHeaders, func(name string) bool { return r.Header[name] != nil })
}

// forwardedCaller returns who makes a forwarded request with a token, which may be empty.
func (s *site) forwardedCaller(secret string) cert.Caller {
	if t, ok := s.server.Certs().Token(secret); ok {
		return cert.Caller{Name: t.Name, Role: t.Role.String(), Models: t.Models}
	}
	return cert.Caller{Role: role.None.String()}
}

// trustedByAddress reports whether a request has a role only because of where it comes from. A page
// of another site could make such a request, but has neither tokens nor a certificate for this host.
func (s *site) trustedByAddress(r *http.Request) bool {
	c, _ := s.server.Caller(r.Context(), "") // only tokens cause errors
	return c.Name == "" && role.Parse(c.Role) != role.None && !s.forwarded(r)
}
