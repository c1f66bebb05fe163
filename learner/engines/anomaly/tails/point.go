package tails

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
)

// reading is what all points of a datum have in common.
type reading struct {
	hour int
	// handicap is subtracted from their scores, because the highest of several scores is high by chance.
	handicap float64

	// The remaining fields are zero before edition 3.
	third  bool
	legacy bool    // see supplement.legacy
	time   float64 // in seconds since 1970; 0 if there is none
	clock  float64 // time, shifted to the zone of the timestamp's column
	alone  bool    // whether the preceding points are unknown
	since  float64 // the time before which points may have been left out
}

// hasHabits reports whether the points are compared with what their series have done at that time of earlier days.
func (r *reading) hasHabits() bool { return r.time != 0 && !r.legacy }

// arrival is the next number of a series, and what is known about that series.
type arrival struct {
	*reading
	number float64
	stream *shared.Parts[stream]
	habit  *shared.Parts[habit]
}

// step is the result of moving a track by a point.
type step struct {
	finding
	odd       [views]oddness
	hourly    oddness
	schedule  schedule
	scheduled bool // whether the point belongs to an expected peak, which the track has skipped
}

// scorePoints returns the highest score of a datum's numbers in their series.
func (m *Detector) scorePoints(o *observation, s *Scratch) (score float64) {
	for i := range o.numbers {
		n := &o.numbers[i]
		name := s.id(o.seriesOf(n))
		p := arrival{&o.reading, n.value, m.series.parts(name), m.habits.parts(name)}
		t := trackOf(p.stream)
		if t == nil || m.needsDuels(o, t) && !m.isInformative(n, p, s) {
			continue
		}

		n.established = established(p.stream)
		result := step{finding: t.gapBefore(p)}
		if t.count >= warmUp {
			tentative := *t
			tentative.move(p, &result, s)
		}
		score = max(score, o.accept(n, &result))
	}
	return score
}

// learnPoints is like scorePoints, and learns the numbers.
func (m *Detector) learnPoints(o *observation, s *Scratch) (score float64) {
	for i := range o.numbers {
		n := &o.numbers[i]
		name := s.id(o.seriesOf(n))
		p := arrival{&o.reading, n.value, m.series.admit(name), &m.habits.none}
		if p.stream == nil { // the number is still compared with all others under its key
			continue
		}
		if m.supplemented() {
			p.habit = m.habits.change(name)
		}

		counts := true
		if t := trackOf(p.stream); m.needsDuels(o, t) {
			counts = m.isInformative(n, p, s)
			if t.count >= warmUp {
				m.duel(n, t, &p.habit[2])
			}
		}

		n.established = counts && established(p.stream)
		var result step
		p.learn(&result, s)
		if counts {
			score = max(score, o.accept(n, &result))
		}
	}
	return score
}

// accept records the step of a number's series, and returns its score.
func (o *observation) accept(n *number, result *step) float64 {
	if result.kind == longGap {
		result.column = o.timeColumn
		o.note(result.finding)
	} else {
		o.blame(n, result.kind, result.score, result.expected)
	}

	if result.scheduled { // the row is compared as if there were no peak
		n.value = result.schedule.base
		o.scheduled = append(o.scheduled, n.key)
	}
	return result.score
}

// learn adds the point to this server's parts of the series, and sets result.
func (p arrival) learn(result *step, s *Scratch) {
	own := &p.stream[2]
	if t := trackOf(p.stream); t == nil {
		own.track = &track{}
	} else if t != own.track {
		*own = mergeStreams(*own, stream{track: t.clone()})
	}

	t := own.track
	result.finding = t.gapBefore(p)
	warm, beginsHour := t.count >= warmUp, t.beginsHour(p)
	if warm {
		t.move(p, result, s)
	} else {
		own.collect(p.number, p.hour)
	}
	if p.time != 0 {
		t.pace.learn(p.time)
	}
	if result.schedule.changes > scheduleOf(p.habit).changes {
		p.habit[2].schedule = result.schedule
	}
	if !warm || result.scheduled {
		return
	}

	if result.score >= Alarm && t.pause == 0 { // after a gap, other numbers belong to the same anomaly
		t.pause, t.peak = rest, result.odd[outlier].size
	}
	own.record(&result.odd)
	if beginsHour {
		p.habit[2].hourly.record(result.hourly)
	}
	if p.third && t.hasCalmed(result.odd[jump], s.sum(t.tails(jump, p.stream))) {
		*own = stream{track: &track{restarts: t.restarts + 1, pace: t.pace}}
	}
}

// beginsHour reports whether a point is among the first of its hour, whose mean then still comes from earlier days.
func (t *track) beginsHour(p arrival) bool {
	const hour, first = day / 24, 3
	elapsed := float64(int64(p.clock) % hour) // math.Mod would take a tenth of a point's time
	return p.hasHabits() && t.seen[p.hour] > 0 && elapsed < first*(p.time-t.pace.latest)
}

// gapBefore scores the time since the last point of a series. A pause has no effect on that.
func (t *track) gapBefore(p arrival) finding {
	if p.time == 0 || p.alone || t.resumes(p) {
		return finding{}
	}
	return finding{kind: longGap, score: t.pace.score(p.time), value: p.time - t.pace.latest, expected: t.pace.period}
}

// resumes reports whether points may have been left out after the track's last point.
func (t *track) resumes(p arrival) bool { return p.since != 0 && t.pace.latest < p.since }

// follows reports whether a point directly follows the track's last point, judging by their timestamps.
func (t *track) follows(p arrival) bool {
	if p.legacy && !t.resumes(p) {
		return true
	}
	if p.alone || p.time == 0 || !t.pace.isRegular() {
		return !p.alone
	}
	periods := (p.time - t.pace.latest) / t.pace.period
	return periods >= 0 && periods < skipped
}

// move advances a track that has warmed up. It replaces the result's finding if the point has a higher score.
func (t *track) move(p arrival, result *step, s *Scratch) {
	follows := t.follows(p)
	if p.hasHabits() {
		result.schedule, result.scheduled = t.consultSchedule(p, follows)
	}
	if result.scheduled {
		t.count = addCounts(t.count, 1)
		return
	}
	if !follows && t.resumes(p) {
		t.last, t.center = p.number, p.number
	}

	mean, hourly := t.long, t.hours[p.hour]
	expected := [views]float64{jump: t.last, outlier: mean, shift: mean, drift: mean, spread: t.center, stuck: mean, daytime: hourly + t.offset}
	if p.hasHabits() && t.seen[p.hour] > 0 {
		result.hourly = newOddness(math.Abs(p.number-hourly), 0)
	}
	result.odd = t.advance(p.number, p.hour)

	var scores [views]topScore
	if follows {
		for v := range scores {
			scores[v].weigh(result.odd[v], t.tails(v, p.stream), s)
		}
	} else {
		scores[outlier].weigh(stale(result.odd[outlier]), t.tails(outlier, p.stream), s)
		scores[daytime].weigh(stale(result.hourly), [3]*tail{&p.habit[0].hourly, &p.habit[1].hourly, &p.habit[2].hourly}, s)
		expected[daytime] = hourly
	}

	score, view := strongest(&scores, p.handicap)
	if !p.alone {
		score = t.report(score, result.odd[outlier].size)
	}
	if score > result.score {
		result.finding = finding{kind: kind(view), score: score, expected: expected[view]}
	}
}

// stale reduces the distance from a mean that has not followed the latest points, as the means of the recorded distances had.
func stale(odd oddness) oddness {
	const allowance = 1.5
	return newOddness(odd.size/allowance, odd.unit)
}

// strongest returns the highest score of a point, and the view that explains it best.
func strongest(scores *[views]topScore, handicap float64) (score float64, view int) {
	var highest topScore
	for v := range scores {
		rarest := highest.extreme == 0 && scores[v].rarity > highest.rarity
		if scores[v].extreme > highest.extreme || rarest {
			view = v
		}
		highest.include(scores[v])
	}

	// A spike also moves the means and the variance.
	for _, plain := range [...]int{jump, outlier} {
		if scores[plain].extreme-handicap >= Alarm {
			view = plain
		}
	}
	return max(highest.score()-handicap, 0), view
}

// consultSchedule returns the schedule of a series after a point, and whether the point belongs to an expected peak.
func (t *track) consultSchedule(p arrival, follows bool) (next schedule, expected bool) {
	c, jumps := *scheduleOf(p.habit), t.tails(jump, p.stream)
	if !follows {
		c.base = t.hours[p.hour]
		difference := p.number - c.base
		return c, isSteep(math.Abs(difference), jumps) && c.covers(difference, p.clock, t.pace.latest)
	}

	next = c.next(p.number, t.last, p.clock, isSteep(math.Abs(p.number-t.last), jumps))
	return next, next.expects()
}
