package stacked

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/delay"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/selected"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// local is what a server knows about the rows that it has learned itself. It is in checkpoints, but not in models.
type local struct {
	repeats   repeats
	bursts    selected.Detector
	upload    upload
	surprise  surprise
	call      delay.Call
	delays    delays
	reservoir reservoir

	// probed has the rows of the present probation, and is empty outside of one. They are in the reservoir, too, by chance.
	probed reservoir

	// warmUp is the number of rows until the reservoir of a loaded model can stand for its earlier rows. Only lessons are rehearsed
	// until it is 0.
	warmUp float64

	// misfit is set while the weights have yet to be refitted to a shape that has moved.
	misfit bool
	// fitted is the scale of the targets for which the weights are right: that before the present burst, or at its last refit.
	fitted shape.Scale
	// refitted is the used part of refitBudget. Each refit adds its rows, and each new row takes one away.
	refitted float64
}

func (l *local) numbers() []*float64 {
	return []*float64{&l.warmUp, &l.refitted, &l.fitted.Mean, &l.fitted.Deviation, &l.upload.rows}
}

// deleteLabel forgets the label with a number, and its rows.
func (l *local) deleteLabel(label int) {
	l.bursts.Delete(label)
	l.reservoir.erase(label)
	l.probed.erase(label)
	if label < len(l.surprise.usual) {
		l.surprise.usual[label] = usualLoss{}
	}
}

// State implements engine.Stateful.
func (m *Model) State(s *engine.State) { s.Part(localPart{m}) }

type localPart struct{ *Model }

// The members of the local part in checkpoints: of format 4, of formats 5 to 9, and of later ones.
const firstMembers, membersWithoutDelays, localMembers = 4, 10, 12

// Pack appends [surprise, fingerprints, their counts, network, bursts, reservoir, rows of the probation,
// category of the upload, misfit, numbers, call, delays].
func (m localPart) Pack(b []byte) []byte {
	r := &m.repeats
	b = m.surprise.append(mpack.AppendArrayHeader(b, localMembers))
	b = flat.Append(flat.Append(b, r.prints), []uint64{r.streak, r.rows, r.fresh})
	if m.network == nil {
		b = mpack.AppendNil(b)
	} else {
		b = m.network.AppendState(b)
	}
	b = m.probed.append(m.reservoir.append(m.bursts.Append(b)))
	b = mpack.AppendUint(b, m.upload.category)
	b = flat.AppendFields(mpack.AppendBool(b, m.misfit), m.local.numbers())
	return m.delays.append(m.call.Append(b))
}

// Unpack changes the network at once, because it has exclusive access.
func (m localPart) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	var l local
	d := mpack.Decode(r)
	members := d.Array()
	flat.Require(d, members == firstMembers || members == membersWithoutDelays || members == localMembers)
	if members > firstMembers {
		l.surprise = readSurprise(d)
	} else {
		d.Skip() // the means of another loss
	}
	prints, counts := flat.Read[uint32](d), flat.Read[uint64](d)
	if flat.Require(d, len(counts) == 3 && (len(prints) == 0 || len(prints) == recentPrints)) {
		l.repeats = repeats{prints, counts[0], counts[1], counts[2]}
	}
	if m.network == nil {
		d.Skip()
	} else {
		m.network.ReadState(d, new(m.context()))
	}
	if members > firstMembers {
		known := func(label int) bool { return slices.Contains(m.context().Labels, label) }
		l.bursts = selected.Read(d)
		l.reservoir = readReservoir(d, known)
		l.probed = readReservoir(d, known)
		l.upload.category = d.Uint64()
		l.misfit = d.Bool()
		flat.ReadFields(d, l.numbers(), 1e200)
	}
	if members == localMembers {
		l.call, l.delays = delay.ReadCall(d), readDelays(d)
	}
	return func() { m.local = l }, d.Err()
}
