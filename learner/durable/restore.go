package durable

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/replay"
	"github.com/jubatus/jubatus-go/learner/journal"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// reportPeriod is the time between lines in the log about the progress.
const reportPeriod = 5 * time.Second

// restore loads the last checkpoint that is intact, repeats the calls after it, and returns
// the number of the next record. In a new directory, it writes the first checkpoint.
func (s *Store) restore(ctx context.Context) (next uint64, err error) {
	start := time.Now()
	list, err := s.checkpoints()
	if err != nil {
		return 0, err
	}
	if len(list) == 0 {
		return s.first(ctx)
	}
	next, damaged, err := s.loadNewest(list)
	if other := (*configError)(nil); errors.As(err, &other) {
		return s.reconfigure(ctx, other)
	}
	if err != nil {
		return 0, err
	}
	last := *s.last.Load()
	if last.size > mostCopied {
		last.used = measureMemory().used
	}
	calls, removed, err := s.survey(next)
	if err != nil {
		return 0, err
	}
	if err := s.removeRemains(); err != nil {
		return 0, err
	}
	reported, read := start, int64(0)
	end, err := journal.Read(s.Dir, next, func(number uint64, content []byte, p journal.Progress) error {
		if s.purpose == toCheckpoint && number == calls.unmixed {
			return errUnmixed
		}
		s.progress.Store(&p)
		read = p.Done
		if now := time.Now(); now.Sub(reported) >= reportPeriod {
			reported = now
			s.Log.Info(s.Ready().Error())
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := s.repeat(ctx, number, content, calls); err != nil {
			return fmt.Errorf("replay record %d of the journal: %w", number, err)
		}
		return nil
	})
	if err != nil && !errors.Is(err, errUnmixed) {
		return 0, err
	}
	if err := s.reportLosses(calls.audit.Losses(), end.Next); err != nil {
		return 0, err
	}
	for _, from := range damaged {
		if err := checkpoint.SetAside(s.Dir, from); err != nil {
			return 0, err
		}
	}
	last.written = -read // the journal counts from now on
	s.last.Store(&last)
	if removed > 0 {
		s.Log.Info(fmt.Sprintf("removed %d bytes at the end of the journal, which were being written when the server or the machine stopped", removed))
	}
	s.Log.Info(fmt.Sprintf("restored the model from %s: a checkpoint and %d later changes, in %.1f s",
		s.Dir, end.Next-next, time.Since(start).Seconds()))
	return end.Next, nil
}

// checkpoints returns the numbers of all checkpoints, the newest first. It fails if any file in the
// directory has a later format.
func (s *Store) checkpoints() ([]uint64, error) {
	v, err := journal.Look(s.Dir)
	if err != nil {
		return nil, err
	}
	v.Close()
	return checkpoint.List(s.Dir)
}

// removeRemains deletes the files of checkpoints that were not completed.
func (s *Store) removeRemains() error {
	if err := errors.Join(checkpoint.RemoveRemains(s.Dir), os.RemoveAll(s.apart())); err != nil {
		return fmt.Errorf("delete an incomplete checkpoint: %w", err)
	}
	return nil
}

// loadNewest loads the first checkpoint of a list that can be loaded, and also returns those
// before it.
func (s *Store) loadNewest(list []uint64) (next uint64, damaged []uint64, err error) {
	for i, next := range list {
		err := s.load(next, s.Text)
		config := (*configError)(nil)
		switch {
		case err == nil:
			return next, list[:i], nil
		case errors.As(err, &config):
			return 0, nil, err
		case i == len(list)-1:
			return 0, nil, fmt.Errorf("%w: there is no earlier one, so replace the directory by a backup, or start with another one", err)
		}
		s.Log.Warn(err.Error() + ": trying the one before")
	}
	return 0, nil, errors.New("there is no checkpoint")
}

// survey is what must be known about the records of a journal before they are repeated.
type survey struct {
	// ended are the calls that were recorded in parts and have ended. Others were not answered, and
	// are not repeated.
	ended map[uint64]bool
	// unmixed is the number of the first record of a MIX whose result is not in the journal, or 0. Its
	// diff was sent.
	unmixed uint64
	// audit knows the calls that have failed.
	audit replay.Audit
}

func newSurvey() *survey { return &survey{ended: make(map[uint64]bool)} }

func (x *survey) add(number uint64, content []byte) error {
	c, err := ReadRecord(content)
	switch {
	case err != nil:
		return fmt.Errorf("read record %d of the journal: %w", number, err)
	case c.Method == "":
		x.ended[c.Call] = true
		x.audit.Note(&c)
	case c.Method == getDiff && x.unmixed == 0:
		x.unmixed = number
	case c.Method == putDiff:
		x.unmixed = 0
	}
	return nil
}

// errUnmixed ends reading at survey.unmixed.
var errUnmixed = errors.New("the result of a MIX is missing")

// survey reads the journal from a number on. It also returns the size of incomplete records at the
// end, which it has removed.
func (s *Store) survey(from uint64) (x *survey, removed int64, err error) {
	x = newSurvey()
	end, err := journal.Read(s.Dir, from, func(number uint64, content []byte, _ journal.Progress) error {
		return x.add(number, content)
	})
	return x, end.Incomplete, err
}

// first writes the first checkpoint: the present model, and the random generators, whose
// seeds may depend on the time.
func (s *Store) first(ctx context.Context) (next uint64, err error) {
	end, err := journal.Read(s.Dir, 1, func(uint64, []byte, journal.Progress) error { return nil })
	if err != nil || end.Next > 1 {
		return 0, errors.Join(err, fmt.Errorf("the state directory %s has a journal, but no checkpoint to begin with", s.Dir))
	}
	if err := s.removeRemains(); err != nil {
		return 0, err
	}
	s.origin = s.Cluster
	if s.First != nil {
		if err := s.restart(ctx, 0); err != nil {
			return 0, err
		}
	}
	return 1, s.packTo(1)
}

// restart gives the model the version of an empty one, as of a record.
func (s *Store) restart(ctx context.Context, since uint64) (err error) {
	var version changes.Model
	if s.First != nil {
		if version, err = s.First(ctx); err != nil {
			return err
		}
	}
	s.Model.Lock()
	defer s.Model.Unlock()
	s.since = since
	s.replica.Replace(nil, version)
	return nil
}

// packTo writes a checkpoint of the present model, which has all changes before next. Nothing
// else uses the store.
func (s *Store) packTo(next uint64) error {
	start := time.Now()
	model, state, err := s.pack(0, lastMemory())
	if err != nil {
		return err
	}
	return s.write(checkpointed{next: next, growth: 1}, start, model, state)
}

// load replaces the model with that of a checkpoint, which has the present configuration or
// another one.
func (s *Store) load(next uint64, other string) error {
	f, state, err := checkpoint.Read(s.Dir, next)
	if err != nil {
		return fmt.Errorf("checkpoint %d in %s cannot be loaded: %w", next, s.Dir, modelfile.Detailed(err))
	}
	if err := f.CheckType(s.Service.Type); err != nil {
		return fmt.Errorf("the state directory %s belongs to another server: %w", s.Dir, err)
	}
	if text := f.System.Config; text != other && f.Check(s.Service.Type, s.Text, s.Config) != nil {
		return &configError{s.Dir, s.Service.Type, text}
	}
	r, err := f.Model()
	if err == nil {
		var commit func()
		if commit, err = s.Engine.Unpack(&r, engine.FromFile); err == nil {
			s.Model.Lock()
			defer s.Model.Unlock()
			rest := mpack.NewReader(state)
			var o Origin
			if err = o.read(&rest); err == nil {
				s.replica.Replace(commit, o.Shared)
				s.origin, s.since = o.Cluster, o.since
				err = engine.ReadState(&rest, s.Engine)
			}
		}
	}
	if err != nil {
		return fmt.Errorf("checkpoint %d in %s cannot be loaded: %w", next, s.Dir, err)
	}
	s.last.Store(&checkpointed{next: next, at: time.Unix(f.System.Time, 0), size: int64(len(f.User) + len(state)), growth: 1, mixed: s.Shared.Changes})
	return nil
}
