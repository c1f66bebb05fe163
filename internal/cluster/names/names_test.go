package names

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

func cluster(text string) (c activity.Cluster) {
	c.Type, c.Name, _ = strings.Cut(text, "/")
	return c
}

func TestOthers(t *testing.T) {
	promoted := []wanted.Pair{{Type: "stat", Name: "a", Current: "a@2", Challenger: "a"}}
	for _, test := range []struct {
		own, other string
		pairs      []wanted.Pair
		want       string
	}{
		{"stat/a", "stat/b", nil, "b stat/b"},
		{"stat/a", "graph/b", nil, "b graph/b"},
		{"stat/a", "graph/a", nil, "graph/a"},
		{"stat/a", "stat/a@2", promoted, "a a@2 stat/a stat/a@2"},
		{"stat/a@2", "stat/a", promoted, "a@challenger stat/a@challenger"},
	} {
		names := others(cluster(test.own), []activity.Cluster{cluster(test.own), cluster(test.other)}, test.pairs)
		if got := strings.Join(slices.Sorted(maps.Keys(names)), " "); got != test.want {
			t.Errorf("%s beside %s: %q, want %q", test.own, test.other, got, test.want)
		}
	}
}

func TestFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tree := coordtest.NewFake().Open()
		defer tree.Close()
		var o Others
		if _, known := o.Has([]byte("b")); known {
			t.Error("the names are known before they were read")
		}
		defer wait.Go(t.Context(), func(ctx context.Context) { o.Follow(ctx, tree, cluster("stat/a")) })()
		expect := func(err error, name string, want bool) {
			t.Helper()
			synctest.Wait()
			if got, known := o.Has([]byte(name)); err != nil || !known || got != want {
				t.Errorf("%s: %t, known: %t, error %v", name, got, known, err)
			}
		}
		for _, name := range []string{"b", "c"} {
			expect(coord.Prepare(t.Context(), tree, "graph", name), name, false)
			expect(coord.WriteConfig(t.Context(), tree, "graph", name, []byte("{}")), name, true)
		}
		expect(tree.Delete(t.Context(), coord.ConfigPath("graph", "b")), "b", false)
	})
}
