package retention

const (
	// The probes track 1/sampling of the ids, each in a slot chosen by its hash. probeSlots suffices for about two million ids.
	sampling   = 64
	probeSlots = 1 << 14

	// A ballot counts returns of evicted ids, and grants room if majority of them deserve it. About 40 % of
	// random gaps look regular, and 70 % of the gaps of ids that take turns in changing order.
	ballot   = 64
	majority = 42

	// graceTurns is for how many turns a successful ballot applies. Ids need half as many to be established.
	graceTurns = 2 * establishing
)

// probes follows a sample of the ids, whether the table has them or not. Whenever one returns after its eviction, that
// counts for more room if its gaps are regular, as those of a fleet's hosts are, or if it would be mature by now.
// Combinations of a table's categories also return, but at random, and there can be millions of them.
type probes struct {
	slots map[uint64]probe

	// The evicted ids that have returned in the current ballot, and how many of them count for more room.
	returns, deserving uint64
	longest            uint64 // the longest gap of a deserving id

	turn  uint64 // the longest gap in the last successful ballot
	until uint64 // the clock at which that ballot's result expires
}

type probe struct {
	hash    uint64
	last    uint64 // the clock at the id's latest update
	gap     uint64 // the time between the id's last two turns; 0 in its first turn
	updates uint64
}

// grace returns for how long an id on probation is kept without an update.
func (p *probes) grace(clock uint64) uint64 {
	if clock >= p.until {
		return 0
	}
	return 2 * p.turn
}

// observe records an update. At the end of a ballot that grants no room, it returns an estimate of the updates lost during the
// ballot.
func (p *probes) observe(id []byte, clock uint64, present bool) (lost uint64) {
	hash := hashOf(id)
	if hash%sampling != 0 {
		return 0
	}
	if p.slots == nil {
		p.slots = map[uint64]probe{}
	}

	before, found := p.slots[slotOf(hash)]
	if !found || before.hash != hash {
		p.slots[slotOf(hash)] = probe{hash: hash, last: clock, updates: 1}
		return 0
	}

	// Several updates in quick succession are one turn.
	const quick = 64
	gap := clock - before.last
	now := probe{hash: hash, last: clock, gap: gap, updates: before.updates + 1}
	sameTurn := gap*quick < before.gap
	if sameTurn {
		now.gap = before.gap
	}
	p.slots[slotOf(hash)] = now

	hadTwoTurns := before.gap*quick >= gap
	if present || sameTurn || !hadTwoTurns {
		return 0
	}
	regular := gap <= 2*before.gap && before.gap <= 2*gap
	return p.count(regular || now.updates >= mature, gap, clock)
}

// count adds the return of an evicted id to the ballot.
func (p *probes) count(deserving bool, gap, clock uint64) (lost uint64) {
	p.returns++
	if deserving {
		p.deserving++
		p.longest = max(p.longest, gap)
	}
	if p.returns < ballot {
		return 0
	}

	if p.deserving >= majority {
		p.turn = p.longest
		p.until = clock + graceTurns*p.turn
	} else {
		lost = ballot * sampling
	}
	p.returns, p.deserving, p.longest = 0, 0, 0
	return lost
}

func slotOf(hash uint64) uint64 { return hash / sampling % probeSlots }

// hashOf is FNV-1a, whose lowest bits are improved with its highest.
func hashOf(id []byte) uint64 {
	hash := uint64(14695981039346656037)
	for _, b := range id {
		hash = (hash ^ uint64(b)) * 1099511628211
	}
	return hash ^ hash>>32
}
