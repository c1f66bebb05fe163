package burst

import (
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// sendOnlyHere is like send for documents that no other server receives.
func (w watcher) sendOnlyHere(index, all, relevant int) {
	w.ask("count_documents", documentsOf(index, all, relevant))
}

// mixAround runs a round of MIX, and calls meanwhile between the diffs and the result.
func mixAround(t *testing.T, meanwhile func(), servers ...watcher) {
	t.Helper()
	fold := servers[0].mixables[0].NewFold()
	for _, w := range servers {
		if err := engine.FoldDiff(fold, w.mixables[0]); err != nil {
			t.Fatal(err)
		}
	}
	meanwhile()
	for _, w := range servers {
		if ok, err := engine.PutResult(w.mixables[0], new(mpack.NewReader(engine.AppendResult(nil, fold)))); !ok || err != nil {
			t.Fatal(ok, err)
		}
	}
}

// fromCheckpoint returns a server with the checkpoint of w.
func (w watcher) fromCheckpoint(t *testing.T) watcher {
	next := newWatcher(t)
	goldentest.Load(t, next, w.Pack(nil), engine.FromFile)
	if err := engine.ReadState(new(mpack.NewReader(engine.AppendState(nil, w))), next); err != nil {
		t.Fatal(err)
	}
	return next
}

// Each document counts once, whichever servers receive it, and whenever they mix, restart or join.
func TestSumsCountEachDocumentOnce(t *testing.T) {
	for seed := range uint64(30) {
		r := rand.New(rand.NewPCG(seed, 0))
		alone, servers := newWatcher(t), []watcher{newWatcher(t), newWatcher(t)}
		send := func() {
			index, relevant := r.IntN(4), r.IntN(4)
			alone.send(index, 3, relevant)
			if r.IntN(4) > 0 {
				servers[r.IntN(len(servers))].sendOnlyHere(index, 3, relevant)
				return
			}
			for _, w := range servers {
				w.send(index, 3, relevant)
			}
		}

		for range 40 {
			switch i := r.IntN(len(servers)); r.IntN(8) {
			case 0:
				mixAround(t, send, servers...)
			case 1: // the diff is too late for its round
				servers[i].diff()
				servers[i].mixables[0].(engine.Requeuer).Requeue()
			case 2:
				servers[i] = servers[i].fromCheckpoint(t)
			case 3:
				joiner := newWatcher(t)
				goldentest.Load(t, joiner, servers[i].Pack(nil), engine.FromPeer)
				servers = append(servers, joiner)
			default:
				send()
			}
		}

		mixAround(t, func() {}, servers...)
		for _, w := range servers {
			for _, pos := range []float64{10, 30} {
				w.answers(alone.ask("get_result_at", "k", pos), "get_result_at", "k", pos)
			}
		}
	}
}

// The other server learns the normal rate from batches that have left the history, and follows the present back.
func TestSumsGiveAllServersTheSameAnswers(t *testing.T) {
	learner, other := newWatcher(t), newWatcher(t)
	for i := range 60 {
		learner.sendOnlyHere(i, 50, 1+24*(i/40))
	}
	learner.sendOnlyHere(500, 1, 0)
	learner.sendOnlyHere(60, 50, 25)
	mixAround(t, func() {}, learner, other)

	other.answers(learner.ask("get_result", "k"), "get_result", "k")
	if !other.bursting() {
		t.Error("the other server lacks the burst")
	}
}

func TestUnsharedDocumentsAreNotLost(t *testing.T) {
	learner := newWatcher(t)
	learner.sendOnlyHere(0, 5, 2)
	want := learner.ask("get_result", "k")

	saved := newWatcher(t)
	goldentest.Load(t, saved, learner.Pack(nil), engine.FromFile)
	saved.answers(want, "get_result", "k")

	// With a server of an earlier release, results have no sums.
	earlier := newWatcher(t)
	for range 2 {
		highest := learner.diff()
		learner.put(highest)
		earlier.diff()
		earlier.put(highest)
	}
	mixAround(t, func() {}, learner, earlier)
	learner.answers(want, "get_result", "k")
	earlier.answers(want, "get_result", "k")
}
