package waiting

import (
	"encoding/binary"
	"errors"
	"fmt"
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
	Owner string // that server's id in the roster
	Name  string // distinguishes the mirrors of an owner

	holder  *Store
	entries *Store

	// These fields are guarded by the lock of the holder's mirrors.
	heard  time.Time // when the owner has last sent something; zero if that was to an earlier process
	frozen bool      // whether it refuses further changes
}

// mirrors are those that a store holds.
type mirrors struct {
	mu   sync.Mutex // taken before the lock of a store
	dir  string     // empty unless the store is open
	list []*Mirror
}

// maxMirrors limits the mirrors of a store, each of which has the limits of a store.
const maxMirrors = 64

// mirrorsSuffix is that of the directory with a folder OWNER-NAME for each mirror.
const mirrorsSuffix = "-mirrors"

var mirrorFolder = regexp.MustCompile(`^[A-Za-z0-9]{1,32}-[A-Za-z0-9]{1,32}$`)

// ErrNoMirror means that a store does not hold a mirror, or no longer lets it follow its owner.
var ErrNoMirror = errors.New("this server does not mirror these predictions")

var (
	errMirrorName = errors.New("a mirror of predictions needs a new name of letters and digits")
	errMirrorRoom = errors.New("this server has no room to mirror predictions")
	errEnded      = errors.New("the list of ended predictions is incomplete")
)

// OpenMirrors continues with the mirrors that an earlier process has held. They are frozen. The store is open.
func (s *Store) OpenMirrors() error {
	s.mirrors.mu.Lock()
	defer s.mirrors.mu.Unlock()
	s.mirrors.dir = s.disk.dir + mirrorsSuffix
	folders, err := os.ReadDir(s.mirrors.dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("read the mirrors of predictions: %w", err)
	}

	for _, folder := range folders {
		if !mirrorFolder.MatchString(folder.Name()) {
			continue
		}
		owner, name, _ := strings.Cut(folder.Name(), "-")
		m, err := s.openMirror(owner, name)
		if err != nil {
			return err
		}
		m.frozen = true
	}
	return nil
}

// openMirror adds a mirror whose folder exists to the list.
func (s *Store) openMirror(owner, name string) (*Mirror, error) {
	m := &Mirror{Owner: owner, Name: name, holder: s, entries: New("", s.clock, s.timeout, false)}
	m.entries.SetDefault(s.late.Default)
	if err := m.entries.Open(filepath.Join(m.folder(), "waiting"), s.disk.log); err != nil {
		return nil, err
	}
	s.mirrors.list = append(s.mirrors.list, m)
	return m, nil
}

func (m *Mirror) folder() string { return filepath.Join(m.holder.mirrors.dir, m.Owner+"-"+m.Name) }

// BeginMirror creates an empty mirror. It removes those of the owner, except for the one named keep.
func (s *Store) BeginMirror(owner, name, keep string) error {
	if !mirrorFolder.MatchString(owner + "-" + name) {
		return errMirrorName
	}
	s.mirrors.mu.Lock()
	defer s.mirrors.mu.Unlock()
	if s.mirrors.dir == "" {
		return errMirrorRoom
	}

	if s.mirrors.find(owner, name) != nil {
		return errMirrorName
	}

	crowded := len(s.mirrors.list) >= maxMirrors
	s.removeMirrors(func(m *Mirror) bool {
		replaced := m.Owner == owner && m.Name != keep
		return replaced || crowded && m.entries.Count() == 0
	})
	if len(s.mirrors.list) >= maxMirrors {
		return errMirrorRoom
	}

	folder := filepath.Join(s.mirrors.dir, owner+"-"+name)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return fmt.Errorf("%w: %w", errMirrorRoom, err)
	}
	m, err := s.openMirror(owner, name)
	if err != nil {
		return err
	}
	m.heard = time.Now()
	return s.mirrors.sync()
}

// find returns a mirror, or nil.
func (x *mirrors) find(owner, name string) *Mirror {
	for _, m := range x.list {
		if m.Owner == owner && m.Name == name {
			return m
		}
	}
	return nil
}

// sync makes the creation and the removal of folders durable.
func (x *mirrors) sync() error {
	return atOnce([]func() error{
		func() error { return syncDirectory(x.dir) },
		func() error { return syncDirectory(filepath.Dir(x.dir)) },
	})
}

// removeMirrors deletes some mirrors. The caller has locked the list.
func (s *Store) removeMirrors(chosen func(*Mirror) bool) {
	s.mirrors.list = slices.DeleteFunc(s.mirrors.list, func(m *Mirror) bool {
		if !chosen(m) {
			return false
		}
		m.entries.mu.Lock()
		defer m.entries.mu.Unlock()
		if err := errors.Join(m.entries.close(), os.RemoveAll(m.folder()), syncDirectory(s.mirrors.dir)); err != nil {
			s.disk.log.Warn("a mirror of predictions stays on the disk: " + err.Error())
		}
		return true
	})
}

func (s *Store) clearMirrors() {
	s.mirrors.mu.Lock()
	defer s.mirrors.mu.Unlock()
	s.removeMirrors(func(*Mirror) bool { return true })
}

func (s *Store) closeMirrors() (err error) {
	s.mirrors.mu.Lock()
	defer s.mirrors.mu.Unlock()
	for _, m := range s.mirrors.list {
		err = errors.Join(err, m.entries.Close())
	}
	s.mirrors.list, s.mirrors.dir = nil, ""
	return err
}

// Mirrors returns those that the store holds.
func (s *Store) Mirrors() []*Mirror {
	s.mirrors.mu.Lock()
	defer s.mirrors.mu.Unlock()
	return slices.Clone(s.mirrors.list)
}

// Follow applies the changes of another store to its mirror, and returns when they are on disk.
func (s *Store) Follow(owner, name string, c Changes) error {
	m, err := s.applyToMirror(owner, name, c)
	if err != nil {
		return err
	}
	return m.entries.Sync()
}

func (s *Store) applyToMirror(owner, name string, c Changes) (*Mirror, error) {
	s.mirrors.mu.Lock()
	defer s.mirrors.mu.Unlock()
	m := s.mirrors.find(owner, name)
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
	m.holder.removeMirrors(func(other *Mirror) bool { return other == m })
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

// passToHolder adds a batch to the holder, unless that has been cleared since the mirror has made it.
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
