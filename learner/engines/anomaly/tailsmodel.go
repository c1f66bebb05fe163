package anomaly

import (
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/retention"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/tails"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// tailsModel is the model of the method tails in one of the editions.
type tailsModel interface {
	engine.Part
	engine.Stateful
	Mixables() []engine.Mixable
	Status(set func(key, value string))
	Clear()
	Budget() retention.Budget
	// appendColumns appends the answer of get_columns.
	appendColumns(out []byte) ([]byte, error)
	// appendExample appends the answer of get_example.
	appendExample(out []byte) []byte

	// admit refuses a datum that is not valid whatever the model has learned, and Check one that
	// does not fit the model. They need no lock. Score and Learn only take admitted data.
	admit(d *datum.Datum) error
	Check(d *datum.Datum, s *tails.Scratch) error
	Score(d *datum.Datum, now time.Time, s *tails.Scratch) (float64, error)
	Learn(d *datum.Datum, now time.Time, s *tails.Scratch) (float64, error)
	// ScoreAlone and Resume are for data that do not follow the learned ones. They differ from Score and Learn from edition 3 on.
	ScoreAlone(d *datum.Datum, now time.Time, s *tails.Scratch) (float64, error)
	Resume(d *datum.Datum, now time.Time, since float64, s *tails.Scratch) (float64, error)
	// route returns the key by which the ring assigns a datum to the server that learns it, or
	// nil if any server can. The model is not locked before or after.
	route(c *engine.Call, s *tailsCall) ([]byte, error)
}

// newTailsModel returns the empty model of a server.
func newTailsModel(o fv.Options, server string) tailsModel {
	if o.Edition == edition.First {
		return firstTails{tails.New(server)}
	}
	table := columns.New(o.Columns)
	table.Unscaled, table.Edition = true, o.Edition
	return secondTails{tails.NewDetector(server, table), table}
}

// firstTails is the model of edition 1.
type firstTails struct{ *tails.Model }

// admit requires all numbers to be finite.
func (firstTails) admit(d *datum.Datum) error {
	for i := range d.Nums {
		if x := d.Nums[i].Value; !finite.Ok(x) {
			return finite.Check("the number "+strconv.Quote(string(d.Nums[i].Key)), x)
		}
	}
	return nil
}

func (firstTails) appendColumns([]byte) ([]byte, error) { return nil, columns.ErrNone }

func (firstTails) appendExample(out []byte) []byte { return appendNoExample(out) }

func appendNoExample(out []byte) []byte { return new(datum.Datum).Append(out) }

func (firstTails) Check(*datum.Datum, *tails.Scratch) error { return nil }

func (m firstTails) Score(d *datum.Datum, now time.Time, s *tails.Scratch) (float64, error) {
	return m.Model.Score(d, now, s), nil
}

func (m firstTails) Learn(d *datum.Datum, now time.Time, s *tails.Scratch) (float64, error) {
	return m.Model.Learn(d, now, s), nil
}

func (m firstTails) ScoreAlone(d *datum.Datum, now time.Time, s *tails.Scratch) (float64, error) {
	return m.Score(d, now, s)
}

func (m firstTails) Resume(d *datum.Datum, now time.Time, _ float64, s *tails.Scratch) (float64, error) {
	return m.Learn(d, now, s)
}

func (firstTails) route(_ *engine.Call, s *tailsCall) ([]byte, error) {
	switch {
	case !tails.IsPoint(&s.datum):
		return nil, nil
	case len(s.datum.Nums[0].Key) == 0: // an empty key has an owner, too
		return []byte{}, nil
	}
	return s.datum.Nums[0].Key, nil
}

// secondTails is the model of later editions. It reads a datum while the model is locked, so that a
// replay of the journal reads it with the same columns.
type secondTails struct {
	*tails.Detector
	columns *columns.Table
}

func (m secondTails) appendColumns(out []byte) ([]byte, error) { return m.columns.AppendList(out), nil }

func (m secondTails) appendExample(out []byte) []byte { return m.columns.Example.Pack(out) }

// admit accepts all data, because the columns decide which numbers count.
func (secondTails) admit(*datum.Datum) error { return nil }

func (m secondTails) route(c *engine.Call, s *tailsCall) ([]byte, error) {
	c.RLock()
	defer c.Unlock()
	return m.Route(&s.datum, &s.scratch)
}
