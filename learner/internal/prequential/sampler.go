package prequential

import (
	"math/rand/v2"
	"sync"
	"time"
)

// Answering an example costs a fifth to two thirds as much as learning it. A token bucket limits these answers, so
// that all examples are answered unless they arrive in bulk.
const (
	burst      = 5000 // answers
	perSecond  = 500
	perExample = 1.0 / 50
)

// slowSample is the largest sample of a slow method.
const slowSample = 8

// sampler chooses the examples of batches that are answered. It is safe for concurrent use.
type sampler struct {
	now  func() time.Time
	slow bool // whether answering takes much longer than learning

	mu     sync.Mutex
	random rand.PCG
	spent  float64   // tokens
	filled time.Time // when tokens were added last
	budget Budget    // replaces the tokens if the method is slow
}

// plan begins a batch of n examples.
func (s *sampler) plan(b *Batch, n int, guess Guess) {
	clear(b.strata) // labels refer to the memory of a call
	*b = Batch{sampler: s, guess: guess, strata: b.strata[:0]}
	s.mu.Lock()
	defer s.mu.Unlock()
	from := 0
	for left := s.take(n); left > 0; left-- {
		size := (n - from) / left
		example := from + int(s.random.Uint64()%uint64(size))
		from += size
		if s.slow { // most calls have no sample, so only answers count
			size = 1
		}
		b.strata = append(b.strata, stratum{example: example, size: size})
	}
}

// take returns how many of n examples may be answered.
func (s *sampler) take(n int) int {
	now := s.now()
	if s.slow {
		if now.Before(s.budget.free) {
			return 0
		}
		return min(n, slowSample)
	}
	earned := perExample*float64(n) + perSecond*max(now.Sub(s.filled).Seconds(), 0)
	s.filled = now
	s.spent = max(s.spent-earned, 0)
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
