package durable

import (
	"context"
	"maps"
	"os"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/stall"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// The directory of an agent never stops a server from learning. A checkpoint catches up when the disk has space again.
func TestBestEffortOnAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openSupervised(t)
		free := s.fill(allFiles)

		s.push("a")
		buffered := s.journal.Stats().Next
		s.push("b")
		succeed(t, s.load("loaded"))
		s.push("c")
		if next := s.journal.Stats().Next; next != buffered {
			t.Errorf("%d more records wait in memory", next-buffered)
		}
		expectError(t, "Flush", s.Flush(t.Context()), syscall.ENOSPC)

		free()
		pass(2 * retryPeriod)
		s.push("d")
		expectModel(t, s.crash(), "loadedcd")
	})
}

// A MIX on a full disk gets no records. So Flush writes a checkpoint before it reports that the disk has the model.
func TestMixOnAFullDisk(t *testing.T) {
	result := func(s *server) { s.addResult("+") }
	for name, test := range map[string]struct{ before, during, after func(*server) }{
		"the diff":   {func(*server) {}, (*server).Sent, result},
		"the result": {(*server).Sent, result, func(*server) {}},
	} {
		simulate(t, name, func(t *testing.T) {
			s := openServer(t, newDir(t), mixing)
			test.before(s)
			free := s.fill(allFiles)
			expectError(t, "an update", s.tryPush("a", 0), syscall.ENOSPC)

			buffered := s.journal.Stats().Next
			test.during(s)
			if s.journal.Stats().Next != buffered {
				t.Error("a record of the MIX waits in memory")
			}

			free()
			pass(time.Second / 2)
			test.after(s)
			succeed(t, s.Flush(t.Context()))
			expectModel(t, s.crash(), "a+", mixing)
		})
	}
}

// While the journal cannot be written, an update is refused at once, even if a checkpoint has shut the gate.
func TestRefusalDoesNotWaitAtTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		s.fill(journalFiles)
		expectError(t, "the first update", s.tryPush("a", 0), syscall.ENOSPC)

		resume := s.Pause(t.Context())
		refused := background(func() error { return s.tryPush("b", 0) })
		if len(refused) == 0 {
			t.Error("the update waits")
		}
		resume()

		expectError(t, "the second update", <-refused, syscall.ENOSPC)
		s.expectText("a")
	})
}

// expired is a call whose time runs out while it waits at the gate.
type expired struct{}

func (expired) Pause(wait func()) error {
	wait()
	return context.DeadlineExceeded
}

// A call that has timed out at the gate is not executed, and does not hold up later checkpoints.
func TestCallThatExpiresAtTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		resume := s.Pause(t.Context())
		begun := background(func() error { return s.Begin(expired{}) })
		resume()
		expectError(t, "Begin", <-begun, context.DeadlineExceeded)

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		succeed(t, s.Clear(ctx, 1))
	})
}

// A checkpoint has all of a call or nothing. Only a MIX may come between two of its parts.
func TestCallInPartsAtTheGate(t *testing.T) {
	for name, test := range map[string]struct {
		parts, between bool // whether the gate may be shut between parts, and whether the call gets there
		want           error
	}{
		"a MIX between two parts":        {true, true, nil},
		"a MIX during a part":            {true, false, context.DeadlineExceeded},
		"a checkpoint between two parts": {false, true, context.DeadlineExceeded},
	} {
		simulate(t, name, func(t *testing.T) {
			var g updateGate
			succeed(t, g.enter(paused{}))
			g.pauseBetweenUpdateParts() // has no effect while the gate is open
			ctx, cancel := context.WithTimeout(t.Context(), 2*firstCloseTimeout)
			defer cancel()

			shut := background(func() error {
				err := g.shut(ctx, test.parts)
				if err == nil {
					g.open()
				}
				return err
			})
			if test.between {
				g.pauseBetweenUpdateParts()
			}

			expectError(t, "shut", <-shut, test.want)
			g.leave()
		})
	}
}

// The gate stays shut for as long as a MIX reads the model, and a MIX continues without it if a call takes too long.
func TestPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		resume := s.Pause(t.Context())
		pushed := background(func() error { return s.tryPush("a", 0) })
		s.expectText("")
		resume()
		succeed(t, <-pushed)

		succeed(t, s.Begin(paused{}))
		s.Pause(t.Context())()
		s.End()
		s.push("b")
		expectModel(t, s.crash(), "ab")
	})
}

// A server counts its own changes by runs, and reports as acknowledged only those that the journal has.
func TestOwnChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := openServer(t, newDir(t), mixing)
		first.push("a", "b")
		writes := stall.New()
		s := openServer(t, first.crash(), mixing, func(o *Options) { o.Writes = writes })
		expect := func(what string, got, want changes.VersionVector) {
			t.Helper()
			if !maps.Equal(got, want) {
				t.Errorf("%s are %v, want %v", what, got, want)
			}
		}
		expect("the changes after a restart", s.Own(), changes.VersionVector{first.incarnationID: 2})

		s.push("c")
		s.Sent()
		s.mix("+")
		s.Changed(engine.Change{Call: 7})
		expect("the changes", s.Own(), changes.VersionVector{first.incarnationID: 2, s.incarnationID: 4})
		expect("the updates", s.Updates(), changes.VersionVector{first.incarnationID: 2, s.incarnationID: 1})

		resume := disktest.Hang(s.Dir)
		pushed := background(func() error { return s.tryPush("d", 0) })
		expect("the acknowledged updates on a hung disk", writes.Acknowledged(s.Updates()), changes.VersionVector{first.incarnationID: 2, s.incarnationID: 1})
		resume()
		succeed(t, <-pushed)
		expect("the acknowledged updates", writes.Acknowledged(s.Updates()), changes.VersionVector{first.incarnationID: 2, s.incarnationID: 5})
	})
}

// Updated is false only if no update has followed the last clear or load, also across restarts.
func TestUpdated(t *testing.T) {
	s := openServer(t, newDir(t))
	expect := func(when string, want bool) {
		t.Helper()
		if got := s.Updated(); got != want {
			t.Errorf("%s, Updated is %t", when, got)
		}
	}

	succeed(t, s.Clear(t.Context(), 1))
	expect("after a clear", false)
	s.push("a")
	expect("after an update", true)
	s = openServer(t, s.crash())
	expect("after a restart", true)
	succeed(t, s.load("loaded"))
	expect("after a load", false)
}

// A record has the time that its call has used. Otherwise it has the present time, which uncommitted records may share.
func TestTimesOfRecords(t *testing.T) {
	const sharing = 32
	now := int64(1)
	s := openServer(t, newDir(t), func(o *Options) { o.Now = func() time.Time { return time.Unix(0, now) } })
	change := func(at int64) { s.locked(func() { s.Changed(engine.Change{Method: "push", Time: at}) }) }

	s.push("a")
	now = 2
	change(0)
	now = 3
	for range sharing {
		change(0)
	}
	change(99)
	succeed(t, s.Commit())

	var got []int64
	_, err := journal.Read(s.crash(), 1, func(_ uint64, content []byte, _ journal.Progress) error {
		c, err := ReadRecord(content)
		got = append(got, c.Time)
		return err
	})
	succeed(t, err)
	if want := slices.Concat([]int64{1}, slices.Repeat([]int64{2}, sharing), []int64{3, 99}); !slices.Equal(got, want) {
		t.Errorf("the times are %v, want %v", got, want)
	}
}

// expectFailing checks whether the status and the metrics report that the server cannot write its directory.
func (s *server) expectFailing(when string, want bool) {
	s.t.Helper()
	status := map[string]string{}
	s.Status(func(key, value string) { status[key] = value })
	values := map[*metrics.Metric]float64{}
	s.Metrics(func(m *metrics.Metric, value float64, _ ...string) { values[m] = value })

	hasError := status["state_error"] != ""
	if hasError != want || values[journalFailing] != metrics.Flag(want) {
		s.t.Errorf("%s, the error is %q, and the metric is %v", when, status["state_error"], values[journalFailing])
	}
}

// The status and the metrics report a journal that cannot be written.
func TestFailingJournalIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		s.expectFailing("at first", false)

		s.fill(journalFiles)
		expectError(t, "an update", s.tryPush("a", 0), syscall.ENOSPC)
		s.expectFailing("on a full disk", true)
	})
}

// loseWrites redirects the open segment of the journal to a device that drops writes and cannot be synced.
func (s *server) loseWrites() {
	s.t.Helper()
	var segment, open unix.Stat_t
	succeed(s.t, unix.Stat(files.Glob(s.Dir, journalFiles+"*")[0], &segment))
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	succeed(s.t, err)
	defer null.Close()

	for fd := range 1024 {
		if unix.Fstat(fd, &open) != nil {
			continue
		}
		if open.Dev == segment.Dev && open.Ino == segment.Ino {
			succeed(s.t, unix.Dup2(int(null.Fd()), fd))
			return
		}
	}
	s.t.Fatal("the segment is not open")
}

// After a failed sync, records may be lost. The server refuses updates until a checkpoint has replaced the journal.
func TestFailedSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openServer(t, newDir(t))
		s.loseWrites()
		s.push("a")

		if s.Flush(t.Context()) == nil || s.tryPush("refused", 0) == nil {
			t.Error("the failure is not reported")
		}

		pass(2 * time.Second)
		s.push("b")
		expectModel(t, s.crash(), "ab")
	})
}

// The first record that a model lacks is in the earliest run of which it does not have all changes.
func TestLacking(t *testing.T) {
	incarnations := []incarnationSpan{{id: 7, first: 1, next: 3}, {id: 8, first: 3, next: 6}}
	for want, has := range map[uint64]changes.VersionVector{0: {7: 2, 8: 3}, 2: {7: 1, 8: 3}, 5: {7: 2, 8: 2}} {
		if first, lacks := firstMissingRecord(incarnations, has); first != want || lacks != (want != 0) {
			t.Errorf("a model with %v lacks record %d: %t", has, first, lacks)
		}
	}
}
