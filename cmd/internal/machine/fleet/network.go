// Package fleet connects the wanted models with the processes of a cluster. It has the calls to agents and
// servers that package wanted and the commands need, and an agent's handlers for them.
package fleet

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/visor"
)

// Network calls the processes of a cluster. Its calls end with their contexts.
type Network struct {
	Certs *cert.Folder                                             // nil for an open cluster
	Dial  func(ctx context.Context, addr string) (net.Conn, error) // nil for TCP
}

// Self returns the name of the machine whose certificate the calls use, or "".
func (n Network) Self() string {
	if n.Certs == nil {
		return ""
	}
	return n.Certs.Certificate().Subject.CommonName
}

func (n Network) client(addr string) *rpc.Client { return n.Client(addr, callLimit) }

// Client returns a client whose calls have a time limit. The caller must close it.
func (n Network) Client(addr string, limit time.Duration) *rpc.Client {
	return rpc.NewClient(addr, rpc.ClientOptions{Timeout: limit, TLS: n.Certs.Client, Dial: n.Dial})
}

// Call makes one call on a connection of its own.
func (n Network) Call(ctx context.Context, addr, method string, args ...any) ([]byte, error) {
	c := n.client(addr)
	defer c.Close()
	return c.CallArgs(ctx, method, args...)
}

// Status returns the status of a server of the named cluster.
func (n Network) Status(ctx context.Context, addr, name string) (map[string]string, error) {
	return n.status(ctx, addr, "get_status", name)
}

// ProxyStatus returns the status of a proxy.
func (n Network) ProxyStatus(ctx context.Context, addr string) (map[string]string, error) {
	return n.status(ctx, addr, "get_proxy_status", "")
}

func (n Network) status(ctx context.Context, addr, method, name string) (map[string]string, error) {
	result, err := n.Call(ctx, addr, method, name)
	if err != nil {
		return nil, err
	}
	r := mpack.NewReader(result)
	d, status := mpack.Decode(&r), map[string]string{}
	if d.Map() == 0 {
		return nil, errors.New("the status is empty")
	}
	d.Skip() // the server's identity
	for i := d.Map(); i > 0 && d.Err() == nil; i-- {
		key := d.String()
		status[key] = d.String()
	}
	return status, d.Err()
}

// Children returns the servers of an agent.
func (n Network) Children(ctx context.Context, agent string) ([]visor.Child, error) {
	result, err := n.Call(ctx, agent, visor.MethodList)
	if err != nil {
		return nil, err
	}
	return visor.ReadChildren(result)
}

// Servers returns the servers of all clusters, which the caller must close.
func (n Network) Servers(c coord.Coordinator) *backup.Servers {
	servers := backup.Connect(c, mix.NewClient(n.Certs, n.Dial))
	servers.Config = n.config
	return servers
}

// config returns the configuration of a server, with the declarations of its model.
func (n Network) config(ctx context.Context, addr string) (string, error) {
	result, err := n.Call(ctx, addr, "get_config", "")
	if err != nil {
		return "", err
	}
	r := mpack.NewReader(result)
	return r.String()
}
