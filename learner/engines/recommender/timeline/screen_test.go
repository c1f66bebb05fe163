package timeline

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestScreeningKeepsTheFirstPlaces(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	clicks := make([]click, 900)
	for i := range clicks {
		clicks[i] = click{r.IntN(40), r.IntN(1 + r.IntN(600))}
	}
	site := siteOf(clicks)

	var s Search
	firstPlaces := func() (items []uint32) {
		add := func(n int, value func(*choice) float64) {
			for _, c := range s.best(n, value, everyChoice) {
				items = append(items, c.item)
			}
		}
		add(contenders, s.blended)
		add(judged, s.timeless)
		add(judged, func(c *choice) float64 { return float64(s.candidates.find(c.item).recent) })
		return items
	}

	for number, u := range site.users.list {
		site.repeats = number%2 == 0
		s.gather(site.Timeline, u.entries, uint32(number), true)
		s.score()
		want, all := firstPlaces(), len(s.choices)

		s.scoreLeaders()
		if !slices.Equal(firstPlaces(), want) || len(s.choices) > all/2 {
			t.Fatalf("user %d: %d of %d choices give %v, want %v", number, len(s.choices), all, firstPlaces(), want)
		}
	}
}
