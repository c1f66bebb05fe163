package bandit

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// players are the tallies of all players. MIX does not share arms, because they
// are registered and deleted on all servers.
type players struct{ *shared.Table[tally] }

// NewFold implements engine.Mixable. A fold numbers arms independently of the
// model.
func (players) NewFold() engine.Fold { return shared.NewFold(tallies(newArms())) }

// Mixables implements engine.Engine.
func (b *Bandit) Mixables() []engine.Mixable { return b.mixables }

// Pack implements engine.Engine: [[arm…], common tallies, tallies in the diff].
func (b *Bandit) Pack(out []byte) []byte {
	out = b.arms.append(mpack.AppendArrayHeader(out, 3))
	return b.players.AppendDiff(b.players.AppendCommon(out))
}

// Unpack implements engine.Engine. Missing elements at the end are empty.
func (b *Bandit) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	arms := newArms()
	players := shared.New(tallies(arms))
	d := mpack.Decode(r)
	d.Fields(arms.read, players.ReadCommon, func(d *mpack.Decoder) { players.ReadDiff(d, from) })
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("bandit model: %w", err)
	}
	return func() {
		*b.arms = *arms
		b.players.Replace(players)
	}, nil
}

// State implements engine.Stateful.
func (b *Bandit) State(s *engine.State) { s.Random(b.random) }
