// Package addresses chooses this machine's address for "jubatus up", and explains what to do if the machine has lost its address.
package addresses

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// Address is an address of a network interface.
type Address struct {
	Prefix    netip.Prefix // the address, with the length of its network
	Interface string
	Flags     net.Flags // the flags of the interface
}

// IP returns the address alone.
func (a Address) IP() string { return a.Prefix.Addr().String() }

// String returns the address with the name of its interface.
func (a Address) String() string { return fmt.Sprintf("%s (%s)", a.IP(), a.Interface) }

// List has the addresses of a machine, in the system's order.
type List []Address

// Read returns the addresses of this machine.
func Read() (List, error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("list network interfaces: %w", err)
	}

	var all List
	for _, i := range interfaces {
		addrs, err := i.Addrs()
		if err != nil {
			return nil, fmt.Errorf("list the addresses of %s: %w", i.Name, err)
		}
		for _, addr := range addrs {
			if prefix, err := netip.ParsePrefix(addr.String()); err == nil {
				all = append(all, Address{prefix, i.Name, i.Flags})
			}
		}
	}
	return all, nil
}

// Has reports whether the machine has an IP address, connected or not. A loopback address stands for its whole network.
func (l List) Has(address string) bool {
	ip, _ := netip.ParseAddr(address) // an invalid address matches nothing
	ip = ip.Unmap().WithZone("")
	return slices.ContainsFunc(l, func(a Address) bool {
		return a.Prefix.Addr() == ip || ip.IsLoopback() && a.Prefix.Contains(ip)
	})
}

// Lacks reports whether address is an IP address that no interface has. It is false for a host name, and for 0.0.0.0.
func (l List) Lacks(address string) bool {
	ip, err := netip.ParseAddr(address)
	return err == nil && !ip.IsUnspecified() && !l.Has(address)
}

// Choice is the best address of a machine, with the alternatives.
type Choice struct {
	Address
	Others List // the best address of each other interface that is connected
}

// ErrNone means that a machine does not even have a loopback address.
var ErrNone = errors.New("this machine has no IP address")

// Choose returns the address at which other machines most likely reach this one. Of equally good ones, it takes the first.
func (l List) Choose() (Choice, error) {
	usable := slices.DeleteFunc(slices.Clone(l), func(a Address) bool {
		ip := a.Prefix.Addr()
		return ip.Is6() && ip.IsLinkLocalUnicast() // a link-local address is ambiguous without a zone
	})
	if len(usable) == 0 {
		return Choice{}, ErrNone
	}
	slices.SortStableFunc(usable, compare)

	c := Choice{Address: usable[0]}
	named := map[string]bool{c.Interface: true}
	for _, a := range usable[1:] {
		if a.reach() <= nearby && !named[a.Interface] {
			named[a.Interface] = true
			c.Others = append(c.Others, a)
		}
	}
	return c, nil
}

// Note returns what the user should know about a choice, or "" if it was obvious.
func (c Choice) Note() string {
	var sentences []string
	if !c.Reachable() {
		sentences = append(sentences, fmt.Sprintf("This machine has no connection to a network, so others may not reach it at %s.", c.Address))
	}

	if len(c.Others) > 0 {
		var others []string
		for _, a := range c.Others {
			others = append(others, a.String())
		}
		sentences = append(sentences, fmt.Sprintf("Besides %s, this machine has %s.", c.Address, strings.Join(others, ", ")))
	}

	if len(sentences) == 0 {
		return ""
	}
	return strings.Join(sentences, " ") + ` To use another address, stop "jubatus up" and start it with --address.`
}

// Reachable reports whether the address is in a network with other machines.
func (a Address) Reachable() bool { return a.reach() == network }

// reach says from where an address can be reached. Lower values are better.
type reach int

const (
	network   reach = iota // reachable from other machines
	nearby                 // from this machine's containers and virtual machines, or over a link without DHCP
	unplugged              // from other machines once there is a carrier, which a booting server may still wait for
	loopback               // reachable only from this machine
	nowhere                // from nowhere: the interface is down, or is a bridge without guests
)

var (
	// guestBridges matches the interfaces of containers and virtual machines on Linux and macOS. A bridge
	// with another name, such as br0, is often the machine's real connection.
	guestBridges = regexp.MustCompile(`^(docker|br-[0-9a-f]{4}|virbr|lx[cd]br|incusbr|podman|cni|flannel|cilium|kube-|vboxnet|vme?net|vnic|bridge1\d\d|awdl|llw)`)

	// tunnels matches the interfaces of VPNs, not all of which are point-to-point.
	tunnels = regexp.MustCompile(`^(u?tun|tap|wg|tailscale|zt|ipsec)`)

	// translated has the IPv4 address that a machine gives itself in an IPv6-only network (RFC 7335).
	translated = netip.MustParsePrefix("192.0.0.0/29")
)

func (a Address) reach() reach {
	ip := a.Prefix.Addr()
	connected := a.Flags&net.FlagRunning != 0
	ownOnly := a.Flags&net.FlagLoopback != 0 || translated.Contains(ip)
	local := ownOnly || ip.IsLinkLocalUnicast() || guestBridges.MatchString(a.Interface)

	switch {
	case a.Flags&net.FlagUp == 0:
		return nowhere
	case ip.IsLoopback():
		return loopback
	case connected && local:
		return nearby
	case connected:
		return network
	case local:
		return nowhere
	}
	return unplugged
}

func (a Address) isTunnel() bool {
	return a.Flags&net.FlagPointToPoint != 0 || tunnels.MatchString(a.Interface)
}

// compare orders addresses by their reach, then IPv4 before IPv6, and then adapters before tunnels.
func compare(a, b Address) int {
	return cmp.Or(
		cmp.Compare(a.reach(), b.reach()),
		cmp.Compare(a.Prefix.Addr().BitLen(), b.Prefix.Addr().BitLen()),
		falseFirst(a.isTunnel(), b.isTunnel()),
	)
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}
