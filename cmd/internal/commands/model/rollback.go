package model

import (
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/replace"
	"github.com/jubatus/jubatus-go/cmd/internal/parts"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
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

func (c current) listing() listing {
	return listing{entries: c.found.Entries(), lineage: c.found.Lineage, policy: c.model.Versions.Policy, shortfalls: c.found.Shortfalls()}
}

func (c current) howToKeep() string {
	return "To keep them: jubatus model update " + c.args[0] + " --keep_for 7d"
}

func (c current) download(v versions.Version, path string) error {
	return c.agents().Download(c.ctx, c.found, v, path)
}

func (c current) rollBack(to versions.Entry) (outcome string, err error) {
	return c.replace(describe(to.Version), to.State.Config, func(replace.Client) (*wanted.Source, error) {
		return c.agents().Stage(c.ctx, c.found, to.Number)
	})
}

func (c current) rollBackTo(file string) (outcome string, err error) {
	merged, err := c.readModel([]string{file}, c.model.Type)
	if err != nil {
		return "", err
	}
	return c.replace("the model in "+file, merged.Config, func(client replace.Client) (*wanted.Source, error) {
		source, err := client.Upload(c.ctx, merged.Archive(file))
		if err != nil {
			return nil, err
		}
		return &wanted.Source{File: source.File, Machine: source.Machine, Rollback: true, Import: true, Examples: merged.Examples}, nil
	})
}

// replace asks for confirmation, and replaces the model by data that were learned with a configuration. stage gives
// them to a machine.
func (c current) replace(what, config string, stage func(replace.Client) (*wanted.Source, error)) (outcome string, err error) {
	client := replace.Client{Waiter: c.waiter()}
	target, err := client.Prepare(c.ctx, c.args[0], config, true)
	if err == nil && target.Model.ID != c.model.ID {
		err = replace.ErrOvertaken
	}
	if err != nil {
		return "", err
	}
	consequence := ""
	switch {
	case target.Reconfigures():
		consequence = "It gets the configuration of that, and does not answer while its servers restart.\n"
	case target.Broken:
		consequence = "Its servers cannot use the present model, so they start again.\n"
	}
	if servers, _ := c.actives(c.model.Type, c.cluster); len(servers) > 0 { // a broken model has none
		c.warnOfConsumers(c.network.Client(servers[0], positionsLimit))
	}
	if err := c.confirmRollback(what, consequence); err != nil {
		return "", err
	}
	source, err := stage(client)
	if err != nil {
		return "", err
	}
	targets := []replace.Target{target}
	if err := client.Record(c.ctx, targets, *source); err != nil {
		return "", err
	}
	ctx, cancel := c.waiting()
	defer cancel()
	result, err := client.Await(ctx, targets[0])
	return client.ChallengerNote(c.ctx, targets[0]) + replace.Advice(c.args[0], result.Undo), err
}

// readModel returns the whole model in some model files, or that for the first argument in a backup. typ may be empty.
func (r *run) readModel(files []string, typ string) (merged backup.Merged, err error) {
	err = parts.Open(r.ctx, files, r.cli.App.ErrWriter, func(a *backup.Archive) error {
		if all := a.Clusters(); len(all) == 1 && typ != "" && all[0].Type != typ {
			return fmt.Errorf("%s has a model of the type %s, not %s", files[0], all[0].Type, typ)
		}
		c, err := a.Choose(typ, r.args[0])
		if err == nil {
			merged, err = a.Whole(c)
		}
		return err
	})
	return merged, err
}
