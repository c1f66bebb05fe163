package durable

import (
	"context"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/changes"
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

// firstMissingRecord returns the first record of runs that is not in has, if there is one.
func firstMissingRecord(runs []run, has changes.Set) (first uint64, ok bool) {
	for _, r := range runs {
		if n := has[r.id]; n < r.changes() {
			return r.first + n, true
		}
	}
	return 0, false
}

// changesOf returns all changes of runs.
func changesOf(runs []run) changes.Set {
	set := make(changes.Set, len(runs))
	for _, r := range runs {
		if n := r.changes(); n > 0 {
			set[r.id] = n
		}
	}
	return set
}

// runsUntil returns the earlier runs, and the present one up to the record next.
func (r *recorder) runsUntil(next uint64) []run {
	return append(slices.Clip(r.runs), run{r.journal.Run(), r.runStart, next})
}

// Own returns the changes that this server has made. The model is locked.
func (r *recorder) Own() changes.Set { return changesOf(r.runsUntil(r.journal.Stats().Next)) }

// Updates is like Own, but may leave out the records of MIX after the last call. The model is locked.
func (r *recorder) Updates() changes.Set {
	return changesOf(r.runsUntil(max(r.afterLastUpdate.Load(), r.runStart)))
}

// firstNeededRecord returns the first record that must be kept, if the oldest checkpoint needs those from
// a number on: the first that a model may lack which this server takes in the future, or that
// its present model has only as the server's own. kept is what all checkpoints have.
func (r *recorder) firstNeededRecord(from uint64, kept changes.Set) (uint64, error) {
	if r.Floor == nil {
		return from, nil
	}
	if r.journal == nil { // the store is being opened, and does not know its runs yet
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), floorLimit)
	defer cancel()
	floor, err := r.Floor(ctx)
	if err != nil {
		return 0, err
	}
	r.Model.RLock()
	defer r.Model.RUnlock()
	if floor.Clears != r.Shared.Clears {
		return min(from, r.epochStart), nil
	}
	has := floor.Changes.Intersection(r.Shared.Changes).Intersection(kept)
	if first, ok := firstMissingRecord(r.runsUntil(r.journal.Stats().Next), has); ok {
		return min(from, max(first, r.epochStart)), nil
	}
	return from, nil
}

// floorLimit is how long a checkpoint waits for Options.Floor.
const floorLimit = 10 * time.Second
