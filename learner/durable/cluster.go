package durable

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/journal"
)

// The journal is kept as long as another server's model may lack changes in it: this server
// can replace its model by that one, and repeats these changes.

// run is a start of this server, and the range of its changes in the journal.
type run struct{ id, first, next uint64 }

// changes returns how many there are. In a changes.Set, the first one has the number 1.
func (r run) changes() uint64 { return r.next - r.first }

// runsBefore returns the runs in the journal, whose next record is next.
func runsBefore(dir string, next uint64) ([]run, error) {
	v, err := journal.Look(dir)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	list, err := v.Runs()
	var runs []run
	for i, r := range list {
		end := next
		if i+1 < len(list) {
			end = list[i+1].First
		}
		runs = append(runs, run{r.ID, r.First, end})
	}
	return runs, err
}

// Own returns the changes that this server has made. The model is locked.
func (s *Store) Own() changes.Set {
	own := make(changes.Set, len(s.runs)+1)
	for _, r := range s.allRuns() {
		if n := r.changes(); n > 0 {
			own[r.id] = n
		}
	}
	return own
}

// allRuns returns the present run after the earlier ones.
func (s *Store) allRuns() []run {
	return append(slices.Clip(s.runs), run{s.journal.Run(), s.begin, s.journal.Stats().Next})
}

// longestPause is how long Pause waits for calls to end.
const longestPause = 500 * time.Millisecond

// Pause waits until no call is changing the model, so that the model has exactly the changes
// that Own returns, and keeps others from it until resume is called. Otherwise, data could be
// counted already that are learned later. If a call takes too long, Pause returns all the same.
func (s *Store) Pause(ctx context.Context) (resume func()) {
	ctx, cancel := context.WithTimeout(ctx, longestPause)
	defer cancel()
	if err := s.gate.shut(ctx, true); err != nil {
		return func() {}
	}
	return s.gate.open
}

// Take calls replace, which replaces the model and Options.Shared by those of another server. Then it
// repeats the changes of this server that the new model lacks, and returns their number.
func (s *Store) Take(ctx context.Context, replace func()) (repeated int, err error) {
	s.writing.Lock()
	write := func() error { return nil }
	defer func() {
		go func() { // for which Close waits
			defer s.writing.Unlock()
			if err := write(); err != nil {
				s.Log.Warn("no checkpoint of another server's model was written: " + err.Error())
			}
		}()
	}()
	if err := s.gate.shut(ctx, false); err != nil {
		return 0, err
	}
	defer s.gate.open()
	if err := s.journal.Flush(); err != nil { // so that all changes can be read
		return 0, err
	}
	clears := s.Shared.Clears
	s.incomplete = true
	s.detours.Add(1)
	s.imported.Store(false)
	s.replica.Adopt(replace)
	s.sent.Store(false)
	if repeated, err = s.complete(context.WithoutCancel(ctx), clears); err != nil {
		return repeated, fmt.Errorf("replay what the model lacks: %w", err)
	}
	s.incomplete = false
	write = s.copyTaken() // now, because no clients call this server yet
	return repeated, nil
}

// copyTaken copies a model that was taken, to which the journal does not lead. It returns a function that
// writes the checkpoint.
func (s *Store) copyTaken() (write func() error) {
	m := measureMemory()
	err := s.checkMemory(m)
	if err == nil {
		var c checkpointed
		if c, err = s.cutHere(); err == nil {
			write, err = s.copy(c, m)
		}
	}
	if err != nil {
		return func() error { return err }
	}
	return write
}

// complete adds to another server's model what it lacks of this server. The model before had been
// cleared that often.
func (s *Store) complete(ctx context.Context, clears uint64) (repeated int, err error) {
	keeps := s.replica.Rejoin.Keeps
	switch {
	case keeps && s.replica.Rejoin.Compare != nil: // which finds out itself what was cleared
		return 0, nil
	case s.Shared.Clears != clears:
		return 0, s.outdate(ctx, keeps)
	case keeps:
		return 0, nil
	}
	return s.repeatMissing(ctx)
}

// ClearOutdated clears the model if that of the cluster was cleared or replaced while this server was
// away, as far as the floor shows that. Only an engine.Keeper needs that.
func (s *Store) ClearOutdated(ctx context.Context) error {
	if !s.replica.Rejoin.Keeps || s.Floor == nil {
		return nil
	}
	floor, err := s.Floor(ctx)
	if err != nil {
		return err
	}
	s.Model.RLock()
	current := s.Shared.Clears >= floor.Clears
	s.Model.RUnlock()
	if current {
		return nil
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.gate.shut(ctx, false); err != nil {
		return err
	}
	defer s.gate.open()
	return s.outdate(ctx, true)
}

// outdate records that the model was cleared, so that earlier changes are never repeated. It also
// clears what the engine has kept.
func (s *Store) outdate(ctx context.Context, kept bool) error {
	record := func() { s.recordClear(engine.Change{}, false) }
	if kept {
		version := s.replica.Current()
		err := s.replica.Clear(ctx, version.Clears, func() {
			s.replica.Replace(nil, version)
			record()
		})
		if err != nil {
			return err
		}
	} else {
		s.Model.Lock()
		record()
		s.Model.Unlock()
	}
	return s.journal.Commit()
}

// repeatMissing repeats the changes of this server that its model lacks. Those that proxies make
// on all servers are left out: the model has them already, or was changed again since.
func (s *Store) repeatMissing(ctx context.Context) (repeated int, err error) {
	has, runs := maps.Clone(s.Shared.Changes), s.allRuns()
	from := s.since
	for len(runs) > 0 && has[runs[0].id] >= runs[0].changes() {
		runs = runs[1:]
	}
	if len(runs) == 0 {
		return 0, nil
	}
	from = max(from, runs[0].first+has[runs[0].id])
	v, err := journal.Look(s.Dir)
	if err != nil {
		return 0, err
	}
	defer v.Close()
	if first := v.First(); from < first { // the floor had allowed that, and was lowered since
		s.Log.Warn(fmt.Sprintf("the model of the other server lacks up to %d changes that are no longer in the journal", first-from))
		from = first
	}
	calls := newSurvey()
	if err := readAll(v, from, calls.add); err != nil {
		return 0, err
	}
	err = readAll(v, from, func(number uint64, content []byte) error {
		for number >= runs[0].next {
			runs = runs[1:]
		}
		c, err := ReadRecord(content)
		if err != nil || IsMix(c.Method) || s.methods[c.Method].all || has.Has(runs[0].id, number-runs[0].first+1) {
			return err
		}
		repeated++
		return errors.Join(ctx.Err(), s.repeat(ctx, number, content, calls))
	})
	return repeated, errors.Join(err, s.reportLosses(calls.audit.Losses(), s.journal.Stats().Next))
}

// readAll reads all records from a number on. It continues after one that was left out, because
// the journal could not be written then.
func readAll(v *journal.View, from uint64, do func(number uint64, content []byte) error) error {
	for {
		end, err := v.Read(from, func(number uint64, content []byte, _ journal.Progress) error { return do(number, content) })
		var gap *journal.DamagedError
		if !errors.As(err, &gap) || gap.Offset > 0 || !v.Begins(end.Next+1) {
			return err
		}
		from = end.Next + 1
	}
}

// needed returns the first record that must be kept, if the oldest checkpoint needs those from
// a number on: the first that a model may lack which this server takes in the future, or that
// its present model has only as the server's own.
func (s *Store) needed(from uint64) (uint64, error) {
	if s.Floor == nil {
		return from, nil
	}
	if s.journal == nil { // the store is being opened, and does not know its runs yet
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), floorLimit)
	defer cancel()
	floor, err := s.Floor(ctx)
	if err != nil {
		return 0, err
	}
	s.Model.RLock()
	defer s.Model.RUnlock()
	if floor.Clears != s.Shared.Clears {
		return min(from, s.since), nil
	}
	has := floor.Changes.Intersection(s.Shared.Changes).Intersection(s.last.Load().kept)
	for _, r := range s.allRuns() {
		if n := has[r.id]; n < r.changes() {
			return min(from, max(r.first+n, s.since)), nil
		}
	}
	return from, nil
}

// floorLimit is how long a checkpoint waits for Options.Floor.
const floorLimit = 10 * time.Second

// Kept returns the changes that all checkpoints and the present model have. The model is locked.
func (s *Store) Kept() changes.Set { return s.Shared.Changes.Intersection(s.last.Load().kept) }

// mixed reports whether MIX has changed the model since the last checkpoint.
func (s *Store) mixed() bool {
	if s.Cluster == "" {
		return false
	}
	s.Model.RLock()
	defer s.Model.RUnlock()
	return !maps.Equal(s.Shared.Changes, s.last.Load().mixed)
}

// foreign reports whether MIX has added results of servers of the original, whose models have no names.
func (s *Store) foreign() bool {
	s.Model.RLock()
	defer s.Model.RUnlock()
	return s.Shared.Foreign
}

// move takes over the model of a server that belonged to another cluster or to none, and now
// begins a new journal, whose next record is next. What it had in common with others is its own.
func (s *Store) move(ctx context.Context, next uint64) error {
	if s.origin == s.Cluster {
		return nil
	}
	if s.last.Load().next != next {
		return fmt.Errorf("the state directory %s belongs to %s, which did not stop properly: start it there again and stop it first",
			s.Dir, place(s.origin))
	}
	s.Log.Info(fmt.Sprintf("the model is that of %s", place(s.origin)))
	if s.First != nil { // the cluster's model may replace it
		dir, err := s.link(asideName(s.Now(), true), next)
		if err != nil {
			return fmt.Errorf("keep the model of %s: %w", place(s.origin), err)
		}
		s.Log.Warn("if the cluster has a model, it replaces this one, which is kept in " + dir + " until you delete it")
	}
	s.imported.Store(true)
	if err := s.restart(ctx, next); err != nil {
		return err
	}
	return s.packTo(next)
}

func place(cluster string) string {
	if cluster == "" {
		return "a standalone server"
	}
	return "a server of the cluster " + strconv.Quote(cluster)
}
