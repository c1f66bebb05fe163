package online

import "math"

// Silhouette returns how much nearer the points of the sample are to their own center than to the next one, on average.
// It is 1 if each is at its center, and 0 if each is halfway between two. There must be at least two clusters.
func (s *Stream) Silhouette() float64 {
	var p placer
	var sum float64
	for _, e := range s.sample.entries {
		r := p.place(s.fit.space, e.Features)

		own, next := math.Inf(1), math.Inf(1)
		for i := range s.groups {
			if s.groups[i].n == 0 {
				continue
			}
			distance := math.Sqrt(max(s.groups[i].distance2(r)+r.rest2, 0))
			next = min(next, max(own, distance))
			own = min(own, distance)
		}

		if next > 0 {
			sum += 1 - own/next
		}
	}
	return sum / float64(len(s.sample.entries))
}
