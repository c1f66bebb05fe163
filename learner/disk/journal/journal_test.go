package journal

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/internal/format"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// contents reads all records from a number on.
func contents(t testing.TB, dir string, from uint64) ([]string, End, error) {
	t.Helper()
	var list []string
	end, err := Read(dir, from, func(number uint64, content []byte, p Progress) error {
		if number != from+uint64(len(list)) {
			t.Errorf("record %d follows %d others", number, len(list))
		}
		if p.Done > p.Total || p.Done <= 0 {
			t.Errorf("progress: %+v", p)
		}
		list = append(list, string(content))
		return nil
	})
	return list, end, err
}

func write(t testing.TB, dir string, next uint64, records ...string) {
	t.Helper()
	l, err := Open(dir, next, Process)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		l.Append([]byte(r[:len(r)/2]), []byte(r[len(r)/2:]))
	}
	if err := errors.Join(l.Commit(), l.Close()); err != nil {
		t.Fatal(err)
	}
}

func names(t testing.TB, dir string) (list []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		list = append(list, e.Name())
	}
	return list
}

func TestSegments(t *testing.T) {
	dir := t.TempDir()
	if got, end, err := contents(t, dir, 1); len(got) > 0 || end.Next != 1 || err != nil {
		t.Errorf("an empty directory: %q, %+v, %v", got, end, err)
	}
	write(t, dir, 1, "one", "", "three")
	write(t, dir, 4) // nothing was appended, so the next one has the same number
	write(t, dir, 4, "four")
	l, err := Open(dir, 5, Always)
	if err != nil {
		t.Fatal(err)
	}
	for i, r := range []string{"five", "six", "seven"} {
		l.Append([]byte(r))
		if next, err := l.Cut(); next != uint64(6+i) || err != nil {
			t.Errorf("next record %d, %v", next, err)
		}
	}
	if next, err := l.Cut(); next != 8 || err != nil { // without records in between
		t.Errorf("next record %d, %v", next, err)
	}
	if s := l.Stats(); s.Next != 8 || s.Bytes == 0 || s.Syncs == 0 {
		t.Errorf("%+v", s)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	all := []string{"one", "", "three", "four", "five", "six", "seven"}
	for from := uint64(1); from <= 8; from++ {
		got, end, err := contents(t, dir, from)
		if !slices.Equal(got, all[from-1:]) || end != (End{Next: 8}) || err != nil {
			t.Errorf("from %d: %q, %+v, %v", from, got, end, err)
		}
	}
	if err := RemoveBefore(dir, 6); err != nil {
		t.Fatal(err)
	}
	want := []string{"journal-0000000000000006", "journal-0000000000000007", "journal-0000000000000008"}
	if got := names(t, dir); !slices.Equal(got, want) {
		t.Errorf("remaining: %q", got)
	}
	var damaged *DamagedError
	if _, _, err := contents(t, dir, 5); !errors.As(err, &damaged) || damaged.Number != 5 {
		t.Errorf("without record 5: %v", err)
	}
}

// unsynced returns the name and the content of a segment whose records were not synced.
func unsynced(t testing.TB, records ...string) (name string, whole []byte) {
	t.Helper()
	dir := t.TempDir()
	l, err := Open(dir, 1, Process)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		l.Append([]byte(r))
	}
	committed := l.Commit()
	name = names(t, dir)[0]
	whole, err = os.ReadFile(filepath.Join(dir, name))
	if err := errors.Join(committed, err, l.Close()); err != nil {
		t.Fatal(err)
	}
	return name, whole
}

// restarted returns a segment as if the machine had started again after it was written.
func restarted(segment []byte) []byte {
	h, _ := readHeader(segment) // without an error, or the test fails
	h.boot++
	return append(h.append(nil), segment[headerSize:]...)
}

// A record is read completely or not at all, wherever the file ends.
func TestTornEnd(t *testing.T) {
	need.Sequential(t)
	records := []string{"first", strings.Repeat("x", 100), "last"}
	name, whole := unsynced(t, records...)
	ends := []int{headerSize}
	for _, r := range records {
		ends = append(ends, ends[len(ends)-1]+headSize+len(r))
	}

	paddings := []int{0, 1, 5000}
	for size := range len(whole) + 1 {
		for _, zeros := range need.Sample([]int{paddings[size%len(paddings)]}, paddings) {
			dir, content := t.TempDir(), bytes.Clone(whole)
			if zeros > 0 { // which only a power failure leaves
				content = restarted(content)
			}
			if err := os.WriteFile(filepath.Join(dir, name), append(content[:size], make([]byte, zeros)...), 0o600); err != nil {
				t.Fatal(err)
			}
			complete := max(0, len(ends)-1)
			for complete > 0 && ends[complete] > size {
				complete--
			}
			got, end, err := contents(t, dir, 1)
			if !slices.Equal(got, records[:complete]) || err != nil || end.Next != uint64(complete+1) {
				t.Fatalf("%d bytes and %d zeros: %q, %+v, %v", size, zeros, got, end, err)
			}
			write(t, dir, end.Next, "more")
			if got, _, err := contents(t, dir, 1); !slices.Equal(got, append(slices.Clone(records[:complete]), "more")) || err != nil {
				t.Fatalf("%d bytes, continued: %q, %v", size, got, err)
			}
		}
	}
}

// A changed byte is an error. But if the machine has started again and the byte was not synced,
// the journal ends before that record, which looks like one that was being written.
func TestDamage(t *testing.T) {
	records := []string{"first", "second", "third"}
	dir := t.TempDir()
	write(t, dir, 1, records...)
	name, partly := unsynced(t, records...)
	path := filepath.Join(dir, name)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for i := range whole {
		changed := bytes.Clone(whole)
		changed[i] ^= 0x10
		if err := os.WriteFile(path, changed, 0o600); err != nil {
			t.Fatal(err)
		}
		got, _, err := contents(t, dir, 1)
		if later := (*format.LaterError)(nil); i == len(magic)-1 && errors.As(err, &later) { // the byte with the version
			continue
		}
		var damaged *DamagedError
		if !errors.As(err, &damaged) || damaged.Path != path || int(damaged.Number) != len(got)+1 || damaged.Offset > int64(i) {
			t.Errorf("byte %d: %q, %v", i, got, err)
		}
		if i < headerSize {
			continue
		}
		changed = restarted(partly)
		changed[i] ^= 0x10
		if err := os.WriteFile(path, changed, 0o600); err != nil {
			t.Fatal(err)
		}
		again, end, err := contents(t, dir, 1)
		if !slices.Equal(got, again) || err != nil || end.Next != damaged.Number || end.Incomplete != int64(len(whole))-damaged.Offset {
			t.Errorf("byte %d, not synced: %q, %+v, %v", i, again, end, err)
		}
	}
	// The same in a segment that is not the last one.
	if err := os.WriteFile(path, whole[:len(whole)-1], 0o600); err != nil {
		t.Fatal(err)
	}
	write(t, dir, 4, "fourth")
	if _, _, err := contents(t, dir, 1); err == nil || !strings.Contains(err.Error(), "incomplete") {
		t.Errorf("an incomplete record in the middle: %v", err)
	}
}

func TestConcurrentCommits(t *testing.T) {
	for _, s := range []Sync{Process, Second, Always} {
		dir := t.TempDir()
		l, err := Open(dir, 1, s)
		if err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		const writers, each = 8, 50
		for w := range writers {
			wg.Go(func() {
				for i := range each {
					l.Append(fmt.Appendf(nil, "%d %d", w, i))
					if err := l.Commit(); err != nil {
						t.Error(err)
					}
				}
			})
		}
		wg.Wait()
		// What is committed can be read although the journal is still open.
		got, _, err := contents(t, dir, 1)
		if len(got) != writers*each || err != nil {
			t.Errorf("%s: %d records, %v", s, len(got), err)
		}
		next := make(map[int]int)
		for _, r := range got {
			var w, i int
			if _, err := fmt.Sscanf(r, "%d %d", &w, &i); err != nil || next[w] != i {
				t.Errorf("%s: record %q follows %d others, %v", s, r, next[w], err)
			}
			next[w]++
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	}
}

func FuzzRead(f *testing.F) {
	dir := f.TempDir()
	write(f, dir, 1, "first", "second", "third")
	name := names(f, dir)[0]
	whole, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, file []byte) {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, file, 0o600); err != nil {
			t.Fatal(err)
		}
		got, end, err := contents(t, dir, 1)
		if err != nil {
			return
		}
		again, ended, err := contents(t, dir, 1)
		if !slices.Equal(got, again) || err != nil || ended.Next != end.Next {
			t.Errorf("first %d records, then %d, %v", len(got), len(again), err)
		}
	})
}

func BenchmarkAppend(b *testing.B) {
	for _, s := range []Sync{Process, Second, Always} {
		for _, size := range []int{100, 10_000} {
			b.Run(fmt.Sprintf("%s/%dB", s, size), func(b *testing.B) {
				l, err := Open(b.TempDir(), 1, s)
				if err != nil {
					b.Fatal(err)
				}
				record := make([]byte, size)
				for i := range record {
					record[i] = byte(rand.Uint32())
				}
				b.SetBytes(int64(size))
				b.ReportAllocs()
				for b.Loop() {
					l.Append(record)
					if err := l.Commit(); err != nil {
						b.Fatal(err)
					}
				}
				if err := l.Close(); err != nil {
					b.Fatal(err)
				}
			})
		}
	}
}
