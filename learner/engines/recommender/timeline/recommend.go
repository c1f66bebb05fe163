package timeline

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// Query asks for the best items for a user.
type Query struct {
	User   string
	Stored bool // whether User is an id; otherwise all items count as one event
	Row    Row
	Size   int

	Listed iter.Seq[string]
	Among  bool // whether the listed items are the only ones to return, or those to leave out
}

// Recommendation is an item with the probability that the user takes it next. The probability is 0 if nothing known about the
// user was useful.
type Recommendation struct {
	Item  string
	Score float64
}

// Now returns the time of the logical clock.
func (s *Summary) Now() uint64 { return s.now }

// Recommend returns the best items, the best first.
func (t *Timeline) Recommend(q Query, s *Search) []Recommendation {
	if q.Size == 0 {
		return nil
	}
	defer func() { s.Timeline = nil }() // an idle search must not keep a replaced model alive

	self := uint32(noUser)
	if number, ok := t.users.numbers[q.User]; ok && q.Stored {
		self = number
	}
	s.gather(t, t.entriesOf(q.Row, self), self, false)
	for name := range q.Listed {
		if item, ok := t.items.numbers[name]; ok {
			s.candidates.at(item).listed = true
		}
	}

	admitted := func(c *choice) bool { return s.candidates.find(c.item).listed == q.Among }
	s.score()
	best := s.best(q.Size, utilityOf, admitted)
	tooFewVotes := len(best) < q.Size || best[q.Size-1].utility < lastResort/2
	if tooFewVotes && !q.Among {
		s.addPopular(q.Size)
		s.score()
		best = s.best(q.Size, utilityOf, admitted)
	}

	list := make([]Recommendation, len(best))
	for i, c := range best {
		list[i].Item = t.items.names[c.item]
		if s.audience == regulars {
			list[i].Score = c.probability
		}
	}
	return list
}

// entriesOf returns the known items of a row, with the stamps that a user has for them. Items that the user lacks count as the
// latest.
func (t *Timeline) entriesOf(row Row, user uint32) (entries []entry) {
	ratings := map[uint32]float32{}
	for name, rating := range row {
		if item, ok := t.items.numbers[name]; ok && rating != 0 {
			ratings[item] = narrow(rating)
		}
	}

	if user != noUser {
		for _, e := range t.users.list[user].entries {
			if rating, ok := ratings[e.item]; ok {
				e.rating = rating
				entries = append(entries, e)
				delete(ratings, e.item)
			}
		}
	}
	for item, rating := range ratings {
		entries = append(entries, entry{time: t.now + 1, count: 1, item: item, rating: rating})
	}

	slices.SortFunc(entries, t.compareEntries)
	rank(entries)
	return entries
}

// addPopular adds the n most popular items that are not candidates yet.
func (s *Search) addPopular(n int) {
	best := topk.NewFirst(n, s.comparePopularity, nil)
	for item := range uint32(len(s.items.list)) {
		if s.items.list[item].likes > 0 && s.candidates.find(item) == nil {
			best.Add(item)
		}
	}
	for _, item := range best.Sorted() {
		s.candidates.at(item)
	}
}

// comparePopularity orders items, the most popular first. Their numbers differ between servers, so names break ties.
func (t *Timeline) comparePopularity(a, b uint32) int {
	if order := cmp.Compare(t.items.list[b].likes, t.items.list[a].likes); order != 0 {
		return order
	}
	return strings.Compare(t.items.names[a], t.items.names[b])
}

func utilityOf(c *choice) float64 { return c.utility }

// best returns the n admitted choices with the highest values.
func (s *Search) best(n int, value func(*choice) float64, admitted func(*choice) bool) []*choice {
	best := topk.NewFirst(n, func(a, b *choice) int {
		if order := cmp.Compare(value(b), value(a)); order != 0 {
			return order
		}
		return s.comparePopularity(a.item, b.item)
	}, nil)
	for i := range s.choices {
		if c := &s.choices[i]; admitted(c) {
			best.Add(c)
		}
	}
	return best.Sorted()
}
