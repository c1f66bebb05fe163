package recommender

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	repeatsConfig = `{"edition": 3, "method": "items", "parameter": {"repeats": true}}`
	boundedConfig = `{"edition": 3, "method": "items", "parameter": {"unlearner": "lru", "unlearner_parameter": {"max_size": 2123456789}}}`
)

func shopOf(t *testing.T, config string) (shop, Recommender) {
	e := goldentest.Build(t, New, config, goldentest.Env(false))
	return shop{t, goldentest.InProcess(e)}, e.(Recommender)
}

// wantCounts checks how often a user has taken each item, the latest item last.
func wantCounts(t *testing.T, e engine.Engine, user, want string) {
	t.Helper()
	r := mpack.NewReader(e.(Recommender).Model.users.timeline.AppendHistory(nil, user))
	var counts []uint64
	mpack.Decode(&r).Tuple(nil, nil, nil, nil, nil, nil, func(d *mpack.Decoder) {
		counts = mpack.List(d, func(d *mpack.Decoder) (count uint64) {
			d.Tuple(nil, nil, &count)
			return count
		})
	})
	if got := fmt.Sprint(counts); got != want {
		t.Errorf("the counts of %s are %s, want %s", user, got, want)
	}
}

func TestRepeatedPurchases(t *testing.T) {
	s, _ := shopOf(t, repeatsConfig)
	for _, basket := range []string{"tea 1 pot 1", "tea 1 jam -1", "tea 1 milk 1", "tea 1 milk 1"} {
		s.rate("ann", basket)
	}
	if got := s.ranked("recommend_from_id", `"ann", 9`); got != "tea milk pot" {
		t.Errorf("got %s", got)
	}

	s.want("decode_row", `"ann"`, "jam -1 milk 1 pot 1 tea 1")
	s.want("delete_item", `"tea"`, "true")
	if got := s.ranked("recommend_from_id_among", `"ann", 9, ["tea", "pot"]`); got != "pot" {
		t.Errorf("after delete_item, got %s", got)
	}
	s.want("clear", "", "true")
	s.want("recommend_from_id", `"ann", 9`, "")
}

func TestARepeatedDeliveryCountsOnce(t *testing.T) {
	s, e := shopOf(t, repeatsConfig)
	deliver := func(source string, items ...string) {
		for offset, item := range items {
			s.want("update_row", fmt.Sprintf(`"ann", %s, ["jubatus:record", %q, %d]`, rated(item+" 1"), source, offset), "true")
		}
	}

	deliver("a", "tea", "jam", "tea")
	goldentest.Load(t, e, e.Pack(nil), engine.FromFile)
	deliver("a", "tea", "jam")
	wantCounts(t, e, "ann", "[1 2]")

	deliver("b", "tea")
	deliver("a", "tea", "jam", "tea", "jam")
	wantCounts(t, e, "ann", "[3 2]")
}

func TestTwoOwnersCountAnEventOnce(t *testing.T) {
	c := goldentest.NewCluster(t, New, "recommender", repeatsConfig, 3)
	c.RingOrder = func(string) []int { return []int{0, 1} }
	buy := func(nodes ...int) {
		for _, i := range nodes {
			shop{t, c.Caller(i)}.rate("ann", "tea 1")
		}
	}
	mixAndWant := func(counts string) {
		t.Helper()
		c.Mix()
		for i, e := range c.Engines {
			wantCounts(t, e, "ann", counts)
			wantCounts(t, c.Replay(t, i), "ann", counts)
		}
	}

	buy(0, 1, 0, 1)

	// A server that rejoins replays its journal on the model of a peer.
	rejoined := c.Replay(t, 1)
	goldentest.Load(t, rejoined, c.Engines[0].Pack(nil), engine.FromPeer)
	c.ReplayOn(t, 1, rejoined)
	wantCounts(t, rejoined, "ann", "[2]")
	mixAndWant("[2]")

	// A MIX overtakes the second copy of a call.
	buy(0)
	c.Mix()
	buy(1)
	mixAndWant("[3]")

	// The second owner takes the next call for an overtaken one, too. Its row then replaces that of the first.
	buy(0)
	c.Mix()
	buy(1, 1)
	c.MixAround(func() { buy(0) })
	mixAndWant("[5]")

	for i := range 2 {
		shop{t, c.Caller(i)}.want("clear_row", `"ann"`, "true")
	}
	buy(0, 1)
	mixAndWant("[1]")
}

// The first owner's history has a time from the future, and reaches the second one by MIX.
func TestEventsCountAfterAClockWasAhead(t *testing.T) {
	c := goldentest.NewCluster(t, New, "recommender", repeatsConfig, 2)
	c.RingOrder = func(string) []int { return []int{0, 1} }
	c.Passed.Store(int64(24 * time.Hour))
	shop{t, c.Caller(0)}.rate("ann", "tea 1")
	c.Mix()

	c.Passed.Store(0)
	for range 2 {
		shop{t, c.Caller(1)}.rate("ann", "tea 1")
	}
	wantCounts(t, c.Engines[1], "ann", "[3]")

	c.Passed.Store(int64(48 * time.Hour))
	wantCounts(t, c.Replay(t, 1), "ann", "[3]")
}

// Each user buys one of 30 products, and then its accessory.
func TestEvaluationBesidePopularity(t *testing.T) {
	s, e := shopOf(t, itemsConfig)
	for user := range 300 {
		s.rate(fmt.Sprint(user), fmt.Sprintf("product%d 1", user*user%59))
		s.rate(fmt.Sprint(user), fmt.Sprintf("accessory%d 1", user*user%59))
	}

	one := e.Model.users.quality.Append(nil)
	both, err := evaluation.Merge(nil, [][]byte{one, one})
	if err != nil {
		t.Fatal(err)
	}
	var examples uint64
	var model, popular float64
	r := mpack.NewReader(both)
	mpack.Decode(&r).Fields(&examples, &model, &popular)
	if model < 0.25 || model > 0.6 || popular > 0.15 {
		t.Errorf("the nDCG is %.3f, and that of popularity %.3f", model, popular)
	}
	if got, want := s.ask("get_evaluation", ""), fmt.Sprintf("%d %.3g %.3g", examples/2, model, popular); !strings.HasPrefix(got, want) {
		t.Errorf("one server reports %.40s, want %s", got, want)
	}
}

// Only the first server has a limit. Every visitor brings a new item.
func TestAllServersDropTheLeastRecentlyActiveUsers(t *testing.T) {
	c := goldentest.NewCluster(t, New, "recommender", boundedConfig, 2)
	c.RingOrder = func(string) []int { return []int{0, 1} }
	c.Engines[0].(Recommender).Bound(1 << 20)
	for visitor := range 1000 {
		for i := range c.Engines {
			s := shop{t, c.Caller(i)}
			s.rate(fmt.Sprint("visitor", visitor, "."), fmt.Sprint("home 1 page", visitor, ". 1"))
			if visitor%100 == 0 {
				s.rate("regular", fmt.Sprint("issue", visitor/500, " 1"))
			}
		}
		if visitor%250 == 249 {
			c.Mix()
		}
	}

	limited := c.Engines[0].(Recommender)
	rows := limited.Model.Rows.Len()
	if names := limited.users().Features(); rows < 300 || rows > 500 || names > rows+200 {
		t.Errorf("there are %d users and %d names of items", rows, names)
	}
	for i, e := range append(c.Engines, c.Replay(t, 0)) {
		s := shop{t, goldentest.InProcess(e)}
		s.want("decode_row", `"regular"`, "issue0 1 issue1 1")
		s.want("similar_row_from_datum", rated("home 1 page800. 1")+", 1", "visitor800. 1")
		if stored, total := e.(Recommender).Coverage(); stored != rows || total != rows || bytes.Contains(e.Pack(nil), []byte("visitor400.")) {
			t.Errorf("model %d has %d of %d users, want only the latest %d", i, stored, total, rows)
		}
	}
}

func TestOneUserCannotDisplaceAllOthers(t *testing.T) {
	s, e := shopOf(t, boundedConfig)
	e.Bound(1 << 20)
	s.rate("ann", "tea 1")
	if got := s.ask("update_row", `"bot", `+rated(strings.Repeat("x", 1<<17)+" 1")); !strings.Contains(got, "more than half") {
		t.Errorf("got %s", got)
	}
	s.want("get_all_rows", "", "ann")
}

func TestOtherConfigurationsDropNoUsers(t *testing.T) {
	for _, config := range []string{itemsConfig, repeatsConfig, strings.Replace(boundedConfig, "2123456789", "2147483647", 1)} {
		if _, e := shopOf(t, config); e.Bound(1<<20) != nil {
			t.Errorf("%s bounds itself", config)
		}
	}
}

func TestAModelFitsAllOptions(t *testing.T) {
	configs := []string{itemsConfig, repeatsConfig, boundedConfig}
	for _, before := range configs {
		s, saved := shopOf(t, before)
		s.rate("ann", "tea 1")
		s.rate("ann", "tea 2")
		for _, after := range configs {
			s, e := shopOf(t, after)
			goldentest.Load(t, e, saved.Pack(nil), engine.FromFile)
			s.want("decode_row", `"ann"`, "tea 2")
			wantCounts(t, e, "ann", "[2]")
		}
	}
}

func TestEvaluationCanBeTurnedOff(t *testing.T) {
	s, e := shopOf(t, `{"edition": 3, "method": "items", "evaluate": false}`)
	s.rate("ann", "tea 1")
	s.want("get_evaluation", "", fmt.Sprintf("call failed: %q", evaluation.ErrOff))
	if got := e.Quality(); got != nil {
		t.Errorf("got the figures %v", got)
	}
}
