package handover

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/bypass"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/spread"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// An owner whose machine was frozen or cut off does not know that updates have bypassed it meanwhile. Proxies
// record that in the manifest, but the owner's copy is outdated, too. So an owner answers reads under a lease,
// which it renews by asking servers on other machines. Only reads cause renewals.

// BypassedMethod is the method that Bypassed answers.
const BypassedMethod = "was_bypassed"

const (
	// leaseTime is how long a renewal is valid. An update that bypasses the owner is acknowledged only after this time.
	leaseTime = bypass.LeaseTime
	// renewalLimit is the timeout of a renewal. The owner then answers without a lease, because it may be the only server left.
	renewalLimit = time.Second
	// isolatedTime is how long after the start of a timed-out renewal reads are answered without waiting for another.
	isolatedTime = 3 * renewalLimit
)

// lease lets an owner answer reads for leaseTime after other servers have confirmed that it was not bypassed.
type lease struct {
	wanted    chan struct{} // asks for a renewal
	last      atomic.Pointer[renewal]
	witnesses atomic.Pointer[manifest.Servers] // the servers to ask; nil if the owner needs no lease

	// bypassed is the owner's latest known Progress.Bypassed.
	bypassed atomic.Uint64
}

// renewal is the result of a renewal. It is immutable.
type renewal struct {
	began time.Time
	lasts time.Duration // how long after began reads need no further renewal
	next  chan struct{} // closed when the next renewal has ended
}

func newLease() *lease {
	l := &lease{wanted: make(chan struct{}, 1)}
	l.last.Store(&renewal{next: make(chan struct{})})
	return l
}

// chooseWitnesses selects running members on two other machines, because one machine may have failed.
func (l *lease) chooseWitnesses(m manifest.Manifest, registered manifest.Servers, self string) {
	machine := func(s manifest.Server) string { return m.Ring.Machines[s.ID] }

	var others manifest.Servers
	for _, s := range registered {
		if m.Has(s.ID) && machine(s) != m.Ring.Machines[self] {
			others = append(others, s)
		}
	}
	if len(others) == 0 {
		l.witnesses.Store(nil)
		return
	}

	spread.ByMachine(others, machine)
	l.witnesses.Store(new(others[:min(len(others), 2)]))
}

// await returns once a renewal is recent enough for a read that has just arrived.
func (l *lease) await(ctx context.Context) error {
	if l.witnesses.Load() == nil {
		return nil
	}

	arrived := time.Now()
	for {
		last := l.last.Load()
		age := arrived.Sub(last.began)
		if age > leaseTime/2 { // renew early, so that frequent reads never wait
			wait.Wake(l.wanted)
		}
		if age < last.lasts {
			return nil
		}

		rpc.GiveWay(ctx)
		select {
		case <-last.next:
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(2 * renewalLimit): // the renewals have ended, because the server is stopping
			return errCollecting
		}
	}
}

// renewLease asks the witnesses whether this server was bypassed. The first answer decides.
func (h *Handover) renewLease(ctx context.Context) {
	previous := h.lease.last.Load()
	if time.Since(previous.began) <= leaseTime/2 { // the request came during the previous renewal
		return
	}

	result := &renewal{began: time.Now(), lasts: leaseTime, next: make(chan struct{})}
	ctx, cancel := context.WithTimeout(ctx, renewalLimit)
	defer cancel()

	if witnesses := h.lease.witnesses.Load(); witnesses != nil {
		var asking sync.WaitGroup
		for _, witness := range *witnesses {
			asking.Go(func() {
				if h.askWitness(ctx, witness) == nil {
					cancel()
				}
			})
		}
		asking.Wait()
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		result.lasts = isolatedTime
	}

	h.lease.last.Store(result)
	close(previous.next)
}

func (h *Handover) askWitness(ctx context.Context, witness manifest.Server) error {
	id := mpack.AppendRaw(nil, h.Member.Server().ID)
	answer, err := h.Probe(ctx, witness.Identity.Addr(), BypassedMethod, id)
	if err != nil && ctx.Err() == nil { // the witness may have closed the connection during this server's absence
		answer, err = h.Probe(ctx, witness.Identity.Addr(), BypassedMethod, id)
	}
	if err != nil {
		return err
	}

	r := mpack.NewReader(answer)
	version, err := r.Uint64()
	if err == nil {
		h.noteBypass(version)
	}
	return err
}

// Bypassed returns an owner's Progress.Bypassed in this server's manifest.
func (h *Handover) Bypassed(id string) uint64 { return h.Member.Placement().Ring.Progress[id].Bypassed }

// noteRecordedBypass calls noteBypass with the bypass that this server's own manifest records.
func (h *Handover) noteRecordedBypass() { h.noteBypass(h.Bypassed(h.Member.Server().ID)) }

// noteBypass makes this server catch up if it was bypassed under the given ring version, and has not rejoined since.
func (h *Handover) noteBypass(version uint64) {
	if h.absentSince(version) && h.lease.bypassed.Swap(version) != version {
		h.Missed()
	}
}

// absentSince reports whether this server has not announced a rejoin after the given ring version. It is false for version 0.
// Until the server has, proxies may continue to bypass it.
func (h *Handover) absentSince(version uint64) bool {
	if version == 0 {
		return false
	}

	return h.Member.Placement().Ring.Progress[h.Member.Server().ID].Rejoined <= version
}
