package model

import (
	"cmp"
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/learner/config"
)

// current is the current model of a name. It implements versioned.
type current struct {
	*run
	model wanted.Model
	found history.Found
}

func (r *run) agents() history.Client { return history.Client{Coordinator: r.c, Network: r.network} }

func (r *run) openWanted() (current, error) {
	m, err := r.findCurrent()
	if err != nil {
		return current{}, err
	}
	found, err := r.agents().Find(r.ctx, r.args[0])
	return current{r, m, found}, err
}

func (c current) entries() ([]versions.Entry, versions.Policy) {
	return c.found.Entries(), c.model.Versions.Policy
}

func (c current) howToKeep() string {
	return "To keep them: jubatus model update " + c.args[0] + " --keep_for 7d"
}

func (c current) download(v versions.Version, path string) error {
	return c.agents().Download(c.ctx, c.found, v, path)
}

// rollBack makes the version the model's source, as "jubatus cluster load" does with a backup. The agent that has it
// keeps the present model, and loads the version.
func (c current) rollBack(to versions.Entry) (replaced versions.Version, err error) {
	name, m := c.args[0], c.model
	if err := settled(name, m); err != nil {
		return replaced, err
	}
	present, err := coord.ReadConfig(c.ctx, c.c, m.Type, c.cluster)
	if err != nil {
		return replaced, err
	}
	earlier, consequence := "", ""
	if !sameConfig(string(present), to.State.Config) {
		earlier, consequence = to.State.Config, "It gets the version's configuration, and does not answer while its servers restart.\n"
		err = c.checkConfig(m, earlier)
	}
	if err == nil {
		err = c.confirmRollback(to.Version, consequence)
	}
	if err == nil {
		m.Source, err = c.agents().Stage(c.ctx, c.found, to.Number)
	}
	if err != nil {
		return replaced, err
	}
	m.Source.Config = earlier
	if err := c.change(m, func(r wanted.Record, now *wanted.Model) error { return c.setSource(r, now, m.Source, present) }); err != nil {
		return replaced, err
	}
	ctx, cancel := c.waiting()
	defer cancel()
	if _, err := c.waiter().Load(ctx, name, m); err != nil {
		return replaced, err
	}
	if earlier != "" {
		err = c.waiter().Model(ctx, name, m.ID, nil)
	}
	after, _ := wanted.Read(c.ctx, c.c) // without it, the user only misses a hint
	if loaded := after.Models[c.cluster].Loaded; loaded != nil && loaded.File == m.Source.File {
		replaced.Number = loaded.Undo
	}
	return replaced, err
}

// setSource gives a model the source of a rollback, if it is as the user has seen it.
func (c current) setSource(r wanted.Record, m *wanted.Model, source *wanted.Source, config []byte) error {
	own := func(s *wanted.Source) bool { return s != nil && s.File == source.File }
	if own(m.Source) || own(m.Loaded) {
		return nil
	}
	stored, err := coord.ReadConfig(c.ctx, c.c, m.Type, c.cluster)
	if err != nil {
		return err
	}
	if settled(c.args[0], *m) != nil || !m.Versions.Keeps() || string(stored) != string(config) {
		return errOvertaken
	}
	m.Source = source
	return r.CheckSource(source)
}

// settled returns an error while a model's configuration or data are being replaced.
func settled(name string, m wanted.Model) error {
	if m.Paused() || m.Source != nil {
		return fmt.Errorf("the last change of %s is not complete yet; see jubatus model list", name)
	}
	return nil
}

func sameConfig(a, b string) bool {
	x, errX := config.Parse([]byte(a))
	y, errY := config.Parse([]byte(b))
	return errX == nil && errY == nil && config.Equal(x, y)
}

// keepBefore keeps a version of the current model, if it has any, before a command replaces it.
func (r *run) keepBefore(cause string) error {
	name := wanted.Base(r.args[0])
	v, err := r.agents().Keep(r.ctx, name, versions.Request{Cause: cause})
	if err != nil {
		return fmt.Errorf("no version of %s can be kept: %w", name, err)
	}
	if v.Number != 0 {
		r.printf("The present model of %s is version %d.\n", name, v.Number)
	}
	return nil
}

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
