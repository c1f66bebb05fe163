package fleet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file finds out whether the other machines reach this one by its host name. After the name has got another
// IP address, as that of a pod does at each start, caches of DNS lead them to the earlier one for a while.
const (
	methodCallBack = "call_back"    // the address of the caller's agent
	methodName     = "machine_name" // no arguments
)

const (
	// callBacks is the number of connections that must succeed in a row, because each lookup may ask another cache.
	callBacks = 5
	// callBackLimit is the timeout of each of these connections.
	callBackLimit = time.Second
	reachPause    = 500 * time.Millisecond
)

// HandleCallBacks adds the methods for AwaitReachable to an agent's server.
func (n Network) HandleCallBacks(s *rpc.Server) {
	s.Handle(methodName, func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		return mpack.AppendRaw(out, n.Self()), nil
	})
	s.HandleUnbounded(methodCallBack, func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		var addr string
		err := decode(req, &addr)
		for i := 0; i < callBacks && err == nil; i++ {
			err = n.callBack(ctx, addr, req.Caller.Name)
		}
		return mpack.AppendNil(out), err
	})
}

// callBack returns an error unless a new connection to an address leads to a machine's agent.
func (n Network) callBack(ctx context.Context, addr, machine string) error {
	ctx, cancel := context.WithTimeout(ctx, callBackLimit)
	defer cancel()
	dial := sync.OnceValues(func() (net.Conn, error) { // a client's second attempt would hide an outdated cache
		if n.Dial != nil {
			return n.Dial(ctx, addr)
		}
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	})
	once := Network{n.Certs, func(context.Context, string) (net.Conn, error) { return dial() }}
	result, err := once.Call(ctx, addr, methodName)
	if err != nil {
		return fmt.Errorf("it does not reach %s: %w", addr, err)
	}
	r := mpack.NewReader(result)
	if name := mpack.Decode(&r).String(); name != machine {
		return fmt.Errorf("%s leads it to the machine %s", addr, name)
	}
	return nil
}

// AwaitReachable returns nil when all other connected machines reach this one's agent at addr. When ctx ends
// first, it returns the last obstacle. Machines that lack the method call_back never confirm it.
func (n Network) AwaitReachable(ctx context.Context, c coord.Coordinator, addr string) error {
	obstacle := n.reachable(ctx, c, addr)
	for obstacle != nil && wait.Sleep(ctx, reachPause) {
		if err := n.reachable(ctx, c, addr); ctx.Err() == nil {
			obstacle = err
		}
	}
	return obstacle
}

func (n Network) reachable(ctx context.Context, c coord.Coordinator, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, callBacks*callBackLimit)
	defer cancel()
	machines, err := wanted.Machines(ctx, c)
	if err != nil {
		return err
	}
	obstacles := make([]error, len(machines))
	var calls sync.WaitGroup
	for i, m := range machines {
		if m.Agent == addr {
			continue
		}
		calls.Go(func() {
			if _, err := n.Call(ctx, m.Agent, methodCallBack, addr); err != nil {
				obstacles[i] = fmt.Errorf("the machine %s: %w", m.Name, err)
			}
		})
	}
	calls.Wait()
	return errors.Join(obstacles...)
}
