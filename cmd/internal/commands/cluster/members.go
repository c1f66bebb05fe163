package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/wait"
)

type membersOptions struct {
	location
	format command.Format
}

func (o *membersOptions) flags() []cli.Flag { return append(o.location.flags(), o.format.Flag()) }

// print passes the options to a function that prints the members, like jubactl.
func (o *membersOptions) print(c *cli.Context, jubactl func(args []string) int) error {
	given := connect.ClusterOptionsOf(c)
	return command.Exit(jubactl([]string{"--cmd", "members", "--cluster", given.Cluster, "--tls", given.TLS, "--format", string(o.format)}))
}

// changeOptions are the options of "cluster add", "remove" and "replace".
type changeOptions struct {
	location
	wait  int             // --wait: how many seconds to wait for the change
	slots []ensemble.Slot // the member addresses given as arguments
}

func (o *changeOptions) flags() []cli.Flag {
	return append(o.location.flags(),
		&cli.IntFlag{Name: "wait", Value: 30, Usage: "`SECONDS` to wait for the change. It continues after that", Destination: &o.wait})
}

func (o *changeOptions) parse(args []string) (err error) {
	o.slots, err = ensemble.ParseSlots(strings.Join(args, ","))
	return err
}

func (r *run) add(o *changeOptions) error { return r.change(o.slots, nil, o.wait) }

func (r *run) replace(o *changeOptions) error { return r.change(o.slots[1:], o.slots[:1], o.wait) }

// remove removes one member after the other, so that a majority remains.
func (r *run) remove(o *changeOptions) error {
	remaining := r
	for slot := range slices.Chunk(o.slots, 1) {
		if err := remaining.change(nil, slot, o.wait); err != nil {
			return err
		}
		remaining = remaining.after(nil, slot)
	}
	return nil
}

// after returns a copy of the run whose list of members reflects the change.
func (r *run) after(add, remove []ensemble.Slot) *run {
	next := *r
	next.cluster.Slots = without(slices.Concat(r.cluster.Slots, add), remove)
	return &next
}

// change adds and removes members, and waits up to the given seconds until the ensemble has followed.
func (r *run) change(add, remove []ensemble.Slot, seconds int) error {
	if err := r.serving().Change(r.ctx, add, remove); err != nil {
		return err
	}
	connect.RecordChange(r.cli)

	changed := r.after(add, remove)
	deadline := time.Now().Add(time.Duration(seconds) * time.Second)
	for {
		s := changed.look()
		settled, missing := s.Settled()
		switch {
		case settled:
			_, err := fmt.Fprintln(r.out, "the members are "+strings.Join(s.Ensemble.Wanted, ","))
			return err
		case time.Now().After(deadline):
			return errors.New("not complete yet, but it continues by itself: " + missing)
		}
		if !wait.Sleep(r.ctx, pollPeriod) {
			return r.ctx.Err()
		}
	}
}

// without returns the remaining slots, at least one.
func without(slots, remove []ensemble.Slot) []ensemble.Slot {
	left := slices.DeleteFunc(slices.Clone(slots), func(s ensemble.Slot) bool { return slices.Contains(remove, s) })
	if len(left) == 0 {
		return slots
	}
	return left
}

type votersOptions struct {
	location
	number int // the requested number of voters
}

func (o *votersOptions) parse(args []string) (err error) {
	if o.number, err = strconv.Atoi(args[0]); err != nil {
		return fmt.Errorf("%q is not a number", args[0])
	}
	return nil
}

func (r *run) voters(o *votersOptions) error {
	if err := r.serving().SetVoters(r.ctx, o.number); err != nil {
		return err
	}
	_, err := fmt.Fprintf(r.out, "%d members vote as soon as %[1]d machines are available\n", o.number)
	return err
}

type recoverOptions struct {
	location
	addresses string          // the text of --destroyed
	destroyed []ensemble.Slot // the members in --destroyed
}

func (o *recoverOptions) flags() []cli.Flag {
	return append(o.location.flags(), &cli.StringFlag{Name: "destroyed", Usage: "`ADDRESS,...` of members whose disks are lost", Destination: &o.addresses})
}

func (o *recoverOptions) parse([]string) (err error) {
	if o.addresses != "" {
		o.destroyed, err = ensemble.ParseSlots(o.addresses)
	}
	return err
}

func (r *run) recover(o *recoverOptions) error {
	if err := r.rebuild(func() (string, error) { return ensemble.Recover(r.ctx, o.config(r.cluster), o.destroyed) }); err != nil {
		return err
	}
	return r.after(nil, o.destroyed).forgetDestroyed(o.destroyed)
}

func (r *run) close(*location) error {
	if err := r.serving().Encrypt(r.ctx); err != nil {
		return err
	}
	_, err := fmt.Fprintln(r.out, "only processes with certificates can connect from now on")
	return err
}
