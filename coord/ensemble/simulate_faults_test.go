package ensemble

import "slices"

// This file has the faults of a simulation, and its operator.

// someList returns the list of all slots, or one that lacks a slot. It has at
// least two: a machine with a list of only itself founds an ensemble of its own,
// as the first one should if the others are to join it.
func (w *world) someList(s *simSlot) []string {
	if w.up && w.opened == 0 {
		return slices.Compact([]string{w.list[0], s.address})
	}
	if len(w.list) < 3 || w.random.IntN(8) > 0 {
		return w.list
	}
	i := w.random.IntN(len(w.list))
	return slices.Delete(slices.Clone(w.list), i, i+1)
}

// start starts a process with a list. It is only a client unless the list, or a
// record that the list leads to, has the slot.
func (w *world) start(s *simSlot, list []string) {
	listed := func(address string) bool { return slices.Contains(list, address) }
	r := s.record
	if listed(s.address) || r != nil && slices.ContainsFunc(slices.Concat(r.Wanted, r.Former), listed) {
		w.note("%s is started with %v", s.address, list)
		s.list, s.withdrawn = list, false
	}
}

// end ends the process that hosts a slot.
func (s *simSlot) end(w *world) {
	s.stop(w, true)
	s.child, s.list, s.todo, s.ended, s.damage, s.failures, s.joining = false, nil, nil, "", "", 0, false
}

// crash ends the process that hosts a slot, or only the member's.
func (w *world) crash(s *simSlot) {
	if s.member == up && w.random.IntN(4) == 0 {
		w.note("the member of %s crashes", s.address)
		s.stop(w, true)
		return
	}
	w.note("%s crashes", s.address)
	s.end(w)
}

// loseDisk takes all that a slot has on disk, or damages its data.
func (w *world) loseDisk(s *simSlot) {
	s.end(w)
	if s.data != nil && w.random.IntN(4) == 0 {
		w.note("the data of %s is damaged", s.address)
		s.data.damaged = true
		return
	}
	w.note("the disk of %s is lost", s.address)
	s.record, s.data, s.saw = nil, nil, 0
}

// write is a client's.
func (w *world) write() {
	for _, e := range w.founded {
		if e.now().Open {
			w.commit(e, nil)
		}
	}
}

// survey asks all slots at once, as the operator's commands do.
func (w *world) survey() *Survey {
	s := &Survey{Answers: make(map[string]*Answer), Asked: w.list}
	for _, o := range w.slots {
		a := w.answer(o)
		if a == nil {
			continue
		}
		s.Answers[o.address] = a
		if s.Ensemble == nil && a.Member != nil && a.Member.Ensemble.Serves {
			s.Ensemble = &a.Member.Ensemble
		}
	}
	return s
}

// change adds a slot to those that an ensemble wants, or removes one.
func (w *world) change() {
	s := w.survey()
	if s.Ensemble == nil {
		return
	}
	if w.changeEarly && s.Ensemble.Wanted != nil {
		s.Ensemble.Open = true
	}
	slot, err := parseSlot(w.list[w.random.IntN(len(w.list))])
	if err != nil {
		panic(err)
	}
	add, remove := []string{slot.String()}, []string(nil)
	if s.Ensemble.shouldHaveVoterAt(slot.String()) {
		add, remove = remove, add
	}
	wanted, err := s.planChange(add, remove)
	if err != nil {
		return
	}
	e := w.ensembles[s.Ensemble.ID]
	if w.commit(e, func(e *Ensemble) {
		e.Wanted = wanted
		if e.Learner == slot.String() {
			e.Learner = ""
		}
	}) {
		w.at(slot.String()).withdrawn = remove != nil
		w.note("the operator wants %v in %s", wanted, e.id)
		w.changes++
	}
}

// recoverLost is what the operator does about an ensemble that cannot heal: the
// data of at least half of its voters is lost, and a permanent record keeps the
// other slots from founding another one.
func (w *world) recoverLost() {
	if slices.ContainsFunc(w.slots, func(s *simSlot) bool { return s.joining }) {
		return // it takes a moment, and operators are slower
	}
	stuck := false
	for _, e := range w.founded {
		c := w.count(e)
		if !c.lost() && (!w.recoverEarly || 2*len(c.running) > c.voters) {
			if e.opened > 0 {
				return
			}
			continue
		}
		if !slices.ContainsFunc(w.slots, func(s *simSlot) bool { return s.record != nil && s.record.Permanent && s.record.Ensemble == e.id }) {
			continue
		}
		// Until the others have applied the last change, they count the voters
		// before it.
		if 2*w.losses < min(c.voters, len(e.log[e.last()-1].voters())) {
			w.fail("ensemble %s lost the data of most of its %d voters, but only %d disks were lost", e.id, c.voters, w.losses)
		}
		stuck = true
	}
	if !stuck {
		return
	}
	left := make(map[string]survivingMemberData)
	for _, s := range w.slots {
		slot, err := parseSlot(s.address)
		if err != nil || s.data == nil || s.data.damaged {
			continue
		}
		r := *s.record
		r.Members = s.data.ensemble.log[s.data.has].Members // the record's may be older
		left[s.address] = survivingMemberData{slot: slot, isLocal: true, logEnd: logPosition{1, uint64(s.data.has)}, record: &r}
	}
	if len(left) == 0 {
		w.hopeless, w.over = 1, true
		return
	}
	survey := w.survey()
	best, err := survey.chooseDataToRecover(left, nil)
	if err != nil {
		w.note("the operator cannot recover: %v", err)
		return
	}
	s := w.at(best.slot.String())
	for _, o := range w.slots {
		if o.data == nil || o.data.damaged || o.data.ensemble.opened == 0 {
			continue
		}
		if e := o.data.ensemble; slices.Contains(e.now().Ancestors, s.data.ensemble.id) && (e != s.data.ensemble || o.data.has > s.data.has) {
			w.fail("the operator recovers %s from %s, though %s has later data of %s", s.data.ensemble.id, s.address, o.address, e.id)
		}
	}
	w.recoverOn(s)
}

// recoverOn makes a new ensemble from the data of one slot.
func (w *world) recoverOn(s *simSlot) {
	from, e, m := s.data.ensemble, w.newEnsemble(), w.newMember(s.address)
	w.note("the operator recovers %s on %s as %s", from.id, s.address, e.id)
	w.recovered++
	now := Ensemble{Open: true, Members: []Member{m}, Wanted: from.log[s.data.has].Wanted, Confirmed: map[ID]string{}, Voters: from.log[s.data.has].Voters}
	if now.Wanted == nil {
		now.Wanted = s.record.Wanted
	}
	if !now.shouldHaveVoterAt(s.address) {
		now.Wanted = parseAndSortAddresses(append(slices.Clone(now.Wanted), s.address))
	}
	for _, o := range w.slots {
		if o.record != nil {
			now.Ancestors = append(append(now.Ancestors, o.record.Ensemble), o.record.Ancestors...)
		}
	}
	slices.Sort(now.Ancestors)
	now.Ancestors = append(slices.Compact(now.Ancestors), e.id)
	list := s.list
	s.end(w)
	s.list = list
	e.log = append(e.log, now)
	s.data = &simData{ensemble: e, member: m.ID, has: 1, applied: 1, saved: 1}
	s.record = &Record{
		Permanent: true, Ensemble: e.id, Member: m.ID, Token: "random", Founder: s.address, Address: s.address,
		Wanted: now.Wanted, Members: now.Members, Ancestors: now.Ancestors,
	}
}
