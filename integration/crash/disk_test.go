package crash

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// disk is what happens to a directory, according to a trace.
type disk struct {
	before  map[string]int // the names of the files at the beginning, with their numbers
	content map[int][]byte // of these
	changes []*change      // in order
}

// change is a change of a file, or of the directory.
type change struct {
	begin, end int
	safe       int // the position in the trace from which it survives a power failure

	file   int // its number, from 1; 0: the directory
	offset int64
	data   string // is written at offset; if it is empty, the file gets the size offset

	remove, add string // names of the directory
	added       int    // the number of the file
}

// readDisk returns what happened to a directory whose files are given.
func readDisk(dir string, files map[string][]byte, trace []*call) *disk {
	d := &disk{before: map[string]int{}, content: map[int][]byte{}}
	last := 0
	for name, content := range files {
		last++
		d.before[name], d.content[last] = last, content
	}
	names := maps.Clone(d.before)
	position := map[int]int64{} // of files that are being written
	inside := func(path string) (name string, ok bool) {
		name, ok = strings.CutPrefix(path, dir+"/")
		return name, ok && !strings.Contains(name, "/")
	}
	for _, c := range trace {
		add := func(x change) {
			x.begin, x.end, x.safe = c.begin, c.end, math.MaxInt
			d.changes = append(d.changes, &x)
		}
		if c.result < 0 && c.end != math.MaxInt || c.sent() {
			continue
		}
		switch c.name {
		case "openat":
			name, ok := inside(c.strings[0])
			if !ok {
				continue
			}
			file, exists := names[name]
			if !exists && !strings.Contains(c.args, "O_CREAT") {
				continue // a subdirectory
			}
			if !exists {
				last++
				file, names[name] = last, last
				add(change{add: name, added: file})
			} else if strings.Contains(c.args, "O_TRUNC") {
				add(change{file: file})
			}
			position[file] = 0
		case "write", "pwrite64", "ftruncate", "fsync":
			path := c.path()
			file, ok := names[strings.TrimPrefix(path, dir+"/")] // 0 is the directory
			switch {
			case !ok && path != dir:
			case c.name == "write":
				add(change{file: file, offset: position[file], data: c.strings[0]})
				position[file] += int64(len(c.strings[0]))
			case c.name == "pwrite64":
				add(change{file: file, offset: c.last(), data: c.strings[0]})
			case c.name == "ftruncate":
				add(change{file: file, offset: c.last()})
			case c.end != math.MaxInt:
				d.sync(file, c)
			}
		case "renameat":
			from, ok := inside(c.strings[0])
			to, into := inside(c.strings[1])
			if _, isFile := names[from]; ok && into && isFile {
				add(change{remove: from, add: to, added: names[from]})
				names[to] = names[from]
				delete(names, from)
			}
		case "unlinkat":
			if name, ok := inside(c.strings[0]); ok {
				add(change{remove: name})
				delete(names, name)
			}
		}
	}
	return d
}

// sync makes the changes of a file safe that had ended before.
func (d *disk) sync(file int, c *call) {
	for _, x := range d.changes {
		if x.file == file && x.end < c.begin {
			x.safe = min(x.safe, c.end)
		}
	}
}

// failure is a power failure.
type failure struct {
	at      int     // position in the trace
	kept    float64 // probability that the disk has something that was not synced
	random  *rand.Rand
	written map[sector]int // the position at which the disk got a sector last
}

// sector is what disks write as a whole.
type sector struct {
	file   int
	number int64
}

const sectorSize = 512

// fail returns the files after a power failure. Changes that were not synced are there or
// not, in any combination.
func (d *disk) fail(at int, kept float64, random *rand.Rand) map[string][]byte {
	f := failure{at, kept, random, map[sector]int{}}
	names, content := maps.Clone(d.before), maps.Clone(d.content)
	for _, x := range d.changes {
		switch {
		case x.begin >= at:
		case x.data != "":
			content[x.file] = f.write(content[x.file], x)
		case x.safe > at && !f.keeps():
		case x.file > 0:
			content[x.file] = resized(content[x.file], x.offset)
		default:
			delete(names, x.remove)
			if x.add != "" {
				names[x.add] = x.added
			}
		}
	}
	files := map[string][]byte{}
	for name, file := range names {
		files[name] = content[file]
	}
	return files
}

func (f *failure) keeps() bool { return f.random.Float64() < f.kept }

// write returns the content of a file after a write of which some sectors may be missing. The
// file may have its new size nevertheless.
func (f *failure) write(b []byte, x *change) []byte {
	end := x.offset + int64(len(x.data))
	size := int64(len(b))
	if f.keeps() {
		size = max(size, end)
	}
	b = resized(b, size)
	for from := x.offset; from < end; {
		s := sector{x.file, from / sectorSize}
		to := min((s.number+1)*sectorSize, end)
		if x.safe <= f.at || x.begin < f.last(s) {
			b = resized(b, max(to, int64(len(b))))
			copy(b[from:to], x.data[from-x.offset:])
		}
		from = to
	}
	return b
}

// last returns the position in the trace at which the disk got a sector last, unless it was
// synced later.
func (f *failure) last(s sector) int {
	at, ok := f.written[s]
	if !ok {
		at = f.at
		if !f.keeps() { // but earlier, or never if it keeps nothing
			at = int(f.kept * f.random.Float64() * float64(at))
		}
		f.written[s] = at
	}
	return at
}

// resized returns a copy of a file's content with another size.
func resized(b []byte, size int64) []byte {
	c := make([]byte, size)
	copy(c, b)
	return c
}

func readFiles(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for _, e := range entries {
		// A server keeps its journal in a subdirectory if that ends between a failed call and its failure record.
		if e.IsDir() {
			continue
		}
		if files[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name())); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// restarted returns a segment of a journal as if the machine had started again after it was
// written. See package journal for its header.
func restarted(segment []byte) []byte {
	const boot, sum = 40, 48
	if len(segment) < sum+4 {
		return segment
	}
	table := crc32.MakeTable(crc32.Castagnoli)
	if binary.LittleEndian.Uint32(segment[sum:]) == crc32.Checksum(segment[:sum], table) {
		segment[boot]++
		binary.LittleEndian.PutUint32(segment[sum:], crc32.Checksum(segment[:sum], table))
	}
	return segment
}

// writeFiles writes the files that a power failure has left.
func writeFiles(t *testing.T, dir string, files map[string][]byte) {
	t.Helper()
	for name, content := range files {
		if strings.HasPrefix(name, "journal-") {
			content = restarted(content)
		}
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
