package web

import (
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/access"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/role"
)

// forwardingHeaders are those that reverse proxies add.
var forwardingHeaders = []string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip"}

var errForwarded = errors.New(access.Prefix + "a request that a reverse proxy has forwarded needs a token")

func remoteAddr(r *http.Request) netip.Addr { return access.Addr(peer(r.RemoteAddr)) }

// marked reports whether a request has a header of reverse proxies.
func marked(r *http.Request) bool {
	return slices.ContainsFunc(forwardingHeaders, func(name string) bool { return r.Header[name] != nil })
}

// forwarded reports whether only its token counts for a request to a closed process, because a reverse proxy has made it.
func (s *site) forwarded(r *http.Request) bool {
	return s.server.Certs() != nil && marked(r) && s.server.Access().PassesTokens(remoteAddr(r))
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

// noticeProxy warns if a closed process gives the role of an address to what seem to be the clients of a reverse proxy.
// Refusing them would break installations that rely on it.
func (s *site) noticeProxy(r *http.Request) {
	if s.server.Certs() == nil || unguarded[r.URL.Path] || !looksForwarded(r) || !s.trustedByAddress(r) {
		return
	}
	c, _ := s.server.Caller(r.Context(), "")
	s.server.Access().NoteTrustedProxy(remoteAddr(r), role.Parse(c.Role))
}

// looksForwarded reports whether a request is marked, or shows the defaults of a reverse proxy that marks none:
// nginx speaks HTTP/1.0, and HAProxy passes on the port that its client has called.
func looksForwarded(r *http.Request) bool {
	if marked(r) || !r.ProtoAtLeast(1, 1) {
		return true
	}
	own, known := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	_, port, _ := net.SplitHostPort(r.Host) // empty if the client has called the default port
	return known && port != strconv.Itoa(own.Port)
}
