package engines_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica/declarations"
)

// An engine that has received a model's declarations is like one that was built with them.
func TestDeclarationsCanChange(t *testing.T) {
	types := []string{"anomaly", "bandit", "classifier", "clustering", "nearest_neighbor", "recommender", "regression", "weight"}
	inEdition2(t, types, func(t *testing.T, typ, plain string, _ *rand.Rand) {
		if typ == "bandit" && !strings.Contains(plain, `"adaptive"`) || strings.Contains(plain, `"items"`) {
			return // they have no columns
		}
		own, learned := `{"columns": {},`+plain[1:], `{"columns": {"at": {"kind": "time", "notation": "dmy"}},`+plain[1:]
		built, changed := start(t, typ, learned), start(t, typ, own)
		query := keyed("at", "20.05.2024 03:00", "x", 1.0)
		if typ != "bandit" && typ != "clustering" {
			changed.ask(t, typ, query) // which fills its caches
		}

		state := declarations.New(changed.Engine, own, must(config.Parse([]byte(own))))
		state.Use(must(state.For(learned)))
		if got := state.Present().Text; got != learned {
			t.Fatalf("the configuration is %s", got)
		}
		if must(state.ForRestored()) != state.Given() {
			t.Error("an empty model keeps declarations")
		}
		if typ == "bandit" {
			return
		}

		for i := range 40 {
			d := keyed("at", fmt.Sprintf("%02d.05.2024 %02d:00", 1+i%28, i%24), "x", float64(i%5))
			built.learn(t, typ, i, d)
			changed.learn(t, typ, i, d)
		}
		if got, want := changed.must(t, "get_columns"), built.must(t, "get_columns"); !bytes.Equal(got, want) {
			t.Errorf("the columns are %s, want %s", shown(got), shown(want))
		}
		if must(state.ForRestored()).Text != learned {
			t.Error("a model that has learned loses its declarations")
		}
	})
}
