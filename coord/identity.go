package coord

import (
	"fmt"
	"net"
	"strconv"
	"strings"
)

// Identity names one process of a cluster by the address it serves at: the
// IPv4 address others reach it by and its RPC port.
type Identity struct {
	Host string
	Port int
}

// String returns ip_port, the form used in the tree, in get_status and in the
// names of model files.
func (i Identity) String() string { return i.Host + "_" + strconv.Itoa(i.Port) }

// Addr returns ip:port.
func (i Identity) Addr() string { return net.JoinHostPort(i.Host, strconv.Itoa(i.Port)) }

// ParseIdentity parses ip_port. The host is the text before the first underscore, the port the digits after it.
// Anything after the digits is ignored, as in the original C++ Jubatus. A missing host, or a port that is not from 1 to
// 65535, is an error.
func ParseIdentity(s string) (Identity, error) {
	host, rest, found := strings.Cut(s, "_")
	if !found || host == "" {
		return Identity{}, fmt.Errorf("%q is no ip_port", s)
	}
	port, digits := 0, 0
	for ; digits < len(rest) && rest[digits] >= '0' && rest[digits] <= '9'; digits++ {
		port = port*10 + int(rest[digits]-'0')
		if port > 65535 {
			return Identity{}, fmt.Errorf("%q has a port beyond 65535", s)
		}
	}
	if port == 0 {
		return Identity{}, fmt.Errorf("%q has no port", s)
	}
	return Identity{Host: host, Port: port}, nil
}
