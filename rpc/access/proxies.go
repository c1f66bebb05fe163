package access

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/role"
)

// DistrustsProxies reports whether a request that a reverse proxy has marked loses the role of its address.
func (s *Settings) DistrustsProxies() bool { return s.Certs != nil || s.VerifyAccount != nil }

// PassesTokens reports whether a reverse proxy at an address may pass on its clients' tokens without TLS. That holds
// for this machine, and for the addresses that Plain lists, with whatever role.
func (s *Settings) PassesTokens(from netip.Addr) bool {
	_, listed := s.ruleFor(from)
	return from.IsLoopback() || listed
}

const (
	// TrustedProxyKey is the key in a process's status for the result of Policy.TrustedProxy.
	TrustedProxyKey = "trusted_proxy"
	// TrustedProxyRemedy says what to do about a reverse proxy that has a role because of its address.
	TrustedProxyRemedy = "let the proxy send X-Forwarded-For, or connect with TLS; see docs/deploy/README.md"

	// proxyMemory is how long TrustedProxy reports a reverse proxy's request.
	proxyMemory = time.Hour
)

// sighting is the latest request of a reverse proxy that has a role by its address.
type sighting struct {
	from netip.Addr
	role role.Role
	at   time.Time
}

func (s *sighting) String() string {
	return fmt.Sprintf("a reverse proxy at %s seems to give the role %s to all its clients, even without a token", s.from, s.role)
}

// NoteTrustedProxy records that a request which looks forwarded has a role because of its address.
func (p *Policy) NoteTrustedProxy(from netip.Addr, has role.Role) {
	seen := &sighting{from, has, time.Now()}
	p.proxy.Store(seen)
	if p.Log != nil && p.proxiesLogged.First(from, proxyMemory) {
		p.Log.Warn(seen.String() + ": " + TrustedProxyRemedy)
	}
}

// TrustedProxy describes the latest request that NoteTrustedProxy has recorded, or is empty if there was none recently.
// p may be nil.
func (p *Policy) TrustedProxy() string {
	if p == nil {
		return ""
	}
	if seen := p.proxy.Load(); seen != nil && time.Since(seen.at) < proxyMemory {
		return seen.String()
	}
	return ""
}
