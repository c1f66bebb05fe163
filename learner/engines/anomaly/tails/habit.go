package tails

import (
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
)

// habit is what edition 3 knows about a series besides its stream, whose format is that of earlier releases.
type habit struct {
	// In a duel, the previous point and a random number under the same key compete for being closer
	// to a point. lead is the previous point's wins minus its losses.
	duels, lead float64

	hourly   tail // distances of an hour's first points from that hour's mean on earlier days
	schedule schedule
}

func mergeHabits(a, b habit) habit {
	h := habit{a.duels + b.duels, a.lead + b.lead, mergeTails(a.hourly, b.hourly), *laterSchedule(&a.schedule, &b.schedule)}
	h.fade()
	return h
}

func (h *habit) fade() {
	for h.duels >= 2*memory {
		h.duels, h.lead = h.duels/2, h.lead/2
	}
}

func laterSchedule(a, b *schedule) *schedule {
	if b.changes > a.changes {
		return b
	}
	return a
}

func scheduleOf(p *shared.Parts[habit]) *schedule {
	return laterSchedule(laterSchedule(&p[0].schedule, &p[1].schedule), &p[2].schedule)
}

// needsDuels reports whether a series may only be numbers of unrelated events that happen to have a time or a category.
func (m *Detector) needsDuels(o *observation, t *track) bool {
	return m.supplemented() && !o.isSingle() && t != nil && !t.pace.isRegular()
}

// isInformative reports whether a series says more about its next number than all numbers under its key do.
func (m *Detector) isInformative(n *number, p arrival, s *Scratch) bool {
	const slight, significant = 0.1, 3 // slight is a share of the duels; significant is in standard deviations
	t, h := trackOf(p.stream), p.habit
	duels, lead := h[0].duels+h[1].duels+h[2].duels, h[0].lead+h[1].lead+h[2].lead
	untested := duels < min(few, t.count-warmUp) // as in a model of an earlier release
	if untested || lead > slight*duels+significant*math.Sqrt(duels) {
		return true
	}

	// A series cannot win if it has most of its key's numbers, or only noise. It still counts while it varies far less than its key,
	// or is stuck. Sparse counts do both by chance.
	numbers := numbersOf(m.keys.parts(s.id(n.key)))
	narrow := t.count >= few && narrowing*math.Sqrt(t.longTerm) < numbers.bounds().deviation
	if !narrow && t.repeated < same {
		return false
	}
	jumps := s.sum(t.tails(jump, p.stream))
	return jumps.above(math.Inf(-1)) > float64(jumps.n)/2
}

// duel counts a duel for the next number of a series.
func (m *Detector) duel(n *number, t *track, own *habit) {
	own.duels++
	if rows := m.sample.rows; len(rows) > 0 {
		features := rows[int(t.count)%len(rows)].features
		if i, ok := slices.BinarySearchFunc(features, n.key, compareID); ok {
			own.lead += float64(cmp.Compare(math.Abs(n.value-features[i].value), math.Abs(n.value-t.last)))
		}
	}
	own.fade()
}

func compareID(f feature, x id) int { return cmp.Compare(f.id, x) }
