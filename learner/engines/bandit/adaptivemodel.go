package bandit

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// adaptiveModel is the model of the method adaptive. Players and contexts have the same arms, but
// learn separately. It implements vectors.Model.
type adaptiveModel struct {
	arms     *arms
	players  audience
	contexts contexts
	random   *mt19937.Source // used for the choices of players
}

func newAdaptiveModel(retention float64, random *mt19937.Source) *adaptiveModel {
	a := newArmsWithShared()
	counts := newLedger(a, aging{retention: retention})
	rewards := newLedger(a, aging{retention: retention})
	weights := newLedger(a, agingOfEstimates(retention))

	// Replaying a journal from before release 1.6.0 adds rows that the journaled MIX results lack.
	rewards.AssumeIncluded = true
	weights.AssumeIncluded = true
	return &adaptiveModel{a, audience{counts, rewards}, contexts{features{weights}, rewards}, random}
}

// workspace is memory that players and contexts reuse. Their results are valid until its next use.
type workspace struct {
	byArm, second []sums   // the sums of a row, and of the row that corrects it
	own, shared   []weight // by feature
	id            []byte
}

func (m *adaptiveModel) ledgers() [3]ledger {
	return [3]ledger{m.players.ledger, m.contexts.rewards, m.contexts.features.ledger}
}

// valuesOf appends byArm[n] for each number n in arms.
func valuesOf[T any](dst []T, arms []uint32, byArm []T) []T {
	for _, arm := range arms {
		dst = append(dst, byArm[arm])
	}
	return dst
}

// zeros returns a zero value for each arm number, reusing memory if it is large enough.
func zeros[T any](memory []T, a *arms) []T {
	memory = slices.Grow(memory[:0], len(a.list))[:len(a.list)]
	clear(memory)
	return memory
}

func (m *adaptiveModel) deleteArm(name []byte) (bool, error) {
	arm, place := m.arms.find(name)
	if place < 0 {
		return false, nil
	}
	for _, l := range m.ledgers() {
		l.removeArm(arm)
	}
	m.arms.remove(arm)
	return true, nil
}

// Clear implements vectors.Model.
func (m *adaptiveModel) Clear() {
	*m.arms = *newArmsWithShared()
	for _, l := range m.ledgers() {
		l.Clear()
	}
}

// Mixables implements vectors.Model. Arms are registered and deleted on all servers instead.
func (m *adaptiveModel) Mixables() []engine.Mixable {
	return []engine.Mixable{m.players.ledger, m.contexts.rewards, m.contexts.features}
}

// Pack implements vectors.Model: the arms, and then the common part and the diff of each ledger.
func (m *adaptiveModel) Pack(b []byte) []byte {
	b = m.arms.append(mpack.AppendArrayHeader(b, 7))
	for _, l := range m.ledgers() {
		b = l.AppendDiff(l.AppendCommon(b))
	}
	return b
}

// Unpack implements vectors.Model.
func (m *adaptiveModel) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	fresh, d := newAdaptiveModel(m.players.retention, nil), mpack.Decode(r)
	d.ArrayOf(7)
	fresh.arms.read(d)
	for _, l := range fresh.ledgers() {
		l.ReadCommon(d)
		l.ReadDiff(d, from)
	}
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("bandit model: %w", err)
	}
	return func() {
		*m.arms = *fresh.arms
		for i, l := range m.ledgers() {
			l.Replace(fresh.ledgers()[i].Table)
		}
	}, nil
}

// Status implements vectors.Model.
func (m *adaptiveModel) Status(set func(key, value string)) {
	set("num_arms", strconv.Itoa(len(m.arms.order)))
}

// State implements engine.Stateful.
func (m *adaptiveModel) State(s *engine.State) { s.Random(m.random) }
