package evaluation

import (
	"math"
	"time"
)

// shares detects a label shift: the share of a label among the latest examples is far above its usual one.
// Where labels often come in bursts, only a burst that is much larger than the recent ones counts.
type shares struct {
	// usual has the faded count of each label, indexed by its number, and total is their sum. The examples of the
	// present windows are included with their full weight, so that a test can subtract them.
	usual []float64
	total float64
	tally []int // scratch space of largestJump; as long as usual, and all 0 between calls

	// latest is a ring with the labels of the latest examples. The next one goes to seen % remembered. Reading the clock is
	// slow, so times has only the time of every timeEvery-th example.
	seen   int
	latest [remembered]uint32
	times  [remembered / timeEvery]time.Time

	// peak is the largest rise of a share so far. It fades, so that an old burst does not hide shifts forever.
	peak float64

	// label is the label of the last reported shift. While seen is below until, another jump of that label continues that shift.
	label uint32
	until int
}

const (
	// The short window finds runs, and the long one smaller jumps. Each is tested when it has only new examples.
	shortWindow = 48
	longWindow  = 5 * shortWindow
	remembered  = 3 * longWindow // the examples in which the beginning of a shift is sought; no window wraps around them
	timeEvery   = 16             // the examples between two readings of the clock

	leastUsual    = 200    // a window is tested only if this many examples came before it
	usualExamples = 10_000 // the total to which the counts fade
	leastJump     = 0.2    // the smallest rise of a share that counts
	// leastEvidence is a log likelihood ratio. A stationary stream exceeds it in about one window of 10^10.
	leastEvidence = 20
	peakHalfLife  = 4000 // the examples after which the peak has halved
	abovePeak     = 1.5  // the factor by which a shift exceeds the recent bursts
)

// shift is a jump of a label's share.
type shift struct {
	label         uint32
	before, after float64 // the label's shares before and in the window
	examples      int     // the size of the window
	evidence      float64 // a log likelihood ratio
	began         time.Time
}

// count adds examples of a label to the usual ones.
func (s *shares) count(label uint32, examples float64) {
	for int(label) >= len(s.usual) {
		s.usual = append(s.usual, 0)
		s.tally = append(s.tally, 0)
	}
	s.usual[label] += examples
	s.total += examples
}

// fade scales the counts down if they are large. It may only be called between long windows, whose examples need their full weight.
func (s *shares) fade() {
	if s.total < 2*usualExamples {
		return
	}
	for i := range s.usual {
		s.usual[i] *= usualExamples / s.total
	}
	s.total = usualExamples
}

// add adds the label of an example, and returns a shift if it notices one now.
func (s *shares) add(label uint32, now func() time.Time) *shift {
	s.count(label, 1)
	at := s.seen % remembered
	s.latest[at] = label
	if at%timeEvery == timeEvery-1 {
		s.times[at/timeEvery] = now()
	}
	s.seen++
	if s.seen%shortWindow != 0 {
		return nil
	}

	// Test the windows that end here.
	s.peak *= 1 - math.Ln2*shortWindow/peakHalfLife
	jump := s.largestJump(s.latest[at+1-shortWindow : at+1])
	if s.seen%longWindow == 0 {
		if jump.evidence < leastEvidence {
			jump = s.largestJump(s.latest[at+1-longWindow : at+1])
		}
		s.fade()
	}

	significant := jump.evidence >= leastEvidence
	if !significant || !s.isNews(jump) {
		return nil
	}
	jump.began = s.beginning(jump)
	return new(jump)
}

// isNews records a jump, and reports whether it neither continues the last shift nor is an ordinary burst.
func (s *shares) isNews(jump shift) bool {
	rise := jump.after - jump.before
	unusual := rise > abovePeak*s.peak
	s.peak = max(s.peak, rise)

	continues := s.seen < s.until && jump.label == s.label
	if continues || unusual {
		s.label = jump.label
		s.until = s.seen + remembered
	}
	return unusual && !continues
}

// largestJump returns the rise of a label's share in a window for which there is the most evidence, by the G-test.
func (s *shares) largestJump(window []uint32) (largest shift) {
	size := float64(len(window))
	earlier := s.total - size
	if earlier < leastUsual {
		return largest
	}

	for _, label := range window {
		s.tally[label]++
	}
	for _, label := range window {
		count := float64(s.tally[label])
		s.tally[label] = 0 // this also skips the label's later examples
		if count < leastJump*size {
			continue
		}

		jump := shift{label: label, before: max(s.usual[label]-count, 0) / earlier, after: count / size, examples: len(window)}
		if jump.after-jump.before < leastJump {
			continue
		}

		// The evidence is how much better two separate shares explain the counts than a common one.
		jump.evidence = s.total*entropy(s.usual[label]/s.total) - earlier*entropy(jump.before) - size*entropy(jump.after)
		if jump.evidence > largest.evidence {
			largest = jump
		}
	}
	return largest
}

// entropy returns the entropy of an event with the probability p, in nats.
func entropy(p float64) float64 {
	if p <= 0 || p >= 1 {
		return 0
	}
	return -p*math.Log(p) - (1-p)*math.Log(1-p)
}

// beginning estimates when a shift began: at the point from which the label's count most exceeds
// the middle of its two shares. The time is a few examples late, because the last ordinary examples
// may have had the label by chance, and long ago.
func (s *shares) beginning(jump shift) time.Time {
	first := s.seen - 1
	var excess, most float64
	for i := s.seen - 1; i >= max(s.seen-remembered, 0); i-- {
		excess -= (jump.before + jump.after) / 2
		if s.latest[i%remembered] == jump.label {
			excess++
		}
		if excess > most {
			most = excess
			first = i
		}
	}
	return s.times[min(first+timeEvery/2, s.seen-1)%remembered/timeEvery]
}
