package jubactl

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/jubactl/control"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/visor"
)

// command is a value of --cmd.
type command struct {
	cluster bool // whether it requires the program, type and name of a cluster
	listing bool // whether it supports --format
	noAgent int  // exit code if there is no agent or server for it

	do func(ctx context.Context, r *run, c *control.Control) error
}

var commands = map[string]command{
	"start": {cluster: true, noAgent: exitNoServer, do: start},
	"stop":  {cluster: true, noAgent: exitNoServer, do: stop},
	"restart": {cluster: true, noAgent: exitNoServer, do: func(ctx context.Context, _ *run, c *control.Control) error {
		return c.Restart(ctx)
	}},
	"save": {cluster: true, noAgent: exitFailure, do: func(ctx context.Context, r *run, c *control.Control) error {
		return c.Save(ctx, r.modelID())
	}},
	"load": {cluster: true, noAgent: exitFailure, do: func(ctx context.Context, r *run, c *control.Control) error {
		return c.Load(ctx, r.modelID())
	}},
	"status":  {cluster: true, listing: true, do: status},
	"list":    {listing: true, do: list},
	"members": {listing: true}, // executed by run.members
}

// execute connects to the cluster and executes a command there.
func (r *run) execute(ctx context.Context, cmd command) error {
	if cmd.do == nil {
		return r.members(ctx)
	}

	execute := func(c coord.Coordinator) error {
		return cmd.do(ctx, r, &control.Control{
			Coordinator: c,
			Program:     *r.server, Type: *r.typ, Name: *r.name,
			Timeout: callTimeout, WaitTimeout: r.waitTimeout(),
			Certs: r.location.TLS, Out: r.Stdout, Log: r.logger,
		})
	}
	if !cmd.listing {
		trail := coordination.NewTrail("jubactl "+*r.command, r.args, r.location, r.Stderr)
		trail.Event.Subject = cmp.Or(*r.serverID, *r.typ+"/"+*r.name)
		trail.Event.Model = *r.name
		execute = trail.Around(ctx, execute)
	}
	return r.With(ctx, r.location, execute)
}

func start(ctx context.Context, r *run, c *control.Control) error {
	if err := wanted.Refuse(ctx, c.Coordinator, c.Type, c.Name); err != nil {
		return err
	}
	o := visor.DefaultStartOptions()
	o.BindInterface = *r.listenIf
	o.Timeout = *r.timeout
	o.ZooKeeperTimeout = *r.zookeeperTimeout
	o.InterconnectTimeout = *r.interconnectTimeout
	o.Threads = *r.threads
	o.ZooKeeper = r.location.String()
	o.DataDir, o.LogDir, o.LogConfig = *r.dataDir, *r.logDir, *r.logConfig
	o.IntervalSec, o.IntervalCount = *r.intervalSec, *r.intervalCount
	// Servers with ZooKeeper do not distinguish the defaults from values that were set.
	o.Intervals = r.location.Cluster != "" && (r.options.Given("interval_sec") || r.options.Given("interval_count"))
	o.Mixer = *r.mixer
	return c.Start(ctx, *r.num, o)
}

func stop(ctx context.Context, r *run, c *control.Control) error {
	if *r.serverID == "" {
		if err := wanted.Refuse(ctx, c.Coordinator, c.Type, c.Name); err != nil {
			return err
		}
		return c.Stop(ctx, *r.num)
	}
	id, err := coord.ParseIdentity(*r.serverID)
	if err != nil {
		return err
	}
	return c.StopServer(ctx, id)
}

// modelID returns the id of model files, by default the cluster's name.
func (r *run) modelID() string {
	if *r.id == "" {
		return *r.name
	}
	return *r.id
}

func status(ctx context.Context, r *run, c *control.Control) error {
	s, err := c.Status(ctx)
	if err != nil {
		return err
	}
	if err := r.print(s, func() string { return statusText(s, r.Interactive()) }); err != nil {
		return err
	}
	for _, server := range s.Servers { // the original's format lists all of them as active
		if !slices.Contains(s.Actives, server) {
			r.logger.Warn(server + " is registered, but not active: proxies send it no calls. Its log has the reason")
		}
	}
	known, err := c.Known(ctx, s)
	if err == nil && !known {
		r.logger.Error("there is no cluster " + *r.name + " of type " + *r.typ + ": it has neither servers nor a configuration")
		return control.ErrFailed
	}
	return err
}

func list(ctx context.Context, r *run, c *control.Control) error {
	all, err := control.List(ctx, c.Coordinator)
	if err != nil {
		return err
	}
	return r.print(all, func() string { return listText(all) })
}

// members shows the members of the ensemble. It calls each at its own address
// and therefore also works without a majority.
func (r *run) members(ctx context.Context) error {
	if r.location.Cluster == "" {
		return errors.New("members are those of --cluster; ask ZooKeeper's with its own tools")
	}
	slots, err := ensemble.ParseSlots(r.location.Cluster)
	if err != nil {
		return err
	}
	if chosen := ensemble.Look(ctx, r.location.TLS, slots).Chosen(); chosen != nil {
		slots = chosen // the list may name machines that are only clients
	}
	all, complete := slotsOf(ensemble.Inspect(ctx, r.location.TLS, slots, callTimeout/2))
	if err := r.print(all, func() string { return membersText(all) }); err != nil {
		return err
	}
	if !complete {
		return control.ErrFailed
	}
	return nil
}
