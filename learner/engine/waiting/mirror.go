package waiting

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file keeps second copies of the entries of other stores, and takes them over.

// Mirror follows the store of another server. Its methods may be called concurrently.
type Mirror struct {
	Owner string // the roster id of the server whose store is mirrored
	Name  string // distinguishes the mirrors of an owner

	holder  *Store
	entries *Store

	// These fields are guarded by the lock of the holder's mirrors.
	heard  time.Time // when the owner has last sent something; zero if that was to an earlier process
	frozen bool      // whether it refuses further changes
}

// Mirrors are the mirrors that a store holds. Its methods may be called concurrently.
type Mirrors struct {
	mu   sync.Mutex // taken before the lock of a store
	dir  string     // empty unless the mirrors are open
	list []*Mirror

	log       *slog.Logger
	newMirror func(owner, name string) *Mirror // returns an empty mirror with the holder's settings
}

// maxMirrors limits the mirrors of a store, each of which has the limits of a store.
const maxMirrors = 64

// mirrorsSuffix is the suffix of the directory that has a folder OWNER-NAME for each mirror.
const mirrorsSuffix = "-mirrors"

var mirrorFolder = regexp.MustCompile(`^[A-Za-z0-9]{1,32}-[A-Za-z0-9]{1,32}$`)

// ErrNoMirror means that a store does not hold a mirror, or no longer lets it follow its owner.
var ErrNoMirror = errors.New("this server does not mirror these predictions")

var (
	errMirrorName = errors.New("a mirror of predictions needs a new name of letters and digits")
	errMirrorRoom = errors.New("this server has no room to mirror predictions")
	errEnded      = errors.New("the list of ended predictions is incomplete")
)

// OpenMirrors opens the mirrors that an earlier process held, in the frozen state. The store must be open.
func (s *Store) OpenMirrors() error { return s.mirrors.open(s.disk.dir+mirrorsSuffix, s.disk.log) }

// Mirrors returns the mirrors that the store holds for other servers.
func (s *Store) Mirrors() *Mirrors { return &s.mirrors }

// newMirror returns an empty mirror with the store's timeout and default label.
func (s *Store) newMirror(owner, name string) *Mirror {
	m := &Mirror{Owner: owner, Name: name, holder: s, entries: New("", s.clock, s.timeout, false)}
	m.entries.SetDefault(s.late.Default)
	m.entries.outage.follows = true
	return m
}

func (x *Mirrors) open(dir string, log *slog.Logger) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.dir, x.log = dir, log
	folders, err := os.ReadDir(x.dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("read the mirrors of predictions: %w", err)
	}

	for _, folder := range folders {
		if !mirrorFolder.MatchString(folder.Name()) {
			continue
		}
		owner, name, _ := strings.Cut(folder.Name(), "-")
		m, err := x.add(owner, name)
		if err != nil {
			return err
		}
		m.frozen = true
	}
	return nil
}

// add adds a mirror whose folder exists to the list.
func (x *Mirrors) add(owner, name string) (*Mirror, error) {
	m := x.newMirror(owner, name)
	if err := m.entries.Open(filepath.Join(m.folder(), "waiting"), x.log); err != nil {
		return nil, err
	}
	x.list = append(x.list, m)
	return m, nil
}

func (m *Mirror) folder() string { return filepath.Join(m.holder.mirrors.dir, m.Owner+"-"+m.Name) }

// Begin creates an empty mirror. It removes the owner's other mirrors, except for the one named keep.
func (x *Mirrors) Begin(owner, name, keep string) error {
	if !mirrorFolder.MatchString(owner + "-" + name) {
		return errMirrorName
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.dir == "" {
		return errMirrorRoom
	}

	if x.find(owner, name) != nil {
		return errMirrorName
	}

	crowded := len(x.list) >= maxMirrors
	x.remove(func(m *Mirror) bool {
		replaced := m.Owner == owner && m.Name != keep
		return replaced || crowded && m.entries.Count() == 0
	})
	if len(x.list) >= maxMirrors {
		return errMirrorRoom
	}

	folder := filepath.Join(x.dir, owner+"-"+name)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return fmt.Errorf("%w: %w", errMirrorRoom, err)
	}
	m, err := x.add(owner, name)
	if err != nil {
		return err
	}
	m.heard = time.Now()
	return x.sync()
}

// find returns a mirror, or nil.
func (x *Mirrors) find(owner, name string) *Mirror {
	for _, m := range x.list {
		if m.Owner == owner && m.Name == name {
			return m
		}
	}
	return nil
}

// sync makes the creation and the removal of folders durable.
func (x *Mirrors) sync() error {
	return atOnce([]func() error{
		func() error { return syncDirectory(x.dir) },
		func() error { return syncDirectory(filepath.Dir(x.dir)) },
	})
}

// remove deletes the mirrors for which chosen is true. The caller holds the lock.
func (x *Mirrors) remove(chosen func(*Mirror) bool) {
	x.list = slices.DeleteFunc(x.list, func(m *Mirror) bool {
		if !chosen(m) {
			return false
		}
		m.entries.mu.Lock()
		defer m.entries.mu.Unlock()
		if err := errors.Join(m.entries.close(), os.RemoveAll(m.folder()), syncDirectory(x.dir)); err != nil {
			x.log.Warn("a mirror of predictions stays on the disk: " + err.Error())
		}
		return true
	})
}

func (x *Mirrors) clear() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.remove(func(*Mirror) bool { return true })
}

func (x *Mirrors) close() (err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, m := range x.list {
		err = errors.Join(err, m.entries.Close())
	}
	x.list, x.dir = nil, ""
	return err
}

// All returns a copy of the list of mirrors.
func (x *Mirrors) All() []*Mirror {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Clone(x.list)
}

// Follow applies the changes of another store to its mirror, and returns when they are on disk.
func (x *Mirrors) Follow(owner, name string, c Changes) error {
	m, err := x.apply(owner, name, c)
	if err != nil {
		return err
	}
	return m.entries.Sync()
}

func (x *Mirrors) apply(owner, name string, c Changes) (*Mirror, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	m := x.find(owner, name)
	if m == nil || m.frozen {
		return nil, ErrNoMirror
	}

	m.heard = time.Now()
	return m, m.entries.apply(c)
}

// apply changes the entries of a mirror.
func (s *Store) apply(c Changes) error {
	if len(c.Ended)%8 != 0 {
		return errEnded
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.followOwner(c.Time)
	if err := s.inherit(c.Added, s.now().UnixNano()-c.Time); err != nil {
		return err
	}

	for secret := range slices.Chunk(c.Ended, 8) {
		key := recordKey(0, binary.BigEndian.Uint64(secret))
		s.inherited.advance(key, never, taken)
		s.late.labels.advance(key, never, taken)
	}
	if overdue := s.inherited.appendDue(nil, 1, s.oldest()); len(overdue) == 0 {
		s.dropOldLabels()
	}

	if s.inherited.memory.bytes > 0 || s.late.labels.memory.bytes > 0 {
		return errMirrorRoom
	}
	return nil
}

// Count returns how many predictions the mirror has.
func (m *Mirror) Count() int { return m.entries.Count() }

// Heard returns when the owner has last sent something. It is zero unless this process has followed the owner.
func (m *Mirror) Heard() time.Time {
	m.holder.mirrors.mu.Lock()
	defer m.holder.mirrors.mu.Unlock()
	return m.heard
}

// Freeze makes the mirror refuse further changes.
func (m *Mirror) Freeze() {
	m.holder.mirrors.mu.Lock()
	defer m.holder.mirrors.mu.Unlock()
	m.frozen = true
}

// Remove deletes the mirror.
func (m *Mirror) Remove() {
	m.holder.mirrors.mu.Lock()
	defer m.holder.mirrors.mu.Unlock()
	m.holder.mirrors.remove(func(other *Mirror) bool { return other == m })
}

// TakeOver moves the entries of a frozen mirror to the store that holds it, and deletes the mirror. Unless the mirror has
// all labels that its owner has acknowledged, its predictions never get the default label.
func (m *Mirror) TakeOver(hasAllLabels bool) error {
	m.dropReplayed()
	err := m.entries.HandOver(func(batch []byte) error {
		if !hasAllLabels {
			batch = withoutDefault(batch)
		}
		return errors.Join(m.passToHolder(batch), m.holder.Commit())
	})
	if err == nil {
		m.Remove()
	}
	return err
}

// dropReplayed removes the predictions whose labels the holder has replayed from a copy of the owner's journal. The owner
// may have been lost before it could report their end.
func (m *Mirror) dropReplayed() {
	m.holder.mu.Lock()
	replayed := slices.Clone(m.holder.late.replayed)
	m.holder.mu.Unlock()

	m.entries.mu.Lock()
	defer m.entries.mu.Unlock()
	for _, id := range replayed {
		m.entries.finish(id)
	}
}

// passToHolder adds a batch to the store that holds the mirror, unless that store was cleared after the batch was made.
func (m *Mirror) passToHolder(batch []byte) error {
	m.holder.mirrors.mu.Lock()
	defer m.holder.mirrors.mu.Unlock()
	if !slices.Contains(m.holder.mirrors.list, m) {
		return ErrNoMirror
	}
	return m.holder.Inherit(batch)
}

// withoutDefault returns a batch of HandOver whose predictions are only learned if they have or get a label.
func withoutDefault(batch []byte) (changed []byte) {
	for r := mpack.NewReader(batch); r.Len() > 0; {
		key, e, _ := readEntry(&r) // HandOver has just written it
		e.Settled = !isLabel(e)
		changed = appendEntry(changed, key, e)
	}
	return changed
}
