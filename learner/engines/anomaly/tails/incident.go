package tails

import "math"

// incident is a run of high scores in one view of rows: a key, a relation, or the distance from the sample. The view does not
// learn from it, because it would then miss the next one. An incident that lasts is a change, and is learned.
type incident struct {
	began  float64 // the number of rows that the view had seen at the start; 0 if there is no incident
	calm   float64 // the rows since the last high score
	alarms float64 // the number of alarms raised
	peak   float64 // the largest oddness in the incident
}

const (
	// suspicious is the score that prolongs an incident, and from which a view gives a reason.
	suspicious = 2
	// recovery is how many rows with lower scores end an incident.
	recovery = 20
	// grave is the score beyond which an incident may raise further alarms.
	grave = Alarm + 1
	// insistence is the factor by which the alarms allowed for an incident grow with each additional point of score.
	insistence = 2
)

// next returns the incident after one more row, and the score to report for that row. seen is the number of rows before it,
// and most limits the alarms.
func (c incident) next(score, oddness, seen, most float64) (incident, float64) {
	switch {
	case c.began == 0 && (score < Alarm || seen < few):
		return c, score
	case c.began == 0:
		return incident{began: seen, alarms: 1, peak: oddness}, score
	case score < suspicious && c.calm+1 >= recovery:
		return incident{}, score
	case score < suspicious:
		c.calm++
		return c, score
	}

	escalates := oddness > escalation*c.peak
	c.calm, c.peak = 0, max(c.peak, oddness)
	if score < Alarm {
		return c, score
	}

	// Healthy data also drift past the threshold, so only a high score is repeated often.
	repeats := min(math.Pow(insistence, score-grave), most)
	exhausted := c.alarms+1 > repeats && !escalates
	subsides := escalation*oddness < c.peak
	if exhausted || subsides {
		return c, subdue(score)
	}
	c.alarms++
	return c, score
}

// subdue maps the score of an alarm to one just below Alarm, and keeps the order of such scores.
func subdue(score float64) float64 { return subdued + (Alarm-subdued)*(1-Alarm/score)/2 }

// age returns how long an incident has lasted, scaled so that it counts as a change at 1. It is infinite without an incident.
func (c incident) age(seen float64) float64 {
	if c.began == 0 {
		return math.Inf(1)
	}
	return math.Abs(seen-c.began) / min(delay, c.began/3) // a key that was forgotten counts from 0 again
}

// progress is the effect of a row on the incident of a view.
type progress struct {
	view id
	next incident
}

// assess returns the score to report for a view of the scratch's datum, and the age of an incident that earlier rows have begun.
// So the first row of an incident is learned, and outliers that keep recurring become usual.
func (m *Detector) assess(view id, score, oddness, seen, most float64, s *Scratch) (reported, age float64) {
	o, c := &s.observation, m.incidents[view]
	slight := score >= Alarm && score < grave
	if slight && len(o.scheduled) > 0 { // a job also moves other numbers, by too little for peaks of their own
		score = subdue(score)
	}
	if !m.supplemented() || o.alone {
		return score, math.Inf(1)
	}

	next, reported := c.next(score, oddness, seen, most)
	if next != c {
		o.progress = append(o.progress, progress{view, next})
	}
	age = c.age(seen)
	o.faulty = o.faulty || age < 1 && score >= suspicious
	return reported, age
}

// mostAlarms returns how many alarms an incident may raise. The limit is low if a series would raise an alarm, too.
func mostAlarms(series bool) float64 {
	if series {
		return 3
	}
	return 20
}

// learnIncidents applies the effects of a row.
func (m *Detector) learnIncidents(o *observation) {
	for _, p := range o.progress {
		if len(m.incidents) >= usualKeys { // incidents of keys that have disappeared never end
			clear(m.incidents)
		}
		if p.next.began == 0 {
			delete(m.incidents, p.view)
		} else {
			m.incidents[p.view] = p.next
		}
	}
}
