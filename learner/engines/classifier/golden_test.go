package classifier

import (
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/instancestest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

const golden = "../../testdata/golden"

func env(cluster bool) engine.Env { return goldentest.Env(cluster) }

func build(t testing.TB, cfg string, cluster bool) engine.Engine {
	t.Helper()
	return goldentest.Build(t, New, cfg, goldentest.Env(cluster))
}

// tolerance allows for a logarithm or an exponential where there is one.
func tolerance(name string) float64 {
	for _, m := range append(slices.Clone(neighborhoods), "default", "idf") {
		if strings.Contains(name, "-"+m) {
			return 1e-12
		}
	}
	return 0
}

// neighborhoods are the methods that look for neighbors.
var neighborhoods = []string{"nn", "NN", "cosine", "euclidean"}

func TestGolden(t *testing.T) {
	goldentest.Suite{
		Factory: New, Folder: golden, Engine: "classifier",
		Tolerance: tolerance, DiffOrder: goldentest.Set, Joined: true,
		// Recorded rows have no owner.
		Named: []string{"", ""},
		Replay: func(t *testing.T, e engine.Engine, outcome []byte) {
			switch m := e.(Classifier).Model.(type) {
			case *hashed:
				instancestest.Replay(t, m.vectors, outcome)
			case *exact:
				instancestest.Replay(t, m.vectors, outcome)
			}
		},
	}.Run(t)
}

func mix(t testing.TB, engines []engine.Engine) {
	t.Helper()
	if ok, err := goldentest.Mix(engines...); err != nil || !ok {
		t.Fatalf("mixed: %v, %v", ok, err)
	}
}
