package programs

import (
	"context"
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// A process takes no part in a cluster while a peer runs a release before version.OldestPeer. It waits instead of
// exiting, because the entry of a crashed machine stays until its session expires, and because it may host a
// member of etcd that the others need.

const releasesPause = time.Second

// awaitReleases retries check while it returns version.ErrTooOld. It logs each new reason, and passes it to refused.
func (p *process) awaitReleases(ctx context.Context, check func() error, refused func(error)) error {
	logged := ""
	for {
		err := check()
		if !errors.Is(err, version.ErrTooOld) {
			return err
		}
		if err.Error() != logged {
			logged = err.Error()
			refused(err)
			p.logger.Error("cannot start yet: " + logged)
			p.report(waiting, logged)
		}
		if !wait.Sleep(ctx, releasesPause) {
			return ctx.Err()
		}
	}
}

// awaitPeers is awaitReleases for a server of the named model, or for a proxy, whose name is empty.
func (p *process) awaitPeers(ctx context.Context, c coord.Coordinator, typ, name string, refused func(error)) error {
	check := func() error {
		if err := fleet.CheckMachines(ctx, c, ""); err != nil {
			return err
		}
		return fleet.Network{Certs: p.certs}.CheckProcesses(ctx, c, typ, name)
	}
	return p.awaitReleases(ctx, check, refused)
}

// awaitMachines is awaitReleases for an agent. An entry with the name of its own machine is that of a crashed predecessor.
func (r *agent) awaitMachines(ctx context.Context, c coord.Coordinator) error {
	self := fleet.Network{Certs: r.certs}.Self()
	check := func() error { return fleet.CheckMachines(ctx, c, self) }
	if r.up == nil {
		return r.awaitReleases(ctx, check, func(error) {})
	}

	defer r.up.gate.Refuse(nil)
	return r.awaitReleases(ctx, check, r.up.gate.Refuse)
}

// awaitMachinesAsClient is awaitMachines for a new machine, which must not become a voter in a cluster that it cannot
// run in. Other obstacles are left to the connection that follows.
func (r *agent) awaitMachinesAsClient(ctx context.Context) {
	c, err := coordination.Open(ctx, coordination.Options{Location: r.location, SessionTimeout: askLimit})
	if err != nil {
		return
	}
	defer c.Close()             //nolint:errcheck // the session expires
	_ = r.awaitMachines(ctx, c) // openAndAwaitMachines checks again
}

// askLimit is how long awaitMachinesAsClient waits for a majority.
const askLimit = 2 * time.Second

// openAndAwaitMachines connects an agent to the coordination service.
func (r *agent) openAndAwaitMachines(ctx context.Context) (coord.Coordinator, error) {
	if r.up != nil && r.up.New {
		r.awaitMachinesAsClient(ctx)
	}

	c, err := r.open(ctx, true)
	if err != nil {
		return nil, err
	}
	if err := r.awaitMachines(ctx, c); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}
