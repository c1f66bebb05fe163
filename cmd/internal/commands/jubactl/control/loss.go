package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/visor"
)

// This file is about servers that would not keep their models. It refuses nothing, because scripts rely on the commands.

// storage is what an agent says about the state directories of its servers.
type storage struct {
	unsupported bool   // whether this is the original's agent, which has no state directories
	problem     string // why servers cannot use state directories; empty if no problem is known
}

// storage asks the agent about its state directories. Errors are ignored, because the command's own call reports them.
func (a agent) storage(ctx context.Context) storage {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	result, err := a.client.CallArgs(ctx, statedir.MethodCheck)
	if err != nil {
		return storage{unsupported: errors.Is(err, rpc.ErrMethodNotFound)}
	}

	r := mpack.NewReader(result)
	return storage{problem: mpack.Decode(&r).String()}
}

// storageWarnings returns a warning if the agent's servers have their models only in memory.
func (a agent) storageWarnings(ctx context.Context) []string {
	problem := a.storage(ctx).problem
	if problem == "" {
		return nil
	}
	return []string{fmt.Sprintf("the agent at %s cannot write state directories, so a restart or a crash of its servers can lose data: %s",
		a.client.Addr(), problem)}
}

// warnOfLosses warns of each step of a restart that would lose data which no other server has.
func (c *Control) warnOfLosses(ctx context.Context, plan []step) {
	if s, ok := service.Lookup(c.Type); !ok || !s.Divided {
		return
	}

	for _, step := range plan {
		client := rpc.NewClient(step.Agent.Addr(), c.connection())
		cause := causeOfLoss(agent{client}.storage(ctx), c.serverStatus(ctx, step.Server))
		client.Close()
		if cause != "" {
			c.Log.Warn(fmt.Sprintf("the restart can lose the data that only %s has, because %s. "+
				"To get them back afterwards, run jubactl --cmd load --id unshared", step.Server, cause))
		}
	}
}

// causeOfLoss returns why a server with a status would not keep its model through a restart, or nothing.
func causeOfLoss(agent storage, status map[string]string) string {
	switch {
	case agent.problem != "":
		return "its agent cannot write state directories: " + agent.problem
	case status["mixer"] == "": // the server has not answered, or is starting
		return ""
	case status["mixer"] != visor.DefaultStartOptions().Mixer:
		return "servers with " + status["mixer"] + " have no state directory"
	case agent.unsupported && status["state"] == "":
		return "its agent is that of Jubatus 1.1, and gives it no state directory"
	default:
		return ""
	}
}

// shareWeights runs a MIX on a weight server without a state directory. On ZooKeeper, that engine never starts a MIX by itself,
// not even when it stops, because a MIX would crash the original's servers. A rolling restart involves no original servers.
func (c *Control) shareWeights(ctx context.Context, server coord.Identity) {
	if c.Type != "weight" || c.serverStatus(ctx, server)["state"] != "" {
		return
	}

	client := rpc.NewClient(server.Addr(), c.connection())
	defer client.Close()
	result, err := client.CallArgs(ctx, "do_mix")
	r := mpack.NewReader(result)
	if err != nil || !mpack.Decode(&r).Bool() {
		c.Log.Warn(fmt.Sprintf("the restart can lose the updates of %s, because its MIX has failed", server))
	}
}

// serverStatus returns the keys of a server's get_status, or none if it does not answer.
func (c *Control) serverStatus(ctx context.Context, server coord.Identity) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	client := rpc.NewClient(server.Addr(), c.connection())
	defer client.Close()
	result, err := client.CallArgs(ctx, "get_status", c.Name)
	if err != nil {
		return nil
	}

	status := map[string]string{}
	r := mpack.NewReader(result)
	d := mpack.Decode(&r)
	for range d.Map() {
		d.Skip() // the server's identity
		for range d.Map() {
			key := d.String()
			status[key] = d.String()
		}
	}
	return status
}
