package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// withSlots returns a command whose arguments are the addresses of members.
func withSlots(do func(*run, []member.Slot) error) func(*run) error {
	return func(r *run) error {
		slots, err := member.ParseSlots(strings.Join(r.args, ","))
		if err != nil {
			return err
		}
		if err := r.find(); err != nil {
			return err
		}
		return do(r, slots)
	}
}

func (r *run) add(slots []member.Slot) error { return r.change(slots, nil) }

func (r *run) replace(slots []member.Slot) error { return r.change(slots[1:], slots[:1]) }

// remove removes one member after the other, so that a majority remains.
func (r *run) remove(slots []member.Slot) error {
	for _, s := range slots {
		if err := r.change(nil, []member.Slot{s}); err != nil {
			return err
		}
	}
	return nil
}

// change adds and removes members and waits until the ensemble has followed.
func (r *run) change(add, remove []member.Slot) error {
	if err := r.serving().Change(r.ctx, add, remove); err != nil {
		return err
	}
	connect.RecordChange(r.cli)

	r.cluster.Slots = without(slices.Concat(r.cluster.Slots, add), remove)
	deadline := time.Now().Add(time.Duration(r.cli.Int("wait")) * time.Second)
	for {
		s := r.look()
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
func without(slots, remove []member.Slot) []member.Slot {
	left := slices.DeleteFunc(slices.Clone(slots), func(s member.Slot) bool { return slices.Contains(remove, s) })
	if len(left) == 0 {
		return slots
	}
	return left
}

func (r *run) voters() error {
	n, err := strconv.Atoi(r.args[0])
	if err != nil {
		return fmt.Errorf("%q is not a number", r.args[0])
	}
	if err := r.find(); err != nil {
		return err
	}
	if err := r.serving().SetVoters(r.ctx, n); err != nil {
		return err
	}
	_, err = fmt.Fprintf(r.out, "%d members vote as soon as %d machines are available\n", n, n)
	return err
}

func (r *run) recover() error {
	var destroyed []member.Slot
	if text := r.cli.String("destroyed"); text != "" {
		var err error
		if destroyed, err = member.ParseSlots(text); err != nil {
			return err
		}
	}
	if err := r.find(); err != nil {
		return err
	}
	return r.rebuild(func() (string, error) { return member.Recover(r.ctx, r.config(), destroyed) })
}

func (r *run) close() error {
	if err := r.find(); err != nil {
		return err
	}
	if err := r.serving().Encrypt(r.ctx); err != nil {
		return err
	}
	_, err := fmt.Fprintln(r.out, "only processes with certificates can connect from now on")
	return err
}
