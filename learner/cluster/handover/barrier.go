package handover

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// An owner runs anti-entropy only after a barrier: every member knows the ring's version, and has finished the updates that it
// had admitted earlier. Later updates reach the owner directly.

// BarrierMethod is the method that Barrier answers.
const BarrierMethod = "await_ring"

// barrierLimit is how long a member waits at a barrier.
const barrierLimit = 2 * time.Second

// answer is a member's reply to BarrierMethod.
type answer struct {
	manifest.Server
	empty  bool
	silent bool // whether the member could not be reached
}

// barrier calls BarrierMethod on servers, with the stamp of the pass in parent, and returns those that have passed. The error
// wraps a silenceError if any could not be reached.
func (h *Handover) barrier(parent context.Context, servers manifest.Servers, reserve bool) (passed []answer, err error) {
	ctx, cancel := context.WithTimeout(parent, barrierLimit+time.Second)
	defer cancel()
	answers, errs := make([]answer, len(servers)), make([]error, len(servers))
	var calls sync.WaitGroup
	for i, s := range servers {
		calls.Go(func() {
			var result []byte
			if s.Identity == h.Member.Identity {
				result, errs[i] = h.Barrier(ctx, passOf(ctx).Stamp, reserve)
			} else {
				result, errs[i] = h.Call(ctx, s.Identity.Addr(), BarrierMethod, mpack.AppendBool(nil, reserve))
				answers[i].silent = unanswered(errs[i])
			}
			if a := &answers[i]; errs[i] == nil {
				r := mpack.NewReader(result)
				d := mpack.Decode(&r)
				d.Tuple(&a.ID, &a.empty)
				a.Identity, errs[i] = s.Identity, d.Err()
				if a.ID != s.ID {
					errs[i] = errors.New("another server has its address")
				}
			}
		})
	}
	calls.Wait()

	var silent silenceError
	for i, a := range answers {
		if a.silent {
			silent = append(silent, servers[i].ID)
		}
		if errs[i] == nil {
			passed = append(passed, a)
		} else {
			err = errors.Join(err, fmt.Errorf("%s: %w", servers[i].Identity.Addr(), errs[i]))
		}
	}
	if silent != nil {
		err = errors.Join(err, silent)
	}

	if err != nil && h.Member.Store.Coordinator.Session().Valid { // the failed servers may know a later manifest
		limited, cancel := context.WithTimeout(parent, requestLimit)
		defer cancel()
		h.Member.Read(limited) //nolint:errcheck // the caller compares placements
	}
	return passed, err
}

// Barrier waits until this server has passed the barrier for stamp. It returns [the server's id, whether it has no data]. With
// reserve, the server also refuses all updates from proxies under that ring version.
func (h *Handover) Barrier(ctx context.Context, stamp manifest.Stamp, reserve bool) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, barrierLimit)
	defer cancel()
	if s := h.Life.Until(ctx, (*lifecycle.State).Complete); !s.Complete() {
		return nil, refusal(s.Reason)
	}
	p, err := h.await(ctx, func(p *manifest.Placement) bool { return p.Ring.Version >= stamp.Ring })
	if err != nil {
		return nil, refusal("it lacks the latest manifest")
	}
	if err := h.admitPeer(p, stamp); err != nil {
		return nil, err
	}
	version := stamp.Ring
	if reserve {
		h.fence.reserve(version)
		h.signal()
		version++
	}
	if err := h.fence.await(ctx, version, p.Ring.Layout().Since); err != nil {
		return nil, refusal("it is still executing earlier calls")
	}
	result := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), h.Member.Server().ID)
	return mpack.AppendBool(result, h.copies() == 1 && h.Empty()), nil
}

// Quiesce waits, for at most barrierLimit, until no update or pass that began under an earlier manifest is running.
func (h *Handover) Quiesce(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, barrierLimit)
	defer cancel()
	if p := h.Placement(); p != nil {
		h.fence.await(ctx, p.Ring.Version, p.Ring.Layout().Since) //nolint:errcheck // the journal's gate waits, too
	}
}

// await waits for a placement for which wanted is true, and returns it.
func (h *Handover) await(ctx context.Context, wanted func(*manifest.Placement) bool) (*manifest.Placement, error) {
	for {
		changed := h.Member.Changed()
		if p := h.Member.Placement(); wanted(p) {
			return p, nil
		}
		if !wait.For(ctx, changed) {
			return nil, ctx.Err()
		}
	}
}

// fence tracks the ring versions under which the running updates and the running pass began.
type fence struct {
	mu         sync.Mutex
	inside     map[uint64]int // the number of running updates, by version
	pass       uint64         // the version of the running pass; 0 if there is none
	reserved   uint64         // the version under which proxies' updates are refused; 0 if there is none
	reservedAt time.Time
}

// enter counts an update under the placement that get returns. The caller must call leave afterwards.
func (f *fence) enter(get func() *manifest.Placement) (p *manifest.Placement, reserved bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	p = get()
	f.inside[p.Ring.Version]++
	return p, f.reserved != 0 && f.reserved == p.Ring.Version
}

func (f *fence) leave(p *manifest.Placement) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.inside[p.Ring.Version]--; f.inside[p.Ring.Version] == 0 {
		delete(f.inside, p.Ring.Version)
	}
}

func (f *fence) setPass(version uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pass = version
}

func (f *fence) reserve(version uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if version > f.reserved {
		f.reserved, f.reservedAt = version, time.Now()
	}
}

// reservation reports whether a version is reserved, and since when.
func (f *fence) reservation(version uint64) (bool, time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.reserved != 0 && f.reserved == version, f.reservedAt
}

// await waits until no update from before version is running, and no pass from before the ring version layout.
func (f *fence) await(ctx context.Context, version, layout uint64) error {
	pauses := wait.Backoff{First: time.Millisecond, Last: 50 * time.Millisecond}
	for f.busy(version, layout) {
		if !wait.Sleep(ctx, pauses.Next()) {
			return ctx.Err()
		}
	}
	return nil
}

func (f *fence) busy(version, layout uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for v := range f.inside {
		if v < version {
			return true
		}
	}
	return f.pass != 0 && f.pass < layout
}
