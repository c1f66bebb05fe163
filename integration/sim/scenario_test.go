package sim

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/daemon"
)

// These scenarios demand what schedules only allow: that calls succeed, or fail.

// scenario runs f with some servers that have 40 updates.
func scenario(t *testing.T, typ string, servers int, f func(s *schedule)) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		s := &schedule{world: newWorld(t, 0, engineOf(typ))}
		defer s.close()
		for _, m := range s.machines[:servers] {
			s.start(m, s.service)
		}
		time.Sleep(2 * time.Second)
		s.write(40)
		f(s)
	})
}

// write makes updates through the proxy, which must succeed.
func (s *schedule) write(n int) {
	s.t.Helper()
	for range n {
		u := s.oracle.beginUpdate(proxyAddr, s.engine.updates[0])
		check(s.t, u.do(s.at(proxyAddr), u.id))
		s.oracle.end(u, nil)
	}
}

// failures reads all updates at an address, and returns how many reads have failed. None may be wrong.
func (s *schedule) failures(addr string) (n int) {
	s.t.Helper()
	counts, _, err := s.counts(addr)
	check(s.t, err)
	for _, u := range s.oracle.updates {
		if counts[u.id] == unanswered {
			n++
		} else if counts[u.id] != 1 {
			s.t.Fatalf("%s counts %d times", u.id, counts[u.id])
		}
	}
	return n
}

func (s *schedule) wantAll() {
	s.t.Helper()
	if n := s.failures(proxyAddr); n > 0 {
		s.t.Fatalf("%d reads have failed", n)
	}
}

func (s *schedule) end(m *machine, cause error) {
	m.server.stop(cause)
	<-m.server.ended
}

func TestReadsWithoutAnOwnerFail(t *testing.T) {
	scenario(t, "recommender", 3, func(s *schedule) {
		s.kill(s.machines[0])
		s.wantAll()
		s.kill(s.machines[1])
		s.wantFailures()
	})
}

func TestKeysOfAnAbsentOwnerGetTwoCopiesAgain(t *testing.T) {
	scenario(t, "graph", 3, func(s *schedule) {
		lost := s.machines[0]
		s.kill(lost)
		time.Sleep(2 * coordtest.FakeTimeout)
		s.write(20)
		time.Sleep(10 * time.Minute)
		m := s.manifest()
		if len(m.Roster) != 3 || m.Placement().Len() != 2 {
			s.t.Fatalf("the server that is away must stay in the roster, but not in the ring:\n%s", m.Text())
		}
		s.wantAll()
		_, err := s.store().Update(s.t.Context(), func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
			return m.Forget(m.Away(registered)[0]), nil
		})
		check(s.t, err)
		time.Sleep(time.Second)
		s.kill(s.machines[1])
		s.wantAll()
	})
}

// The server that stands in for an absent owner has only the latest items of a user.
func TestStandInsDoNotTruncateRows(t *testing.T) {
	scenario(t, "recommender/starter", 3, func(s *schedule) {
		s.kill(s.machines[0])
		time.Sleep(2 * coordtest.FakeTimeout)
		for _, u := range s.oracle.updates {
			s.must(proxyAddr, "update_row", u.id, numbers("y"))
			s.must(proxyAddr, "update_row", "new "+u.id, numbers("x"))
			s.must(proxyAddr, "update_row", "new "+u.id, numbers("y"))
		}
		time.Sleep(5 * time.Second)
		for _, m := range s.machines[1:3] {
			both := []any{[]any{}, []any{[]any{"x", 1.0}, []any{"y", 1.0}}}
			rows, err := s.at(m.addr()).get("similar_row_from_datum_and_score", both, 0.99)
			check(s.t, err)
			if len(rows.(goldentest.List)) != 2*len(s.oracle.updates) {
				s.t.Errorf("%d of %d rows are complete on %d", len(rows.(goldentest.List)), 2*len(s.oracle.updates), m.port)
			}
			for _, u := range s.oracle.updates {
				if items, err := s.at(m.addr()).get("recommend_from_id", u.id, 1); err != nil || len(items.(goldentest.List)) > 0 {
					s.t.Errorf("%s has all items, but %d recommends %v, %v", u.id, m.port, items, err)
				}
			}
		}
	})
}

// Its session lasts, so only the proxy knows that it has missed updates.
func TestAnOwnerThatHangsCatchesUp(t *testing.T) {
	scenario(t, "recommender", 2, func(s *schedule) {
		hung := s.machines[0].server
		hung.isolate(true)
		s.wantAll()
		time.Sleep(2 * time.Second)
		s.write(20)
		hung.isolate(false)
		time.Sleep(4 * time.Second)
		s.kill(s.machines[1])
		s.wantAll()
	})
}

func TestTwoServersLeaveAtOnce(t *testing.T) {
	scenario(t, "graph", 3, func(s *schedule) {
		var leaving sync.WaitGroup
		for _, m := range s.machines[:2] {
			leaving.Go(func() { s.end(m, nil) })
		}
		s.write(20)
		leaving.Wait()
		if len(s.manifest().Roster) != 1 {
			s.t.Errorf("they have not left:\n%s", s.manifest().Text())
		}
		s.wantAll()
	})
}

// Servers keep their copies of the rows that they have handed over, and miss later changes of them.
func TestBackupLacksOutdatedCopies(t *testing.T) {
	t.Run("one host", func(t *testing.T) { backUpAfterJoins(t, "a") })
	t.Run("two hosts", func(t *testing.T) { backUpAfterJoins(t, "b") })
}

func backUpAfterJoins(t *testing.T, host string) {
	scenario(t, "recommender", 2, func(s *schedule) {
		for _, m := range s.machines[2:] {
			m.host = host
			s.start(m, s.service)
		}
		time.Sleep(2 * time.Minute)
		for i, u := range s.oracle.updates {
			if i%2 == 0 {
				s.must(proxyAddr, "update_row", u.id, []any{[]any{}, []any{[]any{"x", 2.0}}})
			} else {
				s.must(proxyAddr, "clear_row", u.id)
			}
		}
		rows := func() (all []string) {
			for _, u := range s.oracle.updates {
				row, err := s.at(proxyAddr).get("decode_row", u.id)
				all = append(all, fmt.Sprint(u.id, row, err))
			}
			return all
		}
		before := rows()
		s.backUp()
		s.calls.Wait()
		check(s.t, s.loadNow(s.backup.file))
		time.Sleep(time.Second)
		if after := rows(); !slices.Equal(before, after) {
			s.t.Errorf("saved %v, loaded %v", before, after)
		}
	})
}

// The coordination service and the disks are restored from snapshots, while the proxy continues.
func TestProxyFollowsAnEarlierManifest(t *testing.T) {
	scenario(t, "recommender", 1, func(s *schedule) {
		restore := s.service.Snapshot(func(string, *coord.Node) {})
		m := s.machines[0]
		earlier := s.copyFolder(m.folder)
		s.must(proxyAddr, "clear")
		s.must(proxyAddr, "update_row", withDatum("later")...)
		s.stopCluster()
		restore()
		m.folder = earlier
		s.start(m, s.service)
		for began := time.Now(); time.Since(began) < recovery; time.Sleep(time.Second) {
			s.call(proxyAddr, "decode_row", "u0") //nolint:errcheck // it fails at first
		}
		s.wantAll()
	})
}

// Servers load their parts one after the other.
func TestLoadedNodesAreHandedOver(t *testing.T) {
	scenario(t, "graph", 4, func(s *schedule) {
		s.backUp()
		s.calls.Wait()
		check(s.t, s.loadNow(s.backup.file))
		for _, m := range s.machines[:3] {
			time.Sleep(time.Second)
			s.end(m, nil)
		}
		s.wantAll()
	})
}

func TestStatWaitsForItsOwner(t *testing.T) {
	scenario(t, "stat", 3, func(s *schedule) {
		if n := s.manifest().Placement().Len(); n != 3 {
			s.t.Fatalf("%d of the first three servers own keys", n)
		}
		from, to := s.machines[0], s.machines[3]
		s.end(from, nil)
		began, named := time.Now(), false
		for i := 0; !named; i++ {
			_, err := s.call(proxyAddr, "sum", fmt.Sprint("u", i%40))
			if named = err != nil; named && (!strings.Contains(err.Error(), from.addr()) || time.Since(began) < 9*time.Second) {
				s.t.Fatalf("after %v: %v", time.Since(began), err)
			}
		}
		to.folder, from.folder = from.folder, to.folder
		s.calls.Go(func() {
			time.Sleep(3 * time.Second)
			s.start(to, s.service)
		})
		s.write(20)
		s.calls.Wait()
		s.start(from, s.service) // with an empty disk
		time.Sleep(2 * time.Second)
		s.wantAll()
		if !from.server.log.has("owns no keys") {
			s.t.Error("the new server does not say that it is idle")
		}
	})
}

func TestArmsSurviveARollingRestart(t *testing.T) {
	scenario(t, "bandit", 3, func(s *schedule) {
		s.calls.Go(func() {
			for _, m := range s.machines[:3] {
				s.end(m, daemon.ErrPause)
				for s.start(m, s.service); !m.server.log.has("active created"); {
					time.Sleep(10 * time.Millisecond)
				}
			}
		})
		for range 60 {
			s.write(1)
			time.Sleep(50 * time.Millisecond)
		}
		s.calls.Wait()
		s.killAll()
		last := s.machines[2]
		s.start(last, s.service) // which has the arms only in its journal
		time.Sleep(2 * coordtest.FakeTimeout)
		s.failures(last.addr())
	})
}

func TestCallsShareACommit(t *testing.T) {
	scenario(t, "bandit", 3, func(s *schedule) {
		before := s.manifest().Revision
		added := make([]any, 20)
		for i := range added {
			s.calls.Go(func() {
				var err error
				if added[i], err = s.at(proxyAddr).get("register_arm", fmt.Sprint("arm", i/2)); err != nil {
					s.t.Error(err)
				}
			})
		}
		s.calls.Wait()
		for i := 0; i < len(added); i += 2 {
			if added[i] == added[i+1] {
				s.t.Errorf("both calls for arm%d have returned %v", i/2, added[i])
			}
		}
		if n := s.manifest().Revision - before; n > 3 {
			s.t.Errorf("%d commits for %d calls", n, len(added))
		}
	})
}

// Rows are removed and set again while servers leave, are killed and return. The index of euclid
// travels by MIX, also late, and must not overrule what the owners know.
func TestRowsChangeDuringFaults(t *testing.T) {
	e := engineOf("recommender")
	e.configs[0] = `{"edition":1,"method":"euclid",` + converter + `}`
	n := max(*count, need.Sample[uint64](1, 4))
	for seed := *first; seed < *first+n; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			nettest.Simulate(t, func(t *testing.T) {
				s := &schedule{world: newWorld(t, seed, e)}
				defer s.close()
				s.changeRows(seed)
			})
		})
	}
}

func (s *schedule) changeRows(seed uint64) {
	startAll := func() {
		for _, m := range s.machines[:3] {
			if down(m) {
				s.startOn(m)
			}
		}
	}
	startAll()
	var exists [30]*bool // nil if the last call has failed
	var done atomic.Bool
	s.calls.Go(func() {
		for random := rand.New(rand.NewPCG(seed, 2)); !done.Load(); time.Sleep(60 * time.Millisecond) {
			i, set := random.IntN(len(exists)), random.IntN(2) == 0
			k := map[bool]kind{true: s.engine.updates[0], false: s.engine.deletion}[set]
			err := k.do(s.at(proxyAddr), fmt.Sprint("row", i))
			exists[i] = &set
			if err != nil {
				exists[i] = nil
			}
			s.note("row%d is set: %t: %s", i, set, outcome(err))
		}
	})
	pause := func(most time.Duration) { time.Sleep(time.Duration(s.random.Int64N(int64(most)))) }
	for range 3 {
		pause(coordtest.FakeTimeout + 4*time.Second)
		for range 1 + s.random.IntN(3) {
			if s.random.IntN(3) == 0 {
				s.leave()
			}
			pause(time.Second)
			s.killServer()
		}
		pause(time.Second)
		startAll()
	}
	done.Store(true)
	s.calls.Wait()
	for range 2 { // a server may still have been leaving
		time.Sleep(recovery)
		startAll()
	}
	s.calls.Wait()
	time.Sleep(recovery)
	ids := make([]string, len(exists))
	for i := range ids {
		ids[i] = fmt.Sprint("row", i)
	}
	for what, read := range map[string]func(client, []string) (map[string]int64, error){"data": s.engine.read, "index": listing("get_all_rows")} {
		counts, err := read(s.at(proxyAddr), ids)
		check(s.t, err)
		for i, want := range exists {
			if n := counts[ids[i]]; n == unanswered || want != nil && *want != (n == 1) {
				s.t.Errorf("the %s of %s counts %d times", what, ids[i], n)
			}
		}
	}
}

// A server that is killed during a load finishes it when it returns, and gets what the others have learned since.
func TestResumedLoadCatchesUp(t *testing.T) {
	scenario(t, "clustering", 3, func(s *schedule) {
		s.backUp()
		s.calls.Wait()
		last := s.machines[2]
		s.calls.Go(func() { s.loadNow(s.backup.file) }) //nolint:errcheck // the kill makes it fail
		for staged := []string(nil); len(staged) == 0; staged, _ = filepath.Glob(filepath.Join(last.folder, "servers", "*", "staged-*")) {
			time.Sleep(100 * time.Microsecond)
		}
		s.kill(last)
		s.calls.Wait()
		time.Sleep(3 * time.Second)
		s.start(last, s.service)
		time.Sleep(recovery)
		if n := s.failures(last.addr()); n > 0 || !last.server.log.has("loaded from") {
			s.t.Errorf("%d reads have failed, or the load was not resumed", n)
		}
	})
}

// A server that is joining while a model is loaded does not hand over nodes of the earlier one.
func TestLoadDuringAJoin(t *testing.T) {
	step := need.Sample(100*time.Millisecond, 10*time.Millisecond)
	for delay := 100 * time.Millisecond; delay < 250*time.Millisecond; delay += step {
		t.Run(delay.String(), func(t *testing.T) {
			scenario(t, "graph", 3, func(s *schedule) {
				s.backUp()
				s.calls.Wait()
				s.write(10)
				s.start(s.machines[3], s.service)
				time.Sleep(delay)
				s.loadFile(s.backup)
				s.compare()
			})
		})
	}
}
