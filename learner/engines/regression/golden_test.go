package regression

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/instancestest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

const golden = "../../testdata/golden"

func build(t testing.TB, cfg string, cluster bool) engine.Engine {
	t.Helper()
	return goldentest.Build(t, New, cfg, goldentest.Env(cluster))
}

// tolerance allows for a logarithm where there is one.
func tolerance(name string) float64 {
	if strings.Contains(name, "default") {
		return 1e-12
	}
	return 0
}

// rounded is a recording in which the deviation of equal targets becomes NaN, and
// the original stops learning.
const rounded = "regression-pa-nan-stddev"

func TestEqualTargets(t *testing.T) {
	x := goldentest.Read(t, golden+"/"+rounded+".json")
	for i := range x.Calls {
		if c := &x.Calls[i]; c.Method == "estimate" {
			c.Result = goldentest.List{0.3}
		}
	}
	call := goldentest.InProcess(build(t, string(x.Config), false))
	goldentest.Replay(t, x.Calls, call, goldentest.Options{Tolerance: 1e-9})
}

func TestGolden(t *testing.T) {
	goldentest.Suite{
		Factory: New, Folder: golden, Engine: "regression",
		Tolerance: tolerance, DiffOrder: goldentest.Set, Joined: true,
		Skip: func(name string) bool { return name == rounded },
		// Recorded rows have no owner.
		Named: []string{"", ""},
		Replay: func(t *testing.T, e engine.Engine, outcome []byte) {
			if m, ok := e.(Regression).Model.(*neighbors); ok {
				instancestest.Replay(t, m.vectors, outcome)
			}
		},
	}.Run(t)
}
