package sim

import (
	"maps"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// These scenarios demand what the schedules with wrong clocks only allow. They have a server on each of the hosts a, b and c.

func onThreeClocks(t *testing.T, typ string, prepare, f func(s *clockSchedule)) {
	withoutServers(t, typ, func(plain *schedule) {
		plain.checkpointPeriod = time.Hour
		plain.machines = []*machine{{host: "a"}, {host: "b"}, {host: "c"}}
		s := withClocks(plain)
		s.machines = nil
		prepare(s)
		s.addServers("abc")
		f(s)
	})
}

// tables has the engines whose owners order changes by time.
var tables = map[string]func(*clockSchedule) table{
	"recommender": (*clockSchedule).rowTable, "graph/nodes": (*clockSchedule).namedNodeTable, "graph": (*clockSchedule).numberedNodeTable,
}

// withEachTable runs a scenario for each of the tables.
func withEachTable(t *testing.T, f func(s *clockSchedule, x table)) {
	t.Parallel()
	for _, typ := range need.Sample([]string{"recommender"}, []string{"recommender", "graph/nodes", "graph"}) {
		t.Run(typ, func(t *testing.T) {
			onThreeClocks(t, typ, func(*clockSchedule) {}, func(s *clockSchedule) { f(s, tables[typ](s)) })
		})
	}
}

// writeAll gives all keys a value. With removals, it then removes every third key. It returns the resulting values.
func (s *clockSchedule) writeAll(x table, value int, removals bool) map[string]int {
	values := map[string]int{}
	for i, key := range x.keys {
		check(s.t, x.set(key, value))
		values[key] = value
		if removals && x.remove != nil && i%3 == value%3 {
			check(s.t, x.remove(key))
			values[key] = 0
		}
	}
	return values
}

func (s *clockSchedule) wantValues(x table, want map[string]int) {
	s.t.Helper()
	got := map[string]int{}
	for _, key := range x.keys {
		value, err := x.get(key)
		check(s.t, err)
		got[key] = value
	}
	if !maps.Equal(got, want) {
		s.t.Errorf("the values are %v, want %v", got, want)
	}
}

// whileAway kills the server of a machine, calls f, and starts the server again.
func (s *clockSchedule) whileAway(m *machine, f func()) {
	s.kill(m)
	time.Sleep(coordtest.FakeTimeout + time.Second)
	f()
	s.start(m, s.service)
	time.Sleep(5 * time.Second)
}

func (s *clockSchedule) wantNoCorrection() {
	s.t.Helper()
	if s.log.has(corrects) {
		s.t.Error("a server has corrected its times")
	}
}

func TestAClockIsCorrectedWhileItsServerIsAway(t *testing.T) {
	withEachTable(t, func(s *clockSchedule, x table) {
		s.setClock("c", 5*time.Minute)
		s.writeAll(x, 1, true)

		var want map[string]int
		s.whileAway(s.machines[2], func() {
			s.correct()
			want = s.writeAll(x, 2, true)
		})
		s.wantValues(x, want)
	})
}

// The times on the disk have come when the server returns, so it must have corrected them before, and in its journal.
func TestARunningServerNoticesTheCorrection(t *testing.T) {
	withEachTable(t, func(s *clockSchedule, x table) {
		s.setClock("c", time.Minute)
		s.writeAll(x, 1, true)
		s.correct()
		time.Sleep(3 * time.Second)

		var want map[string]int
		s.whileAway(s.machines[2], func() {
			want = s.writeAll(x, 2, true)
			time.Sleep(time.Minute)
		})
		s.wantValues(x, want)
	})
}

// The removals are too little ahead to be corrected.
func TestRowsAreSetAgainAfterAClockStepsBack(t *testing.T) {
	onThreeClocks(t, "recommender", func(*clockSchedule) {}, func(s *clockSchedule) {
		x, away := s.rowTable(), s.machines[1]
		s.setClock("c", 4*time.Second)
		for _, key := range x.keys {
			check(s.t, x.remove(key))
		}
		s.correct()

		s.kill(away)
		want := s.writeAll(x, 1, false)
		s.start(away, s.service)
		time.Sleep(2 * coordtest.FakeTimeout)
		s.wantValues(x, want)
	})
}

// The only running server cannot confirm its clock, so the changes of a graph get times from the future, too.
// withOneCopy lets a server accept updates while the only other one is away.
func withOneCopy(s *clockSchedule) { s.oneCopy = true }

func TestALoneServerKeepsChangesAfterTheClockIsCorrected(t *testing.T) {
	t.Parallel()
	for typ, open := range tables {
		t.Run(typ, func(t *testing.T) {
			onThreeClocks(t, typ, withOneCopy, func(s *clockSchedule) {
				s.end(s.machines[0], nil)
				x := open(s)
				s.setClock("c", time.Hour)
				s.writeAll(x, 1, false)
				s.setClock("c", day)
				check(s.t, x.set(x.keys[0], 1))

				var want map[string]int
				s.whileAway(s.machines[1], func() {
					s.correct()
					want = s.writeAll(x, 2, false)
				})
				s.wantValues(x, want)
			})
		})
	}
}

// The first removal has left a time from the future, and the other owner has a value from between the two.
func TestALoneServerRemovesRowsAgain(t *testing.T) {
	onThreeClocks(t, "recommender", withOneCopy, func(s *clockSchedule) {
		s.end(s.machines[0], nil)
		x, want := s.rowTable(), map[string]int{}
		removeAll := func() {
			for _, key := range x.keys {
				check(s.t, x.remove(key))
				want[key] = 0
			}
		}
		s.setClock("c", time.Hour)
		removeAll()
		s.writeAll(x, 1, false)
		s.setClock("c", day)
		check(s.t, x.set("other", 1))

		s.whileAway(s.machines[1], func() {
			s.correct()
			removeAll()
		})
		s.wantValues(x, want)
	})
}

func TestChangesUnderFastClocksKeepTheirOrder(t *testing.T) {
	withEachTable(t, func(s *clockSchedule, x table) {
		s.writeAll(x, 1, false)

		var want map[string]int
		s.whileAway(s.machines[1], func() {
			s.setClock("a", day)
			s.setClock("c", year)
			want = s.writeAll(x, 2, true)
			s.correct()
		})
		s.wantValues(x, want)
	})
}

// For a clock that is behind, right times are in the future.
func TestSlowClocksCorrectNothing(t *testing.T) {
	withEachTable(t, func(s *clockSchedule, x table) {
		s.writeAll(x, 1, false)

		var want map[string]int
		s.whileAway(s.machines[1], func() {
			want = s.writeAll(x, 2, true)
			s.whileAway(s.machines[2], func() { s.setClock("c", -time.Hour) })

			for _, host := range []string{"a", "b", "c"} {
				s.setClock(host, to1970)
			}
			time.Sleep(5 * time.Second)
		})
		s.wantValues(x, want)
		s.wantNoCorrection()
	})
}

func TestClocksMayDifferByTwoSeconds(t *testing.T) {
	withEachTable(t, func(s *clockSchedule, x table) {
		s.setClock("a", time.Second)
		s.setClock("c", -time.Second)
		for i, m := range s.machines {
			s.writeAll(x, 2*i+1, true)
			s.wantValues(x, s.writeAll(x, 2*i+2, true))

			var want map[string]int
			s.whileAway(m, func() { want = s.writeAll(x, 10+i, true) })
			s.wantValues(x, want)
		}
		s.wantNoCorrection()
	})
}

func TestPredictionsKeepTheirAgesInAHandover(t *testing.T) {
	t.Parallel()
	for _, offset := range []time.Duration{-day, day} {
		t.Run(offset.String(), func(t *testing.T) {
			onThreeClocks(t, "classifier", (*clockSchedule).withDefaultLabel, func(s *clockSchedule) {
				leaver := s.machines[2]
				s.setClock(leaver.host, offset)
				labeled, err := s.predictAt(leaver.addr())
				check(s.t, err)
				_, err = s.predictAt(leaver.addr())
				check(s.t, err)

				time.Sleep(labelTimeout / 2)
				s.end(leaver, nil)
				time.Sleep(10 * time.Second)
				s.must(proxyAddr, "label", labeled, "yes")

				time.Sleep(labelTimeout / 2)
				got, err := listing("get_labels")(s.at(proxyAddr), nil)
				if want := map[string]int64{"yes": 1, "no": 1}; err != nil || !maps.Equal(got, want) {
					s.t.Errorf("the model has learned %v, %v, want %v", got, err, want)
				}
			})
		})
	}
}
