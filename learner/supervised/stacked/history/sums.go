package history

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/fastexp"
)

const (
	hour = 3600
	day  = 24 * hour
)

// The spans are the indexes of the half-lives, named after what they remember.
const (
	Hours = iota
	Days
	Months
	Years
	Spans // the number of spans
)

// halfLives are in seconds. Each is about 16 times the one before.
var halfLives = [Spans]float64{3 * hour, 2 * day, 30 * day, 480 * day}

// largestSum keeps sums finite.
const largestSum = 1e36

// key identifies a series of an id: the upper bits are a hash of the id, and the lower bits a hash of the series.
type key uint64

const seriesBits = 16

// counts returns the key of the series that counts all examples of the same id.
func (k key) counts() key { return k >> seriesBits << seriesBits }

// sums are a series' sums for each half-life, as of one time. Sums of different servers add up.
type sums struct {
	at     float64
	values [Spans]float32
}

// fadedTo returns the values at a time that must not precede that of the sums.
func (s *sums) fadedTo(time float64) (values [Spans]float64) {
	for i, x := range s.values {
		values[i] = float64(x)
		if time > s.at && x != 0 {
			values[i] *= fastexp.Of((s.at - time) * math.Ln2 / halfLives[i])
		}
	}
	return values
}

func (s *sums) add(other *sums) {
	at := max(s.at, other.at)
	own, more := s.fadedTo(at), other.fadedTo(at)
	s.at = at
	for i := range s.values {
		s.values[i] = float32(min(max(own[i]+more[i], -largestSum), largestSum))
	}
}
