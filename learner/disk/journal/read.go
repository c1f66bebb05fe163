package journal

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"

	"github.com/jubatus/jubatus-go/internal/files"
)

// DamagedError is the error for a journal that cannot be read beyond a position, although
// something follows.
type DamagedError struct {
	Path   string
	Offset int64
	Number uint64 // the number of the first record that cannot be read
	Reason string
}

func (e *DamagedError) Error() string {
	how := fmt.Sprintf("cut off the rest of the file (truncate --size=%d %s) and delete the later ones", e.Offset, e.Path)
	if e.Offset == 0 {
		how = "delete this file and the later ones"
	}
	return fmt.Sprintf("the journal is damaged at byte %d of %s, where record %d should begin: %s. To continue without this record and those after it, %s",
		e.Offset, e.Path, e.Number, e.Reason, how)
}

// Progress is how much of a journal has been read, in bytes.
type Progress struct{ Done, Total int64 }

// End is where a journal ends.
type End struct {
	Next       uint64 // number of the next record
	Incomplete int64  // bytes of incomplete records
}

// Read calls do for each record whose number is at least from, in order. Content is only
// valid during the call. If the journal ends with incomplete records, Read removes them from
// the file. If anything else is missing or damaged, the error is a *DamagedError.
func Read(dir string, from uint64, do func(number uint64, content []byte, p Progress) error) (End, error) {
	v, err := Look(dir)
	if err != nil {
		return End{Next: from}, err
	}
	defer v.Close()
	end, err := v.Read(from, do)
	if err == nil {
		err = v.settle(end.Incomplete)
	}
	return end, err
}

// reader reads one segment.
type reader struct {
	opened
	last bool // whether it is the last segment

	in       *bufio.Reader
	offset   int64 // where the next record begins
	header   header
	number   uint64
	progress Progress
	content  []byte
}

// read reads all records, and returns the size of an incomplete one at the end.
func (r *reader) read(from uint64, do func(number uint64, content []byte, p Progress) error) (incomplete int64, err error) {
	r.in = bufio.NewReaderSize(io.NewSectionReader(r.file, 0, r.size), int(min(r.size, 1<<20)))
	before := r.progress.Done
	for {
		content, err := r.next()
		switch {
		case errors.Is(err, errTorn):
			return r.size - r.offset, nil
		case err == io.EOF:
			return 0, nil
		case err != nil:
			return 0, err
		}
		r.progress.Done = before + r.offset
		if r.number >= from {
			if err := do(r.number, content, r.progress); err != nil {
				return 0, err
			}
		}
		r.number++
	}
}

// errTorn is the error for records at the end that were not written completely.
var errTorn = errors.New("the last records are incomplete")

// next returns the content of the next record, or io.EOF after the last one.
func (r *reader) next() ([]byte, error) {
	var head [headerSize]byte
	if r.offset == 0 {
		n, err := io.ReadFull(r.in, head[:])
		if err != nil && !isEnd(err) {
			return nil, fmt.Errorf("read the journal: %w", err)
		}
		h, err := readHeader(head[:n])
		if err != nil && r.blank() {
			return nil, errTorn
		}
		if err == nil && h.first != r.first {
			err = fmt.Errorf("the file was renamed: its first record is %d", h.first)
		}
		if err != nil {
			return nil, r.damaged(err.Error())
		}
		r.offset, r.header = headerSize, h
	}
	n, err := io.ReadFull(r.in, head[:headSize])
	switch {
	case err == io.EOF:
		return nil, io.EOF
	case err != nil && !isEnd(err):
		return nil, fmt.Errorf("read the journal: %w", err)
	case n < headSize:
		return nil, r.incomplete("its head is incomplete")
	}
	size, sum, ok := readHead(head[:])
	switch {
	case !ok:
		return nil, r.wrong("its head has a wrong checksum")
	case int64(size) > r.size-r.offset-headSize:
		return nil, r.incomplete("its content is incomplete")
	}
	if cap(r.content) < size {
		r.content = make([]byte, size+size/4)
	}
	r.content = r.content[:size]
	if _, err := io.ReadFull(r.in, r.content); err != nil {
		return nil, fmt.Errorf("read the journal: %w", err)
	}
	if crc32.Checksum(r.content, castagnoli) != sum {
		return nil, r.wrong("its content has a wrong checksum")
	}
	r.offset += headSize + int64(size)
	return r.content, nil
}

func isEnd(err error) bool { return err == io.EOF || err == io.ErrUnexpectedEOF }

func (r *reader) damaged(reason string) error {
	return &DamagedError{r.path, r.offset, r.number, reason}
}

// incomplete returns the error for a record within which the file ends: errTorn if the record was being written when the process
// or the machine stopped.
func (r *reader) incomplete(reason string) error {
	if r.last && r.offset >= int64(r.header.synced) {
		return errTorn
	}
	return r.damaged(reason)
}

// wrong is like incomplete for a record with a wrong checksum. A crash of the process cannot leave such a record. So
// without a reboot it is damage, unless the header has no boot id.
func (r *reader) wrong(reason string) error {
	if boot := r.header.boot; boot != 0 && boot == currentBoot() {
		return r.damaged(reason)
	}
	return r.incomplete(reason)
}

// blank reports whether the last segment has nothing after its invalid header, or only zeros, which some file systems leave after
// a power failure. The header was then being written.
func (r *reader) blank() bool {
	for r.last {
		x, err := r.in.ReadByte()
		if err != nil {
			return err == io.EOF
		}
		if x != 0 {
			return false
		}
	}
	return false
}

// RemoveBefore deletes the segments that only have records before a number.
func RemoveBefore(dir string, number uint64) error {
	list, err := segments(dir)
	if err != nil {
		return fmt.Errorf("delete old segments of the journal: %w", err)
	}
	for len(list) > 1 && list[1].first <= number {
		if err := os.Remove(list[0].path); err != nil {
			return fmt.Errorf("delete old segments of the journal: %w", err)
		}
		list = list[1:]
	}
	return files.SyncDir(dir)
}
