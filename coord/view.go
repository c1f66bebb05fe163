package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// FetchNodes returns the processes that are registered in a directory now,
// sorted by name as bytes. Other nodes are left out. A missing directory has
// none. To ask repeatedly, use a View.
func FetchNodes(ctx context.Context, c Coordinator, path string) ([]Identity, error) {
	names, err := c.Children(ctx, path)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", path, err)
	}
	return parseIdentities(names), nil
}

func parseIdentities(names []string) []Identity {
	ids := make([]Identity, 0, len(names))
	for _, name := range names {
		if id, err := ParseIdentity(name); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// fetchRing reads the entries of a ring. Those already known need not be read
// again, since their data never changes.
func fetchRing(ctx context.Context, c Coordinator, path string, known map[string]Identity) (map[string]Identity, error) {
	nodes, err := c.List(ctx, path, func(name string) bool {
		_, ok := known[name]
		return ok
	})
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", path, err)
	}
	entries := make(map[string]Identity, len(nodes))
	for _, n := range nodes {
		if id, ok := known[n.Name]; ok {
			entries[n.Name] = id
		} else if id, err := ParseIdentity(string(n.Data)); err == nil {
			entries[n.Name] = id
		}
	}
	return entries, nil
}

// View is a cache of the processes in directories and on hash rings, which
// watches keep up to date. While the service is unavailable, it returns the
// last known state. After an outage, in which processes may have lost their
// sessions, it still returns all of them until they had the time to register
// again. Its methods may be called concurrently.
type View struct {
	c    Coordinator
	log  *slog.Logger
	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu      sync.RWMutex
	entries map[string]*entry // by path
	closed  bool

	missing missingCache
	empty   *snapshot // of a directory that is missing

	sessionMu  sync.Mutex
	session    Session   // as last seen
	graceUntil time.Time // nodes that are not in the tree are kept until then
}

// entry is the cached state of one directory.
type entry struct {
	path           string
	isRing         bool
	state          atomic.Pointer[snapshot]
	readWhileEmpty atomic.Bool // whether it was read while empty, since the last call of obsolete
}

// obsoletePeriod is how often a view checks whether an empty directory still needs its watch.
const obsoletePeriod = 5 * time.Second

// snapshot is the content of a directory at one time. It is immutable.
type snapshot struct {
	names  []string            // of the nodes, unless it is a ring
	nodes  []Identity          // with those names
	hashes map[string]Identity // of the entries, if it is a ring
	ring   *Ring
	stale  bool // it has nodes that are not in the tree now
}

func (s *snapshot) isEmpty() bool { return len(s.names) == 0 && len(s.hashes) == 0 }

// NewView returns an empty view, which must be closed.
func NewView(c Coordinator, logger *slog.Logger) *View {
	ctx, stop := context.WithCancel(context.Background())
	v := &View{
		c: c, log: logger, ctx: ctx, stop: stop,
		entries: map[string]*entry{},
		empty:   &snapshot{ring: NewRing(nil)},
		session: c.Session(),
	}
	// This notices outages during which nothing is read.
	v.wg.Go(func() { wait.Each(ctx, c.SessionChanges(ctx), func() { v.updateGrace(c.Session()) }) })
	return v
}

// Nodes returns the processes registered in a directory, sorted by name as
// bytes. The caller must not change the slice. Only the first call for a
// directory reads it and can fail; later ones return the cached state. If the
// parent directory is missing or was deleted, later calls may read again.
//
// The path may contain the name of a cluster that a client has sent. It need not
// exist: the number of missing clusters that are cached is limited. Nothing else
// in the path may come from a client.
func (v *View) Nodes(ctx context.Context, path string) ([]Identity, error) {
	s, err := v.getSnapshot(ctx, path, false)
	if err != nil {
		return nil, err
	}
	return s.nodes, nil
}

// Ring is like Nodes for the hash ring in a directory.
func (v *View) Ring(ctx context.Context, path string) (*Ring, error) {
	s, err := v.getSnapshot(ctx, path, true)
	if err != nil {
		return nil, err
	}
	return s.ring, nil
}

// Close ends all watches.
func (v *View) Close() {
	v.mu.Lock()
	v.closed = true
	v.mu.Unlock()
	v.stop()
	v.wg.Wait()
}

// getSnapshot returns the cached state of a directory. If there is none it reads the
// directory, and caches it from then on.
func (v *View) getSnapshot(ctx context.Context, path string, ring bool) (*snapshot, error) {
	v.mu.RLock()
	e := v.entries[path]
	v.mu.RUnlock()
	if e != nil {
		s := e.state.Load()
		if s.isEmpty() {
			e.readWhileEmpty.Store(true)
		}
		return s, nil
	}
	dir := parent(path)
	known, changes := v.missing.has(dir)
	if known {
		return v.empty, nil
	}
	if _, limited := ctx.Deadline(); !limited { // the caller may expect an entry that has been dropped
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
	}
	s, err := v.fetch(ctx, path, ring, &snapshot{})
	if err != nil {
		return nil, err
	}
	if s.isEmpty() {
		_, err := v.c.Get(ctx, dir)
		if errors.Is(err, ErrNoNode) && v.missing.add(dir, changes) {
			v.watchForMissing(parent(dir))
		}
		if err != nil {
			return s, nil // not cached, since there may be any number of such names
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.closed {
		return nil, ErrClosed
	}
	if e := v.entries[path]; e != nil {
		return e.state.Load(), nil
	}
	e = &entry{path: path, isRing: ring}
	e.state.Store(s)
	v.entries[path] = e
	v.wg.Go(func() { v.followEntry(e) })
	return s, nil
}

// watchForMissing watches a directory in which missing directories may be
// created.
func (v *View) watchForMissing(dir string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.closed {
		return
	}
	changes := v.c.Watch(v.ctx, dir)
	v.wg.Go(func() { wait.Each(v.ctx, changes, v.missing.forget) })
}

// fetch reads a directory. It uses what an old snapshot has of a ring.
func (v *View) fetch(ctx context.Context, path string, ring bool, old *snapshot) (*snapshot, error) {
	s := &snapshot{}
	var err error
	if ring {
		if s.hashes, err = fetchRing(ctx, v.c, path, old.hashes); err != nil {
			return nil, err
		}
		s.ring = NewRing(s.hashes)
		return s, nil
	}
	if s.names, err = v.c.Children(ctx, path); err != nil {
		return nil, fmt.Errorf("listing %s: %w", path, err)
	}
	s.nodes = parseIdentities(s.names)
	return s, nil
}

// followEntry keeps an entry up to date, and drops it when it is obsolete.
func (v *View) followEntry(e *entry) {
	ctx, cancel := context.WithCancel(v.ctx)
	defer cancel()
	changes := v.c.Watch(ctx, e.path)

	var again <-chan time.Time
	for {
		var idle <-chan time.Time
		if e.state.Load().isEmpty() {
			idle = time.After(obsoletePeriod)
		}
		select {
		case <-ctx.Done():
			return
		case <-idle:
			if v.isObsolete(e) {
				v.dropEntry(e)
				return
			}
			continue
		case <-changes:
		case <-again:
		}
		again = nil
		if delay := v.refreshEntry(e); delay > 0 {
			again = time.After(delay)
		}
	}
}

// isObsolete reports whether an empty entry is no longer read, and its parent has been deleted, as that of a deleted model is.
func (v *View) isObsolete(e *entry) bool {
	if e.readWhileEmpty.Swap(false) {
		return false
	}
	ctx, cancel := context.WithTimeout(v.ctx, attemptTimeout)
	defer cancel()
	_, err := v.c.Get(ctx, parent(e.path))
	return errors.Is(err, ErrNoNode)
}

func (v *View) dropEntry(e *entry) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.entries, e.path)
}

// refreshEntry reads an entry again. It returns the delay after which that must be
// repeated even if nothing changes, or 0.
func (v *View) refreshEntry(e *entry) time.Duration {
	ctx, cancel := context.WithTimeout(v.ctx, attemptTimeout)
	defer cancel()
	old := e.state.Load()
	s, err := v.fetch(ctx, e.path, e.isRing, old)
	if err != nil {
		if v.ctx.Err() == nil {
			v.log.Debug("using the last known nodes", "path", e.path, "error", err)
		}
		return retryPause
	}
	// Only now, since the service may have been unavailable while it was read.
	grace := v.updateGrace(v.c.Session())
	if grace > 0 {
		s = s.merge(old)
	}
	e.state.Store(s)
	if s.stale {
		return grace
	}
	return 0
}

// merge returns a snapshot that also has the nodes of an old one.
func (s *snapshot) merge(old *snapshot) *snapshot {
	if s.ring != nil {
		hashes := maps.Clone(old.hashes)
		maps.Copy(hashes, s.hashes)
		if len(hashes) == len(s.hashes) {
			return s
		}
		return &snapshot{hashes: hashes, ring: NewRing(hashes), stale: true}
	}
	names := slices.Concat(old.names, s.names)
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) == len(s.names) {
		return s
	}
	return &snapshot{names: names, nodes: parseIdentities(names), stale: true}
}

// updateGrace returns the rest of the period in which nodes that are missing in the
// tree are kept. It begins when the session of this process is lost or not
// valid, and again when it recovers: the service was then probably unavailable to
// all processes, and they register again.
func (v *View) updateGrace(now Session) time.Duration {
	v.sessionMu.Lock()
	defer v.sessionMu.Unlock()
	if v.session.ID != "" && (now.ID != v.session.ID || !v.session.Valid) || !now.Valid {
		v.graceUntil = time.Now().Add(cmp.Or(now.Timeout, defaultSessionTimeout))
	}
	v.session = now
	return max(0, time.Until(v.graceUntil))
}
