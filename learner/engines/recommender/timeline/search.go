package timeline

import (
	"math"
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
)

// Search is reusable memory for scoring the items for one user. The zero value is ready to use.
type Search struct {
	*Timeline
	perTick    float64 // see Timeline.eventsPerTick
	audience   int
	timely     bool // see Timeline.followsTime
	allSignals bool // whether a blend is used or taught; otherwise taste and popularity suffice
	neighbors  scratch[neighbor]
	matches    []match
	unsorted   []match
	ratings    []float32 // the user's ratings, by item; all 0 outside of rankExactly
	candidates scratch[candidate]
	choices    []choice
	active     []uint32 // reusable buffer for voteByTrend
	screening  screening
}

// tally has votes by signal.
type tally [trend + 1]float64

// candidate is what a search has found out about an item.
type candidate struct {
	votes  tally
	recent int32 // how many users took it in the latest events
	listed bool  // whether the filter names it

	// The following fields are 0 unless the user has the item.
	rating float32
	count  uint32
	since  int32 // how many events the user has had since taking the item
}

// choice is a candidate that may be recommended.
type choice struct {
	item        uint32
	signals     vector
	utility     float64
	probability float64
}

// noUser is the number of a user who is not stored.
const noUser = math.MaxUint32

// gather finds the candidates for the user with the entries own. A rehearsal needs all signals, even if the ranking ignores time.
func (s *Search) gather(t *Timeline, own []entry, self uint32, rehearsal bool) {
	s.Timeline = t
	s.audience = strangers
	s.perTick = t.eventsPerTick()
	s.timely = t.followsTime(own)
	s.allSignals = s.timely || rehearsal
	s.neighbors.reset(len(t.users.list))
	s.candidates.reset(len(t.items.list))
	for _, e := range own {
		*s.candidates.at(e.item) = candidate{rating: e.rating, count: e.count, since: own[len(own)-1].step - e.step}
	}

	if len(own) > 0 {
		sampled := s.meet(own, self)
		s.voteByTaste(own, sampled)
		if s.allSignals {
			s.voteByInterest()
		}
	}

	hasVotes := len(s.candidates.list) > len(own)
	hasHabits := t.repeats && len(own) > 0
	if hasVotes || hasHabits {
		s.audience = regulars
	}
	if s.allSignals {
		s.voteByTrend()
	}
}

// recentEvents is the period of the baseline "recent popularity".
const recentEvents = 2000

// young is the age up to which events count about alike.
const young = 30

// voteByTrend lets the latest events vote, the more the younger they are.
func (s *Search) voteByTrend() {
	const (
		votesPerUser = 128
		maxVotes     = 1 << 13
	)
	votes := 0
	for some := range slices.Chunk(s.recentUsers(), prefetch.Most) {
		s.preloadLatest(some)
		for _, number := range some {
			votes += s.voteRecent(latest(s.users.list[number].entries, votesPerUser))
			if votes >= maxVotes {
				return
			}
		}
	}
}

// recentUsers returns the users of the latest events, the latest first.
func (s *Search) recentUsers() []uint32 {
	s.active = s.active[:0]
	s.activity.Descend(func(a active) bool {
		s.active = append(s.active, a.user)
		return len(s.active) < recentEvents && s.age(a.time) < recentEvents
	})
	return s.active
}

// preloadLatest brings the latest entry of each user into the cache.
func (s *Search) preloadLatest(users []uint32) {
	preload(users, func(number uint32) *entry { return unsafe.SliceData(latest(s.users.list[number].entries, 1)) })
}

// voteRecent lets the recent entries vote, and returns their number.
func (s *Search) voteRecent(entries []entry) (votes int) {
	for ; votes < len(entries); votes++ {
		e := &entries[len(entries)-1-votes]
		age := s.age(e.time)
		if age >= recentEvents {
			break
		}

		if e.rating > 0 {
			c := s.candidates.at(e.item)
			weight := 1 / (young + age*s.perTick)
			c.votes[surge] += weight * weight * weight
			c.votes[trend] += weight
			c.recent++
		}
	}
	return votes
}

func (t *Timeline) age(time uint64) float64 { return float64(int64(t.now - time)) }

// eventsPerTick returns the mean number of events with the same time. In a cluster, each server's clock counts only its own
// events.
func (t *Timeline) eventsPerTick() float64 {
	if t.mixed == 0 || t.sorting.rows > 0 {
		return 1
	}
	return max(float64(t.events)/max(t.age(t.horizon.time), 1), 1)
}

// eligible reports whether an item may be recommended: some user likes it, and neither the searching user nor the neighbors
// dislike it.
func (s *Search) eligible(item uint32, c *candidate) bool {
	if c.rating != 0 {
		return s.repeats && c.rating > 0
	}
	return c.votes[taste] >= 0 && s.items.list[item].likes > 0
}

// score turns the eligible candidates into choices.
func (s *Search) score() {
	s.choices = s.choices[:0]
	for i, item := range s.candidates.numbers {
		if s.eligible(item, &s.candidates.list[i]) {
			s.choices = append(s.choices, choice{item: item})
		}
	}

	totals := s.totals()
	s.scoreChoices(&totals)
}

// totals returns the positive votes for all eligible candidates.
func (s *Search) totals() (sums tally) {
	for i, item := range s.candidates.numbers {
		if c := &s.candidates.list[i]; s.eligible(item, c) {
			for signal, votes := range &c.votes {
				sums[signal] += (votes + math.Abs(votes)) / 2 // several times as fast as max(votes, 0)
			}
		}
	}
	return sums
}

// scoreChoices sets the signals, utilities and probabilities of the choices.
func (s *Search) scoreChoices(totals *tally) {
	for i := range s.choices {
		s.choices[i].signals = s.signalsOf(s.choices[i].item, totals)
	}
	if s.timely {
		s.weigh(s.blended)
	} else {
		s.weigh(s.timeless)
	}
}

// lastResort is added to the utility of an item without votes. It is so low that the probability is 0 beside other items.
const lastResort = -1e4

// blended returns the utility that the blend gives to a choice.
func (s *Search) blended(c *choice) float64 {
	v := &c.signals
	if v[taste]+v[interest]+v[trend]+v[owned] == 0 {
		return lastResort + v[pace]
	}
	return s.blends[s.audience].weights.dot(v)
}

// rarity is the power of an item's popularity by which timeless divides its votes.
const rarity = 0.2

// timeless returns the utility of a choice if the order of events means nothing.
func (s *Search) timeless(c *choice) float64 {
	if votes := s.candidates.find(c.item).votes[taste]; votes > 0 {
		return math.Log(votes) - rarity*c.signals[popularity]
	}
	return lastResort + c.signals[popularity]
}

// weigh sets the utilities of the choices, and their probabilities to the softmax of the utilities.
func (s *Search) weigh(utility func(*choice) float64) {
	highest := math.Inf(-1)
	for i := range s.choices {
		c := &s.choices[i]
		c.utility = utility(c)
		highest = max(highest, c.utility)
	}

	sum := 0.0
	for i := range s.choices {
		c := &s.choices[i]
		c.probability = math.Exp(c.utility - highest)
		sum += c.probability
	}
	for i := range s.choices {
		s.choices[i].probability /= sum
	}
}

// Votes hardly count below the share 1/resolution of all votes.
const resolution = 2000

// signalsOf returns the signals of a candidate, given the total votes for all candidates.
func (s *Search) signalsOf(item uint32, totals *tally) (v vector) {
	it := &s.items.list[item]
	v[popularity] = math.Log(float64(1 + it.likes))
	if !s.allSignals {
		return v
	}

	c := s.candidates.find(item)
	for signal, votes := range c.votes {
		if votes > 0 {
			v[signal] = math.Log(1 + resolution*votes/totals[signal])
		}
	}

	v[pace] = math.Log(s.paceOf(it))
	v[novelty] = -math.Log(s.ageOf(it))
	if c.count > 0 {
		v[owned] = 1
		v[habit] = math.Log(float64(c.count))
		v[freshness] = -math.Log(float64(1 + c.since))
	}
	return v
}

// ageOf returns about how many events ago an item's first taker came.
func (s *Search) ageOf(it *item) float64 { return young + s.age(it.first)*s.perTick }

// paceSample is the number of an item's latest takers that determine its pace.
const paceSample = 32

// paceOf estimates how many users like an item per event. It looks back as far as it takes to see some takers, so there is
// no period to choose.
func (s *Search) paceOf(it *item) float64 {
	const leastPeriod = 300
	liked := float64(1+it.likes) / float64(1+len(it.takers))
	return liked * float64(min(len(it.takers), paceSample)) / (leastPeriod + s.age(it.paced)*s.perTick)
}
