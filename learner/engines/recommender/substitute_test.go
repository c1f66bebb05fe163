package recommender

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
)

func TestTheTimelineFindsTheSameUsersAsAnIndex(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	s, e := shopOf(t, itemsConfig)
	for round := range 3 {
		for range 300 {
			rating := []float64{0, 1, 2, 5, -1, 0.1, 1e20}[r.IntN(5+round)]
			s.rate(fmt.Sprint(r.IntN(100+50*round)), fmt.Sprint("hit ", r.IntN(6), " item", r.IntN(20), " ", rating))
		}
		s.rate(fmt.Sprint("empty", round), "hit 0")
		s.want("clear_row", fmt.Sprintf(`"%d"`, round), "true")

		var v fv.Vector
		index := points.New(true)
		for row, id := range e.Model.Rows.All {
			e.Model.Original(id, &v)
			index.Set(row, &v)
		}

		for row := range index.Len() {
			limit := []int{3, 10, 150}[row%3]
			got := e.Model.users.NearestTo(row, limit, nil)
			for i, want := range index.NearestTo(row, limit, nil) {
				notQuiteOne := round == 0 && want.Score == 1 && got[i].Score != 1
				if notQuiteOne || math.Abs(got[i].Score-want.Score) > 1e-12 {
					t.Fatalf("round %d: neighbor %d of row %d is %v, want %v", round, i, row, got[i], want)
				}
			}
		}
	}
}

func TestRatingsKeepTheirPrecisionInMessagesAndModels(t *testing.T) {
	c := goldentest.NewCluster(t, New, "recommender", itemsConfig, 3)
	c.RingOrder = func(string) []int { return []int{0, 1} }
	want := map[string]float64{}
	for i := range 40 {
		rating := 1 / float64(i+3)
		want[fmt.Sprint(i, itemSuffix)] = rating
		shop{t, c.Caller(0)}.rate("ann", fmt.Sprint(i, rating))
	}
	c.Mix()

	other := c.Engines[2].(Recommender)
	goldentest.Load(t, other, other.Pack(nil), engine.FromFile)
	if got := maps.Collect(other.Model.users.itemsOf([]byte("ann"))); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if n := other.Model.users.Points().Len(); n != 0 {
		t.Errorf("the index has a second copy of %d rows", n)
	}
}

// Storing the whole row again would allocate the name of each item.
func TestAnEventDoesNotCopyTheHistory(t *testing.T) {
	s, _ := shopOf(t, itemsConfig)
	item := 0
	event := func() {
		item++
		s.rate("guest", fmt.Sprint(item, " 1"))
	}

	early := testing.AllocsPerRun(100, event)
	if late := testing.AllocsPerRun(1000, event); late > 2*early {
		t.Errorf("an event allocates %v times, and at first %v times", late, early)
	}
}
