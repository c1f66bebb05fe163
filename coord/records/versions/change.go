package versions

import "time"

// This file decides whether a model has changed since its last version, and how many examples it has.

// Report is what a server says about its model.
type Report struct {
	Incarnation string `json:"run"` // random, and new after each start of the server
	Tally       Tally  `json:"tally"`
	Epoch       uint64 `json:"epoch"`
	Config      string `json:"config"`
	// Fresh is set if this incarnation started with an empty model and an empty state directory.
	Fresh bool `json:"fresh,omitempty"`
	// Examples is nil unless the model counts them.
	Examples *uint64            `json:"examples,omitempty"`
	Quality  map[string]float64 `json:"quality,omitempty"`
	// Ended is when the model was replaced, if it is not the present one.
	Ended time.Time `json:"ended,omitzero"`
}

// Tally counts what one incarnation of a server has executed.
type Tally struct {
	Changes uint64 `json:"changes"` // calls that may have changed the model
	// The examples of calls that go to one server, to the two owners of a key, and to all servers.
	Single uint64 `json:"single,omitempty"`
	Owned  uint64 `json:"owned,omitempty"`
	Shared uint64 `json:"shared,omitempty"`
}

func (t Tally) plus(o Tally) Tally {
	return Tally{t.Changes + o.Changes, t.Single + o.Single, t.Owned + o.Owned, t.Shared + o.Shared}
}

// examples returns the number of distinct examples in t, which is the sum of the tallies of the given number of servers.
func (t Tally) examples(servers uint64) uint64 {
	return t.Single + t.Owned/min(servers, 2) + t.Shared/servers
}

// State is what all servers of a model have reported.
type State struct {
	Epoch        uint64           `json:"epoch"`
	Config       string           `json:"config"`
	Incarnations map[string]Tally `json:"runs"`
	Examples     *uint64          `json:"examples,omitempty"`

	fresh bool
}

// stateOf combines reports into a State. There must be at least one.
func stateOf(reports []Report) State {
	first := reports[0]
	s := State{Epoch: first.Epoch, Config: first.Config, Incarnations: map[string]Tally{}, Examples: first.Examples, fresh: first.Epoch == 0}
	for _, r := range reports {
		s.Incarnations[r.Incarnation], s.fresh = r.Tally, s.fresh && r.Fresh
	}
	return s
}

// changed reports whether the model may differ from its last version, which is nil if there is none.
// After a restart, an equal number of examples counts as no change, unless the answer must be certain.
func (s State) changed(last *Entry, certain bool) bool {
	var before State
	if last != nil {
		before = last.State
	}
	for run, t := range s.Incarnations {
		if t.Changes != before.Incarnations[run].Changes {
			return true
		}
	}
	switch {
	case last == nil && s.Examples != nil:
		return *s.Examples > 0
	case last == nil:
		return !s.fresh
	case s.Epoch != before.Epoch || s.Config != before.Config:
		return true
	case s.Examples != nil && !certain:
		return *s.Examples != last.Examples
	}
	for run := range before.Incarnations { // an incarnation that has ended may have learned more
		if _, continues := s.Incarnations[run]; !continues {
			return true
		}
	}
	return false
}

// examples returns the model's own count of examples. Without one, it adds the tallies since the last version to that version's
// count, or to base if a new epoch has begun.
func (s State) examples(last *Entry, base uint64) uint64 {
	if s.Examples != nil {
		return *s.Examples
	}
	var before State
	if last != nil {
		if before = last.State; before.Epoch == s.Epoch {
			base = last.Examples
		}
	}
	var now, was Tally
	for run, t := range s.Incarnations {
		now, was = now.plus(t), was.plus(before.Incarnations[run])
	}
	servers := uint64(len(s.Incarnations))
	return base + now.examples(servers) - was.examples(servers)
}

// quality returns the means of the servers' metrics, or nil. last is the model's last version, or nil.
//
// An idle server keeps metrics of examples that may be days old. So each server is weighted by its examples since last. If no
// server with metrics has any, the weights are the examples of the whole incarnations, and failing that, equal.
func quality(reports []Report, last *Entry) map[string]float64 {
	var before State
	if last != nil {
		before = last.State
	}

	for _, weight := range []func(Report) uint64{
		func(r Report) uint64 { return r.Tally.examples(1) - before.Incarnations[r.Incarnation].examples(1) },
		func(r Report) uint64 { return r.Tally.examples(1) },
		func(Report) uint64 { return 1 },
	} {
		if means := weightedMeans(reports, weight); len(means) > 0 {
			return means
		}
	}
	return nil
}

// weightedMeans returns the mean of each metric that a report with a weight above 0 has.
func weightedMeans(reports []Report, weight func(Report) uint64) map[string]float64 {
	means, weights := map[string]float64{}, map[string]float64{}
	for _, r := range reports {
		w := float64(weight(r))
		if w == 0 {
			continue
		}
		for name, value := range r.Quality {
			weights[name] += w
			means[name] += (value - means[name]) * (w / weights[name])
		}
	}
	return means
}
