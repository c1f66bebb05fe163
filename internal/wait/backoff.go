package wait

import "time"

// Backoff yields the pauses between attempts. They double from First up to Last.
type Backoff struct {
	First, Last time.Duration
	previous    time.Duration
}

// Next returns the pause before the next attempt.
func (b *Backoff) Next() time.Duration {
	b.previous = min(max(2*b.previous, b.First), b.Last)
	return b.previous
}

// Reset makes First the next pause again.
func (b *Backoff) Reset() { b.previous = 0 }
