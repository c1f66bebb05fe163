package model

import (
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/replace"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
)

func (r *run) promote() error {
	name := r.args[0]
	t, err := r.findTrial()
	if err == nil {
		err = r.checkChallenger(t)
	}
	if err != nil {
		return err
	}
	epochs, err := r.epochs(t)
	if err != nil {
		return err
	}
	if err := r.reviewChallenger(t, epochs); err != nil {
		return err
	}
	if err := r.confirm("Let the challenger answer the calls for " + name + "?"); err != nil {
		return err
	}
	kept, failed := r.keepBefore(versions.Promote)
	if failed != nil { // the earlier model stays, so nothing is lost
		r.warn(failed.Error())
	}
	if err := r.checkChallenger(t); err != nil { // the user may have taken long to answer
		return err
	}
	empty := failed == nil && kept.Number == 0 && t.current.Versions.Keeps()
	next := wanted.Trial{Noted: true, Epochs: [2]uint64{epochs[0].Number, epochs[1].Number}, Empty: empty, Answered: true, Version: kept.Number}
	if err := r.recordPromotion(t, next); err != nil {
		return err
	}
	if err := r.awaitProxies(); err != nil {
		return err
	}
	r.printf("The challenger answers for %s now, and the earlier model continues as the challenger.\n"+
		"To go back: jubatus model promote %[1]s\nTo end the earlier model: jubatus model try %[1]s --stop\n", name)
	return nil
}

// epochs returns those of both models, by wanted.Side.
func (r *run) epochs(t trial) (epochs [2]manifest.Epoch, err error) {
	for side, cluster := range wanted.Clusters(t.Name) {
		now, err := manifest.Store{Coordinator: r.c, Type: t.Type, Name: cluster}.Read(r.ctx)
		if err != nil {
			return epochs, err
		}
		epochs[side] = now.Epoch
	}
	return epochs, nil
}

// diverged reports whether the current model has been replaced or cleared during the trial, and the challenger has not
// followed. A promotion would undo that.
func (t trial) diverged(epochs [2]manifest.Epoch) bool {
	before, side := t.challenger.Trial, wanted.Side(t.Current)
	current, challenger := epochs[side], epochs[1-side]
	own, other := t.current.Loaded, t.challenger.Loaded
	switch {
	case !before.Noted || current.Number == before.Epochs[side]:
		return false
	case challenger.Number == before.Epochs[1-side]:
		return true
	case current.Cause == manifest.Clear:
		return challenger.Cause != manifest.Clear && challenger.Number < current.Number
	case own != nil && other != nil && own.File == other.File && own.Epoch == current.Number: // one backup has replaced both
		return false
	}
	return challenger.Number < current.Number
}

// reviewChallenger prints the verdict and what the challenger lacks. It returns an error if a promotion would undo
// a replacement, unless the user has accepted that.
func (r *run) reviewChallenger(t trial, epochs [2]manifest.Epoch) error {
	c, err := r.comparison(t)
	if err != nil {
		return err
	}
	if t.comparable() {
		r.printf("%s", c.verdict())
	}
	r.printf("%s", c.failures())
	gap, err := r.gap(t)
	if err != nil { // the current model may be why the user promotes the other one
		r.warn("it is not known what the challenger lacks: " + err.Error())
	}
	r.printf("%s", gap.text(t))

	if len(gap.rows) > 0 {
		r.warn(fmt.Sprintf("a promotion loses %d of the %d rows of %s", len(gap.rows), gap.allRows, t.Name))
	}
	if !t.diverged(epochs) {
		return nil
	}

	harm := fmt.Sprintf("%s was rolled back, loaded or emptied during the trial and its challenger was not, so a promotion undoes that", t.Name)
	if r.cli.Bool("force") {
		r.warn(harm)
		return nil
	}
	return fmt.Errorf("nothing was changed, because %s. Stop the trial, and begin another one --from a file with the data. Or use --force", harm)
}

// recordPromotion exchanges the roles, unless a model has changed since the user has seen it.
func (r *run) recordPromotion(t trial, next wanted.Trial) error {
	sent := false
	return wanted.Change(r.ctx, r.c, func(record *wanted.Record) error {
		current, challenger := record.Models[t.Current], record.Models[t.Challenger]
		switch {
		case current.ID != t.current.ID || challenger.ID != t.challenger.ID || current.Deleted || challenger.Deleted:
			return replace.ErrOvertaken
		case !challenger.Challenger && sent:
			return nil
		case !challenger.Challenger || !challenger.Receives || replace.Settled(t.Name, challenger) != nil || current.Source != nil:
			return replace.ErrOvertaken
		}
		epochs, err := r.epochs(t)
		if err != nil {
			return err
		}
		if epochs[0].Number != next.Epochs[0] || epochs[1].Number != next.Epochs[1] {
			return replace.ErrOvertaken
		}
		sent = true
		record.Promote(t.Challenger)
		record.NotePromotion(t.Challenger, next, time.Now())
		return nil
	})
}

// checkChallenger returns an error unless a challenger can answer calls.
func (r *run) checkChallenger(t trial) error {
	all, err := diagnosis.Observe(r.ctx, r.c, r.network, t.Name)
	for _, o := range all {
		if state := o.State(); o.Model.ID == t.challenger.ID && (state != diagnosis.Ready || !o.Model.Receives) {
			if state == diagnosis.Ready {
				state = "it is starting"
			}
			return errors.New("nothing was changed, because the challenger of " + t.Name + " is not ready: " + activity.Visible(state, 1000))
		}
	}
	return err
}
