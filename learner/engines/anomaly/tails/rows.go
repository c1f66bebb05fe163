package tails

import (
	"math"
)

// rows returns how many data have been compared as a whole.
func (m *Detector) rows() float64 { return occurrences(m.keys.parts(allData)) }

// scoreRow returns the score of a datum as a whole or of its oddest value, whichever is higher, and its
// distance from the sample, or -1 if the distance is not to be learned. It sets the scratch's features.
func (m *Detector) scoreRow(o *observation, s *Scratch) (score, distance float64) {
	all := m.keys.parts(allData)
	n := occurrences(all)
	score = m.scoreValues(o, max(n, 1), s)
	// The established series of a single number shows that its combination of strings is usual.
	if n < warmUp || o.isSingle() && o.numbers[0].established {
		return score, -1
	}
	score = max(score, m.scoreRelations(o, s))

	var v topScore
	distance = m.sample.distance(s.features, n)
	odd := newOddness(distance, 1)
	v.weigh(odd, tailsOf(all), s)
	joint := m.temper(v.score(), odd, tailsOf(all), s)
	reported := o.faulty // by a key or a relation, whose incident also makes the whole row odd
	joint, age := m.assess(wholeRows, joint, distance, n, mostAlarms(o.inSeries()), s)
	if reported && joint >= Alarm {
		joint = subdue(joint)
	}
	if o.explains(joint) {
		m.blameCombination(o, joint, n, s)
	}
	if age < 1 {
		distance = -1
	}
	return max(score, joint), distance
}

// wholeRows is the view of the distances from the sample.
const wholeRows id = 0

// scoreValues compares each value with the earlier ones under its key, unless its series does that
// better, and returns the highest score. It sets the scratch's features, given the number of rows.
func (m *Detector) scoreValues(o *observation, rows float64, s *Scratch) (score float64) {
	chance := math.Log10(float64(len(o.numbers) + len(o.elements) + o.categories))
	discounted := func(v topScore) float64 { return max(v.score()-chance-handicap, 0) }

	var usual topScore // the top score of the numbers that are neither extreme nor part of an incident
	s.features = s.features[:0]
	for _, list := range [][]number{o.numbers, o.elements} {
		for i := range list {
			n := &list[i]
			p := m.keys.parts(s.id(n.key))
			numbers := numbersOf(p)
			b := numbers.bounds()
			n.odd = newOddness(math.Abs(n.value-b.center), unitOf(b.center, b.deviation))
			s.features = append(s.features, feature{n.key, n.value, numberScale(occurrences(p)/rows, b.center, b.deviation)})
			if n.established {
				continue
			}

			var v topScore
			v.weigh(n.odd, tailsOf(p), s)
			if v.extreme == 0 && m.incidents[n.key].began == 0 {
				usual.include(v)
				if o.threshold > 0 { // without a lower threshold, this score is too low to give a reason
					o.blame(n, outlier, discounted(v), b.center)
				}
				continue
			}
			own := m.temper(discounted(v), n.odd, tailsOf(p), s)
			own, age := m.assess(n.key, own, n.odd.size, occurrences(p), mostAlarms(o.inSeries()), s)
			n.withheld = age < 1
			o.blame(n, outlier, own, b.center)
			score = max(score, own)
		}
	}

	for i := range o.strings {
		if c := &o.strings[i]; !c.identifier {
			var v topScore
			v.weigh(c.oddness(), tailsOf(m.keys.parts(s.id(c.key))), s)
			own := discounted(v)
			o.note(m.stringFinding(c, rareString, own, s))
			score = max(score, own)
			s.features = append(s.features, feature{c.value, 1, valueScale(c.count / rows)})
		}
	}
	s.features = ordered(s.features)
	return max(score, discounted(usual))
}

func (c *category) oddness() oddness { return newOddness(rarity(c.of, c.count), 0) }

// learnRow learns a datum as a whole and its numbers, and returns the score that it had before.
func (m *Detector) learnRow(o *observation, s *Scratch) float64 {
	m.resumeScaling()
	score, distance := m.scoreRow(o, s)
	all := m.keys.update(allData)
	n, own := occurrences(all), &all[2]
	own.count++
	if distance >= 0 {
		own.odd.record(newOddness(distance, 0))
	}
	if !o.faulty {
		m.sample.add(s.features, n, random(m.server, n))
	}
	m.learnRelations(o, n, s)
	m.learnIncidents(o)

	for _, list := range [][]number{o.numbers, o.elements} {
		for i := range list {
			p := m.keys.update(s.id(list[i].key))
			numbers, own := numbersOf(p), &p[2]
			own.catchUp(restartsOf(p))
			own.count++
			if !list[i].withheld && own.numbers.add(list[i].value, numbers) {
				own.odd.record(list[i].odd)
			}
			// A series follows its own unit, and its key may have several series of different sizes.
			if m.third && !list[i].established && follow(p, list[i].value, numbers.bounds()) {
				m.rescale = 0
			}
		}
	}
	if n >= m.rescale {
		m.scaleSample(s)
	}
	return score
}

// learnStrings counts the strings of a datum.
func (m *Detector) learnStrings(o *observation, s *Scratch) {
	for i := range o.strings {
		c := &o.strings[i]
		own := m.keys.own(s.id(c.key))
		own.count++
		if c.count == 0 {
			own.novel++
		}
		if !c.identifier || c.pattern {
			own.odd.record(c.oddness())
		}
		*m.values.own(s.id(c.value))++
	}
}

// scaleSample updates the scales of the features in the sample.
func (m *Detector) scaleSample(s *Scratch) {
	m.saved = nil
	rows := max(m.rows(), 1)
	m.rescale = m.sample.scale(rows, func(x id) float64 {
		if x%kinds == stringValue {
			return valueScale(m.count(x, s) / rows)
		}
		p := m.keys.parts(s.id(x))
		numbers := numbersOf(p)
		b := numbers.bounds()
		return numberScale(occurrences(p)/rows, b.center, b.deviation)
	})
}
