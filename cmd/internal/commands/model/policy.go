package model

import (
	"cmp"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// This file changes which versions a model keeps.

// keepOptions change the policy for a model's versions.
type keepOptions struct{ every, duration command.Option[string] }

func (o *keepOptions) flags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "keep_every", Usage: "`TIME` between versions of a model that changes, such as 10m; new models: 1h", Action: o.every.Set},
		&cli.StringFlag{Name: "keep_for", Usage: "`TIME` for which versions are kept, such as 30d, or 0 for none; new models: 7d", Action: o.duration.Set},
	}
}

// apply returns the policy before, changed by the options.
func (o *keepOptions) apply(before versions.Policy) (versions.Policy, error) {
	return before.With(o.every.Value, o.duration.Value)
}

// given reports whether the command line has one of the options.
func (o *keepOptions) given() bool { return o.every.Given || o.duration.Given }

// setPolicy applies the keepOptions of an update, if there are any, to the model in the first argument.
func (u *update) setPolicy() error {
	if !u.options.keep.given() {
		return nil
	}
	m, err := u.findCurrent(u.args[0])
	if err != nil {
		return err
	}
	policy, err := u.options.keep.apply(m.Versions.Policy)
	if err != nil {
		return err
	}
	err = u.confirmPolicy(m.Versions.Policy, policy)
	if id := versions.NewID(u.args[0]); err == nil && !u.options.dryRun {
		err = u.change(m, func(_ wanted.Record, now *wanted.Model) error {
			if now.Versions.ID != "" || policy.Keeps() {
				now.Versions.ID, now.Versions.Policy = cmp.Or(now.Versions.ID, id), policy
			}
			return nil
		})
	}
	if err == nil {
		u.printf("%s keeps %s\n", u.args[0], policy)
	}
	return err
}

// confirmPolicy warns, and asks on a terminal, before another policy deletes versions.
func (u *update) confirmPolicy(before, after versions.Policy) error {
	if after.For >= before.For && after.Every <= before.Every {
		return nil
	}

	const question = "Change the policy?"
	found, err := u.agents().Find(u.ctx, u.args[0])
	if err != nil {
		return u.confirmOnTerminal("this may delete versions, which cannot be listed: "+err.Error(), question)
	}

	all, now := found.Entries(), time.Now()
	deleted := len(before.Retain(all, now)) - len(after.Retain(all, now))
	loss := fmt.Sprintf("deletes %d of the %d versions of %s", deleted, len(all), u.args[0])
	switch {
	case deleted <= 0:
		return nil
	case u.options.dryRun || u.yes:
		u.printf("This %s.\n", loss)
		return nil
	}
	return u.confirmOnTerminal("this "+loss, question)
}

// keepBefore keeps a version of the current model, if it has any, before a command replaces it.
func (r *run) keepBefore(cause string) (activity.Version, error) {
	name := wanted.Base(r.args[0])
	v, err := r.agents().Keep(r.ctx, name, versions.Request{Cause: cause})
	if err != nil {
		return activity.Version{}, fmt.Errorf("no version of %s can be kept: %w", name, err)
	}
	if v.Number != 0 {
		r.printf("The present model of %s is version %d.\n", name, v.Number)
	}
	return v, nil
}
