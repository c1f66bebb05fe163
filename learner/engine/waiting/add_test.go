package waiting

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// addTogether adds some data as one group, and returns their ids.
func (b *harness) addTogether(data ...[]byte) []string {
	ids := make([]string, len(data))
	var callers sync.WaitGroup
	defer callers.Wait()
	b.mu.Lock() // as during a slow write
	defer b.mu.Unlock()

	for i := range data {
		callers.Go(func() { ids[i] = b.Add(data[i], nil) })
		poll.Until(b.t, "the entry has joined the group", func() bool {
			b.arrivals.mu.Lock()
			defer b.arrivals.mu.Unlock()
			return b.arrivals.open != nil && len(b.arrivals.open.entries) == i+1
		})
	}
	return ids
}

func TestGroupSurvivesACrash(t *testing.T) {
	b := newHarness(t, false)
	data := [][]byte{[]byte("first"), nil, make([]byte, 3*maxBuffer), []byte("last")}
	ids := b.addTogether(data...)

	b.restart()
	for i, id := range ids {
		if e, err := b.Take(id); err != nil || !bytes.Equal(e.Data, data[i]) {
			t.Errorf("entry %d has %d bytes: %v", i, len(e.Data), err)
		}
	}
}

// An id is only returned when its record and all earlier ones are in the file.
func TestIDFollowsItsRecord(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, processors := range []int{1, 2, 16} {
		runtime.GOMAXPROCS(processors)
		b := newHarness(t, false)
		const each = 30
		ids := make([]string, 16*each)
		var callers sync.WaitGroup
		for first := 0; first < len(ids); first += each {
			callers.Go(func() {
				for i := first; i < first+each; i++ {
					ids[i] = b.Add(fmt.Append(nil, i), nil)
					if found := readableEnd(t, filepath.Join(b.dir, fileName(0))); found <= KeyOf(ids[i]).position() {
						t.Errorf("%d processors: a crash would keep %d bytes, without %s", processors, found, ids[i])
					}
				}
			})
		}
		callers.Wait()

		b.restart()
		for i, id := range ids {
			if e, err := b.Take(id); err != nil || string(e.Data) != fmt.Sprint(i) {
				t.Fatalf("%d processors: entry %d is %q: %v", processors, i, e.Data, err)
			}
		}
	}
}

// readableEnd returns up to which offset a restart would read a segment.
func readableEnd(t *testing.T, path string) int64 {
	f, err := os.Open(path)
	if err != nil {
		t.Error(err)
		return 0
	}
	defer f.Close()

	s := segment{file: f}
	if err := s.load(); err != nil {
		t.Error(err)
	}
	return s.end
}

// Files and keys do not depend on how entries are grouped, even at the end of a segment and on a nearly full disk.
func TestGroupsChangeNoFile(t *testing.T) {
	const limit = 2 << 20
	for seed := range uint64(12) {
		store := func(groupSize int) (keys []Key, files map[string]string) {
			b := newHarness(t, true)
			b.add([]entry{{}}, 1, b.timeout)
			b.disk.limit = limit // until the next segment begins

			random := rand.New(rand.NewPCG(seed, 0))
			entries := make([]entry, 40)
			for i := range entries {
				entries[i] = entry{Entry{Data: make([]byte, random.IntN(1<<random.IntN(18))), At: 1}, recordKey(-1, random.Uint64())}
			}
			if seed%3 == 0 {
				entries[1].Data = make([]byte, limit/2)
			}
			for some := range slices.Chunk(entries, groupSize) {
				b.add(some, 1, b.timeout)
			}

			for _, e := range entries {
				keys = append(keys, e.key)
			}
			return keys, b.contents()
		}

		wantKeys, wantFiles := store(1)
		for _, groupSize := range []int{3, 40} {
			if keys, files := store(groupSize); !slices.Equal(keys, wantKeys) || !maps.Equal(files, wantFiles) {
				t.Errorf("seed %d: groups of %d give other keys or files", seed, groupSize)
			}
		}
	}
}

// contents returns those of the files by their names.
func (b *harness) contents() map[string]string {
	all := map[string]string{}
	for _, path := range b.files() {
		content, err := os.ReadFile(path)
		if err != nil {
			b.t.Fatal(err)
		}
		all[filepath.Base(path)] = string(content)
	}
	return all
}

// If only a part of a group fits on the disk, no entry may wait both there and in memory. It could be learned twice.
func TestPartlyWrittenGroup(t *testing.T) {
	b := newHarness(t, false)
	first := b.Add(make([]byte, maxOffset-2500), nil)

	limitFiles(t)
	datum := make([]byte, 1000)
	for _, id := range b.addTogether(datum, datum, datum) {
		if _, err := b.Take(id); err != nil {
			t.Error(id, err)
		}
	}

	b.restart()
	if _, found := b.Peek(first); !found || counts(b.Store)[0] != 1 || !strings.Contains(b.log.String(), "wait in memory") {
		t.Errorf("the first entry is found: %v; counts %v; log %s", found, counts(b.Store), &b.log)
	}
}

// maxOffset is beyond the end of any file that the testing package writes.
const maxOffset = 8 << 20

// limitFiles lets writes beyond maxOffset fail until the test ends.
func limitFiles(t *testing.T) {
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &before); err != nil {
		t.Fatal(err)
	}
	set := func(limit syscall.Rlimit) {
		if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
			t.Fatal(err)
		}
	}
	set(syscall.Rlimit{Cur: maxOffset, Max: before.Max})
	t.Cleanup(func() { set(before) })
}

// BenchmarkAdd adds entries of 700 bytes from all processors. Its time for many of these, set by -cpu, limits the rate of predictions.
func BenchmarkAdd(b *testing.B) {
	s, datum := newHarness(b, false), make([]byte, 700)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			s.Add(datum, nil)
		}
	})
}
