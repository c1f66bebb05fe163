package recommender

import (
	"errors"
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

const timelineConfig = `{"edition": 3, "method": "items", "parameter": {"timeline": true}}`

// untimedModel returns a model as releases before 1.6.0 have stored it, with only its index.
func untimedModel(t *testing.T, all ...baskets) []byte {
	s, e := shopOf(t, itemsConfig)
	s.fill(all...)
	e.Model.users = nil
	return e.Pack(nil)
}

// rateFilms lets some users give five stars to two films.
func rateFilms(s shop, prefix string, users int) {
	for user := range users {
		s.rate(fmt.Sprint(prefix, user), "alien 5 brazil 5")
	}
}

// wantProbabilities checks the scale of a model that has learned rateFilms. The other scale has scores above 1.
func wantProbabilities(t *testing.T, e engine.Engine, want bool) {
	t.Helper()
	answer := shop{t, goldentest.InProcess(e)}.ask("recommend_from_datum", rated("alien 5")+", 1")
	var score float64
	if _, err := fmt.Sscanf(answer, "brazil %g", &score); err != nil || (score <= 1) != want {
		t.Errorf("the recommendation is %q; want a probability: %v", answer, want)
	}
}

func TestAModelWithoutATimelineKeepsItsScaleAndUsers(t *testing.T) {
	s, e := shopOf(t, boundedConfig)
	overflow := e.Bound(1 << 16)
	timed := e.Pack(nil)

	goldentest.Load(t, e, untimedModel(t, baskets{300, "tea jam"}), engine.FromFile)
	rateFilms(s, "before", 200)
	goldentest.Load(t, e, e.Pack(nil), engine.FromFile)
	rateFilms(s, "after", 200)
	s.want("delete_item", `"jam"`, "true")
	s.want("clear_row", `"after0"`, "true")

	wantProbabilities(t, e, false)
	if stored, _ := e.Coverage(); stored != 699 {
		t.Errorf("%d of 699 users are left", stored)
	}
	if err := overflow(); !errors.Is(err, engine.ErrUnbounded) {
		t.Errorf("the model does not leave the limit to its node: %v", err)
	}

	s.want("clear", "", "true")
	rateFilms(s, "cleared", 200)
	wantProbabilities(t, e, false)

	goldentest.Load(t, e, timed, engine.FromFile)
	rateFilms(s, "new", 200)
	wantProbabilities(t, e, true)
	if err := overflow(); err != nil {
		t.Errorf("a model with a timeline does not bound itself: %v", err)
	}
}

func TestParametersAddATimelineForGood(t *testing.T) {
	for _, config := range []string{timelineConfig, repeatsConfig} {
		_, converted := shopOf(t, config)
		goldentest.Load(t, converted, untimedModel(t, baskets{3, "tea"}), engine.FromFile)

		s, e := shopOf(t, itemsConfig)
		goldentest.Load(t, e, converted.Pack(nil), engine.FromFile)
		rateFilms(s, "new", 200)
		wantProbabilities(t, e, true)
		s.want("decode_row", `"0-2"`, "tea 1")
	}
}

// The first server has a model without a timeline. The second one begins with a new model.
func TestServersAgreeOnATimeline(t *testing.T) {
	for events, wantTimeline := range map[int]bool{0: false, leastEvents - 1: false, leastEvents: true} {
		t.Run(fmt.Sprint(events, " events"), func(t *testing.T) {
			c := goldentest.NewCluster(t, New, "recommender", boundedConfig, 2)
			first, second := shop{t, c.Caller(0)}, shop{t, c.Caller(1)}
			goldentest.Load(t, c.Engines[0], untimedModel(t), engine.FromPeer)

			rateFilms(first, "first", 200)
			rateFilms(second, "early", events)
			c.Mix()
			rateFilms(second, "late", 200)
			c.Mix()

			for _, e := range append(c.Engines, c.Replay(t, 1)) {
				wantProbabilities(t, e, wantTimeline)
				if _, total := e.(Recommender).Coverage(); total != 400+events {
					t.Errorf("a server has %d of %d users", total, 400+events)
				}
			}
		})
	}
}
