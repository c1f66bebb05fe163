package arrival

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Checkpoints fall into bursts, trials and refits, and replay continues from each to the same bytes.
func TestReplayIsExact(t *testing.T) {
	r := begin(t)
	for typ, source := range sources {
		changed := func(r *rand.Rand) row {
			x := source(r)
			x.x = 100 - 100*x.x
			return x
		}
		rows := slices.Concat(sorted(generate(r, 1000, source), byGroup), sorted(generate(r, 700, source), byOutcome), generate(r, 1000, changed))
		for _, n := range need.Sample([]int{2}, []int{1, 2}) {
			s := start(t, typ, recommended, n)
			for part := range slices.Chunk(rows, 90) {
				label := s.predict(part[0])
				s.Checkpoint()
				s.train(70, part[1:81])
				s.train(1, part[81:])
				label()
				live, replayed := s.Engines[0], s.Replay(t, 0)
				if !bytes.Equal(engine.AppendState(live.Pack(nil), live), engine.AppendState(replayed.Pack(nil), replayed)) {
					t.Fatalf("%s, %d servers: the replay differs after %d calls", typ, n, s.turn)
				}
			}
		}
	}
}

// kept returns how many copies of some rows are in the first server's checkpoint.
func (s *servers) kept(rows []row) (copies int) {
	state := engine.AppendState(nil, s.Engines[0])
	for _, r := range rows {
		copies += bytes.Count(state, r.datum())
	}
	return copies
}

// Copies would take the place of other rows, and the network would overfit them. Only those before a pass is recognized stay.
func TestFurtherPassesAreNotKept(t *testing.T) {
	r, s := begin(t), start(t, classifier, recommended, 1)
	rows := generate(r, 200, payment)
	for range 4 {
		s.train(callRows, rows)
	}
	if n := s.kept(rows); n < len(rows) || n >= 2*len(rows) {
		t.Errorf("%d copies of %d rows are kept", n, len(rows))
	}
}

func TestDeletedRowsLeaveTheCheckpoint(t *testing.T) {
	secret := row{label: "private", group: "a confidential note"}
	for method, args := range map[string][][]byte{"delete_label": {mpack.AppendRaw(nil, secret.label)}, "clear": nil} {
		s := start(t, classifier, recommended, 1)
		s.train(1, []row{{label: "public"}, secret})
		kept := func() bool { return bytes.Contains(engine.AppendState(nil, s.Engines[0]), secret.datum()) }
		if !kept() || bytes.Contains(s.Engines[0].Pack(nil), secret.datum()) {
			t.Fatal("the row must be in the checkpoint, and not in the model")
		}
		s.call(0, method, args...)
		if kept() {
			t.Errorf("the row is kept after %s", method)
		}
	}
}
