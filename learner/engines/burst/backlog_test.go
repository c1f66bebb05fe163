package burst

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

func TestTheBacklogChangesNoResult(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	lazy, eager := newWatcher(t), newWatcher(t)
	both := func(method string, args ...value) {
		t.Helper()
		eager.closeBacklog()
		lazy.answers(eager.ask(method, args...), method, args...)
	}
	word := func() string { return string("abk"[r.IntN(3)]) }

	for step := range 3000 {
		pos := float64(step/5 - r.IntN(30))
		switch r.IntN(60) {
		case 0:
			both("add_keyword", kw(word(), 2, 0.1))
		case 1:
			both("remove_keyword", "a")
		case 2:
			both("get_all_bursted_results")
		case 3, 4, 5:
			both("get_result_at", "k", pos)
		case 6:
			both("add_documents", list{doc(pos-180, word()), doc(pos, word())})
		case 7:
			for _, w := range []watcher{lazy, eager} {
				if _, err := goldentest.Mix(w); err != nil {
					t.Fatal(err)
				}
			}
		default:
			both("add_documents", list{doc(pos, word())})
		}
		if step%100 == 99 && !bytes.Equal(lazy.Pack(nil), eager.Pack(nil)) {
			t.Fatalf("the models differ after step %d", step)
		}
	}
}

func TestDocumentsOfKnownBatchesVisitNoKeyword(t *testing.T) {
	w := newWatcher(t)
	for i := range 20 {
		w.send(i%2, 1, 1)
	}
	same(t, "documents in the series", w.series[0].batches[1].own.all, int32(1))
	w.answers(list{0.0, list{batch(10, 10, 0), batch(10, 10, 0)}}, "get_result", "k")
}

func TestBatchesInTurnsBeyondTheHistory(t *testing.T) {
	w := newWatcher(t)
	for i := range 3 * 21 {
		w.send(i%21, 1, 0)
	}
	same(t, "counted in the oldest batch", w.send(0, 1, 0), int64(0))
	w.answers(list{10.0, list{batch(3, 0, 0), batch(3, 0, 0)}}, "get_result_at", "k", 20.0)
}
