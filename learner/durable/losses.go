package durable

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/learner/internal/replay"
)

// purpose is why a store restores its model.
type purpose uint8

const (
	toServe      purpose = iota // see Open
	toRead                      // see Restore
	toCheckpoint                // see Repeat
)

// reportLosses counts and logs the calls that have failed only when they were replayed, in a journal
// whose next record is next. The model lacks them, so their records are protected from deletion.
func (s *Store) reportLosses(losses []replay.Loss, next uint64) error {
	if len(losses) == 0 {
		return nil
	}
	if s.purpose == toCheckpoint { // the server's model has them, and is copied instead
		return errors.New(losses[0].String())
	}
	for _, l := range losses {
		s.lost.Add(int64(l.Calls))
		s.Log.Warn("the model lacks " + l.String())
	}
	if s.purpose == toRead {
		return nil
	}
	// This replaces a directory for the same checkpoint, of which the journal still has all.
	dir, err := s.link(fmt.Sprintf("unreplayed-%016d", s.last.Load().next), next)
	if err != nil {
		return fmt.Errorf("keep the calls that cannot be replayed: %w", err)
	}
	s.Log.Warn("the journal with these calls is kept in " + dir + " until you delete it")
	return nil
}
