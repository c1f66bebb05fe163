package member

import (
	"slices"
	"time"
)

// Ensemble is the state of an ensemble, as one of its members has it.
type Ensemble struct {
	ID      ID       `json:"id"`
	Members []Member `json:"members"`

	// Serves is set if there is a majority of voters: a linearizable read
	// succeeded before everything else here was read. Otherwise the rest may be
	// old.
	Serves bool `json:"serves"`

	// Open is set once the ensemble accepts writes, which is when every wanted
	// slot has a permanent record.
	Open bool `json:"open"`

	// Encrypted is set if the members use TLS, and accept no other connections.
	Encrypted bool `json:"encrypted,omitempty"`

	Wanted    []string      `json:"wanted,omitempty"`    // addresses that are to have a member
	Confirmed map[ID]string `json:"confirmed,omitempty"` // members with a permanent record, and their slots
	Ancestors []ID          `json:"ancestors,omitempty"` // the ensemble itself, and those that it replaces

	// Voters is the number of voters that there should be, if the ensemble
	// chooses the wanted slots itself, of those that machines offer. It is 0 if
	// only the operator changes them.
	Voters int `json:"voters,omitempty"`

	// Learner is the address of a slot that is to have a member, but no voter.
	Learner string `json:"learner,omitempty"`
}

// member returns a member by id, or nil.
func (e *Ensemble) member(id ID) *Member {
	i := slices.IndexFunc(e.Members, func(m Member) bool { return m.ID == id })
	if i < 0 {
		return nil
	}
	return &e.Members[i]
}

// membersAt returns the members in a slot. There are two while one replaces another.
func (e *Ensemble) membersAt(address string) (members []Member) {
	for _, m := range e.Members {
		if m.Address == address {
			members = append(members, m)
		}
	}
	return members
}

func (e *Ensemble) voters() (voters []Member) {
	for _, m := range e.Members {
		if !m.Learner {
			voters = append(voters, m)
		}
	}
	return voters
}

func (e *Ensemble) wants(address string) bool { return slices.Contains(e.Wanted, address) }

// slots returns all addresses that are to have a member.
func (e *Ensemble) slots() []string {
	if e.Learner == "" || e.wants(e.Learner) {
		return e.Wanted
	}
	return append(slices.Clone(e.Wanted), e.Learner)
}

// includes reports whether a slot is to have a member.
func (e *Ensemble) includes(address string) bool { return slices.Contains(e.slots(), address) }

// allConfirmed reports whether every wanted slot has a voter with a permanent
// record.
func (e *Ensemble) allConfirmed() bool {
	for _, w := range e.Wanted {
		if !slices.ContainsFunc(e.membersAt(w), func(m Member) bool { return !m.Learner && e.Confirmed[m.ID] == w }) {
			return false
		}
	}
	return len(e.Wanted) > 0
}

// Answer is the state of a slot, as the process with the slot's lock reports it.
type Answer struct {
	Address string    `json:"address"`
	List    []string  `json:"list"` // that the process was started with
	Record  *Record   `json:"record,omitempty"`
	Data    bool      `json:"data"`          // whether a member was ever started here
	Log     *position `json:"log,omitempty"` // the end of the log; only on request
	Process Process   `json:"process"`
	Waits   string    `json:"waits,omitempty"`  // why no member runs
	Member  *Status   `json:"member,omitempty"` // of the running member
	Expires time.Time `json:"expires,omitzero"` // when the certificate does, if there is one
}

// neverJoined reports whether the slot never joined an ensemble.
func (a *Answer) neverJoined() bool { return a.Record == nil && !a.Data }

// runsMember reports whether the slot has answered, and this member is running in it.
func (a *Answer) runsMember(member ID) bool {
	return a != nil && a.Member != nil && a.Member.ID == member
}

// belongsTo reports whether the slot belongs to this ensemble.
func (a *Answer) belongsTo(ensemble ID) bool { return a.Record != nil && a.Record.Ensemble == ensemble }

// members returns the members of the slot's ensemble as its own member reports
// them, or as last recorded. The report is not used before the member has
// copied the ensemble's data, which shows in the wanted slots: until then it
// contains all members as voters.
func (a *Answer) members() []Member {
	if a.Member != nil && len(a.Member.Ensemble.Wanted) > 0 {
		return a.Member.Ensemble.Members
	}
	if a.Record == nil {
		return nil
	}
	return a.Record.Members
}

// Status is the state of a running member.
type Status struct {
	ID       ID       `json:"id"`
	Leader   bool     `json:"leader"`
	Learner  bool     `json:"learner"`
	Version  string   `json:"version"` // of etcd
	Size     int64    `json:"size"`    // of the database file, in bytes
	InUse    int64    `json:"inUse"`   // of Size
	Quota    int64    `json:"quota"`   // for InUse
	Ensemble Ensemble `json:"ensemble"`
	Corrupt  []ID     `json:"corrupt,omitempty"` // members whose data differ from the others'; 0 if it is not known which
}
