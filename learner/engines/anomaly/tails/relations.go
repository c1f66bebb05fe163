package tails

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/tails/gaussian"
)

// A row belongs to the relation of all rows. If it has strings that name a series, such as a machine, it also belongs to the
// relation of the rows with these strings.

const (
	// maxRelations limits the number of relations. At the limit, only 1/admission of the rows may replace a new or silent
	// relation.
	maxRelations = 64
	admission    = 1000

	// allRows is the name of the relation of all rows.
	allRows id = 1
)

// comparison is how a row fits one of its relations.
type comparison struct {
	name   id
	odd    oddness // zero if there is no fit for the row
	score  float64
	age    float64 // the age of the relation's incident
	faulty bool    // whether the row prolongs that incident or the incident of a key
	ready  bool    // whether the relation has enough distances for reliable scores
}

// scoreRelations returns the score of a row in the most specific of its relations that is ready. It needs the scratch's features.
func (m *Detector) scoreRelations(o *observation, s *Scratch) float64 {
	s.numeric.keys, s.numeric.values = s.numeric.keys[:0], s.numeric.values[:0]
	for _, f := range s.features {
		if len(s.numeric.keys) == gaussian.MaxColumns {
			break
		}
		if f.id%kinds == numberKey && !slices.Contains(o.scheduled, f.id) { // an expected peak counts as missing
			s.numeric.keys, s.numeric.values = append(s.numeric.keys, f.id), append(s.numeric.values, f.value)
		}
	}
	if !m.supplemented() || len(s.numeric.keys) < 2 {
		return 0
	}

	best := m.compare(allRows, s)
	o.comparisons = append(o.comparisons, best)
	if o.named {
		own := m.compare(o.name, s)
		o.comparisons = append(o.comparisons, own)
		if own.ready {
			best = own
		}
	}

	if o.explains(best.score) {
		f := fitOf(m.relations.parts(s.id(best.name)))
		s.values = s.numeric.appendValues(s.values[:0], f.keys)
		for _, x := range f.model.Misfits(s.values, &s.gaussian) {
			o.blame(o.numberOf(f.keys[x.Column]), brokenRelation, best.score, x.Expected)
		}
	}
	return best.score
}

// compare compares the scratch's numbers with a relation.
func (m *Detector) compare(name id, s *Scratch) comparison {
	c := comparison{name: name, faulty: s.observation.faulty, age: math.Inf(1)}
	p := m.relations.parts(s.id(name))
	distance, ok := fitOf(p).distance(&s.numeric, s)
	if !ok {
		return c
	}

	last := lastRestart(p)
	tails := [3]*tail{p[0].tail(last), p[1].tail(last), p[2].tail(last)}
	c.ready = tails[0].n+tails[1].n+tails[2].n >= few
	c.odd = newOddness(distance, 0)
	var v topScore
	v.weigh(c.odd, tails, s)

	// One more view raises more alarms by chance, so it has a handicap. Below an alarm, the handicap shrinks with the score.
	score := v.score() - handicap*min(v.score()/(Alarm+handicap), 1)
	score = m.temper(score, c.odd, tails, s)
	c.score, c.age = m.assess(name, score, math.Sqrt(distance), rowsSeen(p), mostAlarms(s.observation.inSeries()), s)
	c.faulty = s.observation.faulty
	return c
}

// learnRelations adds a row that has been scored to its relations. all is the number of all rows before it.
func (m *Detector) learnRelations(o *observation, all float64, s *Scratch) {
	// adapted is the age of an incident at which the fit has followed a change. The distances until then would flatten the tail.
	const adapted = 3

	for _, c := range o.comparisons {
		crowded := m.relations.Find(s.id(c.name)) < 0 && len(m.relations.IDs()) >= maxRelations
		if crowded && random(^m.server, all) > 1.0/admission {
			continue
		}

		p := m.relations.admit(s.id(c.name))
		if p == nil {
			continue
		}

		seen, own := rowsSeen(p), &p[2]
		own.count++
		own.odd = *own.tail(lastRestart(p))
		own.restarts = lastRestart(p)
		if c.odd.size > 0 && c.age >= adapted {
			own.odd.record(c.odd)
		}
		if !c.faulty {
			s.numeric.at, s.numeric.priority = seen, priority(seen, random(m.server+uint64(c.name), seen))
			offer(p, s.numeric)
		}
		if fitOf(p).isOutdated(seen) {
			renew(p, s)
		}
	}
}

// renew gives this server's part of a relation a new fit, and a new tail if the old tail does not suit the fit.
func renew(p *shared.Parts[relation], s *Scratch) {
	all, own := mergeRelations(mergeRelations(p[0], p[1]), p[2]), &p[2]
	own.fit = all.refit()
	if fresh, ok := all.sharperTail(own.fit, s); ok {
		own.odd, own.restarts = fresh, all.restarts+1
	}
}

// numberOf returns the number or the element of a vector with a key, which the datum must have.
func (o *observation) numberOf(key id) *number {
	hasKey := func(n number) bool { return n.key == key }
	if i := slices.IndexFunc(o.numbers, hasKey); i >= 0 {
		return &o.numbers[i]
	}
	return &o.elements[slices.IndexFunc(o.elements, hasKey)]
}
