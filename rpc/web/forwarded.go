package web

import (
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
)

// forwardingHeaders are the headers that reverse proxies add.
var forwardingHeaders = []string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip"}

var errForwarded = errors.New(access.Prefix + "a request that a reverse proxy has forwarded needs a token")

func remoteAddr(r *http.Request) netip.Addr { return access.Addr(peer(r.RemoteAddr)) }

// marked reports whether a request has a header of reverse proxies.
func marked(r *http.Request) bool {
	return slices.ContainsFunc(forwardingHeaders, func(name string) bool { return r.Header[name] != nil })
}

// forwarded reports whether a request came through a reverse proxy, so that only its token determines its role. A proxy at an
// address that may not pass on tokens has no role anyway, unless it connects with TLS, which treats its requests like any others.
func (s *site) forwarded(r *http.Request) bool {
	policy := s.server.Access()
	if policy == nil || !policy.DistrustsProxies() || !marked(r) {
		return false
	}
	return policy.Certs == nil || policy.PassesTokens(remoteAddr(r))
}

// forwardedCaller returns the caller of a forwarded request, or an error unless it has a valid token.
func (s *site) forwardedCaller(w http.ResponseWriter, r *http.Request) (cert.Caller, error) {
	certs := s.server.Certs()
	if certs == nil {
		return cert.Caller{}, &callError{status: http.StatusForbidden, Code: "forbidden", Message: errForwarded.Error() + ", and this server has none without --tls"}
	}
	t, ok := certs.Token(secret(r))
	if !ok {
		return cert.Caller{}, unauthorized(w, errForwarded)
	}
	return cert.Caller{Name: t.Name, Role: t.Role.String(), Models: t.Models}, nil
}

// trustedByAddress reports whether a request has a role only because of where it comes from. A page
// of another site could make such a request, but has neither tokens nor a certificate for this host.
func (s *site) trustedByAddress(r *http.Request) bool {
	c, _ := s.server.Caller(r.Context(), "") // only tokens cause errors
	return c.Name == "" && role.Parse(c.Role) != role.None && !s.forwarded(r)
}

// noticeProxy warns if a closed process gives the role of an address to what seem to be the clients of a reverse proxy
// that does not mark its requests. They are not refused, because an SSH tunnel or an old client looks the same.
func (s *site) noticeProxy(r *http.Request) {
	if s.server.Certs() == nil || unguarded[r.URL.Path] || !looksForwarded(r) || !s.trustedByAddress(r) {
		return
	}
	c, _ := s.server.Caller(r.Context(), "")
	s.server.Access().NoteTrustedProxy(remoteAddr(r), role.Parse(c.Role))
}

// looksForwarded reports whether a request shows the defaults of a reverse proxy that marks none:
// nginx speaks HTTP/1.0, and HAProxy passes on the port that its client has called.
func looksForwarded(r *http.Request) bool {
	if !r.ProtoAtLeast(1, 1) {
		return true
	}
	own, known := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	_, port, _ := net.SplitHostPort(r.Host) // empty if the client has called the default port
	return known && port != strconv.Itoa(own.Port)
}
