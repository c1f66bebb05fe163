package stacked

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/selected"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// local is what a server knows about the rows that it has learned itself. It is in checkpoints, but not in models.
type local struct {
	repeats   repeats
	arrivals  arrivals
	drift     drift
	dates     dateWatch
	rehearsal rehearsal
}

func newLocal(o *Options) local {
	return local{dates: dateWatch{log: o.Log}, rehearsal: rehearsal{reader: rows.NewReader(o.Declarations)}}
}

func (l *local) numbers() []*float64 {
	r := &l.rehearsal
	return []*float64{&r.warmUp, &r.refitted, &r.fitted.Mean, &r.fitted.Deviation, &l.arrivals.upload.rows}
}

// deleteLabel forgets the label with the given number, and its rows.
func (l *local) deleteLabel(label int) {
	l.arrivals.bursts.Delete(label)
	l.rehearsal.reservoir.erase(label)
	l.drift.probed.erase(label)
	if label < len(l.drift.surprise.usual) {
		l.drift.surprise.usual[label] = usualLoss{}
	}
}

// State implements engine.Stateful.
func (m *Model) State(s *engine.State) { s.Part(localPart{m}) }

type localPart struct{ *Model }

// The number of members of the local part in checkpoints: of format 4, of formats 5 to 9, of format 10, and of later ones.
const firstMembers, membersWithoutDelays, membersWithoutCourses, localMembers = 4, 10, 12, 14

// Pack appends [surprise, fingerprints, their counts, network, bursts, reservoir, rows of the probation,
// category of the upload, misfit, numbers, call, clocks, sampler, courses].
func (m localPart) Pack(b []byte) []byte {
	r := &m.repeats
	b = m.drift.surprise.append(mpack.AppendArrayHeader(b, localMembers))
	b = flat.Append(flat.Append(b, r.prints), []uint64{r.streak, r.rows, r.fresh})
	if m.ensemble.network == nil {
		b = mpack.AppendNil(b)
	} else {
		b = m.ensemble.network.AppendState(b)
	}
	b = m.drift.probed.append(m.rehearsal.reservoir.append(m.arrivals.bursts.Append(b)))
	b = mpack.AppendUint(b, m.arrivals.upload.category)
	b = flat.AppendFields(mpack.AppendBool(b, m.rehearsal.misfit), m.local.numbers())
	return m.dates.append(b)
}

// Unpack changes the network at once, because it has exclusive access.
func (m localPart) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	e := &m.ensemble
	l := newLocal(&m.options)
	d := mpack.Decode(r)
	members := d.Array()
	flat.Require(d, slices.Contains([]int{firstMembers, membersWithoutDelays, membersWithoutCourses, localMembers}, members))
	if members > firstMembers {
		l.drift.surprise = readSurprise(d)
	} else {
		d.Skip() // the old format has the means of a different loss here
	}
	prints, counts := flat.Read[uint32](d), flat.Read[uint64](d)
	if flat.Require(d, len(counts) == 3 && (len(prints) == 0 || len(prints) == recentPrints)) {
		l.repeats = repeats{prints, counts[0], counts[1], counts[2]}
	}
	if e.network == nil {
		d.Skip()
	} else {
		e.network.ReadState(d, new(e.context()))
	}
	if members > firstMembers {
		known := func(label int) bool { return slices.Contains(e.context().Labels, label) }
		l.arrivals.bursts = selected.Read(d)
		l.rehearsal.reservoir = readReservoir(d, known)
		l.drift.probed = readReservoir(d, known)
		l.arrivals.upload.category = d.Uint64()
		l.rehearsal.misfit = d.Bool()
		flat.ReadFields(d, l.numbers(), 1e200)
	}
	if members >= membersWithoutCourses {
		l.dates.readClocks(d, &e.catalog)
	}
	if members == localMembers {
		l.dates.readCourses(d)
	}
	return func() {
		m.local = l
		m.dates.markWatched(&e.catalog)
	}, d.Err()
}
