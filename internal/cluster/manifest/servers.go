package manifest

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// Server is a registered server. Those of release e1f43a6 and of the original have no ID.
type Server struct {
	Identity coord.Identity `json:"-"`
	ID       string         `json:"id"`
	Disk     bool           `json:"disk"`
	// Machine is equal for servers that fail together. It is empty for releases before 1.6.0.
	Machine string `json:"machine,omitempty"`
	// RecordsSaves is set if the server takes part in the protocol of package saverecord, as releases after 1.7.0 do.
	RecordsSaves bool `json:"saves,omitempty"`
}

// Member returns the server's entry in the roster.
func (s Server) Member() Member { return Member{Address: s.Identity.Addr(), Disk: s.Disk} }

// parseAddress is the inverse of coord.Identity.Addr.
func parseAddress(address string) (id coord.Identity, ok bool) {
	host, port, err := net.SplitHostPort(address)
	if err == nil {
		id.Port, err = strconv.Atoi(port)
	}
	id.Host = host
	return id, err == nil
}

// Entry returns the data of the server's ephemeral node.
func (s Server) Entry() []byte {
	if s.ID == "" {
		return nil
	}
	text, err := json.Marshal(s)
	if err != nil {
		panic(err) // there are only strings and flags
	}
	return text
}

// Servers are the registered servers of a cluster, sorted by name.
type Servers []Server

// Has reports whether a server with an id is registered.
func (list Servers) Has(id string) bool {
	return slices.ContainsFunc(list, func(s Server) bool { return s.ID == id })
}

// Registered returns the servers that have a session.
func (s Store) Registered(ctx context.Context) (Servers, error) {
	path := coord.NodesPath(s.Type, s.Name)
	nodes, err := s.Coordinator.List(ctx, path, nil)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", path, err)
	}
	var list Servers
	for _, n := range nodes {
		var server Server
		if json.Unmarshal(n.Data, &server) != nil {
			server = Server{}
		}
		if server.Identity, err = coord.ParseIdentity(n.Name); err == nil {
			list = append(list, server)
		}
	}
	return list, nil
}

// ProxyEntry is the data of the ephemeral node of a proxy that retries calls which a server
// refuses because it is not ready. The number is the latest version of the manifest that it can read.
const ProxyEntry = `{"manifest":2}`

// ProxiesReadMachines reports whether all gateways, and all proxies of the cluster's type, can route by
// a layout with machines.
func (s Store) ProxiesReadMachines(ctx context.Context) (bool, error) {
	for _, typ := range []string{s.Type, activity.Gateway} {
		path := coord.ProxiesPath(typ)
		proxies, err := s.Coordinator.List(ctx, path, nil)
		if err != nil {
			return false, fmt.Errorf("listing %s: %w", path, err)
		}

		for _, p := range proxies {
			var entry struct{ Manifest uint64 }
			if json.Unmarshal(p.Data, &entry) != nil || entry.Manifest < machinesVersion {
				return false, nil
			}
		}
	}
	return true, nil
}

// Outdated returns the addresses of the servers and proxies that do not support manifests. While
// there are any, a legacy record is not replaced.
func (s Store) Outdated(ctx context.Context, registered Servers) (addresses []string, err error) {
	for _, server := range registered {
		if server.ID == "" {
			addresses = append(addresses, server.Identity.Addr())
		}
	}
	path := coord.ProxiesPath(s.Type)
	proxies, err := s.Coordinator.List(ctx, path, nil)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", path, err)
	}
	for _, p := range proxies {
		if id, err := coord.ParseIdentity(p.Name); err == nil && len(p.Data) == 0 {
			addresses = append(addresses, id.Addr())
		}
	}
	return addresses, nil
}
