package recommender

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/recommender/timeline"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// learning is the state of an event while the index processes it.
type learning struct {
	active bool
	amends bool       // whether the timeline needs only the event's ratings
	row    *fv.Vector // the row that the index has stored
}

// Merges reports to the similar.Index whether to set only the ratings of an event, or the user's whole row.
func (u *users) Merges() bool { return u.learning.amends }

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

	event.Fresh = u.isFresh(c.Call, event)
	event.Owned = !m.StandsIn(c.id)
	row, err := m.updateIndex(c, u.timeline.Amends(event))
	if err != nil {
		return err
	}
	if event.Owned {
		originals, _ := u.originals.Row(c.id)
		event.Originals = len(originals)
	} else {
		event.Withdrawn = u.originals.Zeros(c.id)
	}

	quality := u.timeline.Learn(event, row)
	if quality != nil && !c.Call.Replaying() {
		u.quality.Add(quality.Model, quality.Popular)
	}
	u.shrink(budget)
	return nil
}

// isFresh returns the value for Event.Fresh. A replay may run on a peer's model, in which later events are
// normal, so the result is journaled, as the call's last recorded value and only if it is true.
func (u *users) isFresh(c *engine.Call, e timeline.Event) bool {
	if u.env.Peers == nil || !c.Replaying() && !u.timeline.ArrivedInFuture(e) {
		return false
	}
	_, err := c.Bytes(func() ([]byte, error) { return nil, nil })
	return err == nil
}

// updateIndex passes an event to the index and the original data. It returns the user's whole row, or nil if the timeline amends it.
func (m *model) updateIndex(c *call, amends bool) (timeline.Row, error) {
	u := m.users
	u.learning = learning{active: true, amends: amends}
	defer func() { u.learning = learning{} }()

	if err := m.Index.Update(c.id, &c.vector); err != nil || amends {
		return nil, err
	}
	return itemsIn(u.learning.row), nil
}

// eventOf returns the event in a call of update_row, whose arguments have been read.
func (u *users) eventOf(c *call) timeline.Event {
	c.ratings = u.ratingsIn(&c.vector, c.ratings)
	e := timeline.Event{User: string(c.id), Ratings: c.ratings}

	record := wire.ReadDelivery(c.Call.Args)
	e.Source, e.Offset = record.Source, record.Offset
	if u.env.Peers != nil {
		e.Arrival = c.Call.Time(u.env.Now).UnixNano() // 0 in a journal from before release 1.6.0
	}
	return e
}

// getEvaluation appends the evaluation, which is empty for the methods that recommend no items.
func (r Recommender) getEvaluation(out []byte, c *call) ([]byte, error) {
	if !r.hasItems() {
		return new(evaluation.Rankings).Append(out), nil
	}
	if !r.Model.users.evaluates {
		return nil, evaluation.ErrOff
	}
	return r.Model.users.quality.Respond(out, c.Call.Args), nil
}

// Quality implements engine.Evaluated.
func (r Recommender) Quality() []engine.Metric {
	if !r.hasItems() || !r.Model.users.evaluates {
		return nil
	}
	return r.Model.users.quality.Quality()
}
