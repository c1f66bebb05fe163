package programs

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// Address returns the address of this machine that text names: an address, a network interface or
// a host name, or if it is empty, the one that processes use by default. A host name stays as it is.
func Address(text string) (string, error) {
	if text == "" {
		return defaultAddr()
	}
	if ip, err := netip.ParseAddr(text); err == nil {
		return ip.String(), nil
	}
	if addr, err := interfaceAddr(text); err == nil {
		return addr, nil
	}
	if _, err := net.LookupHost(text); err != nil {
		return "", fmt.Errorf("%q is neither an address nor a network interface with one, nor a host name: %w", text, err)
	}
	return strings.ToLower(text), nil
}

// interfaceAddr returns the address of a network interface. It prefers IPv4.
func interfaceAddr(name string) (string, error) {
	failed := config.RuntimeError("Failed to get IP address from interface")
	ifi, err := net.InterfaceByName(name)
	if err != nil {
		return "", failed
	}
	addrs, err := ifi.Addrs()
	if addr, ok := best(addrs); err == nil && ok {
		return addr, nil
	}
	return "", failed
}

// defaultAddr returns the best address of this machine.
func defaultAddr() (string, error) {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return "", fmt.Errorf("list network interfaces: %w", err)
	}
	if addr, ok := best(addrs); ok {
		return addr, nil
	}
	return "", errors.New("this machine has no IP address")
}

// best returns the first IPv4 address other than 127.0.0.1, or else the first global IPv6 address, or else a loopback address.
func best(addrs []net.Addr) (string, bool) {
	var found netip.Addr
	top := 0
	for _, text := range addrs {
		prefix, _ := netip.ParsePrefix(text.String()) // after an error, the prefix is invalid
		a, rank := prefix.Addr().Unmap(), 0
		switch {
		case a.Is4() && a != netip.AddrFrom4([4]byte{127, 0, 0, 1}):
			rank = 4
		case a.IsGlobalUnicast():
			rank = 3
		case a.Is4():
			rank = 2
		case a.IsLoopback():
			rank = 1
		}
		if rank > top {
			found, top = a, rank
		}
	}
	return found.String(), top > 0
}
