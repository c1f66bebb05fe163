package model

import (
	"cmp"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
)

// This file changes which versions a model keeps.

func keepFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "keep_every", Usage: "`TIME` between versions of a model that changes, such as 10m; new models: 1h"},
		&cli.StringFlag{Name: "keep_for", Usage: "`TIME` for which versions are kept, such as 30d, or 0 for none; new models: 7d"},
	}
}

// policy returns another one as the options of keepFlags change it.
func (r *run) policy(before versions.Policy) (versions.Policy, error) {
	return before.With(r.cli.String("keep_every"), r.cli.String("keep_for"))
}

// changesPolicy reports whether an option of keepFlags is given.
func (r *run) changesPolicy() bool { return r.cli.IsSet("keep_every") || r.cli.IsSet("keep_for") }

// setPolicy applies the options of keepFlags, if there are any, to the model in the first argument.
func (r *run) setPolicy() error {
	if !r.changesPolicy() {
		return nil
	}
	m, err := r.findCurrent()
	if err != nil {
		return err
	}
	policy, err := r.policy(m.Versions.Policy)
	if err != nil {
		return err
	}
	_, machines, err := r.machines()
	if err == nil && policy.Keeps() {
		err = wanted.CheckReleases(machines)
	}
	if err == nil {
		err = r.confirmPolicy(m.Versions.Policy, policy)
	}
	if id := versions.NewID(r.args[0]); err == nil && !r.cli.Bool("dry_run") {
		err = r.change(m, func(_ wanted.Record, now *wanted.Model) error {
			if now.Versions.ID != "" || policy.Keeps() {
				now.Versions.ID, now.Versions.Policy = cmp.Or(now.Versions.ID, id), policy
			}
			return nil
		})
	}
	if err == nil {
		r.printf("%s keeps %s\n", r.args[0], policy)
	}
	return err
}

// confirmPolicy warns, and asks on a terminal, before another policy deletes versions.
func (r *run) confirmPolicy(before, after versions.Policy) error {
	if after.For >= before.For && after.Every <= before.Every {
		return nil
	}

	const question = "Change the policy?"
	found, err := r.agents().Find(r.ctx, r.args[0])
	if err != nil {
		return r.confirmOnTerminal("this may delete versions, which cannot be listed: "+err.Error(), question)
	}

	all, now := found.Entries(), time.Now()
	deleted := len(before.Retain(all, now)) - len(after.Retain(all, now))
	loss := fmt.Sprintf("deletes %d of the %d versions of %s", deleted, len(all), r.args[0])
	switch {
	case deleted <= 0:
		return nil
	case r.cli.Bool("dry_run") || r.cli.Bool("yes"):
		r.printf("This %s.\n", loss)
		return nil
	}
	return r.confirmOnTerminal("this "+loss, question)
}

// keepBefore keeps a version of the current model, if it has any, before a command replaces it.
func (r *run) keepBefore(cause string) (versions.Version, error) {
	name := wanted.Base(r.args[0])
	v, err := r.agents().Keep(r.ctx, name, versions.Request{Cause: cause})
	if err != nil {
		return versions.Version{}, fmt.Errorf("no version of %s can be kept: %w", name, err)
	}
	if v.Number != 0 {
		r.printf("The present model of %s is version %d.\n", name, v.Number)
	}
	return v, nil
}
