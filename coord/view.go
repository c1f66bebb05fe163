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

// FetchNodes returns the processes that are now registered in the directory path, sorted bytewise by name. It skips
// nodes whose names do not have the form ip_port. A missing directory yields an empty list. To ask repeatedly, use a
// View.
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

// fetchRing reads the entries of the ring at path. It does not read the entries in known again, since their data never
// changes.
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

// View caches which processes are registered in directories and on hash rings, and uses watches to stay up to date.
// While the coordination service is unavailable, it returns the last known state. Processes may lose their sessions in
// such an outage, so afterwards the view keeps returning them until they have had time to register again. Its methods
// may be called concurrently.
type View struct {
	c    Coordinator
	log  *slog.Logger
	ctx  context.Context
	stop context.CancelFunc
	wg   wait.Group

	mu   sync.RWMutex
	dirs map[string]*cachedDir // by path

	missing missingDirCache

	// emptySnapshot is the snapshot for any directory that is missing.
	emptySnapshot *dirSnapshot

	sessionMu sync.Mutex

	// session is the state of this process's session when it was last checked. A difference at the next check reveals
	// an outage.
	session Session

	// graceUntil is the time until which nodes stay in the view although they have left the tree.
	graceUntil time.Time
}

// cachedDir is the cached state of one directory.
type cachedDir struct {
	path   string
	isRing bool
	state  atomic.Pointer[dirSnapshot]

	// readWhileEmpty is set when a caller reads the directory while it is empty. The directory is then still in use,
	// and stays in the cache. Each call of View.canDropDir resets the flag.
	readWhileEmpty atomic.Bool
}

// obsoleteCheckPeriod is how often a view checks whether an empty directory still needs its watch.
const obsoleteCheckPeriod = 5 * time.Second

// dirSnapshot is the content of a directory at one time. It is immutable.
type dirSnapshot struct {
	// names has the names of all nodes in the directory. The field nodes has the identities parsed from those names
	// that have the form ip_port. Both are empty if the directory is a hash ring.
	names []string
	nodes []Identity

	// ringEntries maps the names of a hash ring's nodes to their servers. It and ring are only set if the directory is
	// a hash ring.
	ringEntries map[string]Identity
	ring        *Ring

	// hasDepartedNodes is set if the snapshot has nodes that are no longer in the tree.
	hasDepartedNodes bool
}

func (s *dirSnapshot) isEmpty() bool { return len(s.names) == 0 && len(s.ringEntries) == 0 }

// NewView returns an empty view, which must be closed.
func NewView(c Coordinator, logger *slog.Logger) *View {
	ctx, stop := context.WithCancel(context.Background())
	v := &View{
		c: c, log: logger, ctx: ctx, stop: stop,
		dirs:          map[string]*cachedDir{},
		emptySnapshot: &dirSnapshot{ring: NewRing(nil)},
		session:       c.Session(),
	}
	// Follow the session, so that an outage is noticed even if no directory is read meanwhile. The view then keeps
	// vanished nodes for a while.
	v.wg.Go(ctx, func() { wait.Each(ctx, c.SessionChanges(ctx), func() { v.updateOutageGracePeriod(c.Session()) }) })
	return v
}

// Nodes returns the processes registered in a directory, sorted bytewise by name. The caller must not change the slice.
// Only the first call for a directory reads it and can fail; later ones return the cached state. If the parent
// directory is missing or was deleted, later calls may read again.
//
// The path may contain a cluster name that comes from a client. That cluster need not exist, because the view only
// caches a limited number of missing clusters. No other part of the path may come from a client.
func (v *View) Nodes(ctx context.Context, path string) ([]Identity, error) {
	s, err := v.getSnapshot(ctx, path, false)
	if err != nil {
		return nil, err
	}
	return s.nodes, nil
}

// Ring returns the consistent hash ring whose entries are in the directory path. It caches the result as Nodes does.
func (v *View) Ring(ctx context.Context, path string) (*Ring, error) {
	s, err := v.getSnapshot(ctx, path, true)
	if err != nil {
		return nil, err
	}
	return s.ring, nil
}

// Close ends all watches.
func (v *View) Close() {
	v.stop()
	v.wg.Wait()
}

// getSnapshot returns the cached state of a directory. If there is none it reads the
// directory, and caches it from then on.
func (v *View) getSnapshot(ctx context.Context, path string, ring bool) (*dirSnapshot, error) {
	v.mu.RLock()
	e := v.dirs[path]
	v.mu.RUnlock()
	if e != nil {
		s := e.state.Load()
		if s.isEmpty() {
			e.readWhileEmpty.Store(true)
		}
		return s, nil
	}
	dir := parentPath(path)
	known, changes := v.missing.has(dir)
	if known {
		return v.emptySnapshot, nil
	}

	// Set a timeout if ctx has none. A caller that expects the directory to be cached may not have set one, but the
	// directory can have been dropped from the cache, and must then be read from the service.
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
	}
	s, err := v.fetchSnapshot(ctx, path, ring, &dirSnapshot{})
	if err != nil {
		return nil, err
	}
	if s.isEmpty() {
		_, err := v.c.Get(ctx, dir)
		if errors.Is(err, ErrNoNode) && v.missing.addUnlessInvalidated(dir, changes) {
			v.watchToInvalidateMissingDirs(parentPath(dir))
		}
		if err != nil {
			// Do not cache or watch a directory whose parent is missing or unreadable. The path may contain a cluster
			// name from a client, and clients can send any number of names that do not exist.
			return s, nil
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if e := v.dirs[path]; e != nil {
		return e.state.Load(), nil
	}
	e = &cachedDir{path: path, isRing: ring}
	e.state.Store(s)
	if !v.wg.Go(v.ctx, func() { v.keepCachedDirCurrent(e) }) {
		return nil, ErrClosed
	}
	v.dirs[path] = e
	return s, nil
}

// watchToInvalidateMissingDirs watches dir, the parent of directories that are cached as missing, and clears that cache
// whenever dir changes.
func (v *View) watchToInvalidateMissingDirs(dir string) {
	changes := v.c.Watch(v.ctx, dir)
	v.wg.Go(v.ctx, func() { wait.Each(v.ctx, changes, v.missing.forgetAllDirs) })
}

// fetchSnapshot reads the directory at path. If the flag ring is set, the directory is a hash ring, and entries that
// the snapshot old already has are not read again.
func (v *View) fetchSnapshot(ctx context.Context, path string, ring bool, old *dirSnapshot) (*dirSnapshot, error) {
	s := &dirSnapshot{}
	var err error
	if ring {
		if s.ringEntries, err = fetchRing(ctx, v.c, path, old.ringEntries); err != nil {
			return nil, err
		}
		s.ring = NewRing(s.ringEntries)
		return s, nil
	}
	if s.names, err = v.c.Children(ctx, path); err != nil {
		return nil, fmt.Errorf("listing %s: %w", path, err)
	}
	s.nodes = parseIdentities(s.names)
	return s, nil
}

// keepCachedDirCurrent watches the directory of e and keeps e up to date. It drops e from the cache once the directory
// is empty, its parent is gone, and callers no longer read it.
func (v *View) keepCachedDirCurrent(e *cachedDir) {
	ctx, cancel := context.WithCancel(v.ctx)
	defer cancel()
	changes := v.c.Watch(ctx, e.path)

	var again <-chan time.Time
	for {
		var idle <-chan time.Time
		if e.state.Load().isEmpty() {
			idle = time.After(obsoleteCheckPeriod)
		}
		select {
		case <-ctx.Done():
			return
		case <-idle:
			if v.canDropDir(e) {
				v.dropDir(e)
				return
			}
			continue
		case <-changes:
		case <-again:
		}
		again = nil
		if delay := v.refreshDir(e); delay > 0 {
			again = time.After(delay)
		}
	}
}

// canDropDir reports whether the empty directory e can be dropped from the cache. It can if no caller has read it since
// the previous check and its parent no longer exists, as after the deletion of a model.
func (v *View) canDropDir(e *cachedDir) bool {
	if e.readWhileEmpty.Swap(false) {
		return false
	}
	ctx, cancel := context.WithTimeout(v.ctx, attemptTimeout)
	defer cancel()
	_, err := v.c.Get(ctx, parentPath(e.path))
	return errors.Is(err, ErrNoNode)
}

func (v *View) dropDir(e *cachedDir) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.dirs, e.path)
}

// refreshDir reads the directory of e again. It returns the delay after which that must be repeated even if nothing
// changes, or 0.
func (v *View) refreshDir(e *cachedDir) time.Duration {
	ctx, cancel := context.WithTimeout(v.ctx, attemptTimeout)
	defer cancel()
	old := e.state.Load()
	s, err := v.fetchSnapshot(ctx, e.path, e.isRing, old)
	if err != nil {
		if v.ctx.Err() == nil {
			v.log.Debug("using the last known nodes", "path", e.path, "error", err)
		}
		return retryPause
	}
	// Check the session after the read, since an outage may have begun during it.
	grace := v.updateOutageGracePeriod(v.c.Session())
	if grace > 0 {
		s = s.unionWith(old)
	}
	e.state.Store(s)
	if s.hasDepartedNodes {
		return grace
	}
	return 0
}

// unionWith returns a snapshot with the nodes of both s and old.
func (s *dirSnapshot) unionWith(old *dirSnapshot) *dirSnapshot {
	if s.ring != nil {
		hashes := maps.Clone(old.ringEntries)
		maps.Copy(hashes, s.ringEntries)
		if len(hashes) == len(s.ringEntries) {
			return s
		}
		return &dirSnapshot{ringEntries: hashes, ring: NewRing(hashes), hasDepartedNodes: true}
	}
	names := slices.Concat(old.names, s.names)
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) == len(s.names) {
		return s
	}
	return &dirSnapshot{names: names, nodes: parseIdentities(names), hasDepartedNodes: true}
}

// updateOutageGracePeriod records now as the current state of the session, and returns how much of the grace period
// remains. During the grace period, nodes that have left the tree stay in the view. The period starts when this
// process's session is lost or invalid, and starts again when the session recovers. A lost session probably means that
// the service was unavailable to all processes, and they need time to register again.
func (v *View) updateOutageGracePeriod(now Session) time.Duration {
	v.sessionMu.Lock()
	defer v.sessionMu.Unlock()
	if v.session.ID != "" && (now.ID != v.session.ID || !v.session.Valid) || !now.Valid {
		v.graceUntil = time.Now().Add(cmp.Or(now.Timeout, defaultSessionTimeout))
	}
	v.session = now
	return max(0, time.Until(v.graceUntil))
}
