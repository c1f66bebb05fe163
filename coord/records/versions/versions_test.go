package versions

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/internal/activity"
)

func numbers(entries []Entry) (all []uint64) {
	for _, e := range entries {
		all = append(all, e.Number)
	}
	return all
}

var start = time.Date(2026, 3, 1, 0, 20, 0, 0, time.UTC)

// live returns what a policy retains of versions that are added regularly for a time, and when that ends.
func live(p Policy, span time.Duration) (kept []Entry, now time.Time) {
	now = start
	for n := uint64(1); now.Sub(start) < span; n, now = n+1, now.Add(p.Every) {
		kept = p.Retain(append(kept, Entry{Version: activity.Version{Number: n, Time: now}}), now)
	}
	return kept, now.Add(-p.Every)
}

func TestDefaultRetention(t *testing.T) {
	kept, now := live(Default, 30*day)
	for ago := time.Duration(0); ago < 6*day; ago += 10 * time.Minute {
		limit := map[bool]time.Duration{true: time.Hour, false: day}[ago <= 23*time.Hour]
		if e, err := Lineage(nil).At(kept, now.Add(-ago)); err != nil || now.Add(-ago).Sub(e.Time) > limit {
			t.Fatalf("%v ago, the last version is of %v", ago, e.Time)
		}
	}
	if oldest := now.Sub(kept[0].Time); len(kept) > 24+8 || oldest < 6*day || oldest > 8*day {
		t.Errorf("%d versions remain, the oldest for %v", len(kept), oldest)
	}
}

func TestRetentionIsBounded(t *testing.T) {
	if kept, _ := live(Policy{Every: time.Second, For: 7 * day}, 10*time.Hour); len(kept) > 4*tier {
		t.Errorf("%d versions remain", len(kept))
	}
	var cleared []Entry
	for n := range uint64(1000) {
		now := start.Add(time.Duration(n) * time.Second)
		cleared = Default.Retain(append(cleared, Entry{Version: activity.Version{Number: n, Time: now, Cause: Clear}}), now)
	}
	if len(cleared) != tier {
		t.Errorf("%d versions of commands remain", len(cleared))
	}
}

// A model that rests for a month and then learns a mistake can go back.
func TestAgeCountsFromTheNextVersion(t *testing.T) {
	all := []Entry{{Version: activity.Version{Number: 1, Time: start}}, {Version: activity.Version{Number: 2, Time: start.Add(time.Hour)}}}
	later := start.Add(30 * day)
	if all = Default.Retain(all, later); !slices.Equal(numbers(all), []uint64{2}) {
		t.Fatalf("%v remain", numbers(all))
	}
	all = append(all, Entry{Version: activity.Version{Number: 3, Time: later}})
	for after, want := range map[time.Duration][]uint64{6 * day: {2, 3}, 8 * day: {3}} {
		if got := numbers(Default.Retain(all, later.Add(after))); !slices.Equal(got, want) {
			t.Errorf("after %v, %v remain, want %v", after, got, want)
		}
	}
	if kept := (Policy{Every: time.Hour}).Retain(all, later); len(kept) > 0 {
		t.Errorf("without a span, %v remain", numbers(kept))
	}
}

func TestFit(t *testing.T) {
	history := func(n int, size int64) (all []Entry) {
		for i := range n {
			all = append(all, Entry{Version: activity.Version{Number: uint64(i + 1), Size: size}})
		}
		return all
	}
	histories := map[string][]Entry{"large": history(10, 50), "small": history(3, 1)}
	for _, c := range []struct {
		name   string
		disk   Disk
		stored int64
		want   string
	}{
		{"room for all", Disk{Free: 9000, Total: 10000}, 503, "[1 2 3 4 5 6 7 8 9 10] [1 2 3]"},
		{"a fifth of the disk", Disk{Free: 900, Total: 1000}, 0, "[8 9 10] [1 2 3]"},
		{"a tenth and two checkpoints stay free", Disk{Free: 700, Total: 10000}, 503, "[9 10] [1 2 3]"},
		{"only the small model fits", Disk{Free: 400, Total: 10000}, 503, "[] [1 2 3]"},
		{"a twentieth of the rest", Disk{Free: 40, Total: 10000}, 3, "[] [2 3]"},
		{"full", Disk{Free: 0, Total: 10000}, 3, "[] []"},
		{"unknown size", Disk{}, 503, "[1 2 3 4 5 6 7 8 9 10] [1 2 3]"},
	} {
		kept := fit(histories, c.disk, c.stored)
		if got := fmt.Sprint(numbers(kept["large"]), numbers(kept["small"])); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestPolicyWith(t *testing.T) {
	for _, c := range []struct {
		before            Policy
		every, span, want string
	}{
		{Policy{}, "", "", "no versions"},
		{Policy{}, "10m", "", "a version every 10m, for 7d"},
		{Policy{}, "", "30d", "a version every 1h, for 30d"},
		{Policy{90 * time.Second, day}, "", "36h", "a version every 1m30s, for 36h"},
		{Default, "2s", "0", "no versions"},
		{Default, "0", "", "--keep_every: it is at least 1s"},
		{Default, "", "7", `--keep_for: "7" is not a length of time`},
		{Default, "", "-1h", "is not a length"},
		{Default, "", "999999d", "is not a length"},
	} {
		p, err := c.before.With(c.every, c.span)
		if got := p.String(); err == nil && got != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q and %q: %s, %v; want %s", c.every, c.span, got, err, c.want)
		}
	}
}

func FuzzParseDuration(f *testing.F) {
	for _, seed := range []string{"7d", "1h30m", "0", "65535d", "-1s", "d"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if d, err := ParseDuration(text); err == nil {
			if again, err := ParseDuration(formatDuration(d)); d < 0 || again != d {
				t.Errorf("%q is %v, and then %v, %v", text, d, again, err)
			}
		}
	})
}

func TestChanged(t *testing.T) {
	run := func(name string, changes uint64) Report {
		return Report{Incarnation: name, Tally: Tally{Changes: changes, Owned: changes}}
	}
	counting := func(r Report, n uint64) Report { r.Examples = &n; return r }
	last := &Entry{Version: activity.Version{Examples: 10}, State: stateOf([]Report{run("a", 4), run("b", 4)})}
	for _, c := range []struct {
		name            string
		last            *Entry
		now             []Report
		changed, surely bool
		examples        uint64
	}{
		{"new and empty", nil, []Report{{Fresh: true}}, false, false, 7},
		{"loaded from a file", nil, []Report{{Fresh: true, Epoch: 1}}, true, true, 7},
		{"older than its versions", nil, []Report{run("a", 0)}, true, true, 7},
		{"resting", last, []Report{run("a", 4), run("b", 4)}, false, false, 10},
		{"a server has joined", last, []Report{run("a", 4), run("b", 4), run("c", 0)}, false, false, 10},
		{"both owners have learned", last, []Report{run("a", 7), run("b", 7)}, true, true, 13},
		{"restarted", last, []Report{run("c", 0), run("b", 4)}, true, true, 10},
		{"restarted with the same count", last, []Report{counting(run("c", 0), 10)}, false, true, 10},
		{"restarted with another count", last, []Report{counting(run("c", 0), 11)}, true, true, 11},
		{"replaced", last, []Report{{Incarnation: "a", Epoch: 1, Tally: run("a", 4).Tally}, run("b", 4)}, true, true, 7},
	} {
		s := stateOf(c.now)
		if s.changed(c.last, false) != c.changed || s.changed(c.last, true) != c.surely || s.examples(c.last, 7) != c.examples {
			t.Errorf("%s: changed is %v or %v, with %d examples", c.name, s.changed(c.last, false), s.changed(c.last, true), s.examples(c.last, 7))
		}
	}
}

func TestStore(t *testing.T) {
	s := Store(filepath.Join(t.TempDir(), "versions"))
	add := func(id string, n uint64, fail error) error {
		return s.Add(id, func(path string) (Entry, error) {
			e := Entry{Version: activity.Version{Number: n, Size: 4, Time: start.Add(time.Duration(n) * time.Hour)}}
			return e, errors.Join(os.WriteFile(path, []byte("data"), 0o600), fail)
		})
	}
	if err := errors.Join(add("m@A", 1, nil), add("m@B", 2, nil), add("m@B", 10, nil), add("m@B", 11, nil), add("m@B", 12, nil), add("mm@C", 20, nil)); err != nil {
		t.Fatal(err)
	}
	if add("m@B", 13, errors.New("no room")) == nil || add("../outside", 1, nil) == nil {
		t.Error("an addition has succeeded")
	}
	if _, err := os.Stat(filepath.Join(string(s), "..", "outside")); err == nil {
		t.Error("there is a folder outside of the store")
	}
	if err := errors.Join(os.Truncate(s.Path("m@B", 11), 2), os.Remove(s.file("m@B", 12, entryFile))); err != nil {
		t.Fatal(err)
	}
	if got := numbers(s.Of("m")); !slices.Equal(got, []uint64{2, 10}) {
		t.Errorf("the versions are %v", got)
	}
	s.Sweep()
	if len(must(os.ReadDir(s.folder("m@B")))) != 4 {
		t.Errorf("after a sweep, there are %v", must(os.ReadDir(s.folder("m@B"))))
	}
	if first, second := s.Reclaim(), s.Reclaim(); !first || !second || len(s.List("m@A")) > 0 || !slices.Equal(numbers(s.List("m@B")), []uint64{10}) {
		t.Errorf("the oldest versions are not the ones that have gone: %v", numbers(s.List("m@B")))
	}
}

func must[T any](v T, _ error) T { return v }

// The files of this format must stay readable.
func TestStoredEntry(t *testing.T) {
	s := Store(t.TempDir())
	const entry = `{"format":1,"version":3,"time":"2026-03-01T00:20:00Z","examples":2,"size":4,"quality":{"accuracy":0.5},"cause":"clear",` +
		`"state":{"epoch":1,"config":"{}","runs":{"A":{"changes":2,"single":3}},"examples":2}}`
	err := errors.Join(os.Mkdir(s.folder("model"), 0o700), os.WriteFile(filepath.Join(string(s), "model", "3.json"), []byte(entry), 0o600),
		os.WriteFile(filepath.Join(string(s), "model", "3.data"), []byte("data"), 0o600),
		os.WriteFile(filepath.Join(string(s), "policy.json"), []byte(`{"format":1,"every":2000000000,"for":86400000000000,"last":3,"epoch":1,"base":2}`), 0o600))
	r, failed := s.Configure("", "")
	if err != nil || failed != nil || r != (Standalone{1, Policy{2 * time.Second, day}, 3, 1, 2}) {
		t.Fatalf("%+v, %v, %v", r, err, failed)
	}
	e, _ := Find(s.List("model"), 3)
	if !e.Time.Equal(start) || e.Examples != 2 || e.Cause != Clear || e.Quality["accuracy"] != 0.5 || e.State.Config != "{}" || e.State.Incarnations["A"].Single != 3 {
		t.Errorf("the entry is %+v", e)
	}
	if err := os.WriteFile(s.policyFile(), []byte(`{"format":2}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Configure("", "0"); err == nil {
		t.Error("a later format is accepted")
	}
}

func TestCommandInterruptsSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var k Archiver
		scheduled, end, err := k.Begin(t.Context(), Scheduled)
		if err != nil {
			t.Fatal(err)
		}
		context.AfterFunc(scheduled, end)
		if _, end, err = k.Begin(t.Context(), Rollback); err != nil || !errors.Is(context.Cause(scheduled), ErrInterrupted) {
			t.Fatal(err, context.Cause(scheduled))
		}
		if _, _, err := k.Begin(t.Context(), Scheduled); !errors.Is(err, ErrInterrupted) {
			t.Errorf("during a command: %v", err)
		}
		end()
		if _, end, err = k.Begin(t.Context(), Scheduled); err != nil {
			t.Fatal(err)
		}
		end()
	})
}

func TestAmpleRoomFitsEverything(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := Disk{Total: 1000, Free: rapid.Int64Range(0, 1000).Draw(t, "free")}
		histories := map[string][]Entry{}
		var total, largest int64
		for _, size := range rapid.SliceOfN(rapid.Int64Range(1, 100), 0, 5).Draw(t, "stored") {
			histories["old"] = append(histories["old"], Entry{Version: activity.Version{Size: size}})
			total += size
			largest = max(largest, size)
		}
		histories["new"] = []Entry{{Version: activity.Version{Size: rapid.Int64Range(1, 200).Draw(t, "new")}}}

		kept := fit(histories, d, total)
		if d.ample(total, largest, histories["new"]) && len(kept["old"])+len(kept["new"]) < len(histories["old"])+1 {
			t.Errorf("of %v, only %v fit", histories, kept)
		}
	})
}
