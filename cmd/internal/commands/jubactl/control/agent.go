package control

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/visor"
)

// askTimeout limits the calls whose failure does not fail the command.
const askTimeout = 3 * time.Second

// agent is a connection to a process agent.
type agent struct{ client *rpc.Client }

func (c *Control) withAgent(id coord.Identity, do func(agent) error) error {
	client := rpc.NewClient(id.Addr(), c.connection())
	defer client.Close()
	return do(agent{client})
}

// do calls a method that returns 0 for success.
func (a agent) do(ctx context.Context, method string, params []byte) error {
	result, err := a.client.Call(ctx, method, params)
	if err != nil {
		return err
	}
	switch code, err := visor.ReadCode(result); {
	case err != nil:
		return fmt.Errorf("unexpected answer: %w", err)
	case code != 0:
		return refused(code)
	}
	return nil
}

// refused is an error code that a call has returned.
type refused int

func (r refused) Error() string { return fmt.Sprint(int(r)) }

// children returns the processes of an agent. The original's agent lacks that method, so the result is empty for it.
func (a agent) children(ctx context.Context) ([]visor.Child, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	result, err := a.client.CallArgs(ctx, visor.MethodList)
	if _, ok := errors.AsType[*rpc.RemoteError](err); ok {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return visor.ReadChildren(result)
}

// inventory contains the processes of one agent.
type inventory struct {
	agent    coord.Identity
	children []visor.Child
	err      error
}

// inventories calls all agents at once.
func (c *Control) inventories(ctx context.Context) ([]inventory, error) {
	agents, err := coord.FetchNodes(ctx, c.Coordinator, coord.Supervisors)
	if err != nil {
		return nil, err
	}
	all := make([]inventory, len(agents))
	var asking sync.WaitGroup
	for i, id := range agents {
		asking.Go(func() {
			all[i].agent = id
			all[i].err = c.withAgent(id, func(a agent) (err error) {
				all[i].children, err = a.children(ctx)
				return err
			})
		})
	}
	asking.Wait()
	return all, nil
}

// owned is a child and its agent.
type owned struct {
	visor.Child
	agent coord.Identity
}

// owners returns the agents of servers. Servers of agents that do not answer
// are missing, which is logged.
func (c *Control) owners(ctx context.Context) (map[coord.Identity]owned, error) {
	all, err := c.inventories(ctx)
	if err != nil {
		return nil, err
	}
	owners := make(map[coord.Identity]owned)
	for _, inv := range all {
		if inv.err != nil {
			c.Log.Warn("the processes of agent " + inv.agent.String() + " are unknown: " + inv.err.Error())
			continue
		}
		for _, child := range inv.children {
			if id, err := coord.ParseIdentity(child.ID); err == nil {
				owners[id] = owned{child, inv.agent}
			}
		}
	}
	return owners, nil
}

// failures returns the processes of the cluster that crashed and do not run now.
func (c *Control) failures(ctx context.Context) []Failure {
	failures := []Failure{}
	all, err := c.inventories(ctx)
	if err != nil {
		return failures
	}
	for _, inv := range all {
		for _, child := range inv.children {
			failed := child.State == visor.Failed || child.State == visor.Backoff
			if failed && child.Name == c.Name && child.Type == c.Type {
				failures = append(failures, Failure{Visor: inv.agent.String(), Server: child.ID, Error: child.Error, Output: child.Output})
			}
		}
	}
	return failures
}
