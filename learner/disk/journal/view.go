package journal

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/format"
)

// View is a journal at one moment. Reading it changes nothing, and another process may
// continue the journal and delete old segments meanwhile.
type View struct {
	Segments int
	Size     int64 // in bytes

	segments []opened
}

// opened is an open segment.
type opened struct {
	segment
	file *os.File
	size int64 // the file's size when it was opened
}

// Look opens the journal in a directory for reading. It fails if a segment has a later format than
// this program reads.
func Look(dir string) (*View, error) {
	list, err := segments(dir)
	if err != nil {
		return nil, fmt.Errorf("read the journal: %w", err)
	}
	v := &View{}
	for _, s := range list {
		f, err := os.Open(s.path)
		if errors.Is(err, fs.ErrNotExist) { // segments are deleted in order, so the earlier ones are gone, too
			v.Close()
			continue
		}
		var info fs.FileInfo
		if err == nil {
			v.segments = append(v.segments, opened{segment: s, file: f})
			info, err = f.Stat()
		}
		if err == nil {
			err = checkVersion(f)
		}
		if err != nil {
			v.Close()
			return nil, fmt.Errorf("read the journal: %w", err)
		}
		v.segments[len(v.segments)-1].size = info.Size()
		v.Size += info.Size()
	}
	v.Segments = len(v.segments)
	return v, nil
}

// checkVersion returns a *format.LaterError if a segment has a later format.
func checkVersion(f *os.File) error {
	var b [len(magic)]byte
	n, _ := f.ReadAt(b[:], 0) //nolint:errcheck // reading the records reports it
	return format.CheckMagic(f.Name(), b[:n], magic)
}

// Close closes the files.
func (v *View) Close() {
	for _, s := range v.segments {
		s.file.Close()
	}
	*v = View{}
}

// Read is like the function Read, but leaves incomplete records at the end as they are.
func (v *View) Read(from uint64, do func(number uint64, content []byte, p Progress) error) (End, error) {
	end, list := End{Next: from}, v.segments
	for len(list) > 1 && list[1].first <= from {
		list = list[1:]
	}
	var p Progress
	for _, s := range list {
		p.Total += s.size
	}
	for i, s := range list {
		switch {
		case s.first > end.Next:
			return end, &DamagedError{s.path, 0, end.Next, fmt.Sprintf("the first record is %d, so others are missing, or another model was loaded in between", s.first)}
		case i > 0 && s.first < end.Next:
			return end, &DamagedError{s.path, 0, end.Next, fmt.Sprintf("the first record is %d, which is in an earlier file", s.first)}
		}
		r := reader{opened: s, last: i == len(list)-1, number: s.first, progress: p}
		var err error
		end.Incomplete, err = r.read(from, do)
		end.Next, p = max(r.number, from), r.progress
		if err != nil {
			return end, err
		}
	}
	return end, nil
}

// Incarnation is the part of a journal that one process has written. First is the number of its first
// record, which may have been deleted.
type Incarnation struct{ ID, First uint64 }

// Incarnations returns the incarnations in order.
func (v *View) Incarnations() ([]Incarnation, error) {
	var incarnations []Incarnation
	for i, s := range v.segments {
		var b [headerSize]byte
		n, err := s.file.ReadAt(b[:], 0)
		if err != nil && !isEnd(err) {
			return nil, fmt.Errorf("read the journal: %w", err)
		}
		h, err := readHeader(b[:n])
		if err != nil && i == len(v.segments)-1 {
			break // the last header is incomplete, so its segment has no records
		}
		if err != nil {
			return nil, &DamagedError{s.path, 0, s.first, err.Error()}
		}
		if len(incarnations) == 0 || incarnations[len(incarnations)-1].ID != h.incarnation {
			incarnations = append(incarnations, Incarnation{h.incarnation, h.begin})
		}
	}
	return incarnations, nil
}

// First returns the number of the first record that has not been deleted.
func (v *View) First() uint64 {
	if len(v.segments) == 0 {
		return 0
	}
	return v.segments[0].first
}

// Begins reports whether a segment begins with the given record number.
func (v *View) Begins(number uint64) bool {
	return slices.ContainsFunc(v.segments, func(s opened) bool { return s.first == number })
}

// settle removes incomplete records from the end of the last segment, and syncs it. Its writer may have been killed before a
// sync, or that sync may have failed, and later segments must not survive a power failure that loses this one's end.
func (v *View) settle(incomplete int64) error {
	if len(v.segments) == 0 {
		return nil
	}
	last := v.segments[len(v.segments)-1]
	f, err := os.OpenFile(last.path, os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("end the journal: %w", err)
	}
	size := last.size - incomplete
	if incomplete > 0 {
		err = f.Truncate(size)
	}
	if err == nil {
		err = syncTail(f, size)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("end the journal: %w", err)
	}
	return nil
}

// syncTail stores the part of a segment that its header does not count as synced, even if a failed sync has abandoned it.
func syncTail(f *os.File, size int64) error {
	var b [headerSize]byte
	n, err := f.ReadAt(b[:], 0)
	if err != nil && !isEnd(err) {
		return err
	}
	h, err := readHeader(b[:n])
	if hasTail := err == nil && int64(h.synced) < size; !hasTail {
		return files.Sync(f)
	}

	if err := files.Rewrite(f, int64(h.synced), size); err != nil {
		return err
	}
	if err := files.Sync(f); err != nil {
		return err
	}
	h.synced = uint64(size)
	f.WriteAt(h.append(nil), 0) //nolint:errcheck // if it fails, the next reader writes the tail once more
	return nil
}

// Link hard-links the segments with the records from from up to until into the directory to. A segment must begin at until.
func Link(dir string, from, until uint64, to string) error {
	list, err := segments(dir)
	if err != nil {
		return fmt.Errorf("link the journal: %w", err)
	}
	for i, s := range list {
		if s.first >= until || i+1 < len(list) && list[i+1].first <= from {
			continue
		}
		if err := os.Link(s.path, segmentAt(to, s.first).path); err != nil {
			return fmt.Errorf("link the journal: %w", err)
		}
	}
	return nil
}
