package cluster

import (
	"context"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/stream"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// pollPeriod is the interval for checking whether a change is complete.
const pollPeriod = 300 * time.Millisecond

// recordLimit is the timeout for reading or changing what is recorded about one cluster.
const recordLimit = 10 * time.Second

// electionLimit is how long a command waits for a majority. After losing the
// leader, the other members elect a new one within a second or two.
const electionLimit = 5 * time.Second

// run is one execution of a command that has found its cluster. It never changes.
type run struct {
	ctx     context.Context
	cli     *cli.Context
	out     io.Writer
	cluster connect.Cluster
}

// action is what a command does with its parsed options.
type action[O options] func(*cli.Context, O) error

// subcommand returns a command that parses its options, and then acts.
func subcommand[O options](s command.Spec, o O, act action[O]) *cli.Command {
	s.Flags = o.flags()
	s.Run = func(c *cli.Context, args []string) error {
		if err := o.parse(args); err != nil {
			return err
		}
		return act(c, o)
	}
	return command.New(s)
}

// inCluster returns an action that finds its cluster first.
func inCluster[O clusterOptions](act func(*run, O) error) action[O] {
	return func(c *cli.Context, o O) error {
		cluster, err := o.find(c)
		if err != nil {
			return err
		}
		return act(&run{ctx: c.Context, cli: c, out: c.App.Writer, cluster: cluster}, o)
	}
}

// interruptible makes signals cancel an action, which then removes its temporary files.
func interruptible[O options](act action[O]) action[O] {
	return func(c *cli.Context, o O) error {
		ctx, stop := stream.Interruptible(c.Context)
		defer stop()

		// The caller's context must outlive the action, because the audit still uses it.
		inner := *c
		inner.Context = ctx
		return act(&inner, o)
	}
}

// withCoordinator connects to the coordination service, calls f and disconnects.
func (r *run) withCoordinator(f func(c coord.Coordinator) error) error {
	return r.cluster.With(r.ctx, f)
}

func (r *run) look() *ensemble.Survey { return r.cluster.Look(r.ctx) }

// serving surveys the ensemble like look, but waits while the members elect a leader.
func (r *run) serving() *ensemble.Survey {
	deadline := time.Now().Add(electionLimit)
	for {
		s := r.look()
		if s.Ensemble != nil || time.Now().After(deadline) || r.ctx.Err() != nil {
			return s
		}
		wait.Sleep(r.ctx, pollPeriod)
	}
}

// waiting returns a context that ends after the seconds of --wait, but lasts long enough for one poll.
func (r *run) waiting(seconds int) (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.ctx, time.Duration(max(seconds, 1))*time.Second)
}

func (r *run) network() fleet.Network { return r.cluster.Network() }

func (r *run) waiter(c coord.Coordinator) diagnosis.Waiter {
	return diagnosis.Waiter{Coordinator: c, Network: r.network(), Progress: progress.TerminalOnly(r.cli.App.ErrWriter), Warnings: r.cli.App.ErrWriter}
}
