package ensemble

import (
	"maps"
	"slices"
)

// This file simulates raft and etcd's rules for changes of members.

// simEnsemble is an ensemble's log, of which each member has a part. An entry is
// committed once a majority of the voters has it; the others may lag.
type simEnsemble struct {
	id       ID
	log      []Ensemble  // the state after each entry; the first is empty
	leader   ID          // of the last change or answer
	caughtUp map[ID]bool // learners that had the whole log once, which the leader remembers
	opened   int         // its number among the ensembles that opened, from 1
}

// simData is a member's data.
type simData struct {
	ensemble *simEnsemble
	member   ID
	has      int // entries in the log on disk
	applied  int // of them, known to be committed
	saved    int // of them, in the database on disk
	joined   int // entries in the ensemble's log at the first start
	fresh    bool
	damaged  bool
}

func (d *simData) apply(entries int) { d.has, d.applied, d.saved = entries, entries, entries }

func (e *simEnsemble) last() int      { return len(e.log) - 1 }
func (e *simEnsemble) now() *Ensemble { return &e.log[e.last()] }

// tally counts the voters of an ensemble.
type tally struct {
	voters   int
	disks    int // voters whose data exists
	complete int // of these, the ones that have the whole log
	running  []*simSlot
	current  int      // running voters that have the whole log
	leader   *simSlot // a running voter that the others elect, or nil
	heir     *simSlot // one that they would elect if all of them ran, or nil
}

func (c *tally) serves() bool { return 2*len(c.running) > c.voters && c.leader != nil }
func (c *tally) lost() bool   { return 2*c.disks <= c.voters || c.complete > 0 && c.heir == nil }

func (w *world) count(e *simEnsemble) (c tally) {
	for i := range e.now().Members {
		m := &e.now().Members[i]
		if m.Learner {
			continue
		}
		c.voters++
		s := w.at(m.Address)
		if !s.has(m.ID) {
			continue
		}
		c.disks++
		if s.member == up {
			c.running = append(c.running, s)
		}
		if s.data.has < e.last() {
			continue
		}
		c.complete++
		if s.member == up {
			c.current++
		}
		disks, running := w.elects(s.data)
		if disks {
			c.heir = s
		}
		if running && s.member == up && (c.leader == nil || m.ID == e.leader) {
			c.leader = s
		}
	}
	return c
}

func (s *simSlot) has(member ID) bool {
	return s.data != nil && s.data.member == member && !s.data.damaged
}

// elects reports whether a member with the whole log has a majority: of the
// voters that are known to it, which is how etcd counts until it has applied a
// change.
func (w *world) elects(d *simData) (disks, running bool) {
	voters, exist, run, votes := 0, 0, 0, false
	for _, m := range d.ensemble.log[d.applied].Members {
		if m.Learner {
			continue
		}
		voters++
		votes = votes || m.ID == d.member
		if s := w.at(m.Address); s.has(m.ID) {
			exist++
			if s.member == up {
				run++
			}
		}
	}
	return votes && 2*exist > voters, votes && 2*run > voters
}

// commit adds an entry to an ensemble's log, and reports whether a majority was
// there to do it.
func (w *world) commit(e *simEnsemble, change func(*Ensemble)) bool {
	c := w.count(e)
	if !c.serves() {
		return false
	}
	next := *e.now()
	if change != nil {
		next.Members, next.Confirmed = slices.Clone(next.Members), maps.Clone(next.Confirmed)
		change(&next)
	}
	e.log = append(e.log, next)
	e.leader = c.leader.data.member
	w.random.Shuffle(len(c.running), func(i, j int) { c.running[i], c.running[j] = c.running[j], c.running[i] })
	have := 1
	for _, s := range c.running {
		if s == c.leader {
			s.data.apply(e.last())
		} else if have > c.voters/2 {
			continue
		} else {
			have++
		}
		s.data.apply(max(s.data.applied, e.last()-1)) // with an entry comes word of those before it
		s.data.has = e.last()
	}
	return true
}

// status is what a running member says about itself. The linearizable read that
// it makes first brings it up to date, or fails.
func (w *world) status(s *simSlot) *Status {
	d := s.data
	e, c := d.ensemble, w.count(d.ensemble)
	m := &Status{ID: d.member}
	self := e.now().member(d.member)
	current := self != nil && c.leader != nil && (c.leader == s || w.calm || !s.slow)
	if current {
		d.apply(e.last())
	}
	if current && c.serves() {
		if self.Learner {
			e.caughtUp[d.member] = true
		}
		e.leader = c.leader.data.member
		m.Leader = c.leader == s
		m.Ensemble = *e.now()
		m.Ensemble.Serves = true
	} else {
		m.Ensemble = e.log[d.applied]
		if d.fresh && d.applied < d.joined {
			// Until they are in its log, etcd counts the members it was started
			// with as voters.
			m.Ensemble.Members = slices.Clone(m.Ensemble.Members)
			for _, other := range e.log[d.joined].Members {
				if m.Ensemble.member(other.ID) == nil {
					other.Learner = false
					m.Ensemble.Members = append(m.Ensemble.Members, other)
				}
			}
		}
	}
	m.Ensemble.ID = e.id
	if self := m.Ensemble.member(d.member); self != nil {
		m.Learner = self.Learner
	}
	return m
}

// addLearner adds a member, unless there is one with its address or there may
// be no majority with it.
func (w *world) addLearner(e *simEnsemble, m Member) bool {
	c := w.count(e)
	if len(e.now().membersAt(m.Address)) > 0 || c.voters > 1 && len(c.running) < (c.voters+1)/2+1 {
		return false
	}
	return w.commit(e, func(e *Ensemble) { e.Members = append(e.Members, m) })
}

// promote makes a learner a voter. It need not run at that time.
func (w *world) promote(e *simEnsemble, id ID) bool {
	m := e.now().member(id)
	return m != nil && m.Learner && e.caughtUp[id] && w.commit(e, func(e *Ensemble) { e.member(id).Learner = false })
}

// remove removes a member, unless the majority needs it.
func (w *world) remove(e *simEnsemble, id ID) bool {
	m, c := e.now().member(id), w.count(e)
	if m == nil {
		return false
	}
	runs := slices.ContainsFunc(c.running, func(s *simSlot) bool { return s.data.member == id })
	if !m.Learner && runs && len(c.running)-1 < 1+(c.voters-1)/2 {
		return false
	}
	if !w.commit(e, func(e *Ensemble) {
		e.Members = slices.DeleteFunc(e.Members, func(m Member) bool { return m.ID == id })
	}) {
		return false
	}
	for _, s := range c.running {
		if s.data.has == e.last() { // a leader that is removed stays until the others have received that
			s.data.apply(e.last())
		}
	}
	return true
}
