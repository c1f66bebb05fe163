package ensemble

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

const (
	defaultPort   = 2379
	maxSlots      = 9 // more would only make the ensemble slower
	maxListLength = 4096
)

// Slot is a place for one etcd member of the ensemble, identified by its address.
type Slot struct {
	Host     string // a name or an IP address, as written in the cluster list
	Port     int    // the port for clients
	PeerPort int    // the port for the other members
}

// Addr returns the address for clients, host:port.
func (s Slot) Addr() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

func (s Slot) peerAddr() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.PeerPort)) }

// String returns the slot in the form that ParseSlots reads.
func (s Slot) String() string {
	if s.PeerPort == s.Port+1 {
		return s.Addr()
	}
	return s.Addr() + "/" + strconv.Itoa(s.PeerPort)
}

// memberFolderName returns the name of the slot's directory.
func (s Slot) memberFolderName() string {
	return strings.ReplaceAll(s.Host, ":", "-") + "_" + strconv.Itoa(s.Port)
}

// ParseSlots parses a list of slots: host[:port[/peerport]], separated by
// commas. The default port is 2379, the default peer port is the port + 1. An
// IPv6 address with a port needs brackets. The order of the list has no
// meaning.
//
// An odd number of slots is best, see Advice.
func ParseSlots(list string) ([]Slot, error) {
	slots, err := parseAndCheckSlotList(list)
	if err != nil {
		return nil, fmt.Errorf("cluster list %.200q: %w", list, err)
	}
	return slots, nil
}

func parseAndCheckSlotList(list string) ([]Slot, error) {
	if len(list) > maxListLength {
		return nil, fmt.Errorf("longer than %d bytes", maxListLength)
	}
	var slots []Slot
	for item := range strings.SplitSeq(list, ",") {
		s, err := parseSlot(strings.TrimSpace(item))
		if err != nil {
			return nil, err
		}
		slots = append(slots, s)
	}
	if len(slots) > maxSlots {
		return nil, fmt.Errorf("%d slots, at most %d make sense; all other machines are plain clients", len(slots), maxSlots)
	}
	if err := checkPorts(slots); err != nil {
		return nil, fmt.Errorf("%w; this list works: %s", err, String(withDistinctPorts(slots)))
	}
	local := 0
	for _, s := range slots {
		if isLoopback(s.Host) {
			local++
		}
	}
	if local > 0 && local < len(slots) {
		return nil, errors.New("loopback addresses beside others, which their machines cannot reach; use the address that this machine has for the others")
	}
	return slots, nil
}

func parseSlot(item string) (Slot, error) {
	if item == "" {
		return Slot{}, errors.New("an address is empty; this list works: localhost:2379")
	}
	addr, peer, hasPeer := strings.Cut(item, "/")
	host, port, err := splitHostPort(addr)
	if err != nil {
		return Slot{}, fmt.Errorf("address %q: %w", item, err)
	}
	s := Slot{Host: host, Port: port, PeerPort: port + 1}
	if hasPeer {
		if s.PeerPort, err = parsePort(peer); err != nil {
			return Slot{}, fmt.Errorf("address %q: %w", item, err)
		}
	}
	if s.PeerPort > 65535 {
		return Slot{}, fmt.Errorf("address %q: no port above %d is left for the other members; name one, as in %s/%d",
			item, s.Port, s.Addr(), s.Port-1)
	}
	return s, nil
}

func splitHostPort(addr string) (host string, port int, err error) {
	port = defaultPort
	host = addr
	_, err = netip.ParseAddr(addr)

	// An IPv6 address without brackets has colons too, which must not be taken for the start of a port.
	bare := err == nil
	if !bare && strings.LastIndexByte(addr, ':') > strings.LastIndexByte(addr, ']') {
		var text string
		if host, text, err = net.SplitHostPort(addr); err != nil {
			return "", 0, errors.New("not host:port")
		}
		if port, err = parsePort(text); err != nil {
			return "", 0, err
		}
	} else if strings.HasPrefix(addr, "[") && strings.HasSuffix(addr, "]") {
		host = addr[1 : len(addr)-1]
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		if ip.IsUnspecified() || ip.IsMulticast() || ip.Zone() != "" {
			return "", 0, errors.New("no address that others can connect to")
		}
		return ip.String(), port, nil
	}
	if !isHostName(host) {
		return "", 0, errors.New("neither a host name nor an IP address")
	}
	return strings.ToLower(host), port, nil
}

func isHostName(host string) bool {
	if host == "" || len(host) > 253 || strings.HasPrefix(host, "-") || strings.HasPrefix(host, ".") {
		return false
	}
	for _, c := range []byte(host) {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '-', c == '.', c == '_':
		default:
			return false
		}
	}
	return true
}

func parsePort(text string) (int, error) {
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("port %q is not in 1 to 65535", text)
	}
	return int(n), nil
}

// checkPorts returns an error if a port on one host has two uses.
func checkPorts(slots []Slot) error {
	type place struct {
		host string
		port int
	}
	taken := make(map[place]Slot)
	for _, s := range slots {
		for _, port := range []int{s.Port, s.PeerPort} {
			p := place{canonicalHost(s.Host), port}
			other, clash := taken[p]
			switch {
			case clash && other == s:
				return fmt.Errorf("%s is named twice or has one port for two purposes", s)
			case clash:
				return fmt.Errorf("%s and %s both need port %d of %s (each slot takes its port and the next one)",
					other, s, port, s.Host)
			}
			taken[p] = s
		}
	}
	return nil
}

// withDistinctPorts returns slots with the same hosts and with ports that do not overlap, as a suggestion in an error
// message.
func withDistinctPorts(slots []Slot) []Slot {
	next := make(map[string]int)
	var out []Slot
	for _, s := range slots {
		host := canonicalHost(s.Host)
		if next[host] == 0 {
			next[host] = min(s.Port, 65535-2*maxSlots)
		}
		out = append(out, Slot{Host: s.Host, Port: next[host], PeerPort: next[host] + 1})
		next[host] += 2
	}
	return out
}

// canonicalHost returns 127.0.0.1 if host is another name of the loopback address, and otherwise host.
func canonicalHost(host string) string {
	if host == "localhost" || host == "::1" {
		return "127.0.0.1"
	}
	return host
}

func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

// String returns a list of slots in the form that ParseSlots reads.
func String(slots []Slot) string {
	texts := make([]string, len(slots))
	for i, s := range slots {
		texts[i] = s.String()
	}
	return strings.Join(texts, ",")
}

// Addrs returns the client address, host:port, of each slot.
func Addrs(slots []Slot) []string {
	addrs := make([]string, len(slots))
	for i, s := range slots {
		addrs[i] = s.Addr()
	}
	return addrs
}

// Advice returns a warning if the number of slots is even, and otherwise "". An even number of members tolerates no
// more failures than the next smaller odd number.
func Advice(slots []Slot) string {
	if n := len(slots); n%2 == 0 {
		return fmt.Sprintf("a cluster list of %d slots survives the loss of %d, no more than one of %d: prefer an odd number",
			n, n/2-1, n-1)
	}
	return ""
}

// sortedAddresses returns the addresses of slots in their canonical order. The first slot founds the ensemble.
func sortedAddresses(slots []Slot) []string {
	texts := make([]string, len(slots))
	for i, s := range slices.SortedFunc(slices.Values(slots), compareSlots) {
		texts[i] = s.String()
	}
	return texts
}

func compareSlots(a, b Slot) int {
	return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port), cmp.Compare(a.PeerPort, b.PeerPort))
}

// parseAndSortAddresses parses texts as addresses of slots, and returns them in the canonical order, as sortedAddresses
// does. It drops invalid ones.
func parseAndSortAddresses(texts []string) []string {
	slots := make([]Slot, 0, len(texts))
	for _, text := range texts {
		if s, err := parseSlot(text); err == nil {
			slots = append(slots, s)
		}
	}
	return sortedAddresses(slots)
}
