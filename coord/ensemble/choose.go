package ensemble

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord/etcd"
)

// This file changes which addresses should have members, when the ensemble chooses them itself or an operator overrides
// its choice.

// SetVoters changes how many members vote, if the ensemble chooses them itself.
func (s *Survey) SetVoters(ctx context.Context, n int) error {
	switch {
	case s.Ensemble == nil:
		return errNoMajority
	case s.Ensemble.Voters == 0:
		return errors.New("this ensemble does not choose its members itself, because they were not started with jubatus up; " +
			"see jubatus cluster add")
	}
	if err := checkVoterCount(n); err != nil {
		return err
	}
	return s.writeThroughVoter(ctx, func(ctx context.Context, c *ensembleClient) error {
		if _, err := c.Put(ctx, votersKey, strconv.Itoa(n)); err != nil {
			return fmt.Errorf("change the number of voters: %w", err)
		}
		return nil
	})
}

// Chosen returns the addresses at which the ensemble has chosen to have members, or nil if the operator chooses them.
func (s *Survey) Chosen() (slots []Slot) {
	if s.Ensemble == nil || s.Ensemble.Voters == 0 {
		return nil
	}
	for _, address := range s.Ensemble.desiredMemberSlots() {
		if slot, err := parseSlot(address); err == nil {
			slots = append(slots, slot)
		}
	}
	return slots
}

// setDesiredMembership stores p as the desired membership of e. It returns errChanged if the stored list of desired
// voters no longer equals e.Wanted, or if the operator has excluded an address that p would add (see
// slotEligibilityUpdateOps).
func (c *ensembleClient) setDesiredMembership(ctx context.Context, e *Ensemble, p desiredMembership) error {
	conditions := []clientv3.Cmp{clientv3.Compare(clientv3.Value(etcd.MembersKey), "=", joinAddresses(e.Wanted))}
	for _, slot := range p.addedSlots(e) {
		conditions = append(conditions, clientv3.Compare(clientv3.CreateRevision(etcd.WithdrawnKeys+slot), "=", 0))
	}
	writes := []clientv3.Op{clientv3.OpPut(etcd.MembersKey, p.wanted), clientv3.OpPut(etcd.LearnerKey, p.learner)}
	if p.targetVoters != e.Voters {
		writes = append(writes, clientv3.OpPut(votersKey, strconv.Itoa(p.targetVoters)))
	}
	ok, err := c.commitWritesIf(ctx, conditions, writes...)
	if err == nil && !ok {
		err = errChanged
	}
	return err
}

// checkVoterCount returns an error unless n is a supported number of voters: 3, 5 or 7.
func checkVoterCount(n int) error {
	if n%2 == 0 || n < defaultVoters || n > maxVoters {
		return fmt.Errorf("%d voters: it must be 3, 5 or 7", n)
	}
	return nil
}

// slotEligibilityUpdateOps returns the writes that exclude the slots in removed from the ensemble's automatic choice of
// members, and make those in added eligible again. Otherwise, the ensemble would choose a removed slot again.
func (e *Ensemble) slotEligibilityUpdateOps(added, removed []string) (writes []clientv3.Op) {
	if e.Voters == 0 {
		return nil
	}
	for _, slot := range added {
		writes = append(writes, clientv3.OpDelete(etcd.WithdrawnKeys+slot))
	}
	for _, slot := range removed {
		writes = append(writes, clientv3.OpPut(etcd.WithdrawnKeys+slot, ""), clientv3.OpDelete(etcd.OfferKeys+slot))
	}
	if slices.Contains(slices.Concat(added, removed), e.Learner) {
		writes = append(writes, clientv3.OpPut(etcd.LearnerKey, ""))
	}
	return writes
}
