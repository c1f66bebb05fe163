package ensemble

import (
	"cmp"
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord/etcd"
)

// This file carries out the maintenance that a process performs on the ensemble while its local etcd member runs.

// maintainEnsemble does one piece of maintenance while the local member runs: it updates the membership file, or else
// makes the next change to the ensemble, such as promoting a learner. The result progress reports whether there may be
// more to do at once.
func (h *slotHost) maintainEnsemble(ctx context.Context, s observedState) (progress bool, err error) {
	own := s.answers[s.self]
	if own == nil || own.Member == nil {
		return false, nil // the member does not answer yet
	}
	m := own.Member
	if m.Ensemble.Serves {
		h.memberFailures, h.loggedFailure = 0, ""
	}
	written := s.record

	// If the membership file is missing, unreadable or names another ensemble, rebuild it from what the member reports.
	if s.record == nil || s.record.Ensemble != m.Ensemble.ID {
		// Record the address under which the ensemble knows the member. If the machine has a new address, a later task
		// updates it in both the membership file and the ensemble.
		address := cmp.Or(m.Ensemble.Confirmed[m.ID], s.self)
		s.record = &Record{Permanent: true, Ensemble: m.Ensemble.ID, Member: m.ID, Address: address}
	}
	if updated := recordWithEnsembleState(*s.record, m); !isRecordUnchanged(updated, written) {
		return true, writeMembershipRecord(string(h.folder), updated)
	}
	t := nextMaintenanceTask(s)
	if t.taskKind == taskNone {
		if m.Ensemble.Open && !m.Learner {
			return false, h.takeSnapshotIfDue(ctx)
		}
		return false, nil
	}
	h.logger.Debug("changing the ensemble", "duty", t.taskKind.String(), "member", t.member)
	if t.taskKind == taskMakePermanent {
		r := *s.record
		r.Permanent = true
		return true, writeMembershipRecord(string(h.folder), r)
	}
	return true, h.performTask(ctx, s, t)
}

// performTask carries out a task that changes the ensemble.
func (h *slotHost) performTask(ctx context.Context, s observedState, t maintenanceTask) error {
	e := &s.answers[s.self].Member.Ensemble
	c, err := h.connectToLocalMember()
	if err != nil {
		return err
	}
	defer c.Close()

	// Removing the leader would stop the ensemble until an election has ended. So hand over the leadership, and leave the
	// removal to the new leader.
	if t.nextLeader != 0 {
		if err = c.transferLeadership(ctx, t.nextLeader); err == nil {
			return nil
		}
		h.logger.Info("cannot hand over the leadership before this member is removed: " + err.Error())
	}

	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	switch t.taskKind {
	case taskInitDesiredVoters:
		err = c.compareAndSwapDesiredVoters(ctx, nil, s.record.Wanted, clientv3.OpPut(etcd.AncestorsKey, e.ID.String()))
	case taskStoreMembersAsDesired:
		var wanted []string
		for _, m := range e.Members {
			wanted = append(wanted, m.Address)
		}
		err = c.compareAndSwapDesiredVoters(ctx, nil, parseAndSortAddresses(wanted),
			clientv3.OpPut(openKey, "1"), clientv3.OpPut(etcd.AncestorsKey, e.ID.String()))
	case taskUpdateLocalAddress:
		if err = c.moveMember(ctx, t.member, s.record.Address, h.Slot, e.Encrypted); err == nil {
			r := *s.record
			r.Address = s.self
			err = writeMembershipRecord(string(h.folder), r)
		}
	case taskCorrectPeerAddress:
		_, err = c.MemberUpdate(ctx, uint64(t.member), []string{peerURL(t.peerAddr, e.Encrypted)})
	case taskConfirmPermanent:
		_, err = c.commitWritesIf(ctx, nil, clientv3.OpPut(confirmedKeys+t.member.String(), s.self))
	case taskEnableWrites:
		if err = c.enableWritesIfAllJoined(ctx, e); err == nil {
			h.logger.Info("the cluster's coordination is complete", "slots", joinAddresses(e.Wanted))
		}
	case taskPromoteLearner:
		_, err = c.MemberPromote(ctx, uint64(t.member))
	case taskRemoveMember:
		err = c.removeMember(ctx, t.member)
	case taskChangeDesiredMembership:
		if e.Voters > 0 {
			h.logger.Info("changing the members of the cluster's coordination", "voters", t.wanted, "learner", t.learner)
		}
		err = c.setDesiredMembership(ctx, e, t.desiredMembership)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", t.taskKind, t.member, err)
	}
	return nil
}
