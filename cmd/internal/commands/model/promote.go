package model

import (
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/replace"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/saverecord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
)

type promoteOptions struct {
	commonOptions
	force bool
}

func (o *promoteOptions) flags() []cli.Flag {
	return []cli.Flag{o.waitFlag(), o.yesFlag(), &cli.BoolFlag{Name: "force", Usage: "even if that undoes a rollback or load", Destination: &o.force}}
}

func (*promoteOptions) parse(args []string) error { return refuseServer(args[0]) }

// promote lets the challenger answer, and makes the current model its challenger. Both keep running and keep their data, so
// a second promotion undoes the first.
//
// The promotion is a single write of the record of wanted models. A command that ends before it has at most added a version.
// One that ends after it has promoted the challenger, because the proxies follow the record by themselves.
func (r *run) promote(o *promoteOptions) error {
	name := r.args[0]
	t, err := r.findTrial()
	if err != nil {
		return err
	}
	if err := t.checkChallenger(); err != nil {
		return err
	}

	// The epochs are read first, so that the promotion fails if a model is replaced after the user has reviewed it.
	epochs, err := t.epochs()
	if err != nil {
		return err
	}
	if err := t.reviewChallenger(epochs, o.force); err != nil {
		return err
	}
	if err := r.confirm("Let the challenger answer the calls for " + name + "?"); err != nil {
		return err
	}

	kept, failed := r.keepBefore(versions.Promote)
	if failed != nil { // only a warning, because the earlier model keeps running
		r.warn(failed.Error())
	}
	if err := t.checkChallenger(); err != nil { // the user may have taken long to answer
		return err
	}

	// The earlier model becomes the challenger in a new trial. If it keeps versions but none was made, it has learned nothing.
	next := wanted.Trial{
		Noted:    true,
		Epochs:   [2]uint64{epochs[0].Number, epochs[1].Number},
		Empty:    failed == nil && kept.Number == 0 && t.current.Versions.Keeps(),
		Answered: true,
		Version:  kept.Number,
	}
	if err := t.recordPromotion(next); err != nil {
		return err
	}

	// Until the gateways have switched, a save can still reach the earlier model.
	err = r.awaitProxies()
	t.passOnSaves()
	if err != nil {
		return err
	}
	r.printf("The challenger answers for %s now, and the earlier model continues as the challenger.\n"+
		"To go back: jubatus model promote %[1]s\nTo end the earlier model: jubatus model try %[1]s --stop\n", name)
	return nil
}

// passOnSaves copies the record of the latest saves to the promoted model, so that load finds the right files.
func (t trial) passOnSaves() {
	promoted := saverecord.Store{Coordinator: t.c, Type: t.Type, Name: t.Challenger}
	earlier := saverecord.Store{Coordinator: t.c, Type: t.Type, Name: t.Current}
	if err := promoted.Inherit(t.ctx, earlier); err != nil {
		t.warn(fmt.Sprintf("load may take outdated files of %s until you save it again: %v", t.Name, err))
	}
}

// epochs returns the present epochs of both models, indexed by wanted.Side.
func (t trial) epochs() (epochs [2]manifest.Epoch, err error) {
	for side, cluster := range wanted.Clusters(t.Name) {
		now, err := manifest.Store{Coordinator: t.c, Type: t.Type, Name: cluster}.Read(t.ctx)
		if err != nil {
			return epochs, err
		}
		epochs[side] = now.Epoch
	}
	return epochs, nil
}

// diverged reports whether the current model has been replaced or cleared during the trial, and the challenger has not
// followed. A promotion would undo that.
//
// Each replacement begins an epoch whose number is its time, so the higher of two numbers is the later replacement.
func (t trial) diverged(epochs [2]manifest.Epoch) bool {
	before, side := t.challenger.Trial, wanted.Side(t.Current)
	current, challenger := epochs[side], epochs[1-side]
	currentReplaced := current.Number != before.Epochs[side]
	challengerReplaced := challenger.Number != before.Epochs[1-side]
	if !before.Noted || !currentReplaced { // without the epochs at the start of the trial, nothing is known
		return false
	}
	if !challengerReplaced {
		return true
	}

	// Both were replaced. One command can have done that in either order: a clear, or the load of one backup.
	replacedLast := challenger.Number < current.Number
	if current.Cause == manifest.Clear {
		return replacedLast && challenger.Cause != manifest.Clear
	}
	own, other := t.current.Loaded, t.challenger.Loaded
	sameFile := own != nil && other != nil && own.File == other.File
	loadedTogether := sameFile && own.Epoch == current.Number
	return replacedLast && !loadedTogether
}

// reviewChallenger prints the verdict and what the challenger lacks. It returns an error if a promotion would undo
// a replacement, unless force is set.
func (t trial) reviewChallenger(epochs [2]manifest.Epoch, force bool) error {
	c, err := t.comparison()
	if err != nil {
		return err
	}
	if t.comparable() {
		t.printf("%s", c.verdict())
	}
	t.printf("%s", c.failures())

	gap, err := t.gap()
	if err != nil { // not fatal: a broken current model may be the reason for the promotion
		t.warn("it is not known what the challenger lacks: " + err.Error())
	}
	t.printf("%s", gap.text(t))
	if len(gap.rows) > 0 {
		t.warn(fmt.Sprintf("a promotion loses %d of the %d rows of %s", len(gap.rows), gap.allRows, t.Name))
	}

	if !t.diverged(epochs) {
		return nil
	}
	harm := fmt.Sprintf("%s was rolled back, loaded or emptied during the trial and its challenger was not, so a promotion undoes that", t.Name)
	if force {
		t.warn(harm)
		return nil
	}
	return fmt.Errorf("nothing was changed, because %s. Stop the trial, and begin another one --from a file with the data. Or use --force", harm)
}

// recordPromotion exchanges the roles, unless a model has changed since the user has seen it.
func (t trial) recordPromotion(next wanted.Trial) error {
	// Change calls the function again after a conflict, in which the earlier write may have succeeded.
	sent := false
	return wanted.Change(t.ctx, t.c, func(record *wanted.Record) error {
		current, challenger := record.Models[t.Current], record.Models[t.Challenger]
		sameModels := current.ID == t.current.ID && challenger.ID == t.challenger.ID
		if !sameModels || current.Deleted || challenger.Deleted {
			return replace.ErrOvertaken
		}

		// Exchanging the roles twice would undo the promotion.
		promoted := !challenger.Challenger
		if promoted && sent {
			return nil
		}
		beingReplaced := replace.Settled(t.Name, challenger) != nil || current.Source != nil
		if promoted || !challenger.Receives || beingReplaced {
			return replace.ErrOvertaken
		}

		// A replacement that has already ended shows only in the manifests.
		epochs, err := t.epochs()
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
func (t trial) checkChallenger() error {
	all, err := diagnosis.Observe(t.ctx, t.c, t.network, t.Name)
	for _, o := range all {
		if o.Model.ID != t.challenger.ID {
			continue
		}

		state := o.Unready()
		if state == "" && !o.Model.Receives { // it gets no copies of the updates yet
			state = "it is starting"
		}
		if state != "" {
			return errors.New("nothing was changed, because the challenger of " + t.Name + " is not ready: " + activity.Visible(state, 1000))
		}
	}
	return err
}
