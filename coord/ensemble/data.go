package ensemble

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"github.com/jubatus/jubatus-go/internal/files"
)

// This file reads and changes the data of a member that is not running.

// maxFullCheckBytes is the size up to which all pages of a database are checked before each start. That takes a few
// milliseconds for each megabyte.
const maxFullCheckBytes = 32 << 20

// damageError means that data is permanently unusable.
type damageError struct{ cause error }

const damagePrefix = "the data is damaged: "

func (e *damageError) Error() string { return damagePrefix + e.cause.Error() }
func (e *damageError) Unwrap() error { return e.cause }

func databasePath(dir string) string { return filepath.Join(dir, "member", "snap", "db") }

// hasWAL reports whether a member's data has a write-ahead log.
func hasWAL(dir string) bool { return len(files.Glob(dir, "member/wal/*.wal")) > 0 }

// verifyData returns a *damageError if etcd cannot continue with the data in dir. It returns nil if dir has no log,
// because the member has then never started.
func verifyData(dir string) (err error) {
	if !hasWAL(dir) {
		return nil
	}

	// Offsets in a damaged database may point beyond the end of the mapped file. Turn that fault into a panic, which is
	// recovered below.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if cause := recover(); cause != nil {
			err = &damageError{fmt.Errorf("%v", cause)}
		}
	}()
	last, err := readLastLogPosition(dir)
	if err == nil {
		err = verifyDatabase(databasePath(dir), last.Index)
	}
	switch {
	case err == nil, errors.Is(err, fs.ErrPermission):
		return err
	case errors.As(err, new(*os.PathError)) && !errors.Is(err, fs.ErrNotExist):
		// An I/O error may be temporary, so it does not count as damage.
		return err
	}
	return &damageError{err}
}

// verifyDatabase checks the integrity of the database at path. It also checks that the database is not ahead of the
// Raft log, whose last entry has the index lastLogIndex.
func verifyDatabase(path string, lastLogIndex uint64) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return fmt.Errorf("database: %w", err)
	}
	defer db.Close()
	return db.View(func(tx *bolt.Tx) error {
		if info.Size() <= maxFullCheckBytes {
			var first error

			// Receive all errors, or the goroutine of Check that sends them would block forever.
			for err := range tx.Check() {
				if first == nil {
					first = err
				}
			}
			if first != nil {
				return fmt.Errorf("database: %w", first)
			}
		}
		meta := tx.Bucket([]byte("meta"))
		if meta == nil {
			return nil
		}
		if index := meta.Get([]byte("consistent_index")); len(index) == 8 {
			if applied := binary.BigEndian.Uint64(index); applied > lastLogIndex {
				return fmt.Errorf("the log ends at entry %d, the database has %d", lastLogIndex, applied)
			}
		}
		return nil
	})
}

// logPosition is the term and index of the last entry in a member's Raft log. Of two members, the one with the later
// position has at least the acknowledged writes that the other has.
type logPosition struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

func (p logPosition) isBefore(q logPosition) bool {
	return p.Term < q.Term || p.Term == q.Term && p.Index < q.Index
}

// readLastLogPosition reads a member's log and returns its end. It ignores an incomplete
// last entry, which a crash may cause.
func readLastLogPosition(dir string) (last logPosition, err error) {
	w, at, err := openWAL(dir, wal.OpenForRead)
	if err != nil {
		return logPosition{}, fmt.Errorf("log: %w", err)
	}
	defer w.Close()
	last = logPosition{at.GetTerm(), at.GetIndex()}
	_, _, entries, err := w.ReadAll()
	if err != nil {
		return logPosition{}, fmt.Errorf("log: %w", err)
	}
	if n := len(entries); n > 0 {
		last = logPosition{entries[n-1].GetTerm(), entries[n-1].GetIndex()}
	}
	return last, nil
}

// openWAL uses the function open to open the write-ahead log of the member in dir at the log's newest snapshot. It
// returns the log and the position of that snapshot.
func openWAL(dir string, open func(*zap.Logger, string, *walpb.Snapshot) (*wal.WAL, error)) (*wal.WAL, *walpb.Snapshot, error) {
	logger, logs := zap.NewNop(), filepath.Join(dir, "member", "wal")
	snapshots, err := wal.ValidSnapshotEntries(logger, logs)
	if err != nil {
		return nil, nil, err
	}
	at := &walpb.Snapshot{}
	if len(snapshots) > 0 {
		newest := snapshots[len(snapshots)-1]
		at.Index, at.Term = new(newest.GetIndex()), new(newest.GetTerm())
	}
	w, err := open(logger, logs, at)
	return w, at, err
}

// commitAllLogEntries marks all entries of the log in dir as committed. The ensemble may have committed the last
// entries without this member knowing it. Unless they are marked, etcd drops them when a recovery makes this member the
// ensemble's only one.
func commitAllLogEntries(dir string) error {
	w, _, err := openWAL(dir, wal.Open)
	if err != nil {
		return fmt.Errorf("log: %w", err)
	}
	defer w.Close()
	_, state, entries, err := w.ReadAll()
	if err == nil && len(entries) > 0 {
		state.Commit = new(entries[len(entries)-1].GetIndex())
		err = w.Save(state, nil)
	}
	if err != nil {
		return fmt.Errorf("log: %w", err)
	}
	return nil
}

// rewritePeerAddresses writes the addresses in peers to the database of the stopped member in dir.
func rewritePeerAddresses(dir string, peers map[ID]string) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
		if err != nil {
			err = fmt.Errorf("write the members' new addresses: %w", err)
		}
	}()
	logger := zap.NewNop()
	b := backend.NewDefaultBackend(logger, databasePath(dir))
	defer func() { err = errors.Join(err, b.Close()) }()
	members := schema.NewMembershipBackend(logger, b)
	known, _ := members.MustReadMembersFromBackend()
	state := &raftpb.ConfState{}
	for id, m := range known {
		if m.IsLearner {
			state.Learners = append(state.Learners, uint64(id))
		} else {
			state.Voters = append(state.Voters, uint64(id))
		}
		if peer := peers[ID(id)]; peer != "" {
			m.PeerURLs = []string{peerURL(peer, allMembersUseTLS([]*membership.Member{m}))}
			members.MustSaveMemberToBackend(m)
		}
	}
	b.ForceCommit()
	index, term := schema.ReadConsistentIndex(b.ReadTx())
	return markLogAppliedUpTo(dir, index, term, state)
}

// markLogAppliedUpTo makes the member in dir skip its log entries up to index, whose changes are already in its
// database. Otherwise, the member would replay earlier changes of membership when it starts, and so restore outdated
// peer addresses.
func markLogAppliedUpTo(dir string, index, term uint64, members *raftpb.ConfState) error {
	w, at, err := openWAL(dir, wal.Open)
	if err != nil {
		return err
	}
	defer w.Close()
	_, state, _, err := w.ReadAll()
	if err != nil || index <= at.GetIndex() {
		return err
	}
	if state.GetCommit() < index {
		state.Commit = &index
		if err := w.Save(state, nil); err != nil {
			return err
		}
	}
	return w.SaveSnapshot(&walpb.Snapshot{Index: &index, Term: &term, ConfState: members})
}

var errRunning = errors.New("its member runs, but does not answer: stop the process that hosts it")

// checkDatabaseNotInUse returns errRunning if a member has its database open. Opening it again would wait
// until the member stops.
func checkDatabaseNotInUse(dir string) error {
	f, err := os.Open(databasePath(dir))
	if err != nil {
		return err
	}
	defer f.Close()
	if err := files.Lock(f, files.TryShared); errors.Is(err, files.ErrLocked) {
		return errRunning
	} else if err != nil {
		return fmt.Errorf("lock the database: %w", err)
	}
	return files.Lock(f, files.Unlock) // a child that is being started may share the open file
}

// readMembers returns the ensemble's members according to a stopped member's
// database.
func readMembers(dir string) (members []Member, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
		if err != nil {
			err = fmt.Errorf("read the members: %w", err)
		}
	}()
	logger := zap.NewNop()
	b := backend.NewDefaultBackend(logger, databasePath(dir))
	defer func() { err = errors.Join(err, b.Close()) }()
	known, _ := schema.NewMembershipBackend(logger, b).MustReadMembersFromBackend()
	for id, m := range known {
		members = append(members, Member{ID: ID(id), Learner: m.IsLearner})
	}
	return members, nil
}

// makeVoter marks the stopped member id as a voter in that member's own database in dir. A recovery makes the member
// the only one of its ensemble, which etcd cannot do with a learner.
func makeVoter(dir string, id ID) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("change the database: %v", cause)
		}
	}()
	logger := zap.NewNop()
	b := backend.NewDefaultBackend(logger, databasePath(dir))
	defer func() { err = errors.Join(err, b.Close()) }()
	members := schema.NewMembershipBackend(logger, b)
	known, _ := members.MustReadMembersFromBackend()
	m := known[types.ID(id)]
	if m == nil {
		return errors.New("the member was lost before it had copied the data")
	}
	if m.IsLearner {
		m.IsLearner = false
		members.MustSaveMemberToBackend(m)
		b.ForceCommit()
	}
	return nil
}

// isSoleVoter reports whether a member is the only voter according to its own
// data.
func isSoleVoter(dir string, id ID) (bool, error) {
	members, err := readMembers(dir)
	return !slices.ContainsFunc(members, func(m Member) bool { return m.ID != id && !m.Learner }), err
}
