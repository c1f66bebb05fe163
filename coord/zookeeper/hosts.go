package zookeeper

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

// parseHosts splits a connect string into its hosts and its path, if any.
func parseHosts(text string) (hosts []string, root string, err error) {
	list, root := text, ""
	if slash := strings.IndexByte(text, '/'); slash >= 0 {
		list, root = text[:slash], strings.TrimRight(text[slash:], "/")
	}
	for host := range strings.SplitSeq(list, ",") {
		if host == "" || strings.ContainsAny(host, " \t") {
			return nil, "", fmt.Errorf("%q is no list of ZooKeeper hosts: write host:port,host:port,… without blanks", text)
		}
		hosts = append(hosts, host)
	}
	return zk.FormatServers(hosts), root, nil
}

// lookupLimit is the timeout for resolving a name.
const lookupLimit = 2 * time.Second

// hostProvider selects the address that the library tries next. Unlike the library's own, it resolves a name each time
// it tries it, so that names may change or be unknown at first, and it tries each address twice before it pauses: the
// first connection after an outage may only show that the session has expired.
type hostProvider struct {
	ctx    context.Context // ends the lookups of Next
	lookup func(ctx context.Context, host string) ([]string, error)

	servers []string // host:port; constant after Init

	// Only the library's connecting goroutine uses the following fields.
	next    int
	tries   int      // servers tried since the last success
	server  string   // the server being tried
	address string   // the last result of Next
	untried []string // the server's remaining addresses
}

// Init implements zk.HostProvider.
func (h *hostProvider) Init(servers []string) error {
	h.servers = servers
	return nil
}

// Len implements zk.HostProvider.
func (h *hostProvider) Len() int {
	return len(h.servers)
}

// Next implements zk.HostProvider. If pause is true, the library pauses before it
// connects.
func (h *hostProvider) Next() (address string, pause bool) {
	if len(h.untried) == 0 {
		n := len(h.servers)
		h.server = h.servers[h.next]
		h.next = (h.next + 1) % n
		pause = h.tries >= 2*n && h.tries%n == 0
		h.tries++
		h.untried = h.candidates()
	}
	h.address, h.untried = h.untried[0], h.untried[1:]
	return h.address, pause
}

// candidates returns the current server's addresses in random order, which spreads clients over the
// ensemble. The address that has just failed comes last.
func (h *hostProvider) candidates() []string {
	addresses, err := h.resolve(h.ctx, h.server)
	if err != nil {
		return []string{h.server} // Next cannot fail, but dialing can
	}
	rand.Shuffle(len(addresses), func(i, j int) { addresses[i], addresses[j] = addresses[j], addresses[i] })
	if i := slices.Index(addresses, h.address); i >= 0 {
		addresses = append(slices.Delete(addresses, i, i+1), h.address)
	}
	return addresses
}

// resolve returns the addresses of a server, at least one, with their port.
func (h *hostProvider) resolve(ctx context.Context, server string) (addresses []string, err error) {
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()
	ips, err := h.lookup(ctx, host)
	for _, ip := range ips {
		addresses = append(addresses, net.JoinHostPort(ip, port))
	}
	return addresses, err
}

// Connected implements zk.HostProvider. The library calls it after it has
// connected.
func (h *hostProvider) Connected() {
	h.tries = 0
	h.untried = nil // the addresses may be outdated when the connection ends
}
