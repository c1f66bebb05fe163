package bandit

// audience has the evidence of each player.
//
// Clients read a player's exact counts, so the counts cannot drift. Instead, a second row has the
// part of the sums that choices no longer rely on. Only players with many pulls have one.
type audience struct {
	ledger
	// forgotten shares its table with the rewards of contexts, whose other rows releases before 1.6.0 mix and save but do not read.
	forgotten ledger
}

// forgetEvery is the number of a player's pulls after which its evidence ages.
const forgetEvery = 500

func forgottenID(player []byte, w *workspace) []byte {
	w.id = append(append(w.id[:0], "forgotten/"...), player...)
	return w.id
}

// remembered returns the sums on which the choices for a player rely, by the numbers of arms.
func (p audience) remembered(player []byte, w *workspace) []sums {
	w.byArm = p.load(w.byArm, player)
	if p.retention < 1 {
		return w.byArm
	}

	w.second = p.forgotten.load(w.second, forgottenID(player, w))
	if !isPart(w.second, w.byArm) {
		return w.byArm
	}
	for arm, s := range w.second {
		w.byArm[arm] = w.byArm[arm].plus(-1, s)
	}
	return w.byArm
}

// isPart reports whether no arm has forgotten more pulls than it has. It is false if
// an earlier release has reset the player, or if the option memory was set for a while.
func isPart(forgotten, all []sums) bool {
	for arm, s := range forgotten {
		if s.n > all[arm].n {
			return false
		}
	}
	return true
}

// learn adds the sums of a pull, or only the reward of an earlier one.
func (p audience) learn(player []byte, arm uint32, added sums, w *workspace) {
	p.record(player, arm, added, uint64(added.n))
	drifts := added.n > 0 && p.retention == 1
	if drifts && p.steps(player)%forgetEvery == 0 {
		p.forget(player, w)
	}
}

// forget ages the evidence of a player by forgetEvery pulls.
func (p audience) forget(player []byte, w *workspace) {
	id := forgottenID(player, w)
	if !isPart(p.forgotten.load(nil, id), p.load(nil, player)) {
		p.forgotten.remove(id)
	}

	byArm := p.remembered(player, w)
	drifting := agingOfEstimates(1)
	decay := drifting.decayBy(forgetEvery * drifting.stepsOf(total(byArm)))
	for arm, s := range byArm {
		if s.n > 0 {
			lost := s.plus(-1, decay.of(s, 0))
			lost.squares = max(lost.squares, 0) // despite rounding, since a model with less is not valid
			p.forgotten.record(id, uint32(arm), lost, 0)
		}
	}
}

// reset removes a player, and reports whether there was one.
func (p audience) reset(player []byte) (bool, error) {
	p.forgotten.remove(forgottenID(player, &workspace{}))
	return p.remove(player), nil
}
