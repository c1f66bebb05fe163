package waiting

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// Limits of the entries on disk.
const (
	maxDisk    = 2 << 30
	maxRecords = 5_000_000 // because a bandit has the keys of its open choices in memory
	diskShare  = 4         // entries take at most 1/diskShare of the space that other files leave
	maxSegment = 16 << 20
	// A segment has at most this fraction of the limit and of the timeout, since it is deleted as a whole.
	segmentShare = 16
	// retryPause is how long entries stay in memory after the disk has refused one.
	retryPause = time.Second
	// maxBuffer is the size at which a write stops taking records, and the largest write buffer that is reused.
	maxBuffer = 64 << 10
)

var errAlmostFull = errors.New("the disk is almost full")

// disk keeps entries in a log of segments. They survive the end of the process, and a power failure after
// Store.Sync. The zero value has no directory, and refuses entries.
type disk struct {
	dir      string
	log      *slog.Logger
	indexed  bool       // whether entries are found by the secrets in their keys instead of by position
	segments []*segment // the oldest first
	active   *segment   // the last segment, while it accepts records
	position int64      // where the next segment starts
	waiting  int
	bytes    int64 // size of all records that pop has not passed
	limit    int64
	front    head  // head of the first segment's next record, or zero
	refused  int64 // the time of the last failure to add, unless a success has followed
	buffer   []byte

	dirty   bool            // whether the directory has changed since it was synced
	dirtied chan<- struct{} // notified when the directory or a file changes
}

func (d *disk) open(dir string, log *slog.Logger) error {
	d.dir, d.log = dir, log
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for _, entry := range entries { // in the order of their positions
		start, err := strconv.ParseUint(entry.Name(), 16, 62)
		if err != nil || entry.Name() != fileName(int64(start)) {
			continue
		}
		s := d.newSegment(int64(start))
		if s.file, err = os.OpenFile(filepath.Join(dir, entry.Name()), os.O_RDWR, 0); err != nil {
			return err
		}
		d.segments = append(d.segments, s)
		if err := s.load(); err != nil {
			return fmt.Errorf("%s: %w", s.file.Name(), err)
		}
		d.touch(s) // the previous process may have been killed before a sync
		d.touchDirectory()
		d.position, d.waiting, d.bytes = s.end, d.waiting+s.waiting, d.bytes+s.end-s.next
		d.release(s)
	}
	d.measure()
	return nil
}

func (d *disk) newSegment(start int64) *segment {
	s := &segment{start: start, earliest: never, latest: always}
	if d.indexed {
		s.offsets = map[uint64]uint32{}
	}
	return s
}

func fileName(position int64) string { return fmt.Sprintf("%016x", position) }

func (d *disk) close() (err error) {
	for _, s := range d.segments {
		err = errors.Join(err, s.file.Close())
	}
	*d = disk{indexed: d.indexed, dirtied: d.dirtied}
	return err
}

// measure adapts the limit to the free space, so that entries give way to the journal.
func (d *disk) measure() {
	d.limit = maxDisk
	if d.dir == "" {
		return
	}
	if free, total, err := files.Space(filepath.Dir(d.dir)); err == nil && total > 0 {
		d.limit = min(maxDisk, (free+d.bytes)/diskShare)
	}
}

// add stores as many leading entries as fit in one write, sets their keys, and returns their number. It returns 0 if
// the first entry must be kept elsewhere.
func (d *disk) add(entries []entry, now int64, timeout time.Duration) (n int) {
	if d.dir == "" || d.refused != 0 && now-d.refused < int64(retryPause) {
		return 0
	}

	var err error
	if s := d.active; s == nil || d.segmentRoom() <= 0 || now-s.first > int64(timeout)/segmentShare {
		err = d.roll(now)
	}
	if err == nil {
		n, err = d.write(entries)
	}
	if err != nil {
		if d.refused == 0 {
			d.log.Warn("new predictions wait in memory, and a restart loses them: " + err.Error())
		}
		d.refused = now
		return 0
	}

	d.refused = 0
	for i := range entries[:n] {
		d.enter(&entries[i])
	}
	return n
}

// segmentRoom returns within how many bytes a further record of the active segment must begin.
func (d *disk) segmentRoom() int64 {
	return min(maxSegment, d.limit/segmentShare) - (d.active.end - d.active.start)
}

// write appends the records of the leading entries to the active segment's file, and returns how many it wrote.
func (d *disk) write(entries []entry) (n int, err error) {
	records, room := d.buffer[:0], min(d.segmentRoom(), maxBuffer)
	for n < len(entries) && entries[n].recordSize() <= d.limit/2 {
		records = appendRecord(records, entries[n].Entry, entries[n].key.secret())
		n++
		if int64(len(records)) >= room {
			break
		}
	}
	if n == 0 {
		return 0, errAlmostFull
	}
	if cap(records) <= maxBuffer {
		d.buffer = records
	}

	s := d.active
	d.touch(s)
	if _, err := s.file.WriteAt(records, s.end-s.start); err != nil {
		// Some records may be complete. Their entries go to memory, so a restart must not find them here.
		err = errors.Join(err, s.file.Truncate(s.end-s.start))
		d.seal()
		return 0, err
	}
	return n, nil
}

// enter extends the active segment by the record of an entry, which has been written, and sets the entry's key.
func (d *disk) enter(e *entry) {
	s, secret := d.active, e.key.secret()
	e.key = recordKey(s.end, secret)
	s.index(secret)
	s.end += e.recordSize()
	s.last = max(s.last, e.At)
	s.waiting++

	d.position = s.end
	d.bytes += e.recordSize()
	d.waiting++
}

// seal ends the active segment, if there is one.
func (d *disk) seal() {
	if s := d.active; s != nil {
		d.active = nil
		d.release(s)
	}
}

// roll starts a new segment.
func (d *disk) roll(now int64) error {
	d.seal()
	d.measure()
	if err := os.Mkdir(d.dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	f, err := os.OpenFile(filepath.Join(d.dir, fileName(d.position)), os.O_RDWR|os.O_CREATE|os.O_TRUNC, files.Private)
	if err != nil {
		return err
	}
	d.touchDirectory()
	end := d.position + int64(len(magic))
	d.active = d.newSegment(d.position)
	d.active.file = f
	d.active.first = now
	d.active.next, d.active.end = end, end
	d.segments, d.position = append(d.segments, d.active), end
	if _, err = f.WriteString(magic); err != nil {
		d.seal()
	}
	return err
}

// release removes a segment that is of no further use.
func (d *disk) release(s *segment) {
	if s.waiting == 0 && s != d.active {
		d.remove(s)
	}
}

func (d *disk) remove(s *segment) {
	if err := errors.Join(s.file.Close(), os.Remove(s.file.Name())); err != nil {
		d.log.Warn("predictions that no longer wait stay on the disk: " + err.Error())
	}
	d.touchDirectory()
	d.segments = slices.DeleteFunc(d.segments, func(other *segment) bool { return other == s })
	d.waiting, d.bytes, d.front = d.waiting-s.waiting, d.bytes-(s.end-s.next), (head{})
	if s == d.active {
		d.active = nil
	}
}

func (d *disk) clear() {
	for len(d.segments) > 0 {
		d.remove(d.segments[0])
	}
}

// locate returns the key of the record with a secret in an indexed log, even if the record is taken.
func (d *disk) locate(secret uint64) (Key, bool) {
	for _, s := range slices.Backward(d.segments) {
		if offset, ok := s.offsets[secret]; ok {
			return recordKey(s.start+int64(offset), secret), true
		}
	}
	return Key{}, false
}

// advance returns the entry with key in its previous state, unless it is older than oldest, and raises its state.
func (d *disk) advance(key Key, oldest int64, to state) (Entry, bool) {
	if d.indexed {
		key, _ = d.locate(key.secret()) // no entry has the zero key
	}
	position := key.position()
	i, _ := slices.BinarySearchFunc(d.segments, position, func(s *segment, p int64) int { return cmp.Compare(s.end-1, p) })
	if i == len(d.segments) || position < d.segments[i].next {
		return Entry{}, false
	}
	s := d.segments[i]
	h, ok := s.head(position)
	if !ok || recordKey(position, h.secret) != key || h.state == taken || h.at <= oldest {
		return Entry{}, false
	}
	e, ok := s.entry(position, h)
	if !ok || to > h.state && !d.mark(s, position, to) {
		return Entry{}, false
	}
	d.release(s)
	return e, true
}

// mark changes the state of a record that is not taken.
func (d *disk) mark(s *segment, position int64, to state) (ok bool) {
	if _, err := s.file.WriteAt([]byte{byte(to)}, position-s.start); err != nil {
		d.log.Warn("a prediction cannot be used, because it could then be used again: " + err.Error())
		return false
	}
	d.touch(s)
	if to == taken {
		s.waiting, d.waiting = s.waiting-1, d.waiting-1
	}
	return true
}

func (d *disk) full() bool { return d.bytes > d.limit || d.waiting > maxRecords }

// crowded reports whether the log is close to its limits.
func (d *disk) crowded() bool { return d.crowdedWith(d.bytes, d.waiting) }

func (d *disk) crowdedWith(bytes int64, records int) bool {
	return bytes > nearly(d.limit) || int64(records) > nearly(maxRecords)
}

// drop removes the segments that are older than oldest or exceed the limit.
func (d *disk) drop(oldest int64, lost *losses) {
	for len(d.segments) > 0 && (d.segments[0].last <= oldest || d.full()) {
		lost.add(d.segments[0].waiting, d.segments[0].last <= oldest)
		d.remove(d.segments[0])
	}
}

// first returns the oldest entry if it is older than oldest or the log is crowded. It skips taken and damaged records.
func (d *disk) first(oldest int64, crowded func(*disk) bool) (key Key, e Entry, ok bool) {
	for len(d.segments) > 0 && (d.front.state == 0 || d.front.at <= oldest || crowded(d)) {
		s := d.segments[0]
		h, valid := s.head(s.next)
		if !valid { // also at the end of the segment
			d.remove(s)
			continue
		}
		d.front = h
		if h.state != taken && h.at > oldest && !crowded(d) {
			break
		}
		if h.state != taken {
			if e, ok = s.entry(s.next, h); ok {
				return recordKey(s.next, h.secret), e, true
			}
			d.mark(s, s.next, taken)
		}
		d.pass()
	}
	return key, Entry{}, false
}

// due is like memory.due.
func (d *disk) due(oldest int64) iter.Seq2[Key, Entry] {
	return func(yield func(Key, Entry) bool) {
		first, _, found := d.first(oldest, (*disk).crowded)
		if !found {
			return
		}

		bytes, records := d.bytes, d.waiting
		for key, e := range d.from(first.position()) {
			early := e.At > oldest && !d.crowdedWith(bytes, records)
			if early || !yield(key, e) {
				return
			}
			bytes -= e.recordSize()
			records--
		}
	}
}

// pass advances past the record that the method first examined last.
func (d *disk) pass() {
	d.segments[0].next += d.front.size()
	d.bytes -= d.front.size()
	d.front = head{}
}

// pop is like memory.pop.
func (d *disk) pop(oldest int64) (Entry, bool) {
	for {
		key, e, ok := d.first(oldest, (*disk).full)
		if !ok {
			return Entry{}, false
		}
		marked := d.mark(d.segments[0], key.position(), taken)
		d.pass()
		if marked {
			return e, true
		}
	}
}

// from yields the entries that wait at a position or later, the oldest first.
func (d *disk) from(first int64) iter.Seq2[Key, Entry] {
	return func(yield func(Key, Entry) bool) {
		for _, s := range d.segments {
			position := max(s.next, first)
			for h, valid := s.head(position); valid; h, valid = s.head(position) {
				if h.state != taken {
					if e, intact := s.entry(position, h); intact && !yield(recordKey(position, h.secret), e) {
						return
					}
				}
				position += h.size()
			}
		}
	}
}
