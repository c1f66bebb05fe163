// Package holders chooses the holder of a server: a server on another machine that stores a second copy of what it has
// acknowledged.
//
// The choice is not recorded. A server keeps its holder for as long as the holder answers promptly.
package holders

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
)

// Holders knows the possible holders of one server. Its methods may be called concurrently.
type Holders struct {
	member *member.Member

	// known has the result of candidates. It stays as it is while the coordination service cannot be reached.
	known atomic.Pointer[manifest.Servers]

	// latest is the address of the holder of the last successful Send.
	latest atomic.Value
}

// New returns the holders of a server. There are none until Start.
func New(m *member.Member) *Holders {
	h := &Holders{member: m}
	h.known.Store(new(manifest.Servers))
	h.latest.Store("")
	return h
}

// readLimit is the timeout for reading the registered servers, and readPause is the delay before a retry.
const readLimit, readPause = 5 * time.Second, time.Second

// Start reads the registered servers, and follows their changes until stop is called.
func (h *Holders) Start(ctx context.Context) (stop func()) {
	// The first update must already find a holder. A failure is harmless, because the watch below begins with a reading.
	_ = h.read(ctx)

	store := h.member.Store
	return wait.Go(context.WithoutCancel(ctx), func(ctx context.Context) {
		wait.Each(ctx, store.Coordinator.Watch(ctx, coord.NodesPath(store.Type, store.Name)), func() {
			for h.read(ctx) != nil && ctx.Err() == nil {
				wait.Sleep(ctx, readPause)
			}
		})
	})
}

func (h *Holders) read(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()

	registered, err := h.member.Store.Registered(ctx)
	if err == nil {
		h.known.Store(new(candidates(h.member.Server(), registered)))
	}
	return err
}

// candidates returns the servers that can be the holder of self. They begin with the next one in the order of addresses,
// so that the servers of a cluster prefer different holders.
func candidates(self manifest.Server, registered manifest.Servers) manifest.Servers {
	var before, after manifest.Servers
	for _, s := range slices.SortedFunc(slices.Values(registered), byAddress) {
		switch {
		case !s.Disk || s.Machine == self.Machine:
		case byAddress(s, self) < 0:
			before = append(before, s)
		default:
			after = append(after, s)
		}
	}
	return append(after, before...)
}

func byAddress(a, b manifest.Server) int {
	return cmp.Or(cmp.Compare(a.Identity.Host, b.Identity.Host), cmp.Compare(a.Identity.Port, b.Identity.Port))
}

// Exist reports whether another machine has a server that could be the holder.
func (h *Holders) Exist() bool { return len(*h.known.Load()) > 0 }

// ErrNone is the error of Send if there is no possible holder.
var ErrNone = errors.New("no other machine runs a server that can store copies")

// Send calls transfer with the address of the holder. If that fails or is slow, it also tries the other candidates, until
// one transfer has succeeded. Several transfers can thus run at the same time, and several can succeed. All have returned
// when Send does.
func (h *Holders) Send(ctx context.Context, transfer func(ctx context.Context, addr string) error) error {
	addrs := h.addresses()
	if len(addrs) == 0 {
		return ErrNone
	}

	addr, err := firstToSucceed(ctx, addrs, transfer)
	if err == nil {
		h.latest.Store(addr)
	}
	return err
}

// addresses returns the candidates' addresses in the order in which to try them, the latest holder first.
func (h *Holders) addresses() (addrs []string) {
	latest := h.latest.Load()
	for _, s := range *h.known.Load() {
		if addr := s.Identity.Addr(); addr == latest {
			addrs = slices.Insert(addrs, 0, addr)
		} else {
			addrs = append(addrs, addr)
		}
	}
	return addrs
}
