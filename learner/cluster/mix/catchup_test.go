package mix

import (
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
)

func TestVerdict(t *testing.T) {
	for _, tt := range []struct {
		before, after bool
		text          string
	}{
		{false, true, "I got latest model. So I become active."},
		{true, true, "my model is still up to date."},
		{true, false, "I'm obsolete. I become inactive."},
		{false, false, "my model is still obsolete."},
	} {
		if got := describeTransition(member.Transition{Before: membership.State{Current: tt.before}, After: membership.State{Current: tt.after}}); got != tt.text {
			t.Errorf("%q, want %q", got, tt.text)
		}
	}
}

func TestDonors(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		port := rapid.IntRange(1, 6)
		all := ids(rapid.SliceOfNDistinct(port, 0, 6, rapid.ID).Draw(rt, "nodes")...)
		actives := ids(rapid.SliceOfNDistinct(port, 0, 6, rapid.ID).Draw(rt, "actives")...)
		self := ids(port.Draw(rt, "self"))[0]
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		got := peersInModelFetchOrder(all, actives, self, random)

		want := slices.DeleteFunc(slices.Clone(all), func(id coord.Identity) bool { return id == self })
		active := func(id coord.Identity) bool { return slices.Contains(actives, id) }
		if i := slices.IndexFunc(got, func(id coord.Identity) bool { return !active(id) }); i >= 0 && slices.ContainsFunc(got[i:], active) {
			rt.Fatalf("%v are not in order with %v active", got, actives)
		}
		byPort := func(a, b coord.Identity) int { return a.Port - b.Port }
		slices.SortFunc(want, byPort)
		slices.SortFunc(got, byPort)
		if !slices.Equal(want, got) {
			rt.Fatalf("got %v, want %v", got, want)
		}
	})
	// Each active server is sometimes the first.
	seen := map[coord.Identity]bool{}
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		seen[peersInModelFetchOrder(ids(1, 2, 3, 4), ids(2, 3, 4), ids(1)[0], random)[0]] = true
	}
	if len(seen) != 3 {
		t.Errorf("first were only %v", seen)
	}
}
