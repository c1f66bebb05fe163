package fleet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// Ensemble implements wanted.Ensemble for the embedded coordination service.
type Ensemble struct{ Certs *cert.Folder }

// AdvanceIDs advances all id generators.
func (e Ensemble) AdvanceIDs(ctx context.Context, c coord.Coordinator) error {
	machines, err := wanted.Machines(ctx, c)
	if err != nil {
		return err
	}
	return e.look(ctx, machines).AdvanceIDs(ctx)
}

// look surveys the slots of the given machines, and all slots that these mention.
func (e Ensemble) look(ctx context.Context, machines []wanted.Machine) *ensemble.Survey {
	var all []string
	for _, m := range machines {
		all = append(all, m.Slot)
	}
	return ensemble.Look(ctx, e.Certs, slots(all))
}

// slots parses addresses as slots, and leaves out the invalid ones.
func slots(addresses []string) (all []ensemble.Slot) {
	for _, a := range addresses {
		if one, err := ensemble.ParseSlots(a); err == nil {
			all = append(all, one...)
		}
	}
	return all
}

// Revoke implements wanted.Ensemble.
func (Ensemble) Revoke(ctx context.Context, c coord.Coordinator, machine string) error {
	if present, err := issued.HasMachine(ctx, c, machine); !present {
		return err
	}
	return enroll.Revoke(ctx, c, machine)
}

// Release implements wanted.Ensemble.
func (e Ensemble) Release(ctx context.Context, c coord.Coordinator, d wanted.Departure, staying []wanted.Machine) (bool, error) {
	s := e.look(ctx, staying)
	if s.Ensemble == nil {
		return false, errors.New("no majority of the members answers")
	}
	offers, err := c.Children(ctx, strings.TrimSuffix(etcd.OfferKeys, "/"))
	if err != nil {
		return false, err
	}
	now := s.Ensemble
	chosen := slices.Contains(now.Wanted, d.Slot) || d.Slot != "" && now.Learner == d.Slot
	if chosen || slices.Contains(offers, d.Slot) && now.Voters > 0 { // removing the slot also withdraws its offer
		return false, s.Change(ctx, slots(successor(now, d.Slot, staying, offers)), slots([]string{d.Slot}))
	}
	if !moved(ctx, s, d.Slot, staying, e.look) {
		return false, nil
	}
	if d.Gone {
		return true, nil
	}
	issuers, err := coord.FetchNodes(ctx, c, cert.AuthoritiesPath) // a machine that stays must have the authority's key
	return slices.ContainsFunc(staying, func(m wanted.Machine) bool {
		return slices.ContainsFunc(issuers, func(id coord.Identity) bool { return id.Addr() == m.Agent })
	}), err
}

// startLimit is how long a slot may be silent because its member is starting. It leaves the planner most of its round.
const startLimit = 4 * time.Second

// surveyor surveys the slots of the given machines.
type surveyor func(context.Context, []wanted.Machine) *ensemble.Survey

// moved reports whether a slot's member has moved, given a first survey. A silent successor on a connected machine
// may only be starting, so it counts as down only after startLimit.
func moved(ctx context.Context, s *ensemble.Survey, slot string, staying []wanted.Machine, look surveyor) bool {
	starting, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()

	for s.Ensemble != nil && !moving(s, slot) {
		if !hasSilentSuccessor(s, staying) {
			return true
		}
		if wait.Sleep(starting, startLimit/8) {
			s = look(starting, staying)
		}
		if starting.Err() != nil {
			return ctx.Err() == nil
		}
	}
	return false
}

// hasSilentSuccessor reports whether one of some machines has a wanted slot that neither votes nor answers.
func hasSilentSuccessor(s *ensemble.Survey, machines []wanted.Machine) bool {
	return slices.ContainsFunc(machines, func(m wanted.Machine) bool {
		return slices.Contains(s.Ensemble.Wanted, m.Slot) && s.Answers[m.Slot] == nil && !votes(s.Ensemble, m.Slot)
	})
}

func votes(e *ensemble.Ensemble, slot string) bool {
	return slices.ContainsFunc(e.Members, func(m ensemble.Member) bool { return m.Address == slot && !m.Learner })
}

// moving reports whether a slot that is no longer wanted still has a member, or a successor does not vote yet.
// It does not wait for machines that are down.
func moving(s *ensemble.Survey, slot string) bool {
	members := s.Ensemble.Members
	return slices.ContainsFunc(members, func(m ensemble.Member) bool { return m.Address == slot }) ||
		slices.ContainsFunc(s.Ensemble.Wanted, func(w string) bool { return s.Answers[w] != nil && !votes(s.Ensemble, w) })
}

// successor returns the slot that replaces a wanted one, if any can. It prefers the learner, which has the data.
func successor(e *ensemble.Ensemble, slot string, staying []wanted.Machine, offers []string) []string {
	var free []string
	for _, m := range staying {
		switch {
		case !slices.Contains(e.Wanted, slot) || slices.Contains(e.Wanted, m.Slot):
		case m.Slot == e.Learner:
			return []string{m.Slot}
		case slices.Contains(offers, m.Slot):
			free = append(free, m.Slot)
		}
	}
	return free[:min(len(free), 1)]
}

// KeepsMajority returns an error unless most of the voters that remain without a slot are running.
func KeepsMajority(s *ensemble.Survey, slot string) error {
	if s.Ensemble == nil {
		return errors.New("no majority of the members answers; see jubatus cluster check")
	}
	var stay, down []string
	for _, m := range s.Ensemble.Members {
		if m.Learner || m.Address == slot {
			continue
		}
		stay = append(stay, m.Address)
		if s.Answers[m.Address] == nil || s.Answers[m.Address].Member == nil {
			down = append(down, m.Address)
		}
	}
	if len(down) > 0 && 2*len(down) >= len(stay) {
		return fmt.Errorf("the coordination service would lose its majority, because the member at %s does not answer: "+
			"first start that machine, or remove it with --gone", strings.Join(down, ", "))
	}
	return nil
}
