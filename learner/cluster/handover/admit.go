package handover

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Call is a call of a method that depends on the ring.
type Call struct {
	Method  *service.Method
	Relayed bool // whether a proxy or a server has sent it
	Stamped bool
	Stamp   manifest.Stamp
	Key     []byte // the key, if the method is routed by a hash
}

// Refusal is the error of a call that was not executed.
type Refusal struct{ error }

func refusal(reason string) error { return Refusal{errors.New(service.NotReady + ": " + reason)} }

var (
	errEpoch      = refusal("it has the model of another epoch")
	errNoOwner    = refusal("it does not own the key")
	errCollecting = refusal("it is collecting the data of the key from all members; jubatus cluster check lists those that are away")
	errReserved   = refusal("its keys are being reassigned")
)

// Execute calls do unless the server must refuse the call. A client that calls the server directly is never refused.
func (h *Handover) Execute(ctx context.Context, c *Call, do func() error) error {
	reads := c.Method.Lock == service.Analysis
	fromServer := c.Stamped && c.Stamp.Ring == 0 // only proxies route a client's call by a version of the ring
	routed := c.Relayed && c.Method.Routing == service.Hashed && !fromServer
	if routed && reads {
		if err := h.lease.await(ctx); err != nil {
			return err
		}
	}

	if routed && !reads {
		h.noticeSecondMachine(ctx)
	}

	p, reserved := h.Member.Placement(), false
	if !reads {
		p, reserved = h.fence.enter(h.Member.Placement)
		defer h.fence.leave(p)
	}
	switch {
	case routed && (c.Stamped != (p.Ring.Copies > 0) || c.Stamped && c.Stamp.Before(p.Stamp)):
		return Refusal{manifest.ErrOutdated}
	case !c.Stamped || p.Ring.Copies == 0:
		return do()
	}
	if err := h.admitPeer(p, c.Stamp); err != nil {
		return err
	}
	if !routed {
		if reads && c.Method.Routing == service.Hashed && h.behind() {
			return errCollecting
		}
		return do()
	}
	id := h.Member.Server().ID
	complete := func() bool {
		return !h.behind() && (p.Complete(id, c.Key) || p.OwnedSince(id, c.Key, h.covered.Load()))
	}
	switch {
	case !p.Owner(id), h.copies() == 1 && !p.Owns(id, c.Key, 1):
		return errNoOwner
	case reserved, h.hasSurplusCopies(p):
		return errReserved
	case (reads || h.Conditional(c.Method.Name)) && !complete():
		return errCollecting
	}

	err := do()
	replicatedUpdate := !reads && h.copies() > 1
	if err == nil || !replicatedUpdate || mpack.IsCast(err) {
		return err
	}

	// The update may have failed only here, for example because this server lacks the graph node that is to be changed. If the
	// key has moved during the call, the engine has not fetched that node from the other owners.
	if !complete() || moved(p, h.Member.Placement()) {
		return refusal("it may lack data of the key: " + err.Error())
	}
	return err
}

// noticeSecondMachine reads the manifest if the server does not follow it yet, and believes that one copy is enough. A proxy with
// an equally old manifest would otherwise acknowledge an update without the owners that have joined since.
func (h *Handover) noticeSecondMachine(ctx context.Context) {
	if h.Life.State().Phase != lifecycle.Comparing || !h.Member.Placement().Replicated(h.Member.Identity.Addr()) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	_, _ = h.Member.Read(ctx) // without the coordination service, no owner can have joined
}

// admitPeer returns an error if the caller's stamp is from another epoch, or from an earlier layout of the ring.
func (h *Handover) admitPeer(p *manifest.Placement, s manifest.Stamp) error {
	switch {
	case s.Epoch != h.Epoch():
		return errEpoch
	case s.Ring != 0 && s.Ring < p.Ring.Layout().Since:
		return Refusal{manifest.ErrOutdated}
	}
	return nil
}

// behind reports whether the server may have missed updates that others have. Once it is leaving, it refuses
// updates, which are then acknowledged without it.
func (h *Handover) behind() bool {
	s := h.Life.State()
	if s.Cached { // it cannot catch up without the coordination service, so only a proxy's report counts
		return h.copies() > 1 && h.missed.Load() > 0
	}

	h.noteRecordedBypass()
	serving := s.Complete() && s.Phase != lifecycle.Leaving
	current := h.caughtUp.Load() == h.absences(s) && !h.absentSince(h.lease.bypassed.Load())
	return h.copies() > 1 && !(serving && current)
}
