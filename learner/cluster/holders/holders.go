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

	// registered stays as it is while the coordination service cannot be reached.
	registered atomic.Pointer[manifest.Servers]

	// known caches the result of candidates.
	known atomic.Pointer[choice]

	// latest is the address of the holder of the last successful Send.
	latest atomic.Value
}

// choice has the addresses of the possible holders, with the data from which they were chosen.
type choice struct {
	placement  *manifest.Placement
	registered *manifest.Servers
	addrs      []string
}

// New returns the holders of a server.
func New(m *member.Member) *Holders {
	h := &Holders{member: m}
	h.registered.Store(new(manifest.Servers))
	h.known.Store(new(choice))
	h.latest.Store("")
	return h
}

// readLimit is the timeout for reading the registered servers, and readPause is the delay before a retry.
const readLimit, readPause = 5 * time.Second, time.Second

// Start reads the registered servers, and follows their changes until stop is called.
func (h *Holders) Start(ctx context.Context) (stop func()) {
	// The first update should already prefer a running holder. A failure is harmless, because the watch below begins with a reading.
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
		h.registered.Store(&registered)
	}
	return err
}

// current returns the addresses of the possible holders. The caller must not change the result.
func (h *Holders) current() []string {
	c, placement, registered := h.known.Load(), h.member.Placement(), h.registered.Load()
	if c.placement != placement || c.registered != registered {
		c = &choice{placement, registered, candidates(h.member.Server(), placement.Manifest, *registered)}
		h.known.Store(c)
	}
	return c.addrs
}

// candidates returns the addresses of the members that can be the holder of self, the registered ones first. They begin with the
// next one in the order of addresses, so that the servers of a cluster prefer different holders.
func candidates(self manifest.Server, m manifest.Manifest, registered manifest.Servers) []string {
	ids := m.Holders(self, registered)
	slices.SortFunc(ids, func(a, b string) int { return byAddress(m.Identity(a), m.Identity(b)) })

	var before, after, away []string
	for _, id := range ids {
		switch at := m.Identity(id); {
		case !registered.Has(id):
			away = append(away, at.Addr())
		case byAddress(at, self.Identity) < 0:
			before = append(before, at.Addr())
		default:
			after = append(after, at.Addr())
		}
	}
	return slices.Concat(after, before, away)
}

func byAddress(a, b coord.Identity) int {
	return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port))
}

// Exist reports whether the server's updates need a second copy; see manifest.Manifest.Holders. The holders may be away.
func (h *Holders) Exist() bool { return len(h.current()) > 0 }

// ErrNone is the error of Send if there is no possible holder.
var ErrNone = errors.New("no other machine has a server that can store copies")

// Send calls transfer with the address of the holder. If that fails or is slow, it also tries the other candidates, until
// one transfer has succeeded. Several transfers can thus run at the same time, and several can succeed. All have returned
// when Send does.
func (h *Holders) Send(ctx context.Context, transfer func(ctx context.Context, addr string) error) error {
	addr, err := h.SendTo(ctx, "", 0, transfer)
	if err == nil {
		h.latest.Store(addr)
	}
	return err
}

// SendTo is like Send, but begins with the candidate at preferred, unless that is empty, and gives it additional time. It returns
// the address of a successful transfer.
func (h *Holders) SendTo(
	ctx context.Context, preferred string, more time.Duration, transfer func(ctx context.Context, addr string) error,
) (string, error) {
	latest, _ := h.latest.Load().(string)
	addrs := beginWith(preferred, beginWith(latest, h.current()))
	if len(addrs) == 0 {
		return "", ErrNone
	}
	return firstToSucceed(ctx, addrs, headStart+more, transfer)
}

// beginWith returns addrs with first at the beginning, if it is among them.
func beginWith(first string, addrs []string) []string {
	i := slices.Index(addrs, first)
	if i <= 0 {
		return addrs
	}
	return slices.Concat(addrs[i:i+1], addrs[:i], addrs[i+1:])
}
