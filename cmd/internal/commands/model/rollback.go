package model

import (
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/parts"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/replace"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// current is the current model of a name. It implements versioned.
type current struct {
	*run
	model recorded
	found history.Found
}

func (r *run) agents() history.Client { return history.Client{Coordinator: r.c, Network: r.network} }

func (r *run) openWanted() (current, error) {
	m, err := r.findCurrent(r.args[0])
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

func (c current) download(v activity.Version, path string) error {
	return c.agents().Download(c.ctx, c.found, v, path)
}

func (c current) modelType() string { return c.model.Type }

// positions merges the positions of all servers, because each learns of its peers' latest records only with a MIX.
func (c current) positions(limit time.Duration) (positions.Map, error) {
	all := positions.Map{}
	servers, err := c.serversOf(c.model.Type, c.model.cluster).actives()
	for _, addr := range servers {
		own, failed := c.readPositions(c.network.Client(addr, listLimit), limit)
		if failed != nil {
			err = fmt.Errorf("%s: %w", addr, failed)
		}
		all.Merge(own)
	}
	return all, err
}

// stage puts the data of a target on a machine, from which the servers load them.
func (c current) stage(client replace.Client, to target) (*wanted.Source, error) {
	if to.file == nil {
		return c.agents().Stage(c.ctx, c.found, to.version.Number)
	}

	uploaded, err := client.Upload(c.ctx, to.file.Archive(to.what))
	if err != nil {
		return nil, err
	}
	return &wanted.Source{
		File: uploaded.File, Machine: uploaded.Machine, Version: to.version.Number,
		Rollback: true, Import: to.version.Number == 0, Examples: to.file.Examples,
	}, nil
}

func (c current) rollBack(r *rollback) (report string, err error) {
	client := replace.Client{Waiter: c.waiter()}
	present, err := client.Prepare(c.ctx, c.args[0], r.to.config, r.options.restoreConfig)
	if err == nil && present.Model.ID != c.model.ID {
		err = replace.ErrOvertaken
	}
	if err != nil {
		return "", err
	}

	consequence := ""
	switch {
	case present.Reconfigures() && r.options.keepConfig:
		return "", fmt.Errorf("nothing was changed, because %s does not fit the present configuration, which differs in %s. "+
			"Without --keep-config, %s also returns to the earlier configuration", r.to.what, changedKeys(present), c.args[0])
	case present.Reconfigures():
		c.warn(reconfiguration(present))
	case present.Broken:
		consequence = "Its servers cannot use the present model, so they start again.\n"
	}
	if err := r.confirmTarget(consequence); err != nil {
		return "", err
	}

	source, err := c.stage(client, r.to)
	if err != nil {
		return "", err
	}
	targets := []replace.Target{present}
	if err := client.Record(c.ctx, targets, *source); err != nil {
		return "", err
	}

	ctx, cancel := c.waiting()
	defer cancel()
	result, err := client.Await(ctx, targets[0])
	return client.ChallengerNote(c.ctx, targets[0]) + replace.Advice(c.args[0], result.Undo), err
}

// changedKeys names what a target's configuration changes.
func changedKeys(t replace.Target) string {
	present, _ := config.Parse([]byte(t.Config)) // a damaged configuration differs in all keys
	earlier, _ := config.Parse([]byte(t.Restart))
	return display.Some(config.DifferentPaths(present, earlier))
}

// reconfiguration returns the warning for a rollback that changes the configuration.
func reconfiguration(t replace.Target) string {
	return fmt.Sprintf("%s also returns to the earlier configuration, which differs in %s, and does not answer while its servers restart",
		t.Name, changedKeys(t))
}

// readModel merges model files into one model. From a backup, it takes the model that the first argument names. typ may be empty.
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
