// Package firewall finds the ports that are closed between a new machine and the others.
//
// A port that a firewall rejects looks like one without a listener. So an agent briefly listens on the ports
// that its servers do not use yet, and asks other agents to connect to them.
package firewall

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// These methods of agents are only for nodes. Each takes a list of addresses and returns a list of failures, as JSON.
const (
	methodCheck = "check_ports" // takes the agents that should connect to the callee
	methodDial  = "dial_ports"  // takes the addresses to connect to
)

const (
	dialLimit    = 1500 * time.Millisecond // allows for one lost packet
	callLimit    = 3 * dialLimit
	maxAddresses = 64 // the maximum number of addresses in one call
)

// Checker runs an agent's side of the port checks.
type Checker struct {
	Self  coord.Identity
	Certs *cert.Folder
	Dial  func(ctx context.Context, addr string) (net.Conn, error) // nil for TCP
}

// Reserve calls check while it listens on the idle ports of a machine. used are its other ports, at
// which processes may or may not listen yet.
type Reserve func(ctx context.Context, check func(idle, used []int))

// failure is a connection that could not be made.
type failure struct {
	From    string `json:"from"` // From and To are hosts, without ports
	To      string `json:"to"`
	Port    int    `json:"port"`
	Reason  string `json:"reason"`
	Refused bool   `json:"refused"`
}

// Handle adds the methods for Check to an agent's server.
func (c Checker) Handle(s *rpc.Server, reserve Reserve) {
	s.HandleUnbounded(methodDial, handler(c.dialAll))
	s.HandleUnbounded(methodCheck, handler(func(ctx context.Context, agents []coord.Identity) (failures []failure) {
		reserve(ctx, func(idle, used []int) { failures = c.inbound(ctx, agents, idle, used) })
		return failures
	}))
}

// Check describes the ports that are closed between this machine and the machines of the given agents, in either direction.
func (c Checker) Check(ctx context.Context, agents []coord.Identity) []string {
	others := slices.DeleteFunc(slices.Clone(agents), func(agent coord.Identity) bool {
		return agent.Host == c.Self.Host || net.ParseIP(agent.Host).IsLoopback()
	})
	if len(others) == 0 {
		return nil
	}
	others = others[:min(len(others), maxAddresses)]

	var inbound []failure
	var checking sync.WaitGroup
	checking.Go(func() { inbound, _ = c.call(ctx, c.Self, methodCheck, others) }) // an error says nothing about ports
	outbound := collect(others, func(agent coord.Identity) []failure { return c.outbound(ctx, agent) })
	checking.Wait()

	return describe(slices.Concat(inbound, outbound))
}

// ServerPorts returns the ports that an agent listening on the port agent assigns to the given number of servers.
func ServerPorts(agent, servers int) (ports []int) {
	for port := agent + 1; port <= min(agent+servers, math.MaxUint16); port++ {
		ports = append(ports, port)
	}
	return ports
}

// outbound returns the failures of this machine's connections to another.
func (c Checker) outbound(ctx context.Context, agent coord.Identity) []failure {
	if failures := c.dial(ctx, agent); failures != nil {
		return failures
	}

	failures, _ := c.call(ctx, agent, methodCheck, []coord.Identity{c.Self}) // an error says nothing about ports
	return failures
}

// inbound returns the failures of other machines' connections to this one. A refusal at a used port counts only if
// this machine reaches it before and afterwards, because its process may be starting or stopping.
func (c Checker) inbound(ctx context.Context, agents []coord.Identity, idle, used []int) []failure {
	listening := c.listening(ctx, used)
	targets := addresses(c.Self.Host, slices.Concat(idle, used))

	failures := collect(agents, func(agent coord.Identity) []failure {
		if failures := c.dial(ctx, agent); failures != nil {
			return failures
		}
		return collect(slices.Collect(slices.Chunk(targets, maxAddresses)), func(chunk []coord.Identity) []failure {
			failures, _ := c.call(ctx, agent, methodDial, chunk) // an error says nothing about ports
			return failures
		})
	})
	if len(failures) == 0 {
		return nil
	}

	open := slices.Concat(idle, c.listening(ctx, listening))
	return slices.DeleteFunc(failures, func(f failure) bool {
		mayLackListener := f.To == c.Self.Host && !slices.Contains(open, f.Port)
		return f.Refused && mayLackListener
	})
}

// listening returns those of this machine's ports that accept its own connections.
func (c Checker) listening(ctx context.Context, ports []int) []int {
	failures := c.dialAll(ctx, addresses(c.Self.Host, ports))
	return slices.DeleteFunc(slices.Clone(ports), func(port int) bool {
		return slices.ContainsFunc(failures, func(f failure) bool { return f.Port == port })
	})
}

func (c Checker) dialAll(ctx context.Context, targets []coord.Identity) []failure {
	return collect(targets, func(target coord.Identity) []failure { return c.dial(ctx, target) })
}

// dial connects to target, and returns a single failure, or nil on success.
func (c Checker) dial(ctx context.Context, target coord.Identity) []failure {
	ctx, cancel := context.WithTimeout(ctx, dialLimit)
	defer cancel()

	conn, err := c.connect(ctx, target.Addr())
	if err == nil {
		conn.Close()
		return nil
	}
	return []failure{{
		From: c.Self.Host, To: target.Host, Port: target.Port,
		Reason: errno.Network(err), Refused: errors.Is(err, syscall.ECONNREFUSED),
	}}
}

func (c Checker) connect(ctx context.Context, addr string) (net.Conn, error) {
	if c.Dial != nil {
		return c.Dial(ctx, addr)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}

func (c Checker) call(ctx context.Context, agent coord.Identity, method string, list []coord.Identity) (failures []failure, err error) {
	text, err := json.Marshal(list)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	client := rpc.NewClient(agent.Addr(), rpc.ClientOptions{TLS: c.Certs.Client, Dial: c.Dial})
	defer client.Close()
	result, err := client.CallArgs(ctx, method, text)
	if err != nil {
		return nil, err
	}

	r := mpack.NewReader(result)
	err = json.Unmarshal(mpack.Decode(&r).Raw(), &failures)
	return failures, err
}

func handler(method func(context.Context, []coord.Identity) []failure) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		var text []byte
		r := mpack.NewReader(req.Params)
		d := mpack.Decode(&r)
		d.Tuple(&text)
		if err := d.Err(); err != nil {
			return out, err
		}

		var list []coord.Identity
		if err := json.Unmarshal(text, &list); err != nil {
			return out, err
		}
		if len(list) > maxAddresses {
			return out, mpack.ErrLength
		}

		result, err := json.Marshal(method(ctx, list))
		return mpack.AppendRaw(out, result), err
	}
}

// collect calls f concurrently for each element, and concatenates the results.
func collect[T any](list []T, f func(T) []failure) []failure {
	results := make([][]failure, len(list))
	var calls sync.WaitGroup
	for i, element := range list {
		calls.Go(func() { results[i] = f(element) })
	}
	calls.Wait()
	return slices.Concat(results...)
}

func addresses(host string, ports []int) (list []coord.Identity) {
	for _, port := range ports {
		list = append(list, coord.Identity{Host: host, Port: port})
	}
	return list
}
