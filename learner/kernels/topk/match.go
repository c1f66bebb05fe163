package topk

// Match is a row found by a search, with its score.
type Match struct {
	Row   int
	Score float64
}

// Scale is the meaning of the scores of matches.
type Scale uint8

const (
	// Similarity is 1 for equal rows, and less for others.
	Similarity Scale = iota
	// Distance is 1 minus the similarity.
	Distance
	// Euclidean is an unbounded distance. The similarity is its negative.
	Euclidean
)

// Similarity converts a score to a similarity.
func (s Scale) Similarity(score float64) float64 {
	switch s {
	case Distance:
		return 1 - score
	case Euclidean:
		return -score
	default:
		return score
	}
}

// Distance converts a score to a distance.
func (s Scale) Distance(score float64) float64 {
	if s == Similarity {
		return 1 - score
	}
	return score
}

// Lists contains the matches of several searches, in reusable memory. The zero
// value is empty and ready to use.
type Lists struct {
	matches []Match
	ends    []int
}

// Reset empties the lists.
func (l *Lists) Reset() { l.matches, l.ends = l.matches[:0], l.ends[:0] }

// Len returns the number of lists.
func (l *Lists) Len() int { return len(l.ends) }

// At returns the i-th list. The caller may modify its elements.
func (l *Lists) At(i int) []Match {
	from := 0
	if i > 0 {
		from = l.ends[i-1]
	}
	return l.matches[from:l.ends[i]:l.ends[i]]
}

// Append appends a copy of a list.
func (l *Lists) Append(list []Match) {
	l.matches = append(l.matches, list...)
	l.ends = append(l.ends, len(l.matches))
}
