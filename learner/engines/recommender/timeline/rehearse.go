package timeline

import (
	"cmp"
	"math"
	"slices"
)

// Quality has the nDCG@10 of two rankings for the items of an event, which were made before it was learned.
type Quality struct {
	Model   float64
	Popular float64 // the nDCG of ranking items by how many users took them in the latest events
}

// samples reports whether the next event is rehearsed. That costs as much as a query, so it becomes rarer as the blends
// settle. The choice looks random, so that it does not fall in step with a periodic log.
func (t *Timeline) samples() bool {
	const longestInterval = 128
	rehearsalsPerLevel := uint64(8)
	if t.repeats || t.order.itemsChange() || t.order.usersChange() {
		rehearsalsPerLevel = 48 // the blends are in use, so they need more rehearsals

		// A server of a cluster lacks the others' latest events, and makes up for that with blends that settle sooner.
		const earlyRehearsals = 1024
		if t.mixed > 0 && t.rehearsals < earlyRehearsals {
			rehearsalsPerLevel *= 4
		}
	}

	// A server of a cluster gets only some of the events, but must learn as fast as a single one.
	level := min(t.rehearsals/rehearsalsPerLevel, longestInterval-1)
	interval := 1 + uint64(float64(level)/t.eventsPerTick())
	return scramble(t.now)%interval == 0
}

// rehearse predicts an event, and teaches its items to the blends. It returns nil if none of them could be recommended.
func (t *Timeline) rehearse(e Event) *Quality {
	own := t.find(e.User).entries
	wanted := t.wanted(e)
	if len(wanted) == 0 {
		return nil
	}
	t.rehearsals++
	if len(t.gains(wanted)) == 0 {
		return &Quality{} // no ranking contains new items
	}

	self, known := t.users.numbers[e.User]
	if !known {
		self = noUser
	}
	s := &t.search
	s.gather(t, own, self, true)
	quality := s.judge(wanted)

	firstBasket := len(own) == 0 && len(wanted) > 1
	if firstBasket && s.timely {
		t.rehearseBasket(wanted)
	}
	return quality
}

// judge ranks the candidates, scores the ranking against the wanted items, and trains the blend on them.
func (s *Search) judge(wanted []Rating) *Quality {
	gains := s.gains(wanted)
	if !s.hasAny(gains) {
		return &Quality{}
	}

	s.scoreLeaders()
	if !slices.ContainsFunc(s.choices, func(c choice) bool { return gains[c.item] > 0 }) {
		return &Quality{}
	}

	recent := func(c *choice) float64 { return float64(s.candidates.find(c.item).recent) }
	quality := &Quality{s.ndcg(utilityOf, wanted), s.ndcg(recent, wanted)}
	s.teach(wanted)
	return quality
}

// wanted returns the items of an event that would have been good recommendations.
func (t *Timeline) wanted(e Event) []Rating {
	unwanted := func(r Rating) bool { return r.Value <= 0 || !t.repeats && t.has(e.User, r.Item) }
	return slices.DeleteFunc(slices.Clone(e.Ratings), unwanted)
}

// rehearseBasket predicts some items of a new user from the others. Where each user comes only once, nothing else could
// teach the blend for users with items.
func (t *Timeline) rehearseBasket(basket []Rating) {
	if t.repeats {
		return // a basket has no item twice, which would speak against recommending an item again
	}

	lot := func(r Rating) uint64 { return scramble(hashOf(r.Item) + t.now) }
	slices.SortFunc(basket, func(a, b Rating) int { return cmp.Compare(lot(a), lot(b)) })
	hidden := (len(basket) + 3) / 4
	if len(t.gains(basket[:hidden])) == 0 {
		return
	}

	s := &t.search
	s.gather(t, t.entriesOf(RowOf(basket[hidden:]), noUser), noUser, true)
	s.scoreLeaders()
	s.teach(basket[:hidden])
}

// gains returns the ratings of known items by their numbers.
func (t *Timeline) gains(wanted []Rating) map[uint32]float64 {
	gains := make(map[uint32]float64, len(wanted))
	for _, r := range wanted {
		if item, ok := t.items.numbers[r.Item]; ok {
			gains[item] = r.Value
		}
	}
	return gains
}

// hasAny reports whether an item with a gain is among the candidates.
func (s *Search) hasAny(gains map[uint32]float64) bool {
	for item := range gains {
		if s.candidates.find(item) != nil {
			return true
		}
	}
	return false
}

// teach makes the wanted items among the choices more likely. Only the best choices take part: a blend that fits the
// long tail orders the first ten worse.
func (s *Search) teach(wanted []Rating) {
	gains := s.gains(wanted)
	if !s.hasAny(gains) {
		return
	}
	if !s.timely {
		s.weigh(s.blended)
	}

	var expected vector
	var lessons []lesson
	total, mass := 0.0, 0.0
	for _, c := range s.best(contenders, utilityOf, everyChoice) {
		mass += c.probability
		expected.add(c.probability, &c.signals)
		if gain, ok := gains[c.item]; ok {
			lessons = append(lessons, lesson{c.signals, gain})
			total += gain
		}
	}
	if len(lessons) == 0 {
		return
	}

	for i := range lessons {
		lessons[i].gradient.add(-1/mass, &expected)
		lessons[i].share /= total
	}
	s.blends[s.audience].learn(lessons, &floors[s.audience])
}

// ndcg returns the normalized discounted cumulative gain of the ten choices with the highest values.
func (s *Search) ndcg(value func(*choice) float64, wanted []Rating) float64 {
	discount := func(place int) float64 { return 1 / math.Log2(float64(place+2)) }

	gains := s.gains(wanted)
	got := 0.0
	for place, c := range s.best(judged, value, everyChoice) {
		got += gains[c.item] * discount(place)
	}

	most := 0.0
	ideal := slices.SortedFunc(slices.Values(wanted), func(a, b Rating) int { return cmp.Compare(b.Value, a.Value) })
	for place, r := range ideal[:min(judged, len(ideal))] {
		most += r.Value * discount(place)
	}
	return got / most
}

func everyChoice(*choice) bool { return true }
