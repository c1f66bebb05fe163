package durable

import (
	"context"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
)

// The journal's records are kept for as long as another server's model may lack their changes. This server may have to
// adopt that model, and then replays these changes into it.

// incarnationSpan is one lifetime of the server's process. Its records have the numbers from first up to, but not including,
// next.
type incarnationSpan struct{ id, first, next uint64 }

// recordCount returns the number of the incarnation's records. A changes.VersionVector numbers the records of each incarnation
// from 1, so this is also the number of the incarnation's last record in such a set.
func (r incarnationSpan) recordCount() uint64 { return r.next - r.first }

// readIncarnations returns the incarnations that have records in the journal in dir. next is the number
// that follows the journal's last record.
func readIncarnations(dir string, next uint64) ([]incarnationSpan, error) {
	v, err := journal.Look(dir)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	list, err := v.Incarnations()
	var incarnations []incarnationSpan
	for i, r := range list {
		end := next
		if i+1 < len(list) {
			end = list[i+1].First
		}
		incarnations = append(incarnations, incarnationSpan{r.ID, r.First, end})
	}
	return incarnations, err
}

// firstMissingRecord returns the number of the first journal record of incarnations that the given set of changes lacks. ok is
// false if it lacks none.
func firstMissingRecord(incarnations []incarnationSpan, has changes.VersionVector) (first uint64, ok bool) {
	for _, r := range incarnations {
		if n := has[r.id]; n < r.recordCount() {
			return r.first + n, true
		}
	}
	return 0, false
}

func changesOf(incarnations []incarnationSpan) changes.VersionVector {
	set := make(changes.VersionVector, len(incarnations))
	for _, r := range incarnations {
		if n := r.recordCount(); n > 0 {
			set[r.id] = n
		}
	}
	return set
}

// incarnationsUpToRecord returns the earlier incarnations, followed by the present incarnation, which it treats as
// ending before record number next.
func (r *journalRecorder) incarnationsUpToRecord(next uint64) []incarnationSpan {
	return append(slices.Clip(r.earlierIncarnations), incarnationSpan{r.journal.Incarnation(), r.incarnationStart, next})
}

// Own returns the changes that this server has made or borrowed. The caller must hold the model's lock.
func (r *journalRecorder) Own() changes.VersionVector {
	return changesOf(r.incarnationsUpToRecord(r.journal.Stats().Next)).Union(r.Borrowed())
}

// Updates returns the changes that this server has made, up to its last call that changed the model. Unlike Own, it may
// leave out later records, which only describe MIX. The caller must hold the model's lock.
func (r *journalRecorder) Updates() changes.VersionVector {
	return changesOf(r.incarnationsUpToRecord(max(r.afterLastUpdate.Load(), r.incarnationStart)))
}

// firstRecordToKeep returns the number of the first record that must stay in the journal.
//
// The result is never greater than the argument from, the first record that the oldest checkpoint needs. An earlier
// record must stay if no MIX has shared it yet, or if a model that this server may adopt could lack it. kept is the set
// of changes received through MIX that all checkpoints contain.
func (r *journalRecorder) firstRecordToKeep(from uint64, kept changes.VersionVector) (uint64, error) {
	if r.LowWaterMark == nil {
		return from, nil
	}
	// While the store is being opened, it does not know yet which records belong to which incarnation. It cannot
	// tell which ones other models contain, so all must stay.
	if r.journal == nil {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), lowWaterMarkTimeout)
	defer cancel()
	mark, err := r.LowWaterMark(ctx)
	if err != nil {
		return 0, err
	}
	r.Model.RLock()
	defer r.Model.RUnlock()
	if mark.Epoch != r.Version.Epoch {
		return min(from, r.epochStart), nil
	}
	has := mark.Changes.Intersection(r.Version.Changes).Intersection(kept)
	if first, ok := firstMissingRecord(r.incarnationsUpToRecord(r.journal.Stats().Next), has); ok {
		return min(from, max(first, r.epochStart)), nil
	}
	return from, nil
}

// lowWaterMarkTimeout is how long a checkpoint waits for Options.LowWaterMark to say which journal records may be deleted.
const lowWaterMarkTimeout = 10 * time.Second
