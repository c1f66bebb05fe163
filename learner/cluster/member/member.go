// Package member executes the rules of package membership for one server.
//
// Member owns the server's identity, which is that of its state directory, and its copy of the cluster's manifest. Every manifest
// that the server reads or writes passes through it, and is cached on disk before the server acts on it. Status owns the state
// machine, LowWaterMark admits models for a master, and a Protocol follows the manifest, begins epochs and makes commits.
package member

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"path/filepath"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/disk/stall"
)

// Options describe a server.
type Options struct {
	Store    manifest.Store
	Hosts    string // the hosts of the coordination service
	Identity coord.Identity
	Machine  string // see manifest.Server
	OneCopy  bool   // see manifest.Server
	// Epochs is set if the server supports manifests. Otherwise, it has no id and only uses
	// legacy records, as in ZooKeeper clusters.
	Epochs   bool
	Dir      string // the state directory; empty if there is none
	Explicit bool   // whether the user has chosen Dir
	Log      *slog.Logger

	// Now is the wall clock, by which epochs are numbered. If it is nil, time.Now is used.
	Now func() time.Time

	// BestEffort is set if the server uses a temporary directory of its agent instead of Dir. That directory ends with the
	// server, so the cluster must not rely on it: the server neither obeys nor moves the low-water mark.
	BestEffort bool
}

// Member is a server in its cluster. Its methods may be called concurrently.
type Member struct {
	Options
	Writes *stall.Tracker // tracks the writes to the state directory

	access wait.Mutex // held while the record is read or written, so that the cache never moves backward

	writing sync.Mutex // held while the card is written; taken before mu
	saved   card       // the card as it is on disk; guarded by writing

	placement atomic.Pointer[manifest.Placement] // built from the card's manifest

	mu       sync.Mutex
	changed  chan struct{} // closed when placement is replaced
	card     card
	opened   bool              // whether the state directory is locked, so that the card can be written
	record   manifest.Manifest // as read last, also if it is Legacy or of another cluster
	founding bool              // there was no record when the server started
	trusted  bool              // see Trusted
}

// New returns a member with a new id, which Open replaces by that of the state directory.
func New(o Options) *Member {
	if o.Now == nil {
		o.Now = time.Now
	}
	m := &Member{Options: o, Writes: stall.New(), record: manifest.Manifest{Legacy: true}, changed: make(chan struct{})}
	m.card = m.newCard("")
	m.placement.Store(m.card.cached.Placement())
	return m
}

func (m *Member) newCard(service string) card {
	c := card{Type: m.Store.Type, Name: m.Store.Name, Service: service, cached: manifest.Manifest{Legacy: true}}
	if m.Epochs {
		c.ID = rand.Text()[:12]
	}
	return c
}

// Server returns this server's registration.
func (m *Member) Server() manifest.Server {
	m.mu.Lock()
	defer m.mu.Unlock()
	return manifest.Server{
		Identity: m.Identity, ID: m.card.ID, Disk: m.Dir != "", Machine: m.Machine, OneCopy: m.OneCopy, Release: version.Program,
	}
}

// Cached returns the manifest that was read last. It does not wait.
func (m *Member) Cached() manifest.Manifest {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.card.cached.Legacy {
		return m.record
	}
	return m.card.cached
}

// Placement is like Cached for routing calls. It is Legacy until there is a manifest.
func (m *Member) Placement() *manifest.Placement { return m.placement.Load() }

// Changed returns a channel that is closed when Placement has changed.
func (m *Member) Changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changed
}

// Serving reports whether the server is in the cached roster, and has not tried to leave it.
func (m *Member) Serving() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.card.serving()
}

// Read returns the current manifest. If the coordination service has lost writes, as by a restore, Read first repairs the
// manifest from the cached copy.
func (m *Member) Read(ctx context.Context) (manifest.Record, error) {
	if err := m.access.LockContext(ctx); err != nil {
		return manifest.Record{}, err
	}
	defer m.access.Unlock()
	return m.read(ctx)
}

func (m *Member) read(ctx context.Context) (manifest.Record, error) {
	for {
		r, err := m.Store.Read(ctx)
		if err != nil {
			return r, err
		}
		next, behind, err := m.reconcile(r.Manifest)
		if err != nil {
			return r, err
		}
		if behind {
			if r, err = m.Store.Replace(ctx, r, next); manifest.Conflict(err) {
				continue
			} else if err != nil {
				return r, err
			}
			m.Log.Warn("the coordination service had lost changes of the cluster's manifest, which this server has restored")
		}
		m.remember(r.Manifest)
		return r, nil
	}
}

// reconcile is membership.Reconcile with the cached manifest.
func (m *Member) reconcile(now manifest.Manifest) (next manifest.Manifest, behind bool, err error) {
	m.mu.Lock()
	own := m.card
	m.mu.Unlock()
	return membership.Reconcile(now, own.cached, own.Service)
}

// Replace is like manifest.Store.Replace.
func (m *Member) Replace(ctx context.Context, read manifest.Record, next manifest.Manifest) error {
	if err := m.access.LockContext(ctx); err != nil {
		return err
	}
	defer m.access.Unlock()
	r, err := m.Store.Replace(ctx, read, next)
	if err == nil {
		m.remember(r.Manifest)
	}
	return err
}

// Update is like manifest.Store.Update.
func (m *Member) Update(ctx context.Context, change manifest.Change) (manifest.Record, error) {
	if err := m.access.LockContext(ctx); err != nil {
		return manifest.Record{}, err
	}
	defer m.access.Unlock()
	for {
		r, err := m.read(ctx)
		if err == nil {
			r, err = m.Store.Apply(ctx, r, change)
		}
		if err == nil {
			m.remember(r.Manifest)
		}
		if !manifest.Conflict(err) {
			return r, err
		}
	}
}

// remember caches a manifest. A server with a full disk must still follow it.
func (m *Member) remember(r manifest.Manifest) {
	if err := m.changeCard(func(c *card) {
		m.record, m.trusted = r, m.trusted || r.Legacy
		if !r.Legacy {
			c.cached = r
		}
	}); err != nil {
		m.Log.Debug(err.Error())
	}
}

// SetLeaving records on disk whether the server may have left the roster. If so, it does not serve
// from its cached manifest after a restart.
func (m *Member) SetLeaving(leaving bool) error {
	return m.changeCard(func(c *card) { c.Leaving = leaving })
}

// changeCard changes the card in memory and, if possible, on disk.
func (m *Member) changeCard(change func(*card)) error {
	m.writing.Lock()
	defer m.writing.Unlock()
	m.mu.Lock()
	change(&m.card)
	c, opened := m.card, m.opened
	if !reflect.DeepEqual(c.cached, m.Placement().Manifest) {
		m.placement.Store(c.cached.Placement())
		close(m.changed)
		m.changed = make(chan struct{})
	}
	m.mu.Unlock()
	if !opened || reflect.DeepEqual(c, m.saved) {
		return nil
	}

	defer m.Writes.End(m.Writes.Begin())
	if err := files.Replace(filepath.Join(m.Dir, cardName), c.text()); err != nil {
		return fmt.Errorf("cache the cluster's manifest: %w", err)
	}
	m.saved = c
	return nil
}
