package online

import (
	"math"
	"math/rand/v2"
	"slices"
)

// problem is k-means with a limit on the cost of a row, so that outliers neither move a center nor
// get one of their own.
type problem struct {
	space *space
	rows  []row
	k     int
	limit float64   // the cap on a row's squared distance
	total float64   // the cost with one center
	mean  []float64 // the dense coordinates of that center

	screen     screen
	candidates []candidate // reusable memory for open
	sums       []float64   // reusable memory for open
}

// solution assigns each row to a group, or to none.
type solution struct {
	labels []int
	groups groups
	costs  []float64 // the cost of each row
	cost   float64   // the sum of costs
}

// newProblem sets the limit a little above the largest distance from the origin, outliers aside, and
// high enough for two typical rows on opposite sides.
func newProblem(s *space, rows []row, k int) *problem {
	origin := newGroups(s, 1)[0]
	origin.n = 1
	distances := make([]float64, len(rows))
	bounded := row{holes: true}
	for i, r := range rows {
		// A number beyond its range must not raise the limit, even if many rows have it, as with -999.
		bounded.dense, bounded.length2 = append(bounded.dense[:0], r.dense...), r.length2
		for j, x := range r.dense {
			if math.IsNaN(s.blank[j]) && math.Abs(x) > 1 {
				bounded.dense[j] = 0
			}
		}
		distances[i] = math.Sqrt(origin.distance2(&bounded))
	}
	sorted := slices.Sorted(slices.Values(distances))
	median := sorted[len(sorted)/2]
	_, radius := extent(slices.Compact(sorted))
	p := &problem{space: s, rows: rows, k: k, limit: max(square(1.1*radius), square(2*median), math.SmallestNonzeroFloat64)}
	labels := make([]int, len(rows))
	for i := range rows {
		if origin.distance2(&rows[i]) > p.limit {
			labels[i] = none
		}
	}
	single := p.evaluate(labels)
	p.total = single.cost
	p.mean = single.groups[0].mean
	p.screen.byCenter = make([]float64, k)
	return p
}

// evaluate returns the solution with these labels, which it keeps.
func (p *problem) evaluate(labels []int) *solution {
	s := &solution{labels: labels, groups: grouped(p.space, p.k, p.rows, labels), costs: make([]float64, len(labels))}
	for i, label := range labels {
		s.costs[i] = p.limit
		if label != none {
			s.costs[i] = min(s.groups[label].distance2(&p.rows[i]), p.limit)
		}
		s.cost += s.costs[i]
	}
	return s
}

// significance returns the measure for changes of a cost: what the centers explain, or what they do
// not if that is less. With texts, even good centers explain little.
func (p *problem) significance(cost float64) float64 { return max(min(cost, p.total-cost), 0) }

// solve improves earlier labels, and tries other labelings. Those only win if they are clearly
// better, so that clusters do not alternate between equally good solutions.
func (p *problem) solve(earlier []int, random *rand.Rand) []int {
	const margin, maxSwaps = 0.005, 8
	best := p.improve(earlier)
	challenge := func(labels []int) bool {
		s := p.improve(labels)
		wins := s.cost < best.cost-float64(margin*p.significance(best.cost))
		if wins {
			best = s
		}
		return wins
	}
	if p.k == 1 || best.cost == 0 {
		return best.labels
	}
	for range p.starts() {
		challenge(p.seed(random))
	}
	for range maxSwaps {
		if !challenge(p.swap(best, random)) {
			break
		}
	}
	return best.labels
}

// starts returns how often to start from new centers: more often if that is cheap.
func (p *problem) starts() int {
	const budget, most = 1 << 18, 4
	work := 1
	for i := range p.rows {
		work += p.k * (4 + len(p.rows[i].dense) + len(p.rows[i].sparse))
	}
	return min(1+budget/work, most)
}

// improve moves single rows to the group where they cost least, as by Hartigan (Clustering Algorithms,
// 1975). Unlike Lloyd's method, this allows for a row's pull on its own center, which would keep
// a text in any group.
func (p *problem) improve(labels []int) *solution {
	const maxPasses, tolerance = 30, 0.001
	s := p.evaluate(labels)
	p.screen.setCenters(s.groups)
	for pass := range maxPasses {
		gain := 0.0
		for i := range p.rows {
			gain += p.move(s, i)
		}
		if pass == 0 && gain == 0 {
			return s // no row has moved
		}

		s.cost -= gain
		if gain <= tolerance*p.significance(s.cost) {
			break
		}
	}
	return p.evaluate(labels)
}

// move moves a row if that lowers the cost, and returns by how much.
func (p *problem) move(s *solution, i int) (gain float64) {
	r, from, present := &p.rows[i], s.labels[i], p.limit
	if from != none {
		g := &s.groups[from]
		if g.n == 1 {
			return 0
		}
		present = g.distance2(r) * g.n / (g.n - 1)
	}
	to, least := none, min(p.limit, present)
	for j, bound := range p.screen.boundCenters(i) {
		g, cost := &s.groups[j], 0.0
		if j == from || bound*g.n > least*(g.n+1) {
			continue
		}
		if g.n > 0 {
			cost = g.distance2(r) * g.n / (g.n + 1)
		}
		if cost < least {
			to, least = j, cost
		}
	}
	if least >= present {
		return 0
	}
	if from != none {
		s.groups[from].add(r, -1)
		p.screen.setCenter(from, &s.groups[from])
	}
	s.labels[i] = to
	if to != none {
		s.groups[to].add(r, 1)
		p.screen.setCenter(to, &s.groups[to])
	}
	return present - least
}

// seed returns the labels for k new centers.
func (p *problem) seed(random *rand.Rand) []int {
	labels, costs := slices.Repeat([]int{none}, len(p.rows)), slices.Repeat([]float64{p.limit}, len(p.rows))
	for label := range p.k {
		p.open(label, labels, costs, random)
	}
	return labels
}

// swap returns the labels after the least useful center of a solution has been replaced by a new one.
func (p *problem) swap(s *solution, random *rand.Rand) []int {
	others, otherCosts, losses := make([]int, len(p.rows)), make([]float64, len(p.rows)), make([]float64, p.k)
	p.screen.setCenters(s.groups)
	for i, label := range s.labels {
		others[i], otherCosts[i] = p.alternative(s, i)
		if label != none {
			losses[label] += otherCosts[i] - s.costs[i]
		}
	}
	closed := slices.Index(losses, slices.Min(losses))
	labels, costs := slices.Clone(s.labels), slices.Clone(s.costs)
	for i, label := range labels {
		if label == closed {
			labels[i], costs[i] = others[i], otherCosts[i]
		}
	}
	p.open(closed, labels, costs, random)
	return labels
}

// alternative returns the nearest group other than that of a row, and the row's cost there. It is none if all are beyond the limit.
func (p *problem) alternative(s *solution, i int) (label int, cost float64) {
	label, cost = none, p.limit
	for j, bound := range p.screen.boundCenters(i) {
		if bound >= cost || j == s.labels[i] || s.groups[j].n == 0 {
			continue
		}
		if d2 := s.groups[j].distance2(&p.rows[i]); d2 < cost {
			label, cost = j, d2
		}
	}
	return label, cost
}
