package ensemble

import (
	"slices"
	"strings"
	"time"
)

// This file simulates the process that hosts a slot. It does what slotHost does,
// in the same steps. Between any two of them the process may end, and other
// slots do theirs.

type memberState int

const (
	down memberState = iota
	starting
	up
)

type simSlot struct {
	address string

	// On disk. Saw has a bit for each open ensemble that the disk belonged to.
	record *Record
	data   *simData
	saw    uint64

	// The process, which does not run if it has no list.
	list     []string
	slow     bool // its member lags
	child    bool // it has started a member and not noticed that it ended
	member   memberState
	first    *simData // to create at the first start
	ended    string   // why the member did, if its data is damaged
	damage   string
	failures int
	joining  bool     // it has added its member, but not written that to its record yet
	todo     []func() // what remains to do before the next look
	down     map[string]time.Time

	withdrawn bool // by the operator, since the process started
}

func (s *simSlot) hosts() bool { return s.list != nil }

// stop ends the member. A database that lacks something after a crash gets it
// from the log at the next start.
func (s *simSlot) stop(w *world, crash bool) {
	if s.member == up && crash {
		s.data.saved = max(0, s.data.applied-w.random.IntN(4))
	}
	if s.data != nil {
		s.data.fresh = false
	}
	s.member, s.first = down, nil
}

// launch starts the member, or what a first start makes of a slot.
func (s *simSlot) launch(first *simData) { s.first, s.child, s.member = first, true, starting }

// bury notices that the member has ended.
func (s *simSlot) bury() {
	if !s.child || s.member != down {
		return
	}
	s.child = false
	if s.damage, s.ended = s.ended, ""; s.damage == "" && s.data != nil {
		s.failures++
	}
}

// abort gives up what the process was doing.
func (s *simSlot) abort() { s.todo = nil }

// step does one thing that other slots or a crash cannot interrupt.
func (w *world) step(s *simSlot) {
	if w.random.IntN(30) == 0 {
		s.slow = !s.slow
	}
	if s.member == starting && w.random.IntN(2) == 0 {
		w.startMember(s)
		return
	}
	w.clock++
	if len(s.todo) == 0 {
		w.look(s)
		return
	}
	do := s.todo[0]
	s.todo = s.todo[1:]
	do()
}

// look asks the other slots, one after another, and then acts.
func (w *world) look(s *simSlot) {
	s.bury()
	now := observedState{
		self: s.address, initialSlots: s.list, record: s.record, hasData: s.child || s.data != nil,
		damageReason: s.damage, answers: make(map[string]*Answer),
	}
	others := slices.Clone(s.list)
	if s.record != nil {
		others = append(others, s.record.Wanted...)
		for _, m := range s.record.Members {
			others = append(others, m.Address)
		}
	}
	if s.member == up {
		own := w.answer(s)
		now.answers[s.address] = own
		others = append(others, own.Member.Ensemble.desiredMemberSlots()...)
		for _, m := range own.Member.Ensemble.Members {
			others = append(others, m.Address)
		}
		if w.voters > 0 && own.Member.Leader {
			now.offeredSlots = w.offers()
			others = append(others, now.offeredSlots...)
		}
	}
	slices.Sort(others)
	others = slices.Compact(others)
	w.random.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	for _, address := range others {
		if address == s.address {
			continue
		}
		s.todo = append(s.todo, func() {
			if a := w.answer(w.at(address)); a != nil && (w.calm || w.random.IntN(30) > 0) {
				now.answers[address] = a
			}
		})
	}
	s.todo = append(s.todo, func() {
		if s.failures >= maxMemberFailures && now.damageReason == "" && now.record != nil && now.otherVotersFormQuorum() {
			now.damageReason = "the member ended again and again"
		}
		w.findLost(s, &now)
		w.act(s, now)
	})
}

// offers returns the slots whose machines offer themselves.
func (w *world) offers() (slots []string) {
	for _, s := range w.slots {
		if s.hosts() && !s.withdrawn {
			slots = append(slots, s.address)
		}
	}
	return slots
}

// findLost does what addMemberSelectionInputs does, with steps as the clock.
func (w *world) findLost(s *simSlot, now *observedState) {
	own := now.answers[s.address]
	if own == nil || own.Member == nil || !own.Member.Ensemble.Serves {
		s.down = nil
		return
	}
	now.targetVoters = w.voters
	s.down = now.updatedDownSinceTimes(&own.Member.Ensemble, s.down, time.Unix(int64(w.clock), 0))
	for _, address := range sortedKeys(s.down) {
		if int64(w.clock)-s.down[address].Unix() >= int64(w.patience) {
			now.lostSlots = append(now.lostSlots, address)
		}
	}
}

// answer is what a slot says, or nil.
func (w *world) answer(s *simSlot) *Answer {
	if !s.hosts() || s.member == starting {
		return nil
	}
	a := &Answer{Address: s.address, List: s.list, Record: s.record, Data: s.data != nil}
	if s.member == up {
		a.Member = w.status(s)
	}
	return a
}

func (w *world) act(s *simSlot, now observedState) {
	next := w.decide(now)
	if next.slotAction != actionRun && next.slotAction != actionWait {
		w.note("%s: %s: %s", s.address, next.slotAction, next.reason)
	}
	stop := func() { s.stop(w, false); s.child = false }
	dropData := func() { s.data, s.damage, s.failures = nil, "", 0 }
	switch next.slotAction {
	case actionRun:
		if s.child {
			w.serve(s, now)
		} else if _, missing := changedPeerAddresses(now); missing == "" {
			s.launch(nil)
		}
	case actionBootstrapEnsemble:
		w.found(s)
	case actionJoin:
		w.join(s, now, next.ensemble)
	case actionSetAside:
		s.todo = []func(){stop, dropData}
	case actionDiscardMembership:
		if s.data != nil && slices.ContainsFunc(s.record.Wanted, func(a string) bool { return !slices.Contains(s.list, a) }) {
			w.losses++ // because the operator has given up a slot
		}
		s.todo = []func(){stop, func() {
			if next.onlyIfSoleVoter && !s.data.votesAlone() {
				s.abort()
			}
		}, dropData, func() { s.record = nil }}
	}
}

func (d *simData) votesAlone() bool {
	return !slices.ContainsFunc(d.ensemble.log[d.saved].Members, func(m Member) bool { return m.ID != d.member && !m.Learner })
}

func (w *world) found(s *simSlot) {
	e, m := w.newEnsemble(), w.newMember(s.address)
	s.record = &Record{
		Ensemble: e.id, Member: m.ID, Token: "random", Founder: s.address, Address: s.address,
		Wanted: s.list, Members: []Member{m},
	}
	w.note("%s founds %s", s.address, e.id)
	s.todo = []func(){func() { s.launch(&simData{ensemble: e, member: m.ID}) }}
}

func (w *world) join(s *simSlot, now observedState, seen *Ensemble) {
	e := w.ensembles[seen.ID]
	if lost := seen.membersAt(s.address); w.keepIdentity && len(lost) > 0 {
		s.record = &Record{Permanent: true, Ensemble: e.id, Member: lost[0].ID, Address: s.address, Wanted: seen.Wanted, Members: seen.Members}
		s.data = &simData{ensemble: e, member: lost[0].ID}
		return
	}
	m := w.newMember(s.address)
	m.Learner = true
	for _, lost := range seen.membersAt(s.address) {
		s.todo = append(s.todo, w.drop(s, e, lost.ID)...)
	}
	add := w.request(s, func() bool {
		w.note("%s: adding member %s to %s", s.address, m.ID, e.id)
		return w.addLearner(e, m)
	})
	s.todo = append(s.todo, func() {
		add()
		s.joining = len(s.todo) > 0 // unless that failed
	}, func() {
		s.joining = false
		r := &Record{
			Permanent: seen.Open, Ensemble: e.id, Member: m.ID, Address: s.address, Wanted: seen.Wanted,
			Members: append(slices.Clone(seen.Members), m), Ancestors: seen.Ancestors,
		}
		for _, a := range now.answers {
			if a.belongsTo(e.id) && a.Record.Token != "" {
				r.Token, r.Founder = a.Record.Token, a.Record.Founder
			}
		}
		s.record = r
	}, func() {
		s.launch(&simData{ensemble: e, member: m.ID, joined: e.last(), fresh: true})
	})
}

// request returns the step that asks the ensemble for something. If the answer
// is lost, the request can still arrive later.
func (w *world) request(s *simSlot, do func() bool) func() {
	return func() {
		if !w.calm && w.random.IntN(40) == 0 {
			w.late = append(w.late, do)
			s.abort()
		} else if !do() {
			s.abort()
		}
	}
}

// drop returns the steps that remove a member.
func (w *world) drop(s *simSlot, e *simEnsemble, id ID) []func() {
	return []func(){w.request(s, func() bool {
		return w.commit(e, func(e *Ensemble) { delete(e.Confirmed, id) })
	}), w.request(s, func() bool {
		w.note("%s: removing member %s from %s", s.address, id, e.id)
		return w.remove(e, id)
	})}
}

// startMember is what the member's process does until it answers.
func (w *world) startMember(s *simSlot) {
	if s.data != nil {
		d := s.data
		switch {
		case d.damaged:
			s.member, s.ended = down, "checksum"
		case d.ensemble.log[d.has].member(d.member) == nil && d.has > d.joined: // it was removed
			s.member = down
		default:
			d.saved = d.applied
			s.member = up
		}
		return
	}
	d, e := s.first, s.first.ensemble
	s.first, s.member = nil, down
	if e.last() == 0 { // it founds the ensemble
		e.log = append(e.log, Ensemble{Members: s.record.Members, Confirmed: map[ID]string{}})
		d.apply(1)
	} else if c := w.count(e); len(c.running) == 0 || e.now().member(d.member) == nil || !sameMembers(e.log[d.joined], *e.now()) {
		return
	}
	s.data, s.member = d, up
	w.note("%s starts member %s of %s", s.address, d.member, e.id)
}

func sameMembers(a, b Ensemble) bool {
	return slices.EqualFunc(a.Members, b.Members, func(a, b Member) bool { return a.ID == b.ID })
}

// serve does what the running member has to do.
func (w *world) serve(s *simSlot, now observedState) {
	own := now.answers[s.address]
	if own == nil {
		return
	}
	m := own.Member
	if m.Ensemble.Serves {
		s.failures = 0
	}
	if updated := recordWithEnsembleState(*now.record, m); !isRecordUnchanged(updated, now.record) {
		s.record = &updated
		return
	}
	t := w.next(now)
	if t.taskKind == taskNone {
		return
	}
	w.note("%s: %s %s", s.address, t.taskKind, t.member)
	if t.taskKind == taskMakePermanent {
		r := *now.record
		r.Permanent = true
		s.record = &r
		return
	}
	s.todo = w.perform(s, now, t)
}

func (w *world) perform(s *simSlot, now observedState, t maintenanceTask) []func() {
	seen := &now.answers[s.address].Member.Ensemble
	e := w.ensembles[seen.ID]
	var do func() bool
	switch t.taskKind {
	case taskInitDesiredVoters:
		do = func() bool {
			return e.now().Wanted == nil && w.commit(e, func(to *Ensemble) { to.Wanted, to.Ancestors = now.record.Wanted, []ID{e.id} })
		}
	case taskConfirmPermanent:
		do = func() bool { return w.commit(e, func(e *Ensemble) { e.Confirmed[t.member] = s.address }) }
	case taskEnableWrites:
		do = func() bool {
			return w.confirmed(e, seen) && w.commit(e, func(e *Ensemble) { e.Open = true })
		}
	case taskPromoteLearner:
		do = func() bool { return w.promote(e, t.member) }
	case taskRemoveMember:
		if t.nextLeader == 0 {
			return w.drop(s, e, t.member)
		}

		// A handover can fail, or time out and still take effect. In both cases, the member removes itself.
		handOver := func() { e.leader = t.nextLeader }
		switch w.random.IntN(4) {
		case 0:
			return w.drop(s, e, t.member)
		case 1:
			return append([]func(){handOver}, w.drop(s, e, t.member)...)
		default:
			return []func(){handOver}
		}
	case taskChangeDesiredMembership:
		do = func() bool {
			withdrawn := func(slot string) bool { return w.at(slot).withdrawn }
			return slices.Equal(e.now().Wanted, seen.Wanted) && !slices.ContainsFunc(t.addedSlots(seen), withdrawn) && w.commit(e, func(e *Ensemble) {
				w.chosen++
				e.Voters, e.Wanted, e.Learner = t.targetVoters, strings.Split(t.wanted, ","), t.learner
			})
		}
	default:
		w.fail("%s is to %s", s.address, t.taskKind)
		return nil
	}
	return []func(){w.request(s, do)}
}

// confirmed reports whether the wanted slots are those that a slot has seen, and
// the voters that it has seen there have confirmed their records.
func (w *world) confirmed(e *simEnsemble, seen *Ensemble) bool {
	for _, wanted := range seen.Wanted {
		for _, m := range seen.membersAt(wanted) {
			if !m.Learner && e.now().Confirmed[m.ID] != wanted && !w.openFirst {
				return false
			}
		}
	}
	return slices.Equal(e.now().Wanted, seen.Wanted)
}
