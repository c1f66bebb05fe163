package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/journal"
	"github.com/jubatus/jubatus-go/learner/saves"
)

// Copying a large model takes long, and calls that would change it wait. So another process
// writes the checkpoint: it loads the last one and repeats the journal.

const (
	// mostCopied is the size of a model up to which copying it takes only some milliseconds.
	mostCopied = 4 << 20
	// mostRepeated is the size of the journal since the last checkpoint above which the other
	// process is too slow. Then the model is copied, however large it is.
	mostRepeated = 2 << 30
)

// apart is the directory in which the other process works. It has links to the files that are needed.
func (s *Store) apart() string { return filepath.Join(s.Dir, "next") }

var (
	errSlow   = errors.New("it is too slow")
	errLoaded = errors.New("another model was loaded")
	errOther  = errors.New("the journal does not lead to the present model")
)

// next writes a checkpoint, in another process if the model is large.
func (s *Store) next(ctx context.Context) error {
	last := s.last.Load()
	if err := saves.CheckSpace(s.Dir, last.size); err != nil {
		return err // before calls wait, or another process starts
	}
	s.awaitMix(ctx) // or the other process may find nothing to replay before that MIX
	if m, ok := s.repeatable(); ok {
		err := s.repeatApart(ctx, last, m)
		switch {
		case s.last.Load() != last: // also if another model was loaded meanwhile
			return nil
		case ctx.Err() != nil:
			return err
		}
		s.Log.Warn("calls wait while the model is copied, because another process could not write a checkpoint: " + err.Error())
		s.awaitMix(ctx)
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.last.Load() != last { // such as of an adopted model, which may be too large to copy again
		return nil
	}
	return s.checkpointLocked(ctx)
}

// longestMix is how long a checkpoint waits for a MIX to end.
const longestMix = 30 * time.Second

// awaitMix waits for a MIX to end, if there is one: the journal does not lead from a model in the middle of it
// to the one after it.
func (s *Store) awaitMix(ctx context.Context) {
	limit := time.Now().Add(longestMix)
	for s.sent.Load() && time.Now().Before(limit) && ctx.Err() == nil && !s.mustSave() {
		time.Sleep(10 * time.Millisecond)
	}
}

// repeatable reports whether another process should write the next checkpoint, and returns the
// memory on which that depends.
func (s *Store) repeatable() (memory, bool) {
	if s.Checkpoint == nil || s.mustSave() || s.foreign() {
		return memory{}, false
	}
	last, written, m := s.last.Load(), s.journal.Stats().Bytes, measureMemory()
	likely := min(last.size+int64(last.growth*float64(written-last.written)), m.used)
	return m, likely > mostCopied && m.fitsApart(last.expect(written, m))
}

// repeatApart lets another process write a checkpoint with all changes until now.
func (s *Store) repeatApart(ctx context.Context, last *checkpointed, m memory) error {
	defer os.RemoveAll(s.apart()) //nolint:errcheck // the next attempt deletes it
	start := time.Now()
	c, err := s.part(ctx, last)
	if err != nil {
		return err
	}
	if err := s.wait(ctx, last); err != nil {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.last.Load() != last {
		return errLoaded
	}
	if err := s.adopt(&c, last); err != nil {
		return err
	}
	c.took, c.used = time.Since(start), m.used
	s.finish(c)
	return nil
}

// adopt takes over the other process's checkpoint, and sets what it has.
func (s *Store) adopt(c, last *checkpointed) error {
	dir := s.apart()
	list, err := checkpoint.List(dir)
	if err != nil {
		return err
	}
	c.next = list[0]
	origin, err := ReadOrigin(dir, c.next)
	if err != nil {
		return err
	}
	info, err := checkpoint.Describe(dir, c.next)
	switch {
	case err != nil:
		return err
	case c.next == last.next || origin.Shared.Name != c.name:
		return errOther
	}
	c.at, c.size, c.mixed = time.Unix(info.Time, 0), info.Size, origin.Shared.Changes
	return checkpoint.Link(dir, c.next, s.Dir)
}

// part ends a segment of the journal and prepares the other process's directory.
func (s *Store) part(ctx context.Context, last *checkpointed) (c checkpointed, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.last.Load() != last {
		return c, errLoaded
	}
	if c, err = s.cut(ctx); err != nil {
		return c, err
	}
	s.gate.open()
	dir := s.apart()
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		return c, fmt.Errorf("prepare a checkpoint: %w", err)
	}
	if err := checkpoint.Link(s.Dir, last.next, dir); err != nil {
		return c, err
	}
	return c, journal.Link(s.Dir, last.next, c.next, dir)
}

// wait waits for the other process. It stops it if its checkpoint is no longer wanted.
func (s *Store) wait(ctx context.Context, last *checkpointed) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	result := make(chan error, 1)
	go func() { result <- s.Checkpoint(ctx, s.apart()) }()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case err := <-result:
			return cmp.Or(context.Cause(ctx), err)
		case <-tick.C:
			if s.journal.Stats().Bytes-last.written > max(mostRepeated, 2*last.size) {
				cancel(errSlow)
			}
			if s.last.Load() != last || s.mustSave() {
				cancel(errLoaded)
			}
		}
	}
}
