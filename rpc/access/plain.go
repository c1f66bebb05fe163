package access

import (
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
)

var localhost = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// loopbackBits is the length of the prefix of 127.0.0.0/8.
const loopbackBits = 8

// Link is what is known about a connection, apart from its caller.
type Link struct {
	Encrypted bool
	// Stranger is why a connection on loopback lacks the role of the process's own account, or nil.
	Stranger error
}

// CarriesTokens reports whether a caller with a role may present a token on the link. Elsewhere, the token would be
// exposed on a network that the operator has not said to trust.
func (l Link) CarriesTokens(has role.Role) bool {
	return l.Encrypted || l.Stranger != nil || has != role.None
}

// Caller returns the caller of a connection without TLS. It may ask the kernel, so call it once for each connection.
func (s *Settings) Caller(nc net.Conn) (cert.Caller, Link) {
	from, to := Addr(nc.RemoteAddr()), Addr(nc.LocalAddr())
	onLoopback := from.IsLoopback() || to.IsLoopback() // a caller can choose another source, and masquerading changes it
	rule, listed := s.ruleFor(from)
	ruleDecides := listed && rule.Bits() >= loopbackBits
	if onLoopback && !ruleDecides && s.VerifyAccount != nil {
		if err := s.VerifyAccount(nc); err != nil {
			return cert.Caller{Role: rule.Role.String()}, Link{Stranger: err}
		}
	}
	return cert.Caller{Role: s.plain(from, to).String()}, Link{}
}

// RefusesLoopback reports whether a value of --plain leaves connections from 127.0.0.1 without a role.
func RefusesLoopback(list string) bool {
	networks, err := ParseNetworks(list)
	return err == nil && (&Settings{Plain: networks}).plain(localhost, localhost) == role.None
}

// plain returns the role of a connection without TLS between two addresses, if its account is trusted: that of the
// smallest network in Plain which has the address. The default for this machine applies
// unless the network is as small as 127.0.0.0/8, or has only the machine's own address.
func (s *Settings) plain(from, to netip.Addr) role.Role {
	open := s.Certs == nil
	standard := Network{Role: role.None}
	switch {
	case from.IsLoopback():
		standard = Network{netip.PrefixFrom(from, loopbackBits), role.Admin}
		if open {
			standard.Role = role.Node
		}
	case open && from == to:
		standard = Network{netip.PrefixFrom(from, from.BitLen()), role.Node}
	case open:
		standard.Role = role.Admin
	}
	if rule, listed := s.ruleFor(from); listed && rule.Bits() >= standard.Bits() {
		return rule.Role
	}
	return standard.Role
}

// ruleFor returns the smallest network in Plain that has an address. If there is none, the rule has no role.
func (s *Settings) ruleFor(from netip.Addr) (rule Network, listed bool) {
	rule.Role = role.None
	for _, n := range s.Plain {
		// A rule for IPv4's loopback also applies to that of IPv6, which is the same machine.
		applies := n.Contains(from) || from == netip.IPv6Loopback() && n.Contains(localhost)
		if applies && n.Bits() >= rule.Bits() {
			rule, listed = n, true
		}
	}
	return rule, listed
}

// ruleAddress returns the address that --plain must list to give a role to a caller.
func ruleAddress(from netip.Addr) netip.Addr {
	if from == netip.IPv6Loopback() {
		return localhost
	}
	return from
}

// Network is a range of addresses whose connections without TLS have a role.
type Network struct {
	netip.Prefix
	Role role.Role
}

// ParseNetworks parses the value of --plain, such as "10.0.0.0/8=read,10.1.2.3=node".
func ParseNetworks(list string) ([]Network, error) {
	var all []Network
	for part := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' || r == ' ' }) {
		text, name, _ := strings.Cut(part, "=")
		n := Network{Role: role.Parse(name)}
		addr, err := netip.ParseAddr(text)
		if err == nil {
			n.Prefix = netip.PrefixFrom(addr, addr.BitLen())
		} else if n.Prefix, err = netip.ParsePrefix(text); err != nil {
			return nil, fmt.Errorf("plain: %q is not a network such as 10.0.0.0/8", text)
		}
		if n.Role == role.None && name != role.None.String() {
			return nil, fmt.Errorf("plain: %q needs a role after =: none, query, read, write, admin or node", part)
		}
		all = append(all, n)
	}
	return all, nil
}
