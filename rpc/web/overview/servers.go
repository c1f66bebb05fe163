package overview

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// CallServers calls a method on all active servers of a cluster. It returns the
// results of those that answer, or an error if there are none.
func (n *Reporter) CallServers(ctx context.Context, of activity.Cluster, method string, params []byte) ([][]byte, error) {
	members, err := n.Members(ctx, of)
	if err != nil {
		return nil, err
	}
	if members == nil {
		members = []activity.Process{{Addr: n.Addr(), Kind: n.Kind, Active: true}}
	}
	pool := rpc.NewPool(rpc.PoolOptions{Client: rpc.ClientOptions{ConnectTimeout: patience, Dial: n.dial}})
	defer pool.Close()
	var mu sync.Mutex
	var results [][]byte
	var failure error
	var calls sync.WaitGroup
	for _, m := range members {
		if m.Kind != activity.Server || !m.Active {
			continue
		}
		calls.Go(func() {
			result, err := pool.Call(ctx, m.Addr, 0, method, params)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failure = err
			} else {
				results = append(results, result)
			}
		})
	}
	calls.Wait()
	if len(results) == 0 {
		return nil, cmp.Or(failure, errors.New("the cluster has no active servers"))
	}
	return results, nil
}

// dial connects to a process. A connection to this process is made in memory.
func (n *Reporter) dial(ctx context.Context, addr string) (net.Conn, error) {
	if addr == n.Addr() {
		return n.server.Dial(&net.TCPAddr{}, cert.Caller{Role: cert.Node})
	}
	return n.server.Certs().Dialer(func(ctx context.Context, addr string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	})(ctx, addr)
}
