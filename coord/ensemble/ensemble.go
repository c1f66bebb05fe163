package ensemble

import (
	"slices"
	"time"
)

// Ensemble is the state of an etcd cluster, as one of its members sees it.
type Ensemble struct {
	ID      ID       `json:"id"`
	Members []Member `json:"members"`

	// Serves is set if a majority of the voters is working, as shown by a linearizable read that succeeded before the
	// other fields were read. If it is not set, the other fields may be outdated.
	Serves bool `json:"serves"`

	// Open is set once the ensemble accepts writes, which it does after all its initial voters have joined for good.
	Open bool `json:"open"`

	// Encrypted is set if the members use TLS, and accept no other connections.
	Encrypted bool `json:"encrypted,omitempty"`

	// Wanted lists the addresses that should have a voting member.
	Wanted []string `json:"wanted,omitempty"`

	// Confirmed maps each member that has joined the ensemble for good (see Record.Permanent) to its address.
	Confirmed map[ID]string `json:"confirmed,omitempty"`

	// Ancestors has the id of this ensemble, and the ids of the ensembles that it has replaced.
	Ancestors []ID `json:"ancestors,omitempty"`

	// Voters is the number of voters that the ensemble aims for, if it chooses its members itself from the machines
	// that volunteer. It is 0 if only the operator chooses the members.
	Voters int `json:"voters,omitempty"`

	// Learner is an address that should have a non-voting member, or is empty.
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

// membersAt returns the members that have the given address. There are two while one replaces another.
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

func (e *Ensemble) shouldHaveVoterAt(address string) bool { return slices.Contains(e.Wanted, address) }

// desiredMemberSlots returns all addresses that should have a member: those in e.Wanted, and e.Learner.
func (e *Ensemble) desiredMemberSlots() []string {
	if e.Learner == "" || e.shouldHaveVoterAt(e.Learner) {
		return e.Wanted
	}
	return append(slices.Clone(e.Wanted), e.Learner)
}

// shouldHaveMemberAt reports whether the ensemble should have a member at address, either a voter or the learner.
func (e *Ensemble) shouldHaveMemberAt(address string) bool {
	return slices.Contains(e.desiredMemberSlots(), address)
}

// haveAllVotersConfirmedJoin reports whether every address in e.Wanted has a voter that has confirmed that it has
// joined for good.
func (e *Ensemble) haveAllVotersConfirmedJoin() bool {
	for _, w := range e.Wanted {
		if !slices.ContainsFunc(e.membersAt(w), func(m Member) bool { return !m.Learner && e.Confirmed[m.ID] == w }) {
			return false
		}
	}
	return len(e.Wanted) > 0
}

// Answer is the state of a slot (an address that can host an etcd member), as the process that hosts it reports it over
// HTTP.
type Answer struct {
	Address string `json:"address"`

	// List has the addresses in the cluster list that the reporting process was started with.
	List   []string `json:"list"`
	Record *Record  `json:"record,omitempty"`

	// Data is set if an etcd member was ever started at this address, so that it has data on disk.
	Data bool `json:"data"`

	// Log is the end of the write-ahead log. It is only set if the request's query has "log".
	Log     *logPosition `json:"log,omitempty"`
	Process Process      `json:"process"`

	// Waits says why no member runs.
	Waits string `json:"waits,omitempty"`

	// Member is the status of the running member, or nil.
	Member *Status `json:"member,omitempty"`

	// Expires is when the process's certificate expires. It is zero without a certificate.
	Expires time.Time `json:"expires,omitzero"`
}

// hasNeverJoined reports whether the slot that gave this answer has never been part of an ensemble.
func (a *Answer) hasNeverJoined() bool { return a.Record == nil && !a.Data }

// runsMember reports whether member is running at the address whose state is a. a is nil if that address has not
// answered.
func (a *Answer) runsMember(member ID) bool {
	return a != nil && a.Member != nil && a.Member.ID == member
}

// belongsTo reports whether the slot that gave this answer has joined the given ensemble, according to the slot's
// membership file.
func (a *Answer) belongsTo(ensemble ID) bool { return a.Record != nil && a.Record.Ensemble == ensemble }

// members returns the members of the slot's ensemble, as its running member reports them or else as its membership file
// lists them. A member's report is ignored while its Ensemble.Wanted is empty: that member has not copied the
// ensemble's data yet, and wrongly lists all members as voters.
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
	ID      ID   `json:"id"`
	Leader  bool `json:"leader"`
	Learner bool `json:"learner"`

	// Version is the version of etcd.
	Version string `json:"version"`

	// Size is the size of the database file in bytes, of which InUse are occupied. Quota is the limit for InUse.
	Size     int64    `json:"size"`
	InUse    int64    `json:"inUse"`
	Quota    int64    `json:"quota"`
	Ensemble Ensemble `json:"ensemble"`

	// Corrupt lists the members whose data differ from the others'. The id 0 stands for a member that etcd could not
	// identify.
	Corrupt []ID `json:"corrupt,omitempty"`
}
