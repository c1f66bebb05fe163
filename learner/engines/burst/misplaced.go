package burst

import "github.com/jubatus/jubatus-go/internal/cell"

// This file recognizes batches with wrong positions in the future. They would never become the oldest of a history, and
// once they had filled it, all right documents would be too old. Distance alone proves nothing, because the present is
// also far ahead of a backfill.

// isFarAhead reports whether the batch later is more than a thousand history lengths after the batch earlier.
func (o *options) isFarAhead(later, earlier float64) bool {
	const histories = 1000
	return later-earlier > histories*float64(o.stored)
}

// hasSmallerUnit reports whether the batch earlier has a Unix time, and the batch later has one in a smaller unit.
func (o *options) hasSmallerUnit(later, earlier float64) bool {
	const leastRatio = 400 // the least ratio of a time in milliseconds to a time in seconds
	return later > leastRatio*earlier && cell.LikeUnixTime(earlier*o.interval)
}

// noteLeap remembers the latest batch if a new one is far ahead of it. Wrong positions may be far from each other, too, so only
// a leap from a dense run of batches replaces an earlier one.
func (s *series) noteLeap(index float64, o *options) {
	if len(s.batches) == 0 {
		return
	}

	latest := s.batches[len(s.batches)-1].index
	if o.isFarAhead(index, latest) && (s.leftAt == nil || s.endsDensely(o)) {
		s.leftAt = &latest
	}
}

// endsDensely reports whether the latest batches, more than a window has, are within the length of a history.
func (s *series) endsDensely(o *options) bool {
	last := len(s.batches) - 1
	return last >= o.batches && s.batches[last].index-s.batches[last-o.batches].index <= float64(o.stored)
}

// resumes reports whether a batch continues the documents from before the last leap.
func (s *series) resumes(index float64, o *options) bool {
	return s.leftAt != nil && index >= *s.leftAt && !o.isFarAhead(index, *s.leftAt)
}

// misplaced returns the place of a batch that should make room for a new one instead of the oldest. at is the place of the new
// one in the full history.
func (s *series) misplaced(index float64, at int, o *options) (place int, found bool) {
	if at < len(s.batches) && o.isFarAhead(s.batches[at].index, index) {
		// A backfill that has begun before the present documents also resumes, so the later half of the history stays.
		returns := s.resumes(index, o) && at < len(s.batches)/2
		if returns || o.hasSmallerUnit(s.batches[at].index, index) {
			return at, true
		}
	}

	// The new batch may itself be misplaced. Such batches displace each other once they have half of the history.
	oldest := &s.batches[0]
	if !o.isFarAhead(index, oldest.index) {
		return 0, false
	}
	for i := 1; i <= min(at, len(s.batches)/2); i++ {
		if before, after := &s.batches[i-1], &s.batches[i]; o.isFarAhead(after.index, before.index) {
			return i, o.isStray(after, oldest)
		}
	}
	return 0, false
}

// isStray reports whether a batch that is far ahead of another has too few documents to be the present after a pause.
// Wrong positions are usually spread thinly.
func (o *options) isStray(later, earlier *tally) bool {
	const contrast = 10
	few, many := int64(later.count().all), int64(earlier.count().all)
	return contrast*few <= many || few <= many && o.hasSmallerUnit(later.index, earlier.index)
}
