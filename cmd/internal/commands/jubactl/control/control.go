// Package control implements jubactl: it manages the processes of a cluster
// through the process agents of its machines, and calls servers directly for
// everything else. Decisions are in plan.go.
package control

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/saverecord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
	"github.com/jubatus/jubatus-go/visor"
)

// Control controls one cluster.
type Control struct {
	Coordinator coord.Coordinator
	Program     string // the program of the servers, such as jubaclassifier
	Type, Name  string // the cluster's type and name

	// Timeout limits calls that return at once. WaitTimeout limits calls that
	// wait until processes have ended, and the wait until a server is active.
	Timeout, WaitTimeout time.Duration

	Certs *cert.Folder // for the connections; nil: they are not encrypted

	Out io.Writer    // actions and their results
	Log *slog.Logger // reasons of failures
}

// ErrFailed is returned if an action failed. The reason has been logged.
var ErrFailed = errors.New("something failed")

// ErrNoServer is returned if there is no agent or server for an action.
var ErrNoServer = errors.New("no server")

// resolved returns a copy whose Name is the cluster that currently serves c.Name. The two differ after a promotion.
func (c *Control) resolved(ctx context.Context) (_ *Control, err error) {
	cluster := *c
	cluster.Name, err = wanted.Resolve(ctx, c.Coordinator, c.Type, c.Name)
	return &cluster, err
}

// target returns the cluster's name for calls of agents.
func (c *Control) target() string { return c.Program + "/" + c.Name }

// Start distributes total processes among the agents. It calls all agents in
// order, even those with a share of 0, and continues after failures.
func (c *Control) Start(ctx context.Context, total int, o visor.StartOptions) error {
	agents, err := c.agents(ctx, visor.MethodStart)
	if err != nil {
		return err
	}
	switch ok, err := c.configured(ctx); {
	case err != nil:
		return err
	case !ok:
		return fmt.Errorf("cluster %s of type %s has no configuration, without which its servers cannot start: store one with jubaconfig --cmd write", c.Name, c.Type)
	}
	if err := coord.CreateDirs(ctx, c.Coordinator, coord.ClusterPath(c.Type, c.Name), coord.NodesPath(c.Type, c.Name)); err != nil {
		c.Log.Warn(err.Error()) // servers retry when they register
	}
	o.ProgramName, o.Name = c.Type, c.target()

	var warnings []string // logged last, so that they do not interrupt a line of the output
	err = c.eachAgent(agents, visor.MethodStart, total, func(a agent, share int) error {
		err := a.do(ctx, visor.MethodStart, visor.AppendStart(nil, c.target(), uint32(share), o))
		if err == nil && share > 0 {
			warnings = append(warnings, a.storageWarnings(ctx)...)
		}
		return err
	})
	for _, warning := range warnings {
		c.Log.Warn(warning)
	}
	return err
}

// Stop stops all processes of the cluster that agents run.
func (c *Control) Stop(ctx context.Context, total int) error {
	agents, err := c.agents(ctx, visor.MethodStop)
	if err != nil {
		return err
	}
	return c.eachAgent(agents, visor.MethodStop, total, func(a agent, share int) error {
		return a.do(ctx, visor.MethodStop, visor.AppendStop(nil, c.target(), uint32(share)))
	})
}

// agents returns all agents in the order of their names, or ErrNoServer if
// there are none.
func (c *Control) agents(ctx context.Context, verb string) ([]coord.Identity, error) {
	agents, err := coord.FetchNodes(ctx, c.Coordinator, coord.Supervisors)
	if err == nil && len(agents) == 0 {
		c.Log.Info("no server to " + verb + " " + c.target())
		return nil, ErrNoServer
	}
	return agents, err
}

func (c *Control) eachAgent(agents []coord.Identity, verb string, total int, do func(a agent, share int) error) error {
	var failed error
	shares := spread(total, len(agents))
	for i, id := range agents {
		c.printf("sending %s / %s to %s...", verb, c.target(), id)
		err := c.withAgent(id, func(a agent) error { return do(a, shares[i]) })
		if !c.outcome(err, fmt.Sprintf("can't do '%s %s' in %s %d:", verb, c.target(), id.Host, id.Port)) {
			failed = ErrFailed
		}
	}
	return failed
}

// Save makes every registered server save its model under an id.
func (c *Control) Save(ctx context.Context, id string) error { return c.eachServer(ctx, "save", id) }

// Load makes every registered server load the model that it has saved under an
// id.
func (c *Control) Load(ctx context.Context, id string) error { return c.eachServer(ctx, "load", id) }

func (c *Control) eachServer(ctx context.Context, method, id string) error {
	cluster, err := c.resolved(ctx)
	if err != nil {
		return err
	}
	servers, err := coord.FetchNodes(ctx, c.Coordinator, coord.NodesPath(c.Type, cluster.Name))
	if err != nil {
		return err
	}
	if len(servers) == 0 {
		c.Log.Info("no server to " + method + " " + c.Name)
		return ErrNoServer
	}

	params := mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), cluster.Name), id)
	if method == "save" {
		if number := cluster.beginSave(ctx, servers, id); number != 0 {
			params = optional.SaveParams(cluster.Name, id, number)
		}
	}

	var failed error
	for _, server := range servers {
		c.printf("sending %s / %s to %s...", method, c.Name, server)
		err := cluster.file(ctx, server, method, params)
		if !c.outcome(err, fmt.Sprintf("can't do '%s %s' in %s %d: ", method, c.Name, server.Host, server.Port)) {
			failed = ErrFailed
		}
	}
	return failed
}

// connection returns the options of connections to agents and servers.
func (c *Control) connection() rpc.ClientOptions {
	return rpc.ClientOptions{Timeout: c.WaitTimeout, ConnectTimeout: c.Timeout, TLS: c.Certs.Client}
}

// beginSave makes the servers share their updates. It returns the sequence number for their next save under id, or 0.
func (c *Control) beginSave(ctx context.Context, servers []coord.Identity, id string) uint64 {
	number := saverecord.Store{Coordinator: c.Coordinator, Type: c.Type, Name: c.Name}.Next(ctx, id)
	if number == 0 || len(servers) == 1 {
		return number
	}

	client := rpc.NewClient(servers[0].Addr(), c.connection())
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, optional.ShareLimit)
	defer cancel()
	_, _ = client.CallArgs(ctx, optional.MethodShare)
	return number
}

// file calls the method save or load on one server.
func (c *Control) file(ctx context.Context, server coord.Identity, method string, params []byte) error {
	client := rpc.NewClient(server.Addr(), c.connection())
	defer client.Close()
	result, err := client.Call(ctx, method, params)
	if err != nil {
		return err
	}
	r := mpack.NewReader(result)
	if done, err := r.Bool(); err == nil && !done {
		return errors.New("the server answered false")
	}
	return nil
}

// printf writes a line or its beginning.
func (c *Control) printf(format string, args ...any) {
	fmt.Fprint(c.Out, activity.VisibleLines(fmt.Sprintf(format, args...), 1000))
}

// outcome completes the line of an action with its result, and reports whether
// it was successful.
func (c *Control) outcome(err error, complaint string) bool {
	if err == nil {
		c.printf("ok.\n")
		return true
	}
	c.printf("failed.\n")
	c.Log.Error(complaint + err.Error())
	return false
}
