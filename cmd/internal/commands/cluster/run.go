package cluster

import (
	"cmp"
	"context"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/cmd/internal/progress"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// pollPeriod is the interval for checking whether a change is complete.
const pollPeriod = 300 * time.Millisecond

// recordLimit is the timeout for reading or changing what is recorded about one cluster.
const recordLimit = 10 * time.Second

// electionLimit is how long a command waits for a majority. After losing the
// leader, the other members elect a new one within a second or two.
const electionLimit = 5 * time.Second

// run is one execution of a command.
type run struct {
	ctx     context.Context
	cli     *cli.Context
	args    []string
	out     io.Writer
	cluster connect.Cluster // is set by find
}

// action returns the function that executes a command. That validates its arguments, and then calls find.
func action(do func(*run) error) func(*cli.Context, []string) error {
	return func(c *cli.Context, args []string) error {
		return do(&run{ctx: c.Context, cli: c, args: args, out: c.App.Writer})
	}
}

// find determines the cluster that the command is for.
func (r *run) find() (err error) {
	r.cluster, err = connect.FindCluster(r.cli)
	return err
}

// config describes the cluster and this machine's member of it.
func (r *run) config() member.Config {
	config := member.Config{Slots: r.cluster.Slots, TLS: r.cluster.TLS, Dir: r.cli.String("coord_dir"), SlotFlag: r.cli.String("coord_slot")}
	if own := r.cluster.Own; own != nil {
		config.Dir = cmp.Or(config.Dir, own.Data())
		config.SlotFlag = cmp.Or(config.SlotFlag, own.Slot())
	}
	return config
}

// withCoordinator connects to the coordination service, calls f and disconnects.
func (r *run) withCoordinator(f func(c coord.Coordinator) error) error {
	return r.cluster.With(r.ctx, f)
}

func (r *run) look() *member.Survey { return r.cluster.Look(r.ctx) }

// serving is like look, but waits while the members elect a leader.
func (r *run) serving() *member.Survey {
	deadline := time.Now().Add(electionLimit)
	for {
		s := r.look()
		if s.Ensemble != nil || time.Now().After(deadline) || r.ctx.Err() != nil {
			return s
		}
		wait.Sleep(r.ctx, pollPeriod)
	}
}

// waiting returns a context that ends after the time of --wait, but leaves enough for one look.
func (r *run) waiting() (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.ctx, time.Duration(max(r.cli.Int("wait"), 1))*time.Second)
}

func (r *run) network() fleet.Network { return r.cluster.Network() }

func (r *run) waiter(c coord.Coordinator) diagnosis.Waiter {
	return diagnosis.Waiter{Coordinator: c, Network: r.network(), Progress: progress.Writer(r.cli.App.ErrWriter), Warnings: r.cli.App.ErrWriter}
}
