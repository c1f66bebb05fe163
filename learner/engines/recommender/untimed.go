package recommender

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engines/recommender/timeline"
)

// A model of the method "items" from before release 1.6.0 has no timeline. A timeline would increase its size and change the
// scale of its scores, so the model stays without one, even after clear. It ranks by taste, has no evaluation, and drops no
// users.

// timed reports whether the model has a timeline.
func (u *users) timed() bool { return u.timeline != nil }

// needsTimeline reports whether the configuration gives every model a timeline.
func (u *users) needsTimeline() bool { return u.Timeline || u.Repeats }

// loadTimeline builds the timeline of the current rows. stored is nil if the loaded model has no timeline.
func (u *users) loadTimeline(stored *timeline.Stored, fromPeer bool) {
	if stored == nil && !u.needsTimeline() {
		u.dropTimeline()
		return
	}
	u.setTimeline(timeline.Load(u.Repeats, stored, u.rows, fromPeer))
}

func (u *users) dropTimeline() {
	// Release 1.6.0 added a timeline to older models automatically, so its users may expect one.
	if u.timed() && u.env.Log != nil {
		u.env.Log.Warn(`this model is from before release 1.6.0, so its scores are no probabilities, and it drops no users. ` +
			`The parameter "timeline": true converts it`)
	}

	u.Points().Reclaim()
	u.timeline = nil
	u.quality.Clear()
	clear(u.ahead)
}

// agreeOnTimeline makes either all servers of a MIX have a timeline, or none. They can differ if one has joined without
// copying the model, or has run release 1.6.0. A timeline prevails once it has begun to decide the scores.
func (u *users) agreeOnTimeline(m message) {
	ranks := func(s *timeline.Summary) bool { return s.Now() >= leastEvents }
	established := slices.ContainsFunc(m.summaries, ranks) || u.timed() && ranks(&u.timeline.Summary)
	untimedPeer := slices.ContainsFunc(m.set, func(id string) bool { return m.histories[id] == nil })

	switch {
	case established && !u.timed():
		u.setTimeline(timeline.Load(u.Repeats, nil, u.rows, true))
	case untimedPeer && !established && !u.needsTimeline():
		u.dropTimeline()
	}
}
