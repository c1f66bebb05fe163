package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/journal"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/learner/saves"
)

// kept is the number of checkpoints that are kept. If the last one is damaged, the one before
// is loaded, and more of the journal is repeated.
const kept = 2

// checkpointed describes the last checkpoint.
type checkpointed struct {
	next    uint64        // the first record that it does not contain
	written int64         // bytes of the journal at that time, as in journal.Stats
	paused  time.Duration // for which changes waited while the model was copied
	at      time.Time
	took    time.Duration // to pack and write it
	size    int64
	used    int64       // memory of the process with this model; 0 if it was not measured
	growth  float64     // of the size for each byte of the journal
	mixed   changes.Set // that it has of all servers
	kept    changes.Set // that this one and those before have; nil if that is not known
	name    uint64      // of the model that the servers of the cluster have in common
	detours uint64      // see Store.detours
}

const (
	// checkpointPeriod is the default of Options.Period. Repeating the calls after a
	// checkpoint takes at most as long as they took.
	checkpointPeriod = 5 * time.Minute
	// checkpointBytes is the size of the journal after which one is written earlier, unless the
	// model is larger than that.
	checkpointBytes = 256 << 20
	// checkpointRecords is the number of records after which one is written earlier, unless the
	// model is larger than these.
	checkpointRecords = 1_000_000
	// pauseShare limits the time for which changes wait to 1/pauseShare.
	pauseShare = 40
	// retryPeriod is the time until the next attempt after an error.
	retryPeriod = 10 * time.Second
	// memoryPeriod replaces it if there was no memory, which takes a garbage collection to find out.
	memoryPeriod = time.Minute
)

// due reports whether it is time for a checkpoint, after records of this size in total. changed
// is set if MIX has changed the model since the last one.
func (c *checkpointed) due(now time.Time, period time.Duration, next uint64, written int64, changed bool) bool {
	age, grown := now.Sub(c.at), written-c.written
	long := (grown >= checkpointBytes || next >= c.next+checkpointRecords) && grown >= c.size
	return (next > c.next || changed) && (age >= period || long) && age >= pauseShare*c.paused
}

// work writes checkpoints until ctx ends.
func (s *Store) work(ctx context.Context) {
	defer close(s.stopped)
	tick := time.NewTicker(min(time.Second, s.Period))
	defer tick.Stop()
	for retry := (time.Time{}); ; {
		select {
		case <-ctx.Done():
			return
		case now := <-tick.C:
			if now.Before(retry) || !s.wanted(now) {
				continue
			}
			if err := s.next(ctx); err != nil && ctx.Err() == nil {
				s.Log.Error("no checkpoint was written: " + err.Error())
				if retry = now.Add(retryPeriod); errors.Is(err, errMemory) {
					retry = now.Add(memoryPeriod)
				}
			}
		}
	}
}

// wanted reports whether a checkpoint should be written now.
func (s *Store) wanted(now time.Time) bool {
	last, stats := s.last.Load(), s.journal.Stats()
	if s.mustSave() || last.due(now, s.Period, stats.Next, stats.Bytes, s.mixed()) {
		return true
	}
	return last.due(now, 0, stats.Next, stats.Bytes, false) &&
		last.pressing(stats.Bytes, lastMemory()) && last.pressing(stats.Bytes, measureMemory())
}

// checkpoint writes a checkpoint if anything has changed since the last one.
func (s *Store) checkpoint(ctx context.Context) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	return s.checkpointLocked(ctx)
}

// checkpointLocked is checkpoint for a caller that holds Store.writing.
func (s *Store) checkpointLocked(ctx context.Context) error {
	if s.incomplete {
		return nil
	}
	if s.mustSave() {
		if err := s.gate.shut(ctx, false); err != nil {
			return err
		}
		defer s.gate.open()
		return s.save()
	}
	if s.journal.Stats().Next == s.last.Load().next && !s.mixed() && !s.detoured() {
		return nil
	}
	m := measureMemory()
	if err := s.checkMemory(m); err != nil {
		return err
	}
	c, err := s.cut(ctx)
	if err != nil {
		return err
	}
	write, err := s.copy(c, m)
	s.gate.open()
	if err != nil {
		return err
	}
	return write()
}

// cut begins a segment of the journal, for a checkpoint with all changes before it. Unless it
// fails, the gate is shut.
func (s *Store) cut(ctx context.Context) (c checkpointed, err error) {
	if err := s.journal.Flush(); err != nil { // so that little is left while calls wait
		return c, err
	}
	if err := s.gate.shut(ctx, false); err != nil {
		return c, err
	}
	if c, err = s.cutHere(); err != nil {
		s.gate.open()
	}
	return c, err
}

// cutHere is cut while the gate is shut.
func (s *Store) cutHere() (c checkpointed, err error) {
	start := time.Now()
	if s.journal.Stats().Next == s.last.Load().next {
		s.record(engine.Change{}) // so that the new checkpoint gets another number
	}
	s.Model.RLock()
	c.next, err = s.journal.Cut()
	c.name, c.detours = s.Shared.Name, s.noteCut()
	s.Model.RUnlock()
	c.written, c.paused = s.journal.Stats().Bytes, time.Since(start)
	return c, err
}

// copy copies the model for a checkpoint, and returns a function that writes it. The gate is shut.
func (s *Store) copy(c checkpointed, m memory) (write func() error, err error) {
	start := time.Now()
	model, state, err := s.pack(c.written, m)
	if err != nil {
		return nil, err
	}
	c.paused, c.used = c.paused+time.Since(start), m.used
	return func() error { return s.write(c, start, model, state) }, nil
}

// pack returns a copy of the model and what it lacks, which must be passed to write. The gate is shut,
// but MIX can change the model at any time.
func (s *Store) pack(written int64, m memory) (model, state []byte, err error) {
	defer func() {
		if p := recover(); p != nil { // the server can continue without checkpoints
			err = fmt.Errorf("panic while the model was copied: %v", p)
		}
		s.copied.Store(int64(cap(model)))
	}()
	room := cmp.Or(s.last.Load(), &checkpointed{}).room(written, m)
	s.copied.Store(room)
	b := make([]byte, 0, room)
	s.Model.RLock()
	defer s.Model.RUnlock()
	o := Origin{s.Cluster, s.Foreign, *s.Shared, s.since}
	state = engine.AppendState(o.append(nil), s.Engine)
	s.packed = s.Shared.Changes
	return s.Engine.Pack(b), state, nil
}

// write writes a checkpoint that was begun at start.
func (s *Store) write(c checkpointed, start time.Time, model, state []byte) error {
	defer s.copied.Store(0)
	// Like the journal, the first checkpoint of a new server may use the space that later ones leave free.
	if size := int64(len(model) + len(state)); s.last.Load() != nil || size > mostCopied {
		if err := saves.CheckSpace(s.Dir, size); err != nil {
			return err
		}
	}
	c.at = s.Now()
	system := modelfile.System{Time: c.at.Unix(), Type: s.Service.Type, ID: "checkpoint", Config: s.Text}
	if err := checkpoint.Write(s.Dir, c.next, system, model, state); err != nil {
		return err
	}
	c.took, c.size, c.mixed = time.Since(start), int64(len(model)+len(state)), s.packed
	s.finish(c)
	return nil
}

// finish is called when a checkpoint is on disk. It deletes what is no longer needed.
func (s *Store) finish(c checkpointed) {
	if last := s.last.Load(); last != nil {
		c.follow(last)
		c.kept = c.mixed.Intersection(last.mixed)
	}
	s.last.Store(&c)
	oldest, err := checkpoint.Keep(s.Dir, kept)
	if err == nil {
		oldest, err = s.needed(oldest)
	}
	if err == nil {
		err = journal.RemoveBefore(s.Dir, oldest)
	}
	if err != nil {
		s.Log.Warn("old files remain in the state directory: " + err.Error())
	}
}

// Replace calls commit, which replaces the model with another one of the given size, with the
// model locked, and writes a checkpoint: the journal does not lead to the new model. If that
// fails, the server learns nothing until it works.
func (s *Store) Replace(ctx context.Context, size int, commit func()) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := saves.CheckSpace(s.Dir, int64(size)); err != nil {
		return err
	}
	if err := s.gate.shut(ctx, false); err != nil {
		return err
	}
	defer s.gate.open()
	s.setUnsaved(errUnsaved)
	s.Model.Lock()
	commit()
	s.imported.Store(false)
	s.sent.Store(false)
	s.since, s.incomplete = s.journal.Stats().Next, false
	s.Model.Unlock()
	return s.save()
}

var errUnsaved = errors.New("it is being written")

func (s *Store) setUnsaved(err error) {
	err = fmt.Errorf("the present model is not in the state directory yet: %w", err)
	s.unsaved.Store(&err)
}

// mustSave reports whether a checkpoint is needed because the journal does not lead to the
// present model: another one was loaded, or records may have been lost.
func (s *Store) mustSave() bool { return s.unsaved.Load() != nil || s.journal.Broken() }

// save writes a checkpoint that replaces the journal. Its number is one that no record gets, so
// that the records before and after it are never repeated together. The gate is shut.
func (s *Store) save() error {
	err := func() error {
		start, stats, detours := time.Now(), s.journal.Stats(), s.noteCut()
		model, state, err := s.pack(stats.Bytes, lastMemory())
		if err != nil {
			return err
		}
		c := checkpointed{next: stats.Next + 1, written: stats.Bytes, paused: time.Since(start), detours: detours}
		if err := s.write(c, start, model, state); err != nil {
			return err
		}
		return s.journal.Skip()
	}()
	if err != nil {
		s.setUnsaved(err)
		return *s.unsaved.Load()
	}
	s.unsaved.Store(nil)
	return nil
}
