package evaluation

import (
	"math/rand/v2"
	"sync"
	"time"
)

// Answering an example costs a fifth to two thirds as much as learning it. A token bucket limits these answers, so
// that all examples are answered unless they arrive in bulk.
const (
	burst      = 5000     // the size of the bucket; an answer takes one token
	perSecond  = 500      // the tokens added per second
	perExample = 1.0 / 50 // the tokens that each example adds, so the sample grows with the load
)

// slowSample is the most examples of one call that a slow method answers.
const slowSample = 8

// sampler chooses the examples of batches that are answered. It is safe for concurrent use.
type sampler struct {
	now  func() time.Time
	slow bool // whether answering takes much longer than learning

	mu     sync.Mutex
	random rand.PCG
	spent  float64   // the tokens that the bucket lacks, from 0 to burst; so it begins full
	filled time.Time // when tokens were added last
	budget Budget    // replaces the tokens if the method is slow
}

// plan begins a batch of n examples. It divides them into one stratum for each allowed answer, of nearly equal sizes.
func (s *sampler) plan(b *Batch, n int, guess Guess) {
	clear(b.strata) // labels refer to the memory of a call
	*b = Batch{sampler: s, guess: guess, strata: b.strata[:0], Notes: b.Notes[:0]}

	s.mu.Lock()
	defer s.mu.Unlock()
	b.began = s.now()
	from := 0
	for left := s.take(n, b.began); left > 0; left-- {
		size := (n - from) / left
		example := from + int(s.random.Uint64()%uint64(size))
		from += size

		// Most calls of a slow method have no sample at all. An answer that counted for a whole
		// stratum would give the few sampled calls too much weight.
		if s.slow {
			size = 1
		}
		b.strata = append(b.strata, stratum{example: example, size: size})
	}
}

// take returns how many of n examples may be answered now.
func (s *sampler) take(n int, now time.Time) int {
	if s.slow {
		if now.Before(s.budget.free) {
			return 0
		}
		return min(n, slowSample)
	}

	earned := perExample*float64(n) + perSecond*max(now.Sub(s.filled).Seconds(), 0)
	s.filled = now
	s.spent = max(s.spent-earned, 0)

	// Even an empty bucket allows one answer, so that each example belongs to a stratum.
	answers := min(n, max(int(burst-s.spent), 1))
	s.spent = min(s.spent+float64(answers), burst)
	return answers
}

// charge counts the time since a slow method has begun to answer a sample.
func (s *sampler) charge(start time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.budget.charge(start, s.now())
}
