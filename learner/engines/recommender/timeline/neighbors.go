package timeline

import (
	"math"
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
)

// These bounds make the time of a search independent of the number of users.
const (
	maxOwn    = 512     // the user's latest items that lead to neighbors
	maxVisits = 1 << 15 // the takers visited for all those items together
	maxTakers = 512     // the takers visited for one item
	maxRow    = 1024    // a neighbor's latest items that vote for the taste
	reach     = 96      // the items on either side of a shared one that vote for the interest

	voters      = 256  // the neighbors that vote for a signal
	minEvidence = 4096 // more neighbors vote for the taste until there are this many votes
	shortlist   = 512  // the neighbors whose exact cosines are computed
)

// neighbor is a user who shares items with the searching user.
type neighbor struct {
	product float64 // the inner product of both users' ratings
	overlap float64 // the items that both like, weighted by how recently the searching user took them
	met     moment  // when the neighbor took the latest of the shared items
	recency float64 // the recency weight of the latest shared item
}

// meet finds the neighbors among the takers of the user's items. Of a long list, it visits the latest takers and an even
// sample of the others. It reports whether it has left any out.
func (s *Search) meet(own []entry, self uint32) (sampled bool) {
	sampled = len(own) > maxOwn
	own = latest(own, maxOwn)
	quota := min(maxVisits/len(own), maxTakers) / 2

	for _, e := range slices.Backward(own) {
		recency := 1 / float64(1+own[len(own)-1].step-e.step)
		takers, hash := s.items.list[e.item].takers, s.items.list[e.item].hash
		older := len(takers) - quota
		stride := max((older+quota-1)/quota, 1)
		sampled = sampled || stride > 1

		for i := len(takers) - 1; i >= 0; i-- {
			if x := takers[i]; x.user != self {
				s.neighbors.at(x.user).share(e.rating, x, hash, recency)
			}
			if i < older {
				i -= stride - 1
			}
		}
	}

	preload(s.neighbors.numbers, func(number uint32) *user { return &s.users.list[number] })
	return sampled
}

// share adds a common item. It must be called for the searching user's latest items first.
func (n *neighbor) share(own float32, other taker, hash uint64, recency float64) {
	n.product += float64(own) * float64(other.rating)
	if own < 0 || other.rating < 0 {
		return
	}
	if n.overlap == 0 {
		n.met = moment{other.time, hash}
		n.recency = recency
	}
	n.overlap += recency
}

// closest returns up to n neighbors with a positive similarity, the highest first. They are valid until the next call.
func (s *Search) closest(n int, similarity func(n *neighbor, user uint32) float64) []match {
	s.unsorted = s.unsorted[:0]
	for i, number := range s.neighbors.numbers {
		if len(s.users.list[number].entries) == 1 {
			continue // the neighbor has only the shared item
		}
		if x := similarity(&s.neighbors.list[i], number); x > 0 {
			s.unsorted = append(s.unsorted, match{i, x})
		}
	}

	s.matches = bestMatches(s.matches, s.unsorted, n)
	s.preloadEntries(s.matches)
	return s.matches
}

// preloadEntries brings the latest entries of the matched neighbors into the cache.
func (s *Search) preloadEntries(matches []match) {
	const linesPerUser, entriesPerLine = 16, 2
	var lines prefetch.Lines
	for some := range slices.Chunk(matches, prefetch.Most/linesPerUser) {
		for _, m := range some {
			entries := latest(s.userOf(m).entries, linesPerUser*entriesPerLine)
			for i := 0; i < len(entries); i += entriesPerLine {
				lines.Add(unsafe.Pointer(&entries[i]))
			}
		}
		lines.Load()
	}
}

func (s *Search) userOf(m match) *user { return &s.users.list[s.neighbors.numbers[m.index]] }

// voteByTaste lets the users with the highest cosines vote for all their items, regardless of time.
func (s *Search) voteByTaste(own []entry, sampled bool) {
	matches := s.closest(shortlist, func(n *neighbor, user uint32) float64 { return n.product / s.norms[user] })
	if sampled {
		matches = s.rankExactly(own, matches) // meet may have missed some common items
	}

	evidence := 0
	for i, m := range matches {
		if i >= voters && evidence >= minEvidence {
			return
		}

		weight := m.similarity * m.similarity * m.similarity
		for _, e := range latest(s.userOf(m).entries, maxRow) {
			c := s.candidates.at(e.item)
			if c.rating == 0 && c.votes[taste] != 0 {
				evidence++
			}
			c.votes[taste] += weight * float64(e.rating)
		}
	}
}

// rankExactly sorts matches by their exact cosines, and keeps those with a positive cosine.
func (s *Search) rankExactly(own []entry, matches []match) []match {
	if n := len(s.items.list); len(s.ratings) < n {
		s.ratings = make([]float32, n+n/8)
	}
	for _, e := range own {
		s.ratings[e.item] = e.rating
	}

	s.unsorted = s.unsorted[:0]
	for _, m := range matches {
		if x := s.cosine(s.neighbors.numbers[m.index]); x > 0 {
			s.unsorted = append(s.unsorted, match{m.index, x})
		}
	}

	for _, e := range own {
		s.ratings[e.item] = 0
	}
	return bestMatches(matches, s.unsorted, len(matches))
}

// cosine returns the cosine between a neighbor and the searching user, times the searching user's norm.
func (s *Search) cosine(user uint32) float64 {
	product := 0.0
	for _, e := range latest(s.users.list[user].entries, maxRow) {
		product += float64(s.ratings[e.item]) * float64(e.rating)
	}
	return product / s.norms[user]
}

// voteByInterest lets the users who had the user's latest items vote. A vote counts less if it is old, or far from the
// shared item in the neighbor's history.
func (s *Search) voteByInterest() {
	const fresh = 100 // the age up to which votes count about alike
	similarity := func(n *neighbor, user uint32) float64 {
		return n.overlap * n.overlap / math.Sqrt(float64(len(s.users.list[user].entries)))
	}

	for _, m := range s.closest(voters, similarity) {
		entries := s.userOf(m).entries
		n := &s.neighbors.list[m.index]
		at := s.locate(entries, n.met)
		weight := m.similarity / math.Sqrt(float64(len(entries)))

		for _, e := range entries[max(at-reach, 0):min(at+reach, len(entries))] {
			distance := float64(e.step - entries[at].step)
			vote := weight * float64(e.rating) / math.Sqrt((fresh+s.age(e.time)*s.perTick)*(1+math.Abs(distance)))
			c := s.candidates.at(e.item)
			c.votes[interest] += vote
			if distance > 0 {
				c.votes[sequel] += vote * n.recency * n.recency / distance
			}
		}
	}
}

// preload brings scattered values into the cache together. Among many users, waiting for each would take most of a search.
func preload[K, V any](keys []K, address func(K) *V) {
	var lines prefetch.Lines
	for some := range slices.Chunk(keys, prefetch.Most) {
		for _, key := range some {
			lines.Add(unsafe.Pointer(address(key)))
		}
		lines.Load()
	}
}

// latest returns up to n elements from the end of a list.
func latest[T any](list []T, n int) []T { return list[max(len(list)-n, 0):] }
