package durable

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// Clear empties the model for an epoch that the cluster has begun. On a full disk, the record of
// that is written later.
func (s *Store) Clear(ctx context.Context, epoch uint64) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.gate.shut(ctx, false); err != nil {
		return err
	}
	defer s.gate.open()
	record := func() {
		s.replica.ResetVersions()
		s.recordClear(engine.Change{}, true)
	}
	if err := s.replica.Clear(ctx, epoch, record); err != nil {
		return err
	}
	s.incomplete = false
	s.imported.Store(false)
	s.sent.Store(false)
	s.journal.Commit() //nolint:errcheck // Status reports it, and after a restart the manifest demands the same
	return nil
}

// Flush returns nil when the server would restore the present model even after a power failure.
func (s *Store) Flush(ctx context.Context) error {
	if s.detoured() || s.mustSave() {
		if err := s.checkpoint(ctx); err != nil {
			return err
		}
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.incomplete {
		return errors.New("the model lacks changes of this server")
	}
	if err := s.journal.Flush(); err != nil {
		return err
	}
	return s.failure()
}

// detoured reports whether the journal may not lead from the last checkpoint to the present model.
func (s *Store) detoured() bool { return s.last.Load().detours != s.detours.Load() }

// noteCut is called where a checkpoint begins, and returns the detours that it contains. It does
// not record what was sent for a MIX, so the result of that cannot be replayed after it.
func (s *Store) noteCut() uint64 {
	if s.sent.Load() {
		return s.detours.Add(1) - 1
	}
	return s.detours.Load()
}

// Updates is like Own, but may leave out the records of MIX after the last call. The model is locked.
func (s *Store) Updates() changes.Set {
	own := s.Own()
	if delete(own, s.journal.Run()); s.updated > s.begin {
		own[s.journal.Run()] = s.updated - s.begin
	}
	return own
}

// Updated reports whether this server may have executed an update since the model was cleared or loaded.
func (s *Store) Updated() bool {
	s.Model.RLock()
	defer s.Model.RUnlock()
	return s.updated > s.since || s.begin > s.since
}

// Imported reports whether the model is still the one that a standalone server, or one of another
// cluster, has left in the directory. No journal of the cluster has its changes.
func (s *Store) Imported() bool { return s.imported.Load() }
