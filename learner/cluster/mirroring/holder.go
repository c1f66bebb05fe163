package mirroring

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const (
	// silence is the time without a message after which a holder asks what has become of a mirror's owner.
	silence = callLimit + 2*period
	// reviewPeriod is how often a holder checks its mirrors for silent owners.
	reviewPeriod = time.Second
)

// ErrRefused is the error of a server that cannot hold a mirror at present.
var ErrRefused = lifecycle.Refusal(service.NotReady + ": it cannot mirror predictions")

// Holder looks after the mirrors that a server holds for others.
type Holder struct {
	server
	learning *wait.Mutex
	received chan struct{} // receives a value after each message
}

// NewHolder opens the mirrors of an open store. The holder takes the lock learning while it takes a mirror over. That lock must
// keep the server from learning predictions, or a crash could make it inherit a learned one again.
func NewHolder(s Server, store *waiting.Store, learning *wait.Mutex) (*Holder, error) {
	return &Holder{server: server{s, store}, learning: learning, received: make(chan struct{}, 1)}, store.OpenMirrors()
}

// Handle handles Method.
func (h *Holder) Handle(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	var cluster []byte
	var m message
	args := mpack.NewReader(req.Params)
	d := mpack.Decode(&args)
	d.Tuple(&cluster, m.decode)

	own := h.Member.Store
	switch {
	case d.Err() != nil:
		return nil, rpc.ErrArgument
	case string(manifest.Unstamped(cluster)) != own.Name || m.typ != own.Type:
		return nil, lifecycle.ErrMisrouted
	case h.Life.State().Phase > lifecycle.Serving:
		return nil, lifecycle.ErrLeaving
	}

	defer wait.Wake(h.received)
	if !m.begins {
		return mpack.AppendNil(out), h.store.Mirrors().Follow(m.owner, m.mirror, m.changes)
	}

	// In another epoch, one of the two servers is about to be cleared.
	if h.Life.State().Phase != lifecycle.Serving || m.epoch != h.Epoch() {
		return nil, ErrRefused
	}
	return mpack.AppendNil(out), h.store.Mirrors().Begin(m.owner, m.mirror, m.keep)
}

// Run takes over or deletes the mirrors whose owners have fallen silent, until ctx ends.
func (h *Holder) Run(ctx context.Context) {
	for wait.Sleep(ctx, reviewPeriod) {
		idle := true
		for _, m := range h.store.Mirrors().All() {
			if m.Count() == 0 {
				continue
			}
			idle = false
			if err := h.review(ctx, m); err != nil {
				h.Log.Debug("cannot review a mirror of waiting predictions: " + err.Error())
			}
		}
		if idle {
			wait.For(ctx, h.received)
		}
	}
}

// verdict is what to do with a mirror.
type verdict int

const (
	keep verdict = iota
	discard
	takeOver
)

// situation is what a holder knows about a mirror whose owner is silent.
type situation struct {
	owner, mirror string
	record        syncState
	manifest      manifest.Manifest
	registered    manifest.Servers

	holder string // the holder's id in the roster
	epoch  uint64 // the epoch of the holder's model
}

func judge(s situation) verdict {
	ownerIsGone := !s.manifest.Has(s.owner) && !s.registered.Has(s.owner)
	holderIsCurrent := !s.manifest.Legacy && s.manifest.Has(s.holder) && s.epoch == s.manifest.Epoch.Number

	switch {
	case s.record.Mirror != s.mirror:
		return discard
	case holderIsCurrent && (ownerIsGone || s.record.TakenOver):
		return takeOver
	}
	return keep
}

func (h *Holder) review(ctx context.Context, m *waiting.Mirror) error {
	if time.Since(m.Heard()) < silence || h.Life.State().Phase != lifecycle.Serving {
		return nil
	}

	r := recordOf(h.Member.Store, m.Owner)
	s, err := h.readSituation(ctx, m, r)
	if err != nil {
		return err
	}
	switch judge(s) {
	case discard:
		m.Remove()
	case takeOver:
		return h.takeOver(ctx, m, r)
	case keep:
	}
	return nil
}

func (h *Holder) readSituation(ctx context.Context, m *waiting.Mirror, r *record) (s situation, err error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	s = situation{owner: m.Owner, mirror: m.Name, holder: h.Member.Server().ID, epoch: h.Epoch()}

	if s.record, err = r.update(ctx, unchanged); err != nil {
		return s, err
	}
	if s.registered, err = h.Member.Store.Registered(ctx); err != nil {
		return s, err
	}
	read, err := h.Member.Read(ctx)
	s.manifest = read.Manifest
	return s, err
}

var errRevoked = errors.New("its owner has revoked it")

// takeOver marks the owner's record, and then inherits the predictions.
func (h *Holder) takeOver(ctx context.Context, m *waiting.Mirror, r *record) error {
	if err := h.learning.LockContext(ctx); err != nil {
		return err
	}
	defer h.learning.Unlock()

	// An owner that rejoins now cannot update the frozen mirror, so it reads the record, and finds TakenOver set.
	m.Freeze()
	now, err := r.update(ctx, func(s syncState) syncState {
		s.TakenOver = s.TakenOver || s.Mirror == m.Name
		return s
	})
	if err != nil {
		return err
	}
	if now.Mirror != m.Name {
		return errRevoked
	}

	// While this server was down, an owner that needs no second copy may have answered labels without being able to record that.
	hasAllLabels := now.Complete && !m.Heard().IsZero()
	count := m.Count()
	if err := m.TakeOver(hasAllLabels); err != nil {
		return err
	}

	text := fmt.Sprintf("this server has taken over %d waiting predictions of the server %s, which has left the roster", count, m.Owner)
	if !hasAllLabels && h.store.HasDefault() {
		text += ". Some of their labels may be lost, so they get no default label"
	}
	h.Log.Info(text)
	return nil
}
