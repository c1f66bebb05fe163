package durable

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"sync"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/disk/copies"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file stores the copies of other servers' updates, and borrows them; see package copies.
//
// Borrowed changes are neither in the journal nor in a checkpoint until a MIX has shared them. After a restart, the
// server borrows them again if they are still missing.

// openHeldCopies opens the store of copies. Damage must not keep the server from starting, because the servers that have
// made the updates have them, too.
func (r *journalRecorder) openHeldCopies() error {
	if r.Holders == nil {
		return nil
	}
	r.held = copies.NewStore(r.Dir, r.Sync, r.heldPositions.observe)
	err := r.held.Open()
	if !errors.As(err, new(*journal.DamagedError)) {
		return err
	}

	dir := filepath.Join(r.Dir, copies.Folder)
	aside := dir + "-" + formatDirTime(r.Now()) + ".damaged"
	r.Log.Warn("the copies of other servers' updates are damaged, and are set aside in " + aside + " until you delete it")
	r.heldPositions.reset()
	return os.Rename(dir, aside)
}

// Holds reports whether the server sends and stores copies of updates, which needs Options.Holders.
func (s *Store) Holds() bool { return s.Holders != nil }

// Hold calls copies.Store.Hold. Holds must be true. current returns an error unless the model is the cluster's latest.
func (s *Store) Hold(b copies.Batch, current func() error) (has uint64, err error) {
	defer s.Writes.End(s.Writes.Begin())
	return s.held.Hold(b, func() (changes.ModelVersion, error) {
		if err := current(); err != nil {
			return changes.ModelVersion{}, err
		}
		return s.replica.Current(), nil
	})
}

// CopiesArrived returns a channel that receives after Hold. Holds must be true.
func (s *Store) CopiesArrived() <-chan struct{} { return s.held.Arrived() }

// Owed returns the incarnations of which the server holds copies that no MIX has added to its model, each with the number of its
// last copy.
func (s *Store) Owed() changes.VersionVector {
	if !s.Holds() || !s.restored.Load() {
		return nil
	}
	model := s.replica.Current()
	owed := s.held.Reach(model)
	maps.DeleteFunc(owed, model.Changes.Has)
	return owed
}

// Borrowed returns the changes of other servers that are in the model, and that no MIX has shared yet.
func (r *journalRecorder) Borrowed() changes.VersionVector {
	if p := r.borrowed.Load(); p != nil {
		return *p
	}
	return nil
}

// Borrow replays the copies of an incarnation that the model lacks, and returns their number. Own then includes them. No diff may
// be made or added meanwhile.
func (s *Store) Borrow(ctx context.Context, incarnation uint64) (replayed int, err error) {
	err = s.checkpointer.runExclusively(ctx, func() error {
		has := s.replica.Current()
		has.Changes = has.Changes.Union(s.Borrowed())

		var last uint64
		calls := newJournalPrescan()
		err := s.held.Read(has, incarnation, func(from copies.Origin, number uint64, record []byte) error {
			if err := s.replayCopy(ctx, from.Server, number, record, calls); err != nil {
				return err
			}
			last = number
			replayed++
			return nil
		})
		if replayed > 0 {
			s.borrowed.Store(new(s.Borrowed().Union(changes.VersionVector{incarnation: last})))
		}

		for _, l := range calls.audit.Losses() {
			s.Log.Warn(fmt.Sprintf("%d copied calls of %s have failed, as they may have on their own server: %v", l.Calls, l.Method, l.Cause))
		}
		return err
	})
	return replayed, err
}

// replayCopy applies a record of another server.
func (s *Store) replayCopy(ctx context.Context, server string, number uint64, record []byte, calls *journalPrescanResult) error {
	c, err := ReadRecord(record)
	if err != nil {
		return err
	}
	if !s.isCopied(c.Method) {
		return fmt.Errorf("record %d is not an update", number)
	}

	// The diff will claim this part of a call, so it must count even if the rest is missing: its server may still be
	// running, and have acknowledged the call since.
	calls.endedCalls[c.Call] = true

	if e, ok := positioned.Wrap(s.Engine).Engine.(engine.Deputy); ok {
		learnFor := func(server string) {
			s.Model.Lock()
			defer s.Model.Unlock()
			e.LearnFor(server)
		}
		learnFor(server)
		defer learnFor("")
	}
	return s.restorer.replayRecord(context.WithoutCancel(ctx), number, record, calls)
}

// HeldPositions returns the positions in topics that the held copies of an epoch have reached. Those records will reach the model
// even if their server is lost, so no consumer must send them again.
func (s *Store) HeldPositions(epoch uint64) positions.Map { return s.heldPositions.of(epoch) }

// copiedPositions has the positions in the copies of the latest epoch.
type copiedPositions struct {
	mu        sync.Mutex
	epoch     uint64
	positions positions.Map
}

func (p *copiedPositions) observe(from copies.Origin, record []byte) {
	c, err := ReadRecord(record)
	if err != nil || c.Method != positions.Set.Name {
		return
	}
	var news positions.Map
	d := mpack.Decode(new(mpack.NewReader(c.Args)))
	if news.Read(d); d.Err() != nil {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.positions == nil || from.Epoch > p.epoch {
		p.epoch, p.positions = from.Epoch, positions.Map{}
	}
	if from.Epoch == p.epoch {
		p.positions.Merge(news)
	}
}

func (p *copiedPositions) of(epoch uint64) positions.Map {
	p.mu.Lock()
	defer p.mu.Unlock()
	if epoch != p.epoch {
		return nil
	}
	return maps.Clone(p.positions)
}

func (p *copiedPositions) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.positions = nil
}

// pruneHeldCopies deletes the copies that every model of the cluster must contain.
func (r *journalRecorder) pruneHeldCopies() error {
	if r.held == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), lowWaterMarkTimeout)
	defer cancel()
	mark, err := r.LowWaterMark(ctx)
	if err != nil {
		return err
	}
	return r.held.Prune(mark, r.replica.Current())
}
