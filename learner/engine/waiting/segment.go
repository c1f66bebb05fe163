package waiting

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
)

// A segment is a file with magic and then records. docs/internals/formats.md describes them.
const (
	magic    = "jubawait\x01"
	headSize = 29
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errVersion = errors.New("it was written by a later version")
)

// head is what precedes the datum and the answer in a record. Only the state changes later.
type head struct {
	state        state
	checksum     uint32 // covers the rest of the record
	secret       uint64
	at           int64
	data, answer uint32 // lengths of the datum and the answer
}

func (h head) size() int64 { return headSize + int64(h.data) + int64(h.answer) }

// recordSize returns the size of an entry's record.
func (e Entry) recordSize() int64 { return headSize + int64(len(e.Data)) + int64(len(e.Answer)) }

// readHead decodes the head of a record, which must fit in room bytes.
func readHead(b []byte, room int64) (h head, valid bool) {
	le := binary.LittleEndian
	h = head{state(b[0]), le.Uint32(b[1:]), le.Uint64(b[5:]), int64(le.Uint64(b[13:])), le.Uint32(b[21:]), le.Uint32(b[25:])}
	return h, h.state >= fresh && h.state <= taken && h.size() <= room
}

// appendRecord appends the record of an entry.
func appendRecord(b []byte, e Entry, secret uint64) []byte {
	le, start := binary.LittleEndian, len(b)
	state := fresh
	if e.Settled {
		state = settled
	}
	b = le.AppendUint64(append(b, byte(state), 0, 0, 0, 0), secret)
	b = le.AppendUint32(le.AppendUint32(le.AppendUint64(b, uint64(e.At)), uint32(len(e.Data))), uint32(len(e.Answer)))
	b = append(append(b, e.Data...), e.Answer...)
	le.PutUint32(b[start+1:], crc32.Checksum(b[start+5:], castagnoli))
	return b
}

// recordKey returns the key of a record. It has the position, so entries on disk need no memory.
func recordKey(position int64, secret uint64) (k Key) {
	binary.BigEndian.PutUint64(k[:], uint64(position))
	binary.BigEndian.PutUint64(k[8:], secret)
	return k
}

// segment is a part of the log. Positions count the bytes of all segments that there have been.
type segment struct {
	file        *os.File
	start, end  int64 // positions in the log
	next        int64 // the position of the first record that pop has not passed
	first, last int64 // the times of its oldest and its newest record
	waiting     int   // records that are not taken

	dirty     bool // whether the file has changed since it was synced
	inSync    bool // whether the store's latest sync includes the file
	abandoned bool // whether a failed sync may have left changes that no further one would store

	// These fields convert the time in a record to the time of its entry; see timeOf.
	earliest, latest int64
	shift            int64
	final            int64 // the time in the last record that load has read

	// offsets has the records by their secrets, if the keys are from another log. Otherwise it is nil.
	offsets map[uint64]uint32
}

// index notes the record that is about to be added at the end.
func (s *segment) index(secret uint64) {
	if s.offsets != nil {
		s.offsets[secret] = uint32(s.end - s.start)
	}
}

// load reads the heads of a file, up to the first one that a power loss has damaged.
func (s *segment) load() error {
	info, err := s.file.Stat()
	if err != nil {
		return err
	}
	s.next = s.start + int64(len(magic))
	s.end = s.next
	r := bufio.NewReaderSize(io.NewSectionReader(s.file, 0, info.Size()), 64<<10)
	b, err := r.Peek(len(magic))
	if string(b) != magic {
		if err == nil && bytes.HasPrefix(b, []byte(magic[:len(magic)-1])) && b[len(b)-1] != 0 {
			return errVersion
		}
		return ignoreEOF(err)
	}
	for skip := int64(len(magic)); ; s.end += skip {
		if _, err = r.Discard(int(skip)); err == nil {
			b, err = r.Peek(headSize)
		}
		if err != nil {
			return ignoreEOF(err)
		}
		h, valid := readHead(b, s.start+info.Size()-s.end)
		if !valid {
			return nil
		}
		skip = h.size()
		s.last = max(s.last, h.at)
		s.final = h.at
		s.index(h.secret)
		if h.state != taken {
			s.waiting++
		}
	}
}

// hasHole reports whether loading the file would miss its last records.
func (s *segment) hasHole() bool {
	loaded := segment{file: s.file, start: s.start}
	return loaded.load() != nil || loaded.end < s.end
}

func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// head reads the head at a position.
func (s *segment) head(position int64) (h head, valid bool) {
	var b [headSize]byte
	if _, err := s.file.ReadAt(b[:], position-s.start); err != nil {
		return h, false
	}
	h, valid = readHead(b[:], s.end-position)
	h.at = s.timeOf(h.at)
	return h, valid
}

// entry reads the record with a head.
func (s *segment) entry(position int64, h head) (e Entry, intact bool) {
	b := make([]byte, h.size())
	if _, err := s.file.ReadAt(b, position-s.start); err != nil || crc32.Checksum(b[5:], castagnoli) != h.checksum {
		return Entry{}, false
	}
	b = b[headSize:]
	return Entry{Data: b[:h.data:h.data], Answer: b[h.data:], At: h.at, Settled: h.state == settled}, true
}
