package estimator

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/tails"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// Scoring is how Answers asks an anomaly detector.
type Scoring struct {
	Learn   bool // whether the model learns each row after scoring it; Answers must then not be called concurrently
	Explain bool // whether alarms get their reasons

	Threshold float64 // the score from which a row is an alarm; 0 means tails.Alarm

	since float64 // the first time in the rows, in Unix seconds
}

// IsAlarm reports whether a score reaches the threshold.
func (s Scoring) IsAlarm(score float64) bool { return score >= cmp.Or(s.Threshold, tails.Alarm) }

// Lowered reports whether the threshold is below the default.
func (s Scoring) Lowered() bool { return s.Threshold > 0 && s.Threshold < tails.Alarm }

// DetectorStatus describes the model of an anomaly detector.
type DetectorStatus struct {
	Series bool // whether scores depend on the preceding rows
	Legacy bool // whether it is a stored model that compares each point with the previous one, whatever their times

	DroppedPoints int // points of series that the model could not track, on all servers together
}

// DetectorStatus returns the status of an anomaly detector. A flag is set if it is set on any server.
func (m *Model) DetectorStatus(ctx context.Context) (s DetectorStatus, err error) {
	status, err := m.Anomaly(m.name).GetStatus(ctx)
	for _, values := range status {
		if n, ok := values["num_series"]; ok && n != "0" {
			s.Series = true
		}
		if values["legacy_model"] == "true" {
			s.Legacy = true
		}
		dropped, _ := strconv.Atoi(values["dropped_points"]) // only the method tails reports this key
		s.DroppedPoints += dropped
	}
	return s, err
}

// Add trains an anomaly detector with an example. It returns the example's score before learning, or NaN if it has
// no value to learn, and on request the reason for an alarm.
func (m *Model) Add(ctx context.Context, x *examples.Example, explain bool) (Answer, error) {
	result, err := m.detector(wire.Scoring{Since: m.Scoring.since}).Add(ctx, x.Data())
	if isUnknown(err) {
		return Answer{Value: math.NaN()}, nil
	}
	m.sent.add(1, err)
	return m.answerOf(ctx, result, explain), err
}

// AddAll calls Add with reasons for each example, in order. After an error, it returns the answers before the failed example.
func (m *Model) AddAll(ctx context.Context, batch []examples.Example) (all []Answer, err error) {
	// A cluster gives each call to any of its servers, so only waiting for each answer keeps the rows of a series in order.
	if m.servers != 1 {
		for i := range batch {
			answer, err := m.Add(ctx, &batch[i], true)
			if err != nil {
				return all, err
			}
			all = append(all, answer)
		}
		return all, nil
	}

	// A server keeps the reasons for only 50 alarms, so they are fetched before more can be raised.
	const rowsAtOnce = 50
	for rows := range slices.Chunk(batch, rowsAtOnce) {
		results, err := m.addPipelined(ctx, rows)
		for _, result := range results {
			all = append(all, m.answerOf(ctx, result, true))
		}
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// addPipelined returns the results of add for some examples, or those before an error.
func (m *Model) addPipelined(ctx context.Context, rows []examples.Example) (results []client.RowScore, err error) {
	failed := false
	done := func(encoded []byte, err error) error {
		result := client.RowScore{Score: math.NaN()}
		if isUnknown(err) {
			err = nil
		} else if m.sent.add(1, err); err == nil {
			d := mpack.Decode(new(mpack.NewReader(encoded)))
			d.Fields(&result.ID, &result.Score)
			err = d.Err()
		}
		if failed = failed || err != nil; !failed {
			results = append(results, result)
		}
		return err
	}

	p := m.Pipeline()
	for i := range rows {
		method, params := m.learning(nil, rows[i:i+1])
		if !p.Send(ctx, RowUpdate{Method: method, Params: params, Done: done}) {
			break
		}
	}
	err = p.Wait(ctx)
	return results, err
}

// answerOf returns the answer for a result of add. With explain, an alarm gets its reason.
func (m *Model) answerOf(ctx context.Context, result client.RowScore, explain bool) Answer {
	answer := Answer{Value: result.Score}
	if explain && result.Score >= max(m.Scoring.Threshold, tails.Alarm) {
		answer.Label = m.reasonOf(ctx, result.ID)
	}
	return answer
}

// reasonOf returns the reason for a recent alarm, or "" if the server does not give it. That is no error: the row has been learned.
func (m *Model) reasonOf(ctx context.Context, id string) string {
	params := mpack.AppendBool(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), m.name), true) // see optional.Wanted
	result, err := m.Transport().Call(ctx, "get_anomalies", params, true)
	if err != nil {
		return ""
	}

	var reasons []client.OutlierReason
	d := mpack.Decode(new(mpack.NewReader(result)))
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		if d.String() != id {
			d.Skip()
			continue
		}
		d.Fields(nil, nil, nil, func(d *mpack.Decoder) { reasons = mpack.List(d, readReason) })
	}
	return joinReasons(reasons)
}

func readReason(d *mpack.Decoder) (r client.OutlierReason) {
	d.Fields(&r.Key, &r.Kind, &r.Value, &r.Expected, &r.Text)
	return r
}

func joinReasons(reasons []client.OutlierReason) string {
	texts := make([]string, len(reasons))
	for i, r := range reasons {
		texts[i] = r.Text
		if r.Text == "" { // a caller with the role query gets no text
			texts[i] = r.Key + ": " + r.Kind
		}
	}
	return strings.Join(texts, ". ")
}

// Admit fails if Answers would learn some rows of a batch and then refuse one. A caller that resends the remaining
// rows needs this check.
func (m *Model) Admit(ctx context.Context, batch []examples.Example) error {
	if !m.Scoring.Learn {
		return nil
	}
	for i := range batch {
		if _, err := m.Anomaly(m.name).CalcScore(ctx, batch[i].Data()); err != nil && !isUnknown(err) {
			return err
		}
	}
	return nil
}

// scores returns the answers of an anomaly detector, or those before an error. A row without a value that the model knows has NaN.
func (m *Model) scores(ctx context.Context, batch []examples.Example) ([]Answer, error) {
	score := m.scoreAlone
	if m.Scoring.Learn {
		score = m.scoreAndLearn
	}

	all := make([]Answer, 0, len(batch))
	for i := range batch {
		answer, err := score(ctx, &batch[i])
		if isUnknown(err) {
			answer.Value = math.NaN()
		} else if err != nil {
			return all, err
		}

		// The reason marks an alarm, so one is needed even if the method or the server gives none.
		if m.Scoring.Threshold > 0 && m.Scoring.IsAlarm(answer.Value) {
			answer.Label = cmp.Or(answer.Label, "the score reaches the threshold")
		}
		all = append(all, answer)
	}
	return all, nil
}

// scoreAlone scores a row without comparing it with the last one that the model has learned.
func (m *Model) scoreAlone(ctx context.Context, x *examples.Example) (Answer, error) {
	row := m.backdated(x.Data())
	score, err := m.detector(wire.Scoring{Alone: true}).CalcScore(ctx, row)
	if err != nil || !m.Scoring.Explain || !m.Scoring.IsAlarm(score) {
		return Answer{Value: score}, err
	}
	return m.explain(ctx, row, true)
}

// explain returns the score of a row and its reasons. alone is as in wire.Scoring.
func (m *Model) explain(ctx context.Context, row client.Datum, alone bool) (Answer, error) {
	explanation, err := m.detector(wire.Scoring{Alone: alone, Threshold: m.Scoring.Threshold}).Explain(ctx, row)
	if err != nil {
		return Answer{}, fmt.Errorf("explain the score: %w", err)
	}
	return Answer{Value: explanation.Score, Label: joinReasons(explanation.Reasons)}, nil
}

// scoreAndLearn scores a row as add does.
func (m *Model) scoreAndLearn(ctx context.Context, x *examples.Example) (Answer, error) {
	if !m.Remote {
		// The private copy of a model file must not learn new columns, and its series must not see a gap before the first row.
		row := x.Data()
		if _, err := m.Anomaly(m.name).CalcScore(ctx, row); err != nil {
			return Answer{}, err
		}
		if m.Scoring.since == 0 {
			m.Scoring.since = m.latestTime(row)
		}
	}

	if m.Scoring.Explain && m.Scoring.Lowered() {
		return m.explainAndAdd(ctx, x)
	}
	return m.Add(ctx, x, m.Scoring.Explain)
}

// explainAndAdd is Add for a threshold below tails.Alarm. A model keeps no reasons for such scores, so it is asked before it learns.
func (m *Model) explainAndAdd(ctx context.Context, x *examples.Example) (Answer, error) {
	before, _ := m.explain(ctx, x.Data(), false) // as in reasonOf, a row is learned even without a reason
	answer, err := m.Add(ctx, x, true)

	// If only explain finds an anomaly, its reason does not apply: it takes the time before a file's first row for a gap.
	bothLow := before.Value < tails.Alarm && answer.Value < tails.Alarm
	if bothLow && m.Scoring.IsAlarm(answer.Value) {
		answer.Label = before.Label
	}
	return answer, err
}

// latestTime returns the latest time in a datum, in Unix seconds, or 0 if it has none.
func (m *Model) latestTime(d client.Datum) (latest float64) {
	for key, zone := range m.times {
		if t, ok := timeIn(zone, d[key]); ok {
			latest = max(latest, float64(t.Unix()))
		}
	}
	return latest
}

// backdated changes and returns a datum. It makes its times 400 years earlier, which keeps their hours and weekdays.
// A stored model with the status legacy_model would otherwise find a gap between its last point and each row.
func (m *Model) backdated(d client.Datum) client.Datum {
	for key, zone := range m.times {
		if t, ok := timeIn(zone, d[key]); ok && t.Year() > 1400 {
			d[key] = t.AddDate(-400, 0, 0).Format(time.DateTime) // without an offset, because the zone's offset differed 400 years ago
		}
	}
	return d
}

// detector returns a client whose calls have some options.
func (m *Model) detector(options wire.Scoring) client.Anomaly {
	if options == (wire.Scoring{}) {
		return m.Anomaly(m.name)
	}
	return client.New(withOptions{m.Transport(), options}).Anomaly(m.name)
}

// withOptions is a transport that adds an argument to each call.
type withOptions struct {
	client.Transport
	options wire.Scoring
}

func (t withOptions) Call(ctx context.Context, method string, params []byte, repeatable bool) ([]byte, error) {
	r := mpack.NewReader(params)
	n, err := r.ArrayHeader()
	if err != nil {
		return nil, err
	}
	longer := append(mpack.AppendArrayHeader(nil, n+1), r.Rest()...)
	return t.Transport.Call(ctx, method, t.options.Append(longer), repeatable)
}
