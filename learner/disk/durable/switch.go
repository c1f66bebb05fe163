package durable

import (
	"context"
	"os"

	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
)

// This file replaces the whole model. Replaying the journal cannot reproduce the new one, so it needs a checkpoint. If
// that cannot be written, the server refuses updates until it can.

// Replace calls commit with the model locked, and then writes a checkpoint. commit installs another model, which has
// about size bytes.
func (c *checkpointer) Replace(ctx context.Context, size int, commit func()) error {
	return c.ReplaceAfter(ctx, size, func() error { return nil }, commit)
}

// ReplaceAfter is like Replace, but first calls the function before. If that returns an error, the model is not
// replaced. No call changes the model between before and commit.
func (c *checkpointer) ReplaceAfter(ctx context.Context, size int, before func() error, commit func()) error {
	return c.replaceModelAndCheckpoint(ctx, replica.Switch{Size: size, Commit: commit}, before)
}

// Switch replaces the model as s describes, and writes a checkpoint. If s.Keep is set, it first preserves the old model
// in a subdirectory, which it returns. The model is replaced even if the old one cannot be preserved.
func (c *checkpointer) Switch(ctx context.Context, s replica.Switch) (aside replica.Aside, err error) {
	if s.Keep != 0 {
		c.flushBeforeSettingAside(ctx)
	}
	err = c.replaceModelAndCheckpoint(ctx, s, func() error {
		if s.Before != nil {
			s.Before()
		}
		if s.Keep == 0 {
			return nil
		}
		var failed error
		if aside, failed = c.setAsideAtJournalCut(s.Keep, func() (checkpointInfo, error) { return c.rec.rotateJournalForCheckpoint(c.last.Load().nextRecord) }); failed != nil {
			c.Log.Error("the model that is being replaced cannot be kept: " + failed.Error())
			aside.Shared = aside.Shared || aside.Dir == ""
		}
		return nil
	})
	return aside, err
}

func (c *checkpointer) replaceModelAndCheckpoint(ctx context.Context, s replica.Switch, before func() error) error {
	c.writeLock.Lock()
	defer c.writeLock.Unlock()
	if s.File == "" {
		if err := c.rec.ignoreErrorIfBestEffort(saves.CheckSpace(c.Dir, int64(s.Size))); err != nil {
			return err
		}
	}
	return c.rec.gate.runWhileShut(ctx, func() error {
		if err := before(); err != nil {
			return err
		}
		c.rec.replaceModelAndRefuseChanges(s.Commit)
		if s.File == "" {
			return c.rec.ignoreErrorIfBestEffort(c.checkpointUnjournaledModel())
		}
		return c.rec.setChangeRefusalReason(c.useFileAsCheckpoint(s.File))
	})
}

// useFileAsCheckpoint turns the file at path, which already has the present model, into a checkpoint. Like
// checkpointUnjournaledModel, it skips one record number.
func (c *checkpointer) useFileAsCheckpoint(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	stats := c.rec.journal.Stats()
	x := checkpointInfo{nextRecord: stats.Next + 1, journalBytes: stats.Bytes, unreplayableChanges: c.rec.startNextCheckpointInterval(), at: c.Now()}
	c.Model.RLock()
	o := Origin{c.Cluster, c.CompatibilityMode, *c.Version, c.rec.epochStart}
	state := engine.AppendState(o.appendEncoded(nil), c.Engine)
	c.Model.RUnlock()
	if err := checkpoint.Adopt(c.Dir, x.nextRecord, path, state); err != nil {
		return err
	}
	x.size = info.Size() + int64(len(state))
	x.mixedChanges = o.Version.Changes
	c.setLastCheckpointAndPrune(x)
	return c.rec.journal.Skip()
}
