package join

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
)

// An event gets the label of the earliest outcome in its window, whatever the order of their arrival and whatever earlier
// ones have been forgotten.
func TestFirstOutcomeInTheWindowCounts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore()
		o := Options{On: ParsePair("id"), Label: "y", Otherwise: "none", Within: 10 * time.Second}
		rows := dataset.OpenMessages(nil, dataset.Options{})
		parse := func(id int, label int64) dataset.Row {
			row, _, err := rows.Parse(dataset.Message{Text: fmt.Appendf(nil, `{"id": %d, "y": %d}`, id, label)})
			if err != nil {
				t.Fatal(err)
			}
			return row
		}
		event, horizon := rapid.Int64Range(0, 60).Draw(t, "event")*1000, rapid.Int64Range(0, 30).Draw(t, "distance")*1000
		from, to := o.Window(event)
		want, kept := to+1, 0
		for _, at := range rapid.SliceOfN(rapid.Int64Range(0, 60), 0, 8).Draw(t, "outcomes") {
			at *= 1000
			id := rapid.IntRange(1, 2).Draw(t, "id")
			x, err := o.ParseOutcome(rows, parse(id, at), at)
			if err != nil {
				t.Fatal(err)
			}
			s.add(x, Unmatched)
			if id == 1 && at >= from {
				want = min(want, at)
			}
			if at >= from-horizon {
				kept++
			}
		}
		s.forget(from - horizon)
		label, joined := s.match(s.key("1"), period{from, to})
		if joined != (want <= to) || joined && label != fmt.Sprint(want) || s.size != kept {
			t.Fatalf("got %q of %d outcomes; want %d of %d", label, s.size, want, kept)
		}
	})
}

func TestEachOutcomeHasOneKind(t *testing.T) {
	s := NewStream(Options{Otherwise: "no", Within: time.Minute}, Capacity)
	e := Event{Time: origin, Clock: origin}
	s.Restart(e, distantPast)
	add := func(id string, after int64) { s.Add(Outcome{id, "yes", origin + after}) }

	add("twice", second)
	add("twice", 2*second)
	add("early", -minute)
	add("late", 2*minute)
	add("unknown", second)
	add("from an earlier consumer's time", -2*hour)
	s.AddUnusable(origin)
	for range 2 {
		for _, id := range []string{"twice", "early", "late", "later", "missed"} {
			s.Label(id, e)
		}
	}
	add("twice", 3*second)
	add("later", 2*minute)
	add("missed", second)

	want := Counts{Joined: 1, Repeated: 2, Early: 1, Late: 2, Missed: 1, Unmatched: 1, Unusable: 1}
	s.Settle(origin + hour)
	if s.Counts() != want || s.Settled() != want {
		t.Errorf("counted %v, and settled %v", s.Counts(), s.Settled())
	}
}

func TestCollapsedShareIsReported(t *testing.T) {
	var s share
	for i := range 10_000 {
		s.add(i%10 == 0)
	}
	if s.drop != "" {
		t.Errorf("a steady share: %s", s.drop)
	}
	for i := range 4000 {
		s.add(i%20 == 0)
	}
	if s.drop == "" {
		t.Error("half of the share causes no warning")
	}
}

func TestPlace(t *testing.T) {
	const read = 100 * hour
	run := func(at int64, n int) []int64 { return slices.Repeat([]int64{at}, n) }
	for name, c := range map[string]struct {
		own   int64
		later []int64
		want  Event
	}{
		"in order":                   {10*hour + second, nil, Event{10*hour + second, 10*hour + second, false}},
		"after a pause":              {20 * hour, run(20*hour, 5), Event{20 * hour, 20 * hour, false}},
		"before a single old record": {20 * hour, run(hour, 1), Event{20 * hour, 20 * hour, false}},
		"ahead":                      {20 * hour, run(10*hour, 5), Event{20 * hour, 10 * hour, false}},
		"many in the future":         {200 * hour, append(run(200*hour, 50), run(10*hour, 5)...), Event{read, 10 * hour, true}},
		"all in the future":          {200 * hour, run(200*hour, 50), Event{read, read, false}},
		"a few behind":               {hour, run(hour, 5), Event{hour, 10 * hour, false}},
		"a producer's backlog":       {hour, run(hour, 50), Event{hour, hour, false}},
	} {
		var clock Clock
		for _, at := range []int64{10 * hour, 10 * hour, 50 * hour} {
			clock.Pass(Event{Time: at, Clock: at})
		}
		if got := clock.Place(append([]int64{c.own}, c.later...), read); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
