package journal

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// Sync says which failures records survive once Commit has returned.
type Sync string

const (
	Process Sync = "process" // records survive a crash of the process
	Second  Sync = "second"  // they also survive a power failure, except for those of the last second
	Always  Sync = "always"  // they also survive a power failure
)

const (
	// retryPeriod is the time between attempts to write after an error.
	retryPeriod = 100 * time.Millisecond
	// syncPeriod is the time between syncs with Second. If the disk is slow, Commit waits when
	// records are older than mostUnsynced.
	syncPeriod, mostUnsynced = 500 * time.Millisecond, time.Second
	// keptBuffer is the size up to which buffers are reused.
	keptBuffer = 1 << 20
)

// Log is a journal that is being written. Its methods may be called concurrently.
type Log struct {
	dir               string
	sync              Sync
	incarnation, boot uint64 // see header
	start             uint64 // number of the first record of the incarnation

	mu     sync.Mutex // guards what follows
	buffer []byte     // records that have not been written
	next   uint64     // number of the next record

	appended  atomic.Uint64         // a copy of next, for reading without mu
	committed atomic.Uint64         // records before this number are safe
	unsynced  atomic.Int64          // monotonic time of the oldest write that is not synced, or 0
	failure   atomic.Pointer[error] // why records cannot be written

	syncing sync.Mutex // held while the file is synced; taken before writing
	writing sync.Mutex // guards what follows; taken before mu
	file    *os.File   // nil until the first segment has begun
	first   uint64     // the number of the first record in file
	size    int64      // the size of the complete records in file
	pending []byte     // records that are being written at the offset size
	ending  uint64     // the number of the record after pending
	dirty   bool       // whether file has changed since it was synced
	broken  error      // a sync has failed, so it is not known what is on disk; see Skip

	written, syncs, took atomic.Int64 // bytes written, number of syncs and their total nanoseconds; see Stats

	failed        chan struct{} // wakes work after an error
	stop, stopped chan struct{}
}

// Open begins a segment in a directory, after a journal whose next record is next. If the disk is
// full, the Log begins the segment as soon as there is space, and Err reports the failure until then.
func Open(dir string, next uint64, s Sync) (*Log, error) {
	var run [8]byte
	rand.Read(run[:]) //nolint:errcheck // it never fails
	l := &Log{
		dir: dir, sync: s, incarnation: binary.LittleEndian.Uint64(run[:]), start: next, next: next, ending: next,
		failed: make(chan struct{}, 1), stop: make(chan struct{}), stopped: make(chan struct{}),
	}
	// With Always, a damaged record after the synced part was never acknowledged. A failed sync leaves one without a reboot.
	if s != Always {
		l.boot = currentBoot()
	}
	l.appended.Store(next)
	l.committed.Store(next)
	if err := l.write(false); err != nil && !noSpace(err) {
		return nil, err
	}
	go l.work()
	return l, nil
}

// noSpace reports whether an error is that of a full disk, a quota or a limit on the size of files.
func noSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EFBIG)
}

// begin begins a segment. After an error, the last one continues.
func (l *Log) begin(first uint64) error {
	path := segmentAt(l.dir, first).path
	if err := files.Writable(path); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, files.Private)
	if err != nil {
		return err
	}
	if _, err = f.Write(header{first, l.incarnation, l.start, headerSize, l.boot}.append(nil)); err == nil {
		err = errors.Join(files.Sync(f), files.SyncDir(l.dir))
	}
	if err != nil {
		return errors.Join(err, f.Close(), os.Remove(path))
	}
	l.file, l.first, l.size, l.dirty = f, first, headerSize, false
	return nil
}

// Incarnation returns the random number that identifies what this process writes; see View.Incarnations.
func (l *Log) Incarnation() uint64 { return l.incarnation }

// Append adds a record, which consists of several parts, and returns its number. It only copies
// them to memory: the record is safe after the next Commit.
func (l *Log) Append(parts ...[]byte) (number uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.buffer = appendRecord(l.buffer, parts...)
	l.next++
	l.appended.Store(l.next)
	return l.next - 1
}

// Commit returns when all records that have been appended are as safe as Sync demands. Calls
// at the same time share the work. After an error, the records are written as soon as that is
// possible.
func (l *Log) Commit() error {
	if err := l.commit(l.appended.Load()); err != nil {
		return err
	}
	if at := l.unsynced.Load(); l.sync == Second && at > 0 && clock.MonotonicNow()-at > int64(mostUnsynced) {
		return l.Flush()
	}
	return nil
}

func (l *Log) commit(until uint64) error {
	if l.committed.Load() >= until {
		return nil
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	for l.committed.Load() < until { // unless another call has written them
		if err := l.write(l.sync == Always); err != nil {
			return err
		}
	}
	return nil
}

// Committed reports whether all records are as safe as Sync demands.
func (l *Log) Committed() bool { return l.committed.Load() == l.appended.Load() }

// Err returns why records cannot be written at present, or nil.
func (l *Log) Err() error {
	if p := l.failure.Load(); p != nil {
		return *p
	}
	return nil
}

// Broken reports whether a sync has failed. Records that were safe may have been lost, and no
// others are written until Skip is called.
func (l *Log) Broken() bool {
	l.writing.Lock()
	defer l.writing.Unlock()
	return l.broken != nil
}

// write writes the records that have been appended, or those of an earlier attempt that
// has failed.
func (l *Log) write(sync bool) error {
	err := l.tryWrite()
	for l.broken == nil && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) && files.Reclaim(l.dir) {
		err = l.tryWrite()
	}
	if err == nil && sync && l.dirty {
		l.dirty = false
		l.broken = l.syncFile(l.file, l.header())
		err = l.broken
		l.unsynced.Store(0)
	}
	if err != nil {
		l.fail(err)
		return err
	}
	l.committed.Store(l.ending)
	if l.failure.Load() != nil {
		l.failure.Store(nil)
	}
	return nil
}

func (l *Log) fail(err error) {
	l.failure.Store(&err)
	wait.Wake(l.failed)
}

func (l *Log) tryWrite() error {
	if l.broken != nil {
		return l.broken
	}
	if l.file == nil {
		if err := l.begin(l.start); err != nil {
			return fmt.Errorf("begin a journal: %w", err)
		}
	}
	if len(l.pending) == 0 {
		l.mu.Lock()
		l.pending, l.buffer, l.ending = l.buffer, l.pending, l.next
		l.mu.Unlock()
	}
	if len(l.pending) == 0 {
		return nil
	}
	// After an error, the next attempt writes all of l.pending again.
	err := files.Writable(l.file.Name())
	if err == nil {
		_, err = l.file.WriteAt(l.pending, l.size)
	}
	if err != nil {
		return fmt.Errorf("the journal cannot be written: %w", err)
	}
	l.size += int64(len(l.pending))
	l.written.Add(int64(len(l.pending)))
	l.dirty = true
	l.unsynced.CompareAndSwap(0, clock.MonotonicNow())
	if l.pending = l.pending[:0]; cap(l.pending) > keptBuffer {
		l.pending = nil
	}
	return nil
}

// header returns the header of the file after a sync.
func (l *Log) header() header { return header{l.first, l.incarnation, l.start, uint64(l.size), l.boot} }

// syncFile syncs a file, and then writes its new header. After an error, the system may have
// dropped what it could not write, and the next attempt would succeed without it.
func (l *Log) syncFile(f *os.File, h header) error {
	start := time.Now()
	if err := files.Sync(f); err != nil {
		return fmt.Errorf("the journal cannot be synced: %w", err)
	}
	f.WriteAt(h.append(nil), 0) //nolint:errcheck // if it fails, the old header is still valid
	l.syncs.Add(1)
	l.took.Add(int64(time.Since(start)))
	return nil
}

// Flush writes and syncs what has been appended before the call. Others can commit records
// while the file is synced.
func (l *Log) Flush() error {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	l.writing.Lock()
	err := l.write(l.sync == Always) // with Always, records count as safe only after the sync
	f, h, dirty, began := l.file, l.header(), l.dirty, clock.MonotonicNow()
	l.dirty = l.dirty && err != nil
	l.writing.Unlock()
	if err != nil || !dirty {
		return err
	}
	err = l.syncFile(f, h)
	l.writing.Lock()
	defer l.writing.Unlock()
	switch {
	case err != nil:
		l.broken = err
		l.fail(err)
	case l.dirty:
		l.unsynced.Store(began)
	default:
		l.unsynced.Store(0)
	}
	return err
}

// Cut begins a segment, so that the earlier ones can be deleted later. It returns the number
// of the next record. No record may be appended meanwhile.
func (l *Log) Cut() (next uint64, err error) {
	if err := l.Flush(); err != nil {
		return 0, err
	}
	l.syncing.Lock()
	defer l.syncing.Unlock()
	l.writing.Lock()
	defer l.writing.Unlock()
	for l.committed.Load() < l.appended.Load() || l.dirty {
		if err := l.write(true); err != nil {
			return 0, err
		}
	}
	if l.size == headerSize {
		return l.ending, nil
	}
	old := l.file
	if err := l.begin(l.ending); err != nil {
		return 0, fmt.Errorf("begin a segment of the journal: %w", err)
	}
	return l.ending, old.Close()
}

// Skip leaves out a record number and begins a segment after it, so that the records before and after the gap are never read as
// one journal. Records that could not be written are dropped, so their changes must have been saved elsewhere. No record may be
// appended meanwhile.
func (l *Log) Skip() error {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	old := l.file
	if err := l.begin(l.next + 1); err != nil {
		return fmt.Errorf("begin a segment of the journal: %w", err)
	}
	old.Close() //nolint:errcheck // its records are not needed, and it may be nil
	l.next++
	l.ending, l.pending, l.buffer, l.broken = l.next, nil, nil, nil
	l.appended.Store(l.next)
	l.committed.Store(l.next)
	l.unsynced.Store(0)
	l.failure.Store(nil)
	return nil
}

// work syncs regularly if the mode is Second, and retries writes after errors.
func (l *Log) work() {
	defer close(l.stopped)
	var regular, retry <-chan time.Time
	if l.sync == Second {
		regular = time.Tick(syncPeriod)
	}
	for {
		if retry == nil && l.Err() != nil {
			retry = time.After(retryPeriod)
		}
		select {
		case <-l.stop:
			return
		case <-l.failed:
			continue
		case <-regular:
		case <-retry:
			retry = nil
		}
		l.Flush() //nolint:errcheck // Err returns it
	}
}

// Close writes and syncs all records and closes the journal.
func (l *Log) Close() error {
	close(l.stop)
	<-l.stopped
	err := l.Flush()
	switch {
	case l.file != nil:
		return errors.Join(err, l.file.Close())
	case l.Committed():
		return nil // there has been neither a segment nor a record
	default:
		return err
	}
}

// Stats are the metrics of a Log since Open.
type Stats struct {
	Next  uint64 // number of the next record
	Bytes int64  // the bytes written
	Syncs int64
	Took  time.Duration // the total time of the syncs
}

// Stats returns the log's metrics.
func (l *Log) Stats() Stats {
	return Stats{l.appended.Load(), l.written.Load(), l.syncs.Load(), time.Duration(l.took.Load())}
}
