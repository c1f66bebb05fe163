package recommender

import (
	"github.com/jubatus/jubatus-go/internal/wire/delivery"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/methods/prequential"
	"github.com/jubatus/jubatus-go/learner/internal/methods/timeline"
)

// learn is update_row for the method "items".
func (m *model) learn(c *call) error {
	u := m.users
	if !u.timed() {
		return m.Index.Update(c.id, &c.vector)
	}

	event := u.eventOf(c)
	budget := u.budget(c.Call)
	if err := u.checkRoom(event, budget); err != nil {
		return err
	}
	if err := m.Index.Update(c.id, &c.vector); err != nil {
		return err
	}

	event.Withdrawn = u.originals.Zeros(c.id)
	quality := u.timeline.Learn(event, u.itemsOf(c.id))
	if quality != nil && !c.Call.Repeated() {
		u.quality.Add(quality.Model, quality.Popular)
	}
	u.shrink(budget)
	return nil
}

// eventOf returns the event in a call of update_row, whose arguments have been read.
func (u *users) eventOf(c *call) timeline.Event {
	e := timeline.Event{User: string(c.id)}
	for item, rating := range itemsIn(&c.vector) {
		e.Ratings = append(e.Ratings, timeline.Rating{Item: item, Value: rating})
	}

	record := delivery.Read(c.Call.Args)
	e.Source, e.Offset = record.Source, record.Offset
	if u.env.Peers != nil {
		e.Arrival = c.Call.Time(u.env.Now).UnixNano() // 0 in a journal from before release 1.6.0
	}
	return e
}

// getEvaluation appends the evaluation, which is empty for the methods that recommend no items.
func (r Recommender) getEvaluation(out []byte, _ *call) ([]byte, error) {
	if !r.hasItems() {
		return new(prequential.Rankings).Append(out), nil
	}
	if !r.Model.users.evaluates {
		return nil, prequential.ErrOff
	}
	return r.Model.users.quality.Append(out), nil
}

// Quality implements engine.Evaluated.
func (r Recommender) Quality() []engine.Figure {
	if !r.hasItems() || !r.Model.users.evaluates {
		return nil
	}
	return r.Model.users.quality.Quality()
}
