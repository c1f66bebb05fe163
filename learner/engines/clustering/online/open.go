package online

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// candidate is a row that may become a center.
type candidate struct {
	row    *row
	center group
	probe  probe
	nearer []offer // the rows whose costs it lowers
	gain   float64
}

// offer is a lower cost for a row.
type offer struct {
	row  int
	cost float64
}

// open chooses a row as a further center, and gives its label to the rows for which that lowers the
// cost. This is a step of greedy k-means++ (Arthur and Vassilvitskii, SODA 2007): it draws some
// candidates in proportion to their costs, and takes the best one.
func (p *problem) open(label int, labels []int, costs []float64, random *rand.Rand) {
	p.draw(costs, random)

	// All candidates use a block of rows while it is in the cache.
	for first := 0; first < len(costs); first += layers.Width {
		for i := range p.candidates {
			p.try(&p.candidates[i], first, costs[first:min(first+layers.Width, len(costs))])
		}
	}

	best := &p.candidates[0]
	for i := range p.candidates {
		c := &p.candidates[i]
		c.center.add(c.row, -1)
		if c.gain > best.gain {
			best = c
		}
	}
	for _, o := range best.nearer {
		labels[o.row], costs[o.row] = label, o.cost
	}
}

// draw chooses the candidates.
func (p *problem) draw(costs []float64, random *rand.Rand) {
	if p.candidates == nil {
		p.sums = make([]float64, len(costs))
		for _, empty := range newGroups(p.space, 2+int(math.Log(float64(p.k)))) {
			p.candidates = append(p.candidates, candidate{center: empty})
		}
	}

	total := 0.0
	for i, cost := range costs {
		total += cost
		p.sums[i] = total
	}

	for i := range p.candidates {
		at, _ := slices.BinarySearch(p.sums, (1-random.Float64())*total)
		c := &p.candidates[i]
		c.row = &p.rows[at]
		c.center.add(c.row, 1)
		c.nearer, c.gain = c.nearer[:0], 0
		p.screen.aim(&c.probe, &c.center)
	}
}

// try compares a candidate with the present costs of a block of rows.
func (p *problem) try(c *candidate, first int, costs []float64) {
	for i, bound := range p.screen.boundRows(first, &c.probe)[:len(costs)] {
		if bound >= costs[i] {
			continue
		}
		if cost := c.center.distance2(&p.rows[first+i]); cost < costs[i] {
			c.nearer = append(c.nearer, offer{first + i, cost})
			c.gain += costs[i] - cost
		}
	}
}
