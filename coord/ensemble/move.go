package ensemble

import (
	"reflect"
	"slices"
	"strings"
)

// This file finds the new peer addresses of members whose machines have changed their addresses.

// unknownPeer is a placeholder for the peer address of a member whose new address is not known yet. The member's old
// address is not used instead, because it may belong to another machine now.
const unknownPeer = "127.0.0.1:1"

// changedPeerAddresses returns the current peer addresses of the members of this slot's ensemble, or nil if none
// differs from the membership file. It recognizes members by their ids. If the ensemble has no majority now, and too
// few voters have been found to form one, peers is nil, and missing is a message that names the members that were not
// found.
func changedPeerAddresses(s observedState) (peers map[ID]string, missing string) {
	r := s.record
	if r == nil || len(r.Members) == 0 {
		return nil, ""
	}
	now := s.currentPeerAddresses()
	members := r.Members
	e := s.ownOrAnyEnsembleWithQuorum()
	if e != nil {
		members = e.Members
	}
	changed := func(m Member) bool { return now[m.ID] != "" && now[m.ID] != m.Peer }
	if !slices.ContainsFunc(r.Members, changed) {
		return nil, ""
	}
	voters, found := 0, 0
	var lost []string
	peers = make(map[ID]string)
	for _, m := range members {
		peers[m.ID] = now[m.ID]
		if peers[m.ID] == "" && e != nil {
			// The member's machine has not answered. Use the peer address that the running ensemble has stored for the
			// member. That address is trusted because the member itself has reported it.
			peers[m.ID] = m.Peer
		}
		if peers[m.ID] == "" {
			peers[m.ID] = unknownPeer
			lost = append(lost, m.Address)
		}
		if !m.Learner {
			voters++
			if now[m.ID] != "" {
				found++
			}
		}
	}
	if e == nil && 2*found <= voters {
		return nil, "machines have new addresses; the list names too few of those that were " + strings.Join(lost, ", ")
	}
	return peers, ""
}

// currentPeerAddresses returns the current peer addresses of the local member, and of the other members of its ensemble
// that have answered.
func (s observedState) currentPeerAddresses() map[ID]string {
	now := make(map[ID]string)
	for _, address := range append(sortedKeys(s.answers), s.self) {
		slot, err := parseSlot(address)
		switch a := s.answers[address]; {
		case err != nil:
		case address == s.self:
			now[s.record.Member] = slot.peerAddr()
		case a.belongsTo(s.record.Ensemble):
			now[a.Record.Member] = slot.peerAddr()
		}
	}
	return now
}

// maxFormerAddresses is the largest number of addresses in Record.Former.
const maxFormerAddresses = 100

// recordWithEnsembleState returns a copy of r that is updated with the state of the ensemble in the member's status m.
// It returns r unchanged if that state may be outdated.
func recordWithEnsembleState(r Record, m *Status) Record {
	e := &m.Ensemble
	if !e.Serves || len(e.Wanted) == 0 {
		return r
	}
	for _, address := range r.Wanted {
		if !slices.Contains(e.Wanted, address) && !slices.Contains(r.Former, address) && len(r.Former) < maxFormerAddresses {
			r.Former = append(slices.Clone(r.Former), address)
		}
	}
	r.Member, r.Wanted, r.Ancestors, r.Encrypted = m.ID, e.Wanted, e.Ancestors, e.Encrypted
	r.Members = slices.SortedFunc(slices.Values(e.Members), func(a, b Member) int { return strings.Compare(a.ID.String(), b.ID.String()) })
	return r
}

func isRecordUnchanged(r Record, old *Record) bool { return old != nil && reflect.DeepEqual(r, *old) }
