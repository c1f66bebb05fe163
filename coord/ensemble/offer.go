package ensemble

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
)

// This file lets this machine volunteer to run an etcd member, which is called an offer, and finds the other machines
// that do.

// defaultReplaceAfter is the default of Config.ReplaceAfter. It is longer than a reboot takes.
const defaultReplaceAfter = 10 * time.Minute

// offerRetryPause is the pause after a failed attempt to register this machine as a candidate for an etcd member.
const offerRetryPause = time.Second

// Use gives the host a client of its ensemble. The host uses the client to register this machine as a candidate for
// running an etcd member (if Config.Offer is set), and to list the other candidates. The client must stay open until
// Stop is called.
func (h *Host) Use(client *etcd.Client) {
	h.client.Store(client)
	if !h.offersSlot {
		return
	}
	h.wg.Go(func() {
		select {
		case <-h.slotFound:
			h.keepRegisteredAsCandidate(client, h.hostedSlots()[0].String())
		case <-h.ctx.Done():
		}
	})
}

// keepRegisteredAsCandidate registers the address slot as a candidate for an etcd member, and repeats that in each new
// session of c.
func (h *Host) keepRegisteredAsCandidate(c *etcd.Client, slot string) {
	changes := c.SessionChanges(h.ctx)

	// offered is the id of the last session in which the address was registered.
	offered := ""
	var retry <-chan time.Time
	for {
		select {
		case <-h.ctx.Done():
			return
		case <-changes:
		case <-retry:
		}
		session := c.Session().ID
		if session == "" || session == offered {
			continue
		}
		err := c.Offer(h.ctx, slot, offered == "")
		switch {
		case errors.Is(err, coord.ErrClosed):
			return
		case err != nil:
			h.logger.Warn("cannot offer this machine to the cluster's coordination for now", "error", err)
			retry = time.After(offerRetryPause)
		default:
			offered = session
		}
	}
}

// addMemberSelectionInputs adds to s what is needed to choose members: the addresses whose members have been down too
// long, those at which machines volunteer to run one, and the desired number of voters.
func (h *slotHost) addMemberSelectionInputs(ctx context.Context, s *observedState) {
	own := s.answers[s.self]
	if own == nil || own.Member == nil || !own.Member.Ensemble.Serves {
		// Without a majority, this machine may be the one that is cut off, so do not count the other members as down.
		h.downSince = nil
		return
	}
	e, now := &own.Member.Ensemble, time.Now()
	h.downSince = s.updatedDownSinceTimes(e, h.downSince, now)
	for slot, since := range h.downSince {
		if now.Sub(since) >= h.replaceAfter {
			s.lostSlots = append(s.lostSlots, slot)
		}
	}
	slices.Sort(s.lostSlots)
	s.targetVoters = h.targetVoters
	client := h.ensembleClient.Load()
	if client == nil || !own.Member.Leader {
		return
	}
	hasAllVoters := e.Voters == len(e.Wanted) && len(s.lostSlots) == 0
	if e.Voters == 0 || hasAllVoters {
		return
	}

	limited, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	var err error
	if s.offeredSlots, err = client.Offers(limited); err != nil {
		h.logger.Debug("cannot read which machines offer themselves", "error", err)
		return
	}
	unused := slices.DeleteFunc(slices.Clone(s.offeredSlots), e.shouldHaveMemberAt)
	rand.Shuffle(len(unused), func(i, j int) { unused[i], unused[j] = unused[j], unused[i] })
	maps.Copy(s.answers, fetchSlotStates(ctx, h.client, unused[:min(len(unused), maxSlots)]))
}

// updatedDownSinceTimes returns a map with each address that should have a member of e but has no running one. The
// value is the time at which the address was first seen in that state. The argument before is the result of the
// previous call.
func (s observedState) updatedDownSinceTimes(e *Ensemble, before map[string]time.Time, now time.Time) map[string]time.Time {
	down := make(map[string]time.Time)
	for _, slot := range e.desiredMemberSlots() {
		if slices.ContainsFunc(e.membersAt(slot), s.isRunning) {
			continue
		}
		down[slot] = now
		if since, ok := before[slot]; ok {
			down[slot] = since
		}
	}
	return down
}
