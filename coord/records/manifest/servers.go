package manifest

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/version"
)

// Server is a registered server. Legacy servers and those of the original have no ID.
type Server struct {
	Identity coord.Identity `json:"-"`
	ID       string         `json:"id"`
	Disk     bool           `json:"disk"`
	// Machine is equal for servers that fail together.
	Machine string `json:"machine,omitempty"`
	// OneCopy is set if the server acknowledges updates that no other machine has.
	OneCopy bool `json:"one_copy,omitempty"`
	// Release is the version of the server's program. Peers refuse to run beside one that is too old.
	Release string `json:"release,omitempty"`
}

// Member returns the server's entry in the roster.
func (s Server) Member() Member {
	return Member{Address: s.Identity.Addr(), Disk: s.Disk, Machine: s.Machine, OneCopy: s.OneCopy}
}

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
		panic(err) // cannot happen: the value has only strings and flags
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

// ProxyEntry is the data of a proxy's ephemeral node.
const ProxyEntry = `{"release":"` + version.Program + `"}`
