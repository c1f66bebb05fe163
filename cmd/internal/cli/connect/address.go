package connect

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/client/gateways"
)

// defaultPort is the port of a server whose address has none.
const defaultPort = "9199"

// Address returns the HOST:PORT of a process. The text may also be a URL, as "jubatus serve" prints
// it, only a host for port 9199, or only a port on this machine.
func Address(text string) (string, error) {
	rest, path, _ := strings.Cut(withoutScheme(text), "/")
	host, port, err := net.SplitHostPort(rest)
	switch {
	case err == nil:
	case isPort(rest):
		host, port = "localhost", rest
	default:
		host, port = strings.Trim(rest, "[]"), defaultPort
	}
	if _, err := net.LookupPort("tcp", port); err != nil || rest == "" || port == "" || !isHost(host) {
		return "", fmt.Errorf("%q is not an address such as localhost:9199", text)
	}
	addr := net.JoinHostPort(host, port)
	if path != "" {
		return "", fmt.Errorf("%q has a path; the address is %s", text, addr)
	}
	return addr, nil
}

// Addresses is like Address for a list with commas. It omits empty items and duplicates.
func Addresses(list string) ([]string, error) {
	var addrs []string
	for _, item := range gateways.Split(list) {
		addr, err := Address(item)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(addrs, addr) {
			addrs = append(addrs, addr)
		}
	}
	return addrs, nil
}

// IsAddress reports whether a text is a URL or has a port, unlike the name of a model.
func IsAddress(text string) bool {
	_, port, err := net.SplitHostPort(strings.TrimSuffix(text, "/"))
	return withoutScheme(text) != text || err == nil && isPort(port) && !strings.Contains(strings.TrimSuffix(text, "/"), "/")
}

func withoutScheme(text string) string {
	scheme, rest, _ := strings.Cut(text, "://")
	if strings.EqualFold(scheme, "http") || strings.EqualFold(scheme, "https") {
		return rest
	}
	return text
}

// isHost reports whether a text can be an IP address or a name. An empty one stands for this machine.
func isHost(text string) bool {
	_, err := netip.ParseAddr(text)
	return !strings.ContainsAny(text, " ,@?#[]") && (err == nil || !strings.Contains(text, ":"))
}

func isPort(text string) bool {
	_, err := strconv.ParseUint(text, 10, 16)
	return err == nil
}
