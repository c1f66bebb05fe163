package evaluation

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Version 7 is kept just before each jump, and version 8 after 100 of its examples.
func TestLabelShiftNamesTheVersion(t *testing.T) {
	for _, c := range []struct {
		before, after float64
		examples      int
	}{{0.06, 1, 100}, {0.06, 0.8, 2000}, {0, 1, 100}, {0.5, 1, 100}, {0.5, 0.8, 2000}} {
		for seed := range 20 {
			var log strings.Builder
			clock, r := newClock(), rand.New(rand.NewPCG(uint64(seed), 1))
			env := clock.env()
			env.Log = slog.New(slog.NewTextHandler(&log, nil))
			ordinary := 10_000 + 13*seed
			began := clock.at.Add(time.Duration(ordinary) * time.Second)
			env.VersionBefore = func(at time.Time) uint64 { return uint64(7 + at.Sub(began).Seconds()/100) }
			a := NewAnswers(env)
			learn := func(n int, share float64) {
				for range n {
					a.Learned(nil, fmt.Append(nil, r.Float64() < share))
					clock.at = clock.at.Add(time.Second)
				}
			}
			learn(ordinary, c.before)
			learn(c.examples, c.after)
			if a.shifts != 1 || !strings.Contains(log.String(), `\"true\" has`) {
				t.Errorf("%v, seed %d: %d shifts: %s", c, seed, a.shifts, &log)
			}
			// Where a small jump begins is uncertain, but the version must not be a later one.
			earlier := c.after-c.before < 0.5 && strings.Contains(log.String(), "before that is 6")
			if !earlier && !strings.Contains(log.String(), "before that is 7") {
				t.Errorf("%v, seed %d: %s", c, seed, &log)
			}
		}
	}
}

func TestStationaryLabelsDoNotShift(t *testing.T) {
	for _, labels := range []uint64{2, 3, 20, 5000} {
		r := rand.New(rand.NewPCG(labels, 1))
		for name, next := range map[string]func() uint64{
			"uniform": func() uint64 { return r.Uint64N(labels) },
			"skewed":  rand.NewZipf(r, 1.5, 1, labels-1).Uint64,
		} {
			var s shares
			for i := range 500_000 {
				if found := s.add(uint32(next()), time.Now); found != nil {
					t.Errorf("%d %s labels, example %d: %+v", labels, name, i, *found)
				}
			}
		}
	}
}

func TestUsualBurstsAreReportedOnce(t *testing.T) {
	a := NewAnswers(newClock().env())
	for i := range 100_000 {
		a.Learned(nil, fmt.Append(nil, i%1000 >= 700))
	}
	if a.shifts != 1 {
		t.Errorf("%d shifts", a.shifts)
	}
}

func TestHistoryStartsFromTheModel(t *testing.T) {
	a := NewAnswers(newClock().env())
	a.CountsFrom(func(b []byte) []byte {
		return mpack.AppendUint(mpack.AppendRaw(mpack.AppendMapHeader(b, 1), "fine"), 1e6)
	})
	for range 100 {
		a.Learned(nil, []byte("fraud"))
	}
	if want := (Guess{true, code([]byte("fine")), code([]byte("fraud"))}); a.shifts != 1 || a.Guess() != want {
		t.Errorf("%d shifts, and the guess %v; want 1 and %v", a.shifts, a.Guess(), want)
	}
}
