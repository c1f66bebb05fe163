package similar

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// stateful is an engine with the state of an index.
type stateful struct {
	engine.Engine
	index *Index
}

func (e stateful) State(s *engine.State) { e.index.State(s) }

func TestOnlyLeftoversAreDropped(t *testing.T) {
	each(t, "", func(t *testing.T, x *Index, again func() *Index) {
		for _, id := range []string{"shared", "leftover", "marked"} {
			update(t, x, id, vector("a", 1.0))
		}
		update(t, x, "zero", vector("a", 0.0))
		x.originals.MarkRemoved([]byte("marked"), stoodIn)
		x.originals.SetTime(7)
		update(t, x, "timed", vector("a", 1.0))
		for _, id := range []string{"leftover", "marked", "timed"} {
			x.Rows.Remove([]byte(id))
		}

		for peers, want := range map[engine.Peers][]string{
			nil:            {"leftover", "marked", "shared", "timed", "zero"},
			engine.Alone{}: {"marked", "shared", "timed", "zero"},
		} {
			restored := again()
			restored.env.Peers = peers
			commit, err := restored.Unpack(new(mpack.NewReader(x.Pack(nil))), engine.FromFile)
			if err != nil {
				t.Fatal(err)
			}
			commit()

			state := mpack.NewReader(engine.AppendState(nil, stateful{index: x}))
			if err := engine.ReadState(&state, stateful{index: restored}); err != nil {
				t.Fatal(err)
			}
			if got := restored.OriginalIDs(); !slices.Equal(got, want) {
				t.Errorf("with the peers %v, the rows are %v, want %v", peers, got, want)
			}
		}
	})
}
