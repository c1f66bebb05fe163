package calibration

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Thresholds has the recent answers of a classifier. The zero value is empty.
type Thresholds struct {
	trailing
	common tally  // the answers that all servers have
	own    tally  // the answers since the last MIX
	unsent *tally // the answers since the last diff; nil unless its MIX result is pending
}

// fadeEvery is the number of answers after which a tally is cut back to its window.
const fadeEvery = 512

// Add counts an answer.
func (t *Thresholds) Add(a *Answer) {
	for _, to := range [...]*tally{&t.own, t.unsent} {
		if to == nil {
			continue
		}
		to.count(a)
		due := int64(to.answers)%fadeEvery == 0
		if due && to.answers > to.window()+fadeEvery/2 {
			*to = joined(new(tally), to)
		}
	}
}

// AddEncoded counts the answers that Answer.Append has written, as far as they are valid.
func (t *Thresholds) AddEncoded(answers []byte) {
	var a Answer
	r := mpack.NewReader(answers)
	for d := mpack.Decode(&r); r.Len() > 0; {
		if a.read(d); d.Err() != nil {
			return
		}
		t.Add(&a)
	}
}

// Table returns the thresholds of a label. It is empty if no recent example has that label.
func (t *Thresholds) Table(label string) Table {
	all := joined(&t.common, &t.own)
	return all.table(label)
}

// AveragePrecisions returns the average precisions of the labels that recent examples have.
func (t *Thresholds) AveragePrecisions() map[string]float64 {
	all := joined(&t.common, &t.own)
	byLabel := map[string]float64{}
	for label := range all.labels {
		if table := all.table(label); len(table) > 0 {
			byLabel[label] = table.AveragePrecision()
		}
	}
	return byLabel
}

// Delete forgets a label. Its examples still count as negative examples of the other labels.
func (t *Thresholds) Delete(label []byte) {
	delete(t.common.labels, string(label))
	delete(t.own.labels, string(label))
	if t.unsent != nil {
		delete(t.unsent.labels, string(label))
	}
}

// Empty implements Record.
func (t *Thresholds) Empty() bool { return t.common.answers == 0 && t.own.answers == 0 }

// Clear implements Record.
func (t *Thresholds) Clear() { *t = Thresholds{} }

// Pack appends [common, own].
func (t *Thresholds) Pack(b []byte) []byte {
	return t.own.append(t.common.append(mpack.AppendArrayHeader(b, 2)))
}

// Unpack implements engine.Part.
func (t *Thresholds) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	d.ArrayOf(2)
	read := Thresholds{common: readTally(d), own: readTally(d)}
	if from == engine.FromPeer {
		read.own = tally{}
	}
	return func() { *t = read }, d.Err()
}

// Diff implements engine.Mixable.
func (t *Thresholds) Diff(b []byte) []byte {
	t.unsent = new(tally)
	return t.own.append(b)
}

// Requeue implements engine.Requeuer.
func (t *Thresholds) Requeue() { t.unsent = nil }

// Put implements engine.Mixable.
func (t *Thresholds) Put(r *mpack.Reader) (ok bool, err error) {
	d := mpack.Decode(r)
	mixed := readTally(d)
	if err := d.Err(); err != nil {
		return false, err
	}

	if mixed.answers > 0 {
		t.common = joined(&t.common, &mixed)
	}
	if t.unsent != nil {
		t.own, t.unsent = *t.unsent, nil
	}
	return true, nil
}

// NewFold implements engine.Mixable.
func (*Thresholds) NewFold() engine.Fold { return new(tallyFold) }

type tallyFold struct{ sum tally }

func (f *tallyFold) Add(diff *mpack.Reader) error {
	d := mpack.Decode(diff)
	next := readTally(d)
	f.sum.add(&next, 1)
	return d.Err()
}

func (f *tallyFold) Append(b []byte) []byte { return f.sum.append(b) }
