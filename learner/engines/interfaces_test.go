package engines_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
)

// optional lists the interfaces that servers and mixers find by type assertion. The compiler does
// not notice when a type loses one.
var optional = []reflect.Type{
	reflect.TypeFor[engine.Compact](),
	reflect.TypeFor[engine.Evaluated](),
	reflect.TypeFor[engine.Owner](),
	reflect.TypeFor[engine.Keeper](),
	reflect.TypeFor[engine.Pusher](),
	reflect.TypeFor[engine.Requeuer](),
	reflect.TypeFor[engine.Rejoiner](),
	reflect.TypeFor[engine.Collector](),
	reflect.TypeFor[engine.Stateful](),
}

// implemented returns the names of the optional interfaces of a value. It reports those that only
// a pointer to the value has.
func implemented(t *testing.T, value any) string {
	t.Helper()
	typ := reflect.TypeOf(value)
	var names []string
	for _, i := range optional {
		switch {
		case typ.Implements(i):
			names = append(names, i.Name())
		case reflect.PointerTo(typ).Implements(i):
			t.Errorf("%v does not implement %v, but its pointer does", typ, i)
		}
	}
	return strings.Join(names, " ")
}

// interfaces describes the optional interfaces of an engine, and then those of each mixable in
// brackets.
func interfaces(t *testing.T, e engine.Engine) string {
	t.Helper()
	text := implemented(t, e)
	for _, m := range e.Mixables() {
		own := implemented(t, m)
		if fold := implemented(t, m.NewFold()); strings.Contains(fold, "Compact") != strings.Contains(own, "Compact") {
			t.Errorf("only one of %T and its fold has the compact format", m)
		}
		text += " [" + own + "]"
	}
	return strings.TrimSpace(text)
}

func TestOptionalInterfaces(t *testing.T) {
	t.Parallel()
	// The first row whose pattern matches the sample configuration and its place applies.
	rows := []struct{ pattern, want string }{
		{"anomaly/light_lof.*", "Stateful [Pusher Requeuer] [Pusher Requeuer] [Requeuer]"},
		{"anomaly/lof_nearest.* standalone", "Stateful [Requeuer] [Pusher Requeuer] [Requeuer]"},
		{"anomaly/lof_nearest.* cluster", "Owner Rejoiner Stateful [Requeuer] [Pusher Requeuer] [Requeuer]"},
		{"anomaly/lof.* standalone", "Stateful [Requeuer] [Requeuer] [Requeuer]"},
		{"anomaly/lof.* cluster", "Owner Rejoiner Stateful [Requeuer] [Requeuer] [Requeuer]"},
		{"anomaly/tails", "Stateful [Requeuer] [Requeuer] [Requeuer] [] [Requeuer] [Requeuer] [Requeuer] [Requeuer]"},
		{"bandit/adaptive", "Evaluated Stateful [Requeuer] [Requeuer] [Requeuer] [Requeuer]"},
		{"bandit/", "Evaluated Stateful [Requeuer]"},
		{"burst/baseline", "Stateful [Requeuer]"},
		{"burst/", "[Requeuer]"},
		{"classifier/adaptive", "Evaluated Stateful [Requeuer Stateful] [Requeuer] [Requeuer] [Requeuer]"},
		{"classifier/(cosine|euclidean)", "Evaluated Stateful [Requeuer] [Requeuer] [Requeuer]"},
		{"classifier/nn_", "Evaluated Stateful [Pusher Requeuer] [Requeuer]"},
		{"classifier/", "Evaluated Stateful [Compact Requeuer] [Requeuer] [Requeuer]"},
		{"clustering/adaptive", "Stateful [Requeuer] [Requeuer]"},
		{"clustering/", "Keeper Stateful [] [Requeuer]"},
		{"graph/exact standalone", "Keeper []"},
		{"graph/exact cluster", "Keeper Rejoiner []"},
		{"graph/", "Keeper Rejoiner Stateful [Requeuer]"},
		{"nearest_neighbor/(cosine|euclid) ", "Stateful [Requeuer] [Requeuer]"},
		{"nearest_neighbor/", "Stateful [Pusher Requeuer] [Requeuer]"},
		{"recommender/euclid_lsh", "Evaluated Owner Rejoiner Stateful [Requeuer Stateful] [Requeuer]"},
		{"recommender/nearest", "Evaluated Owner Rejoiner Stateful [Pusher Requeuer] [Requeuer]"},
		{"recommender/", "Evaluated Owner Rejoiner Stateful [Requeuer] [Requeuer]"},
		{"regression/adaptive", "Evaluated Stateful [Requeuer Stateful] [Requeuer] [Requeuer]"},
		{"regression/(cosine|euclidean)", "Evaluated Stateful [Requeuer] [Pusher Requeuer] [Requeuer]"},
		{"regression/nn_", "Evaluated Stateful [Pusher Requeuer] [Pusher Requeuer] [Requeuer]"},
		{"regression/", "Evaluated Stateful [Compact Requeuer] [Requeuer]"},
		{"stat/keys", "Keeper Collector []"},
		{"stat/", "Keeper []"},
		{"weight/", "[Requeuer]"},
	}
	standalone := engine.Env{ID: "127.0.0.1_9199", Log: slog.New(slog.DiscardHandler), Now: time.Now}
	cluster := standalone
	cluster.Cluster, cluster.Peers = true, engine.Alone{}
	for _, path := range goldentest.Glob(t, "../../docs/examples/*/*.json") {
		typ := filepath.Base(filepath.Dir(path))
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		factory, _ := engines.Lookup(typ)
		for place, env := range map[string]engine.Env{"standalone": standalone, "cluster": cluster} {
			name := typ + "/" + strings.TrimSuffix(filepath.Base(path), ".json") + " " + place
			want := "a row in the table"
			for _, row := range rows {
				if regexp.MustCompile("^" + row.pattern).MatchString(name) {
					want = row.want
					break
				}
			}
			if got := interfaces(t, goldentest.Build(t, factory, string(text), env)); got != want {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	}
}
