package engines_test

import (
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// If an epoch begins during a MIX, only some servers have added its result. They must still be able
// to mix with the others.
func TestEpochsBeginWithEqualVersions(t *testing.T) {
	types := []string{"anomaly", "bandit", "burst", "classifier", "clustering", "graph", "nearest_neighbor", "recommender", "regression", "stat", "weight"}
	inEdition2(t, types, func(t *testing.T, typ, text string, _ *rand.Rand) {
		factory, _ := engines.Lookup(typ)
		var servers [2]*replica.Replica
		for i := range servers {
			cfg, err := config.Parse([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			e, err := factory(cfg, engine.Env{ID: "server", Cluster: true, Peers: engine.Alone{}, Now: time.Now, Log: slog.New(slog.DiscardHandler)})
			if err != nil {
				t.Fatal(err)
			}
			servers[i] = replica.New(e, new(sync.RWMutex), new(changes.ModelVersion))
		}
		share := func(from, to *replica.Replica) {
			for i, m := range to.Engine.Mixables() {
				fold, diff := m.NewFold(), mpack.NewReader(from.Engine.Mixables()[i].Diff(nil))
				if err := fold.Add(&diff); err != nil {
					t.Fatal(err)
				}
				result := mpack.NewReader(fold.Append(nil))
				if ok, err := m.Put(&result); !ok {
					t.Errorf("%T refuses the result: %v", m, err)
				}
			}
		}
		share(servers[0], servers[0])
		for _, r := range servers {
			if err := replica.Memory(r).Clear(t.Context(), 1); err != nil {
				t.Fatal(err)
			}
		}
		share(servers[0], servers[1])
	})
}
