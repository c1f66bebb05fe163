package mix

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file shares the updates of a server that has missed a MIX, from the copies that its holder has (see package
// copies). Three rules make each update count once:
//
//   - A holder borrows (replays) the copies of each incarnation that the last result has not advanced, before its next diff.
//   - A master never combines two diffs that advance the same incarnation.
//   - A server refuses a result in which another diff has changes that it has not shared yet. It then copies a
//     model, and replays only what that lacks.

// holdsCopies reports whether this server can have copies of other servers' updates.
func (m *mixer) holdsCopies() bool { return m.State != nil && m.State.Holds() }

// owed returns the changes that this server holds copies of, but that no MIX has brought into its model.
func (m *mixer) owed() changes.VersionVector {
	if m.State == nil {
		return nil
	}
	return m.State.Owed()
}

// overdue is how long after the last round a holder waits before it requests one. The server that has made the updates normally
// starts a round earlier.
const overdue = minRoundGap + checkInterval

// requestRoundsForCopies makes sure that there is a MIX after copies have arrived, even if their server is lost.
func (p *participant) requestRoundsForCopies() {
	for wait.Sleep(p.ctx, checkInterval) {
		_, lastRound := p.scheduler.unsharedUpdates()
		switch {
		case len(p.owed()) == 0:
			wait.For(p.ctx, p.State.CopiesArrived())
		case time.Since(lastRound) >= overdue:
			p.scheduler.requestRound()
		}
	}
}

// noteAbsentIncarnations records the incarnations whose copies this server holds, but which a MIX result has not advanced. before
// is the model version before that result. The caller must hold p.diffLock.
func (p *participant) noteAbsentIncarnations(before changes.ModelVersion) {
	// A server that takes part advances its incarnation in every round, because making a diff is a journal record, too.
	now := p.replica.Current()
	p.absentIncarnations = slices.DeleteFunc(slices.Sorted(maps.Keys(p.owed())), func(incarnation uint64) bool {
		return now.Changes[incarnation] > before.Changes[incarnation]
	})

	wanted := len(p.absentIncarnations) > 0
	p.wantsToBorrow.Store(wanted)
	if wanted {
		p.scheduler.requestRound()
	}
}

// wantsAnotherRound is the answer to a chunked put_diff of a server that will borrow in the next round.
var wantsAnotherRound = mpack.AppendBool(nil, true)

// borrowForAbsentIncarnations replays the copies of the incarnations that missed the last MIX, before a diff is made. The caller
// must hold p.diffLock.
func (p *participant) borrowForAbsentIncarnations() {
	incarnations := p.absentIncarnations
	p.absentIncarnations = nil
	if !p.holdsCopies() || !p.server.Status.State().Current {
		return
	}

	for _, incarnation := range incarnations {
		replayed, err := p.State.Borrow(p.ctx, incarnation)
		if err != nil {
			p.Log.Warn("the copies of another server's updates cannot be replayed: " + err.Error())
		}
		if replayed > 0 {
			p.Log.Info(fmt.Sprintf("replayed the copies of %d changes whose server has missed a MIX", replayed))
			p.Updated(replayed)
		}
	}
}

// hasUnsharedChangesOf reports whether a result has changes that would also stay in this server's next diff. Either a holder
// has borrowed them from this server, or this server has borrowed them. The caller must hold the model's lock.
func (p *participant) hasUnsharedChangesOf(result *changes.Result, includesOwnDiff bool) bool {
	shared := p.replica.Version()
	if includesOwnDiff {
		shared.Changes = shared.Changes.Union(p.sentChanges)
	}
	return shared.Overlap(p.journal.Own(), result.Changes)
}

var errOverlap = errors.New("another diff has some of its changes")

// withoutOverlaps returns those of nodes whose diffs can be added to base together, in the same order. Of two diffs that overlap,
// it prefers the one with more changes, which is nearly always from the server that made them.
func withoutOverlaps(nodes []coord.Identity, described map[coord.Identity]changes.Diff, base changes.ModelVersion) []coord.Identity {
	largestFirst := slices.SortedStableFunc(slices.Values(nodes), func(a, b coord.Identity) int {
		return cmp.Compare(base.Lacks(described[b].Own), base.Lacks(described[a].Own))
	})

	var claimed changes.VersionVector
	overlapping := map[coord.Identity]bool{}
	for _, id := range largestFirst {
		own := described[id].Own
		if overlapping[id] = base.Overlap(own, claimed); !overlapping[id] {
			claimed = claimed.Union(own)
		}
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(id coord.Identity) bool { return overlapping[id] })
}
