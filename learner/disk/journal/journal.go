// Package journal appends records to files so that they survive the end of the process,
// and reads them back.
//
// The files of a journal are its segments, named after the number of their first record:
// journal-0000000000000001. Each begins with a header of 52 bytes:
//
//	offset  size  field
//	     0     8  "jubalog" and the format version, 1
//	     8     8  number of the first record
//	    16     8  incarnation: random, the same in all segments that one process has written
//	    24     8  begin: number of the first record of the incarnation
//	    32     8  synced: how much of the file was certainly on disk when this was written
//	    40     8  boot: identifies the time from the last start of the machine to the next, or 0
//	    48     4  CRC-32C of the bytes before
//
// Records follow, each with a head of 12 bytes: the length of its content, the CRC-32C of
// its content, and the CRC-32C of the 8 bytes before. All numbers are little-endian.
//
// Only in the last segment, and after what was synced, records can be incomplete: those that
// were being written when the process or the machine stopped. If the machine has started again
// since, or boot is 0, any part of them can be missing. Reading removes the first incomplete record
// and what follows.
package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const (
	magic      = "jubalog\x01"
	headerSize = 52
	headSize   = 12
	prefix     = "journal-"

	// MaxRecord is the maximum size of a record. Requests are smaller.
	MaxRecord = 1 << 31
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

type segment struct {
	path  string
	first uint64 // number of its first record
}

func segmentAt(dir string, first uint64) segment {
	return segment{filepath.Join(dir, fmt.Sprintf(prefix+"%016d", first)), first}
}

func segments(dir string) ([]segment, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var list []segment
	for _, e := range entries {
		number, ok := strings.CutPrefix(e.Name(), prefix)
		first, err := strconv.ParseUint(number, 10, 64)
		if ok && err == nil && segmentAt(dir, first).path == filepath.Join(dir, e.Name()) {
			list = append(list, segment{filepath.Join(dir, e.Name()), first})
		}
	}
	slices.SortFunc(list, func(a, b segment) int {
		if a.first < b.first {
			return -1
		}
		return 1
	})
	return list, nil
}

// header is the beginning of a segment.
type header struct{ first, incarnation, begin, synced, boot uint64 }

func (h header) append(b []byte) []byte {
	start := len(b)
	b = append(b, magic...)
	b = binary.LittleEndian.AppendUint64(b, h.first)
	b = binary.LittleEndian.AppendUint64(b, h.incarnation)
	b = binary.LittleEndian.AppendUint64(b, h.begin)
	b = binary.LittleEndian.AppendUint64(b, h.synced)
	b = binary.LittleEndian.AppendUint64(b, h.boot)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli))
}

var errHeader = errors.New("this is not the header of a journal")

func readHeader(b []byte) (header, error) {
	if len(b) < headerSize || string(b[:8]) != magic ||
		crc32.Checksum(b[:headerSize-4], castagnoli) != binary.LittleEndian.Uint32(b[headerSize-4:]) {
		return header{}, errHeader
	}
	field := func(i int) uint64 { return binary.LittleEndian.Uint64(b[8*i:]) }
	return header{field(1), field(2), field(3), field(4), field(5)}, nil
}

// currentBoot returns a hash of the machine's boot id, or 0 if that cannot be read.
func currentBoot() uint64 {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return 0
	}
	h := fnv.New64a()
	h.Write(id) // never fails
	return h.Sum64()
}

// appendRecord appends a record whose content consists of several parts.
func appendRecord(b []byte, parts ...[]byte) []byte {
	start, size := len(b), headSize
	for _, p := range parts {
		size += len(p)
	}
	b = append(slices.Grow(b, size), make([]byte, headSize)...)
	for _, p := range parts {
		b = append(b, p...)
	}
	head, content := b[start:start+headSize], b[start+headSize:]
	binary.LittleEndian.PutUint32(head, uint32(len(content)))
	binary.LittleEndian.PutUint32(head[4:], crc32.Checksum(content, castagnoli))
	binary.LittleEndian.PutUint32(head[8:], crc32.Checksum(head[:8], castagnoli))
	return b
}

// readHead returns the length of a record and the checksum of its content. It is not ok if
// the head is damaged.
func readHead(b []byte) (size int, sum uint32, ok bool) {
	size, sum = int(binary.LittleEndian.Uint32(b)), binary.LittleEndian.Uint32(b[4:])
	return size, sum, size <= MaxRecord && crc32.Checksum(b[:8], castagnoli) == binary.LittleEndian.Uint32(b[8:])
}
