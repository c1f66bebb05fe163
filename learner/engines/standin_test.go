package engines_test

import (
	"bytes"
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/recommender"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// recordedRing assigns all keys or none to a server.
type recordedRing struct {
	engine.Alone
	owner bool
}

func (r recordedRing) Owns([]byte, int) bool        { return r.owner }
func (recordedRing) Recorded() bool                 { return true }
func (recordedRing) Releasing(context.Context) bool { return false }

// An owner shares a removal only after it has returned. The server that has stored a later update
// meanwhile must still have it for the owners to collect.
func TestLateRemovalsSpareLaterUpdates(t *testing.T) {
	for _, method := range []string{"euclid", "inverted_index"} {
		for _, owner := range []bool{false, true} {
			build := func(id string, owner bool) (engine.Engine, func(string, ...goldentest.Value) []byte) {
				e := goldentest.Build(t, recommender.New, `{"method": "`+method+`", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`,
					engine.Env{ID: id, Cluster: true, Peers: recordedRing{owner: owner}, Now: time.Now, Log: slog.New(slog.DiscardHandler)})
				return e, func(method string, args ...goldentest.Value) []byte {
					result, err := goldentest.InProcess(e)(method, goldentest.Append(nil, goldentest.List(args)))
					if err != nil {
						t.Fatal(err)
					}
					return result
				}
			}
			rejoining, callReturning := build("a", true)
			holder, callHolder := build("b", owner)
			share := func(from engine.Engine) {
				for i, m := range from.Mixables() {
					diff := m.Diff(nil)
					for _, to := range []engine.Engine{rejoining, holder} {
						r := mpack.NewReader(diff)
						if ok, err := to.Mixables()[i].Put(&r); !ok {
							t.Fatal(err)
						}
					}
				}
			}
			callHolder("update_row", "row", datum("later", 1))
			share(holder)
			callReturning("clear_row", "row")
			share(rejoining)
			listed, copied := callHolder("list_rows_here", int64(0), int64(0), int64(1)), callHolder("get_rows_here", list{"row"})
			if !bytes.Contains(listed, []byte("row")) || !bytes.Contains(copied, []byte("later")) {
				t.Errorf("%s, owner %t: it lists %q and has %q", method, owner, listed, copied)
			}
		}
	}
}
