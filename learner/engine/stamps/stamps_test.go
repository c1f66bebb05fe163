package stamps

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/clocktest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// server has a list of stamps, and a journal for corrections.
type server struct {
	*Corrector
	clock   clocktest.Clock
	began   time.Time
	list    []uint64
	journal []engine.Change
}

func newServer() *server {
	s := &server{began: time.Now()}
	s.restart()
	return s
}

func (s *server) restart() {
	s.Corrector = NewCorrector(s.clock.Now, Data{
		All: func(yield func(uint64) bool) { slices.Values(s.list)(yield) },
		Change: func(correct func(uint64) uint64) {
			for i := range s.list {
				s.list[i] = correct(s.list[i])
			}
		},
		Record: func(c *engine.Call) { c.Instead("put") },
	})
	s.Ahead()
}

func (s *server) Changed(c engine.Change) { s.journal = append(s.journal, c) }
func (s *server) Between()                {}

func newCall() *engine.Call {
	c := new(engine.Call)
	c.Begin(new(sync.RWMutex), service.None)
	return c
}

// change makes a change ten seconds after the last event, with the clock ahead by offset.
func (s *server) change(offset time.Duration) {
	time.Sleep(10 * time.Second)
	s.clock.Set(offset)
	now := s.clock.Now()
	s.list = append(s.list, stampOf(now))
	s.Note(newCall(), stampOf(now), now)
}

// wantCorrected corrects the stamps, and compares them with seconds since the beginning. A replay must give the same.
func (s *server) wantCorrected(t *testing.T, want ...float64) {
	t.Helper()
	if !s.MayBeAhead() || !s.Ahead() {
		t.Fatal("no stamp is ahead")
	}
	before, c := slices.Clone(s.list), newCall()
	c.Record(s, "", 1)
	s.Correct(c)

	var got []float64
	for _, stamp := range s.list {
		got = append(got, time.Unix(0, int64(stamp)).Sub(s.began).Seconds())
	}
	if !slices.Equal(got, want) || s.MayBeAhead() {
		t.Errorf("the stamps are %v, want %v", got, want)
	}

	live := s.list
	s.list, c = before, newCall()
	time.Sleep(48 * time.Hour)
	s.restart()
	c.Replay(s.journal[0])
	s.Replay(c)
	if !slices.Equal(s.list, live) {
		t.Errorf("the replay gives %v, want %v", s.list, live)
	}
}

func TestARunningServerRestoresTheRealTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer()
		for _, offset := range []time.Duration{0, time.Minute, time.Hour, time.Hour, 0} {
			s.change(offset)
		}
		s.wantCorrected(t, 10, 10, 30, 40, 50) // the offset of the second is unknown
	})
}

func TestAfterARestartWrongStampsEndAtTheLastRightOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer()
		for _, offset := range []time.Duration{0, 0, time.Hour, time.Hour} {
			s.change(offset)
		}
		s.clock.Set(0)
		s.restart()
		s.change(0)
		s.wantCorrected(t, 10, 20, 10, 20, 50)
	})
}

func TestARaisedStampGetsItsRealTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer()
		s.change(time.Hour)
		s.clock.Set(0)
		time.Sleep(time.Minute)

		raised := s.list[0] + 1
		s.list = append(s.list, raised)
		s.Raised(raised, s.clock.Now())
		s.Note(newCall(), raised, s.clock.Now())
		s.wantCorrected(t, 9.999999999, 70)
	})
}

func TestAFewSecondsAreNotAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer()
		s.change(2 * time.Second)
		s.clock.Set(-2 * time.Second)
		if s.MayBeAhead() || s.Ahead() {
			t.Error("the stamp is ahead")
		}
	})
}
