package model

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/stream"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/replace"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
)

// run is one execution of a command: its arguments, its connection and its dialog with the user. It does not change
// once the command has connected. Jobs with state of their own, such as removal, update and trial, embed it.
type run struct {
	ctx  context.Context
	cli  *cli.Context
	args []string
	commonOptions

	network fleet.Network
	c       coord.Coordinator
	survey  func(context.Context) *ensemble.Survey
	server  func() *rpc.Client // replaces the cluster if the first argument is an address
}

// step is what a command does once it has connected.
type step func(*run) error

// subcommand returns a command that parses its options, connects with open, and acts.
func subcommand[O options](s command.Spec, o O, open func(*run, step) error, act func(*run, O) error) *cli.Command {
	s.Flags = append(o.flags(), connect.ClusterFlags()...)
	s.Run = func(c *cli.Context, args []string) error {
		if err := o.parse(args); err != nil {
			return err
		}
		r := &run{ctx: c.Context, cli: c, args: args, commonOptions: o.common()}
		return open(r, func(r *run) error { return act(r, o) })
	}
	return command.New(s)
}

// inCluster connects a run to its cluster while it acts. Simulations replace it.
var inCluster = func(r *run, act step) error {
	cluster, err := connect.FindCluster(r.cli)
	if err != nil {
		return err
	}
	var stop func()
	r.ctx, stop = stream.Interruptible(r.ctx)
	defer stop()
	r.network = cluster.Network()
	r.survey = cluster.Look
	return cluster.With(r.ctx, func(c coord.Coordinator) error {
		r.c = c
		return act(r)
	})
}

// inClusterOrServer is like inCluster, unless the first argument is the address of a server.
func inClusterOrServer(r *run, act step) error {
	if connect.IsAddress(r.args[0]) {
		return atServer(r, act)
	}
	return inCluster(r, act)
}

func (r *run) printf(format string, args ...any) { fmt.Fprintf(r.cli.App.Writer, format, args...) }

func (r *run) warn(text string) {
	fmt.Fprintln(r.cli.App.ErrWriter, "warning: "+activity.Visible(text, 1000))
}

// recorded is a model in the record of wanted models.
type recorded struct {
	wanted.Model
	name    string // the name that the user has given
	cluster string // its key in the record. After a promotion, that is not the name; see wanted.Record.Name
}

// find returns the named model from the record of wanted models.
func (r *run) find(name string) (recorded, error) {
	record, err := wanted.Read(r.ctx, r.c)
	if err != nil {
		return recorded{}, err
	}
	cluster, _ := record.Find(name)
	if m, ok := record.Models[cluster]; ok && !m.Deleted {
		return recorded{Model: m, name: name, cluster: cluster}, nil
	}

	if base, is := strings.CutSuffix(name, activity.ChallengerSuffix); is {
		return recorded{}, noChallenger(base)
	}
	if typ, err := r.configuredAs(name); err != nil || typ == "" || record.Has(typ, name) {
		return recorded{}, errors.Join(err, fmt.Errorf("there is no model %q; jubatus model list shows their names", name))
	}
	return recorded{}, fmt.Errorf("%s was not created with jubatus model: use jubaconfig and jubactl, or export it and create another one --from the file", name)
}

// findCurrent is like find, but refuses a challenger.
func (r *run) findCurrent(name string) (recorded, error) {
	m, err := r.find(name)
	if err == nil && m.Challenger {
		err = fmt.Errorf("this does not apply to a challenger: name the model, %s", wanted.Base(m.cluster))
	}
	return m, err
}

// configuredAs returns the type under which a configuration with the given name is stored, or "".
func (r *run) configuredAs(name string) (string, error) {
	all, err := wanted.Configured(r.ctx, r.c)
	if i := slices.IndexFunc(all, func(c activity.Cluster) bool { return c.Name == name }); i >= 0 {
		return all[i].Type, nil
	}
	return "", err
}

// change changes a model that find has returned, unless a promotion has changed its role.
func (r *run) change(m recorded, change func(wanted.Record, *wanted.Model) error) error {
	return wanted.Change(r.ctx, r.c, func(record *wanted.Record) error {
		now := record.Models[m.cluster]
		if now.ID != m.ID || now.Deleted {
			return diagnosis.ErrDeleted
		}
		if now.Challenger != m.Challenger {
			return replace.ErrOvertaken
		}
		err := change(*record, &now)
		record.Models[m.cluster] = now
		return err
	})
}

// waiting returns a context that ends after the time of --wait, but lasts long enough for one poll.
func (r *run) waiting() (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.ctx, max(r.wait, time.Second))
}

func (r *run) waiter() diagnosis.Waiter {
	return diagnosis.Waiter{Coordinator: r.c, Network: r.network, Progress: progress.TerminalOnly(r.cli.App.ErrWriter), Warnings: r.cli.App.ErrWriter}
}

// await waits until a model is ready. overtaken returns an error if another command
// has replaced this one's change.
func (r *run) await(m recorded, overtaken func(diagnosis.Observation) error) error {
	ctx, cancel := r.waiting()
	defer cancel()
	return r.waiter().Model(ctx, m.name, m.ID, func(o diagnosis.Observation) error {
		if o.Model.Deleted {
			return diagnosis.ErrDeleted
		}
		return overtaken(o)
	})
}
