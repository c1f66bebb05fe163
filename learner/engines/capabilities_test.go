package engines_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
)

// The compiler does not notice when an engine loses a capability.
func TestCapabilitiesOfEngines(t *testing.T) {
	// The first row whose prefix matches the name of a sample configuration applies.
	rows := []struct{ prefix, want string }{
		{"anomaly/tails", "Bounded"},
		{"anomaly/", "Dropper"},
		{"bandit/adaptive", "Evaluated Resumer Waiting"},
		{"bandit/", "Dropper Evaluated"},
		{"burst/", ""},
		{"classifier/adaptive", "Bounded Counter Evaluated Scorer Waiting PacksArrays"},
		{"classifier/", "Counter Evaluated Scorer Waiting"},
		{"clustering/adaptive", ""},
		{"clustering/", "Dropper"},
		{"graph/", ""},
		{"nearest_neighbor/", "Dropper"},
		{"recommender/", "Bounded Coverer Dropper Evaluated Leftovers"},
		{"regression/adaptive", "Bounded Counter Evaluated Scorer Waiting PacksArrays"},
		{"regression/", "Evaluated Scorer Waiting"},
		{"stat/keys", "Collector Coverer Emptiness"},
		{"stat/", "Coverer Dropper Emptiness"},
		{"weight/", ""},
	}

	env := engine.Env{ID: "127.0.0.1_9199", Log: slog.New(slog.DiscardHandler), Now: time.Now}
	for _, path := range goldentest.Glob(t, "../../docs/examples/*/*.json") {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		typ := filepath.Base(filepath.Dir(path))
		name := typ + "/" + strings.TrimSuffix(filepath.Base(path), ".json")

		want := "a row in the table"
		for _, row := range rows {
			if strings.HasPrefix(name, row.prefix) {
				want = row.want
				break
			}
		}

		factory, _ := engines.Lookup(typ)
		if got := fieldsOf(engine.CapabilitiesOf(goldentest.Build(t, factory, string(text), env))); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

// fieldsOf returns the names of the fields that are set.
func fieldsOf(s engine.Capabilities) string {
	var set []string
	v := reflect.ValueOf(s)
	for i := range v.NumField() {
		if !v.Field(i).IsZero() {
			set = append(set, v.Type().Field(i).Name)
		}
	}
	return strings.Join(set, " ")
}
