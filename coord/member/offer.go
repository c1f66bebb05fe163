package member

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

// This file offers this machine's slot to the ensemble, and finds others that
// are offered.

// defaultReplaceAfter is the default of Config.ReplaceAfter. It is longer than a reboot takes.
const defaultReplaceAfter = 10 * time.Minute

// offerRetryPause is the time between a failed offer and the next.
const offerRetryPause = time.Second

// Use gives the host a client of its ensemble, with which it makes and reads offers. The client must stay open until
// Stop is called.
func (h *Host) Use(client *etcd.Client) {
	h.client.Store(client)
	if !h.offersSlot {
		return
	}
	h.wg.Go(func() {
		select {
		case <-h.slotFound:
			h.keepOffering(client, h.hostedSlots()[0].String())
		case <-h.ctx.Done():
		}
	})
}

// keepOffering tells the ensemble that slot is available for a member, and repeats that offer in each new session of c.
func (h *Host) keepOffering(c *etcd.Client, slot string) {
	changes := c.SessionChanges(h.ctx)

	// offered is the id of the last session in which the slot was offered.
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

// addPlacementInputs adds to s what is needed to choose members: the slots that have been down too long, the slots that
// machines offer, and the number of voters.
func (h *slotHost) addPlacementInputs(ctx context.Context, s *situation) {
	own := s.answers[s.self]
	if own == nil || own.Member == nil || !own.Member.Ensemble.Serves {
		// Without a majority, this machine may be the one that is cut off, so do not count the other slots as down.
		h.downSince = nil
		return
	}
	e, now := &own.Member.Ensemble, time.Now()
	h.downSince = s.downSince(e, h.downSince, now)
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
	unused := slices.DeleteFunc(slices.Clone(s.offeredSlots), e.wantsMemberAt)
	rand.Shuffle(len(unused), func(i, j int) { unused[i], unused[j] = unused[j], unused[i] })
	maps.Copy(s.answers, askAll(ctx, h.client, unused[:min(len(unused), maxSlots)]))
}

// downSince returns, for each slot of e without a running member, since when it has been down. The map before is the
// result of the previous call.
func (s situation) downSince(e *Ensemble, before map[string]time.Time, now time.Time) map[string]time.Time {
	down := make(map[string]time.Time)
	for _, slot := range e.memberSlots() {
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
