package waiting

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// harness is a store with a directory and a clock.
type harness struct {
	*Store
	t   testing.TB
	dir string
	at  time.Time
	log bytes.Buffer
}

func newHarness(t testing.TB, keeps bool) *harness {
	b := &harness{t: t, dir: filepath.Join(t.TempDir(), "waiting"), at: time.Unix(1e9, 0)}
	b.Store = New("a_1", func() time.Time { return b.at }, time.Hour, keeps)
	b.restart()
	t.Cleanup(func() { b.Close() })
	return b
}

// restart continues with what a killed process leaves, under another name.
func (b *harness) restart() {
	b.t.Helper()
	for _, s := range b.disk.segments {
		s.file.Close()
	}
	b.Store = New(b.server.Address+"1", b.now, b.timeout, b.keeps)
	if err := b.Open(b.dir, slog.New(slog.NewTextHandler(&b.log, nil))); err != nil {
		b.t.Fatal(err)
	}
}

func (b *harness) files() (paths []string) {
	paths, _ = filepath.Glob(filepath.Join(b.dir, "0*"))
	return paths
}

// counts returns the entries that wait, have expired and were displaced.
func counts(s *Store) (n [3]int) {
	s.Status(func(key, value string) {
		n[slices.Index([]string{"predictions_waiting", "predictions_expired", "predictions_displaced"}, key)], _ = strconv.Atoi(value)
	})
	return n
}

// Whatever happens in between, each entry is taken at most once, unchanged and in time, and is counted otherwise.
func TestEachEntryEndsOnce(t *testing.T) {
	for seed := range uint64(20) {
		keeps, random := seed%2 == 0, rand.New(rand.NewPCG(seed, 0))
		b := newHarness(t, keeps)
		type given struct {
			id             string
			at             time.Time
			ended, settled bool
		}
		var all []*given
		taken, expired := 0, 0
		check := func(e Entry) *given {
			i, _ := strconv.Atoi(string(e.Answer))
			if g := all[i]; g.ended || e.Settled != g.settled || string(e.Data) != strings.Repeat("x", i%50) {
				t.Fatalf("seed %d: %+v is returned as %+v", seed, g, e)
			}
			return all[i]
		}
		for range 1000 {
			switch x := random.IntN(100); {
			case x < 45 || len(all) == 0:
				all = append(all, &given{id: b.Add(bytes.Repeat([]byte("x"), len(all)%50), fmt.Append(nil, len(all))), at: b.at})
			case x < 80:
				g := all[len(all)-1-random.IntN(min(len(all), 80))]
				e, err := b.Take(g.id)
				if want := !g.ended && b.at.Sub(g.at) < time.Hour; want != (err == nil) || want && check(e) != g {
					t.Fatalf("seed %d: %+v at %v: %+v, %v", seed, g, b.at, e, err)
				} else if want {
					g.ended, taken = true, taken+1
				}
			case x < 85 && keeps:
				if e, ok := b.Settle(KeyOf(all[random.IntN(len(all))].id)); ok {
					check(e).settled = true
				}
			case x < 90 && keeps:
				for _, e := range b.Expired(3) {
					if g := check(e); b.at.Sub(g.at) >= time.Hour {
						g.ended = true
					} else {
						t.Fatalf("seed %d: %+v expires at %v", seed, g, b.at)
					}
				}
			case x < 99:
				b.at = b.at.Add(time.Duration(random.IntN(600)) * time.Second)
			default:
				b.saveAges(b.now().UnixNano(), true)
				expired += b.lost.expired
				b.restart()
			}
		}
		stored := 0
		b.Stored(func(key Key, e Entry) {
			stored++
			if key != KeyOf(check(e).id) {
				t.Errorf("seed %d: %+v is stored as %x", seed, e, key)
			}
		})
		if stored != b.disk.waiting {
			t.Errorf("seed %d: %d entries are stored, and %d counted", seed, stored, b.disk.waiting)
		}
		b.at = b.at.Add(time.Hour)
		if keeps {
			b.Expired(len(all))
		}
		if got, want := counts(b.Store), [3]int{0, len(all) - taken - expired, 0}; got != want || len(b.files()) > 0 || b.disk.bytes != 0 {
			t.Errorf("seed %d: counts %v, want %v; files %v of %d bytes", seed, got, want, b.files(), b.disk.bytes)
		}
	}
}

func TestClearSurvivesRestart(t *testing.T) {
	b := newHarness(t, false)
	before := b.Add([]byte("before"), nil)
	b.Clear()
	b.restart()
	after := b.Add([]byte("after"), nil) // at the same position
	if _, err := b.Take(before); !errors.Is(err, ErrUnknown) {
		t.Errorf("an entry is back: %v", err)
	}
	if e, err := b.Take(after); err != nil || string(e.Data) != "after" {
		t.Errorf("%q, %v", e.Data, err)
	}
}

func TestDiskIsBounded(t *testing.T) {
	const entries, limit = 300, 1 << 20
	for _, keeps := range []bool{false, true} {
		b := newHarness(t, keeps)
		var ids []string
		for range entries {
			b.at = b.at.Add(5 * time.Second)
			ids = append(ids, b.Add(make([]byte, 10_000), nil))
		}
		b.disk.limit = limit // as if others had filled the disk
		if keeps {
			b.Expired(0)
		}
		_, first := b.Take(ids[0])
		_, last := b.Take(ids[entries-1])
		n := counts(b.Store)
		if first == nil || last != nil || b.disk.bytes > limit || n[0] < 50 || n[1] != 0 || n[0]+n[2] != entries-1 {
			t.Errorf("keeps %v: the oldest: %v; the newest: %v; %d bytes; counts %v", keeps, first, last, b.disk.bytes, n)
		}
	}
}

func TestMemoryIsBounded(t *testing.T) {
	s := New("a", time.Now, time.Hour, false)
	first := s.Add(nil, nil)
	for range maxCount - 1 {
		s.Add(nil, nil)
	}
	if _, err := s.Take(first); err != nil {
		t.Error(err)
	}
	second := s.Add(nil, nil)
	large := make([]byte, maxBytes/4)
	for range 4 {
		s.Add(large, nil)
	}
	if _, err := s.Take(second); err == nil || s.memory.bytes > maxBytes || counts(s) != [3]int{3, 0, maxCount + 1} {
		t.Errorf("counts %v, %d bytes, %v", counts(s), s.memory.bytes, err)
	}
}

func TestFailingDisk(t *testing.T) {
	b := newHarness(t, false)
	if err := os.WriteFile(b.dir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	ids := []string{b.Add(nil, nil)}
	b.at = b.at.Add(retryPause)
	ids = append(ids, b.Add(nil, nil))
	if err := os.Remove(b.dir); err != nil {
		t.Fatal(err)
	}
	b.at = b.at.Add(retryPause)
	ids = append(ids, b.Add(nil, nil))
	if len(b.files()) != 1 || strings.Count(b.log.String(), "wait in memory") != 1 {
		t.Errorf("files %v, log %s", b.files(), &b.log)
	}
	for _, id := range ids {
		if _, err := b.Take(id); err != nil {
			t.Error(id, err)
		}
	}
}

// Files and ids of version 1 stay valid.
func TestVersion1(t *testing.T) {
	h := newHarness(t, false)
	content, _ := hex.DecodeString("6a75626177616974010289f1e1408877665544332211000064a7b3b6e00d0500000006000000646174756d616e73776572")
	if err := errors.Join(os.Mkdir(h.dir, 0o700), os.WriteFile(filepath.Join(h.dir, "0000000000000100"), content, 0o600)); err != nil {
		t.Fatal(err)
	}
	h.restart()
	e, err := h.Take("10.0.0.1_9199-00000000000001091122334455667788")
	if err != nil || string(e.Data) != "datum" || string(e.Answer) != "answer" || !e.Settled {
		t.Errorf("%+v, %v", e, err)
	}
}

func TestLaterVersion(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, fileName(0))
	if err := os.WriteFile(path, []byte("jubawait\x02..."), 0o600); err != nil {
		t.Fatal(err)
	}
	err := New("a", time.Now, time.Hour, false).Open(dir, slog.Default())
	if _, gone := os.Stat(path); !errors.Is(err, errVersion) || gone != nil {
		t.Error(err, gone)
	}
}

// A damaged file loses entries, but returns no wrong ones, and the store goes on.
func FuzzDamage(f *testing.F) {
	for _, at := range []uint16{0, 8, 9, 12, 30, 34, 40, 45, 100} {
		f.Add(at, []byte{0xff, 0}, false)
		f.Add(at, []byte{}, true)
	}
	f.Fuzz(func(t *testing.T, at uint16, damage []byte, cut bool) {
		b := newHarness(t, true)
		var ids []string
		for i := range 4 {
			ids = append(ids, b.Add(fmt.Append(nil, "datum", i), nil))
		}
		content, _ := os.ReadFile(b.files()[0])
		at %= uint16(len(content))
		copy(content[at:], damage)
		if cut {
			content = content[:at]
		}
		if len(content) >= len(magic) && content[len(magic)-1] > 1 {
			content[len(magic)-1] = 0 // no later version
		}
		if err := os.WriteFile(b.files()[0], content, 0o600); err != nil {
			t.Fatal(err)
		}
		b.restart()
		for i, id := range append(ids, b.Add([]byte("datum4"), nil)) {
			intact := i == 4 || len(magic)+(i+1)*(headSize+6) <= int(at)
			if e, err := b.Take(id); err == nil && string(e.Data) != fmt.Sprint("datum", i) || err != nil && intact {
				t.Errorf("entry %d: %q, %v", i, e.Data, err)
			}
		}
	})
}

func TestReadTimeout(t *testing.T) {
	for text, want := range map[string]time.Duration{
		`{}`: time.Hour, `{"label_timeout": 604800}`: 7 * 24 * time.Hour, `{"label_timeout": 0.5}`: time.Second / 2,
		`{"label_timeout": 0}`: 0, `{"label_timeout": 1e30}`: 0, `{"label_timeout": "7d"}`: 0,
	} {
		cfg, _ := config.Parse([]byte(text))
		got, rest, err := ReadTimeout(cfg)
		if (err != nil) != (want == 0) || err == nil && (got != want || len(rest.Members) > 0) {
			t.Errorf("%s: %v, %v, %v", text, got, rest, err)
		}
	}
}

// BenchmarkMillion reports the memory of a million entries of 500 bytes, and the time to open them.
func BenchmarkMillion(b *testing.B) {
	for b.Loop() {
		s, datum := newHarness(b, false), make([]byte, 500)
		for range 1_000_000 {
			s.Add(datum, nil)
		}
		began := time.Now()
		s.restart()
		b.ReportMetric(time.Since(began).Seconds(), "s/restart")
		var memory runtime.MemStats
		runtime.ReadMemStats(&memory)
		b.ReportMetric(float64(memory.Sys)/1e6, "MB")
		if counts(s.Store)[0] != 1_000_000 {
			b.Fatal(counts(s.Store))
		}
	}
}
