package sim

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/rpc"
	kinds "github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// In these scenarios, the first server learns, and the second one begins as its holder.

// withHolder runs f with a classifier on the host of each letter. They mix only on request, so no MIX makes up for a
// missing copy.
func withHolder(t *testing.T, hosts string, f func(t *testing.T, s *schedule)) {
	withoutMix(t, "classifier", hosts, func(s *schedule) { f(s.t, s) })
}

// trainFirst trains the first server with a label, and returns how long that has taken.
func (s *schedule) trainFirst(label string) time.Duration {
	s.t.Helper()
	began := time.Now()
	check(s.t, train.do(s.at(s.machines[0].addr()), label))
	return time.Since(began)
}

// wantLabels demands that a server has each of some labels once after a MIX, and no others.
func (s *schedule) wantLabels(m *machine, labels ...string) {
	s.t.Helper()
	_, err := s.call(m.addr(), "do_mix")
	check(s.t, err)

	want := map[string]int64{}
	for _, label := range labels {
		want[label] = 1
	}
	counts, _, err := s.counts(m.addr())
	if err != nil || fmt.Sprint(counts) != fmt.Sprint(want) {
		s.t.Errorf("%d has %v, want %v: %v", m.port, counts, want, err)
	}
}

func TestTheNextServerReplacesAHolder(t *testing.T) {
	for name, fault := range map[string]func(s *schedule, holder *machine){
		"killed":    (*schedule).kill,
		"frozen":    func(_ *schedule, holder *machine) { holder.server.isolate(true) },
		"hung disk": func(s *schedule, holder *machine) { s.hangDisks(holder.host) },
		"full disk": func(_ *schedule, holder *machine) { holder.free = disktest.Fill(holder.folder) },
	} {
		t.Run(name, func(t *testing.T) {
			withHolder(t, "abc", func(t *testing.T, s *schedule) {
				holder, next := s.machines[1], s.machines[2]
				s.trainFirst("before")
				fault(s, holder)
				if took := s.trainFirst("during"); took > time.Second {
					t.Errorf("the first update has taken %v", took)
				}
				if took := s.trainFirst("later"); took > 10*latency {
					t.Errorf("the next update has taken %v", took)
				}

				// Only the third host remains, so it must have all three copies.
				s.loseHost("a")
				s.loseHost("b")
				time.Sleep(2 * coordtest.FakeTimeout)
				s.wantLabels(next, "before", "during", "later")
			})
		})
	}
}

// wantRefusal demands that the first server refuses an update at once, and still answers queries.
func (s *schedule) wantRefusal() {
	s.t.Helper()
	began := time.Now()
	err := train.do(s.at(s.machines[0].addr()), "refused")
	if took := time.Since(began); !kinds.Has(err, kinds.ReadOnly) || took > 10*latency {
		s.t.Errorf("after %v, an update returns %v", took, err)
	}
	if _, _, err := s.counts(s.machines[0].addr()); err != nil {
		s.t.Errorf("a query fails: %v", err)
	}
	if s.status(s.machines[0])["holder_error"] == "" {
		s.t.Error("the status does not say why updates are refused")
	}
}

func TestNoUpdateSucceedsWithoutItsCopy(t *testing.T) {
	for name, fault := range map[string]func(s *schedule, holder *machine){
		"killed":    (*schedule).kill,
		"paused":    func(s *schedule, holder *machine) { s.end(holder, daemon.ErrPause) },
		"frozen":    func(_ *schedule, holder *machine) { holder.server.isolate(true) },
		"hung disk": func(s *schedule, holder *machine) { s.hangDisks(holder.host) },
		"full disk": func(_ *schedule, holder *machine) { holder.free = disktest.Fill(holder.folder) },
	} {
		t.Run(name, func(t *testing.T) {
			withHolder(t, "ab", func(t *testing.T, s *schedule) {
				learning, holder := s.machines[0], s.machines[1]
				s.trainFirst("before")
				fault(s, holder)
				if err := train.do(s.at(learning.addr()), "uncertain"); err == nil || kinds.Of(err).Effect != kinds.UnknownEffect {
					t.Errorf("the first update returns %v", err)
				}
				s.wantRefusal()
				time.Sleep(3 * coordtest.FakeTimeout) // the end of a session changes nothing
				s.wantRefusal()

				s.heal()
				if down(holder) {
					s.start(holder, s.service)
				}
				time.Sleep(coordtest.FakeTimeout) // a holder that has withdrawn returns meanwhile
				s.trainFirst("after")
				s.loseHost("a")
				s.wantLabels(holder, "after", "before", "uncertain")
			})
		})
	}
}

// A change for all servers needs a second machine, too.
func TestALoneServerRefusesANewLabel(t *testing.T) {
	withHolder(t, "ab", func(t *testing.T, s *schedule) {
		s.killHost("b")
		time.Sleep(2 * coordtest.FakeTimeout)
		if _, err := s.call(s.machines[0].addr(), "set_label", "refused"); !refusal(err) {
			t.Errorf("set_label returns %v", err)
		}
		s.wantLabels(s.machines[0])
	})
}

// An update that is refused can go to another server, unlike one that has been executed.
func TestAnIdleServerAsksItsHolderFirst(t *testing.T) {
	withHolder(t, "abc", func(t *testing.T, s *schedule) {
		s.trainFirst("before")
		time.Sleep(time.Minute)
		s.closePorts("a", dropping)
		if err := train.do(s.at(s.machines[0].addr()), "refused"); !kinds.Has(err, kinds.ReadOnly) {
			t.Errorf("an update returns %v", err)
		}

		s.heal()
		time.Sleep(time.Minute)
		s.wantLabels(s.machines[0], "before")
	})
}

func TestUpdatesWaitForSlowHolders(t *testing.T) {
	withHolder(t, "abc", func(t *testing.T, s *schedule) {
		const delay = 1500 * time.Millisecond
		for _, m := range s.machines[1:] {
			m.free = disktest.Slow(m.folder, delay)
		}
		s.trainFirst("first")
		s.trainFirst("second")

		s.loseHost("a")
		s.heal()
		time.Sleep(2 * coordtest.FakeTimeout)
		s.wantLabels(s.machines[1], "first", "second")
	})
}

func TestOneCopyIsEnough(t *testing.T) {
	for name, change := range map[string]func(s *schedule){
		"the other machine has left": func(s *schedule) { s.end(s.machines[1], nil) },
		"it is forgotten": func(s *schedule) {
			s.loseHost("b")
			time.Sleep(2 * coordtest.FakeTimeout)
			s.forgetAway()
		},
		"the option says so": func(s *schedule) {
			s.loseHost("b")
			s.end(s.machines[0], daemon.ErrPause)
			s.start(s.machines[0], s.service, func(o *learner.Options) { o.OneCopy = true })
			time.Sleep(2 * coordtest.FakeTimeout)
		},
	} {
		for _, typ := range []string{"classifier", "recommender"} {
			t.Run(name+"/"+typ, func(t *testing.T) {
				withoutServers(t, typ, func(s *schedule) {
					s.addServers("ab")
					s.write(3)
					change(s)
					s.write(3)
				})
			})
		}
	}
}

// The roster, not the sessions, says which servers can be holders.
func TestCopiesNeedNoCoordination(t *testing.T) {
	withHolder(t, "ab", func(t *testing.T, s *schedule) {
		s.service.Stop()
		s.kill(s.machines[0])
		s.start(s.machines[0], s.service, func(o *learner.Options) { o.Prompt = false })
		time.Sleep(3 * coordtest.FakeTimeout)
		s.trainFirst("meanwhile")

		s.loseHost("a")
		s.heal()
		time.Sleep(3 * coordtest.FakeTimeout)
		s.wantLabels(s.machines[0], "meanwhile")
	})
}

// A server that has missed a clear would set its updates aside when it returns.
func TestHoldersRefuseUpdatesOfAReplacedModel(t *testing.T) {
	withHolder(t, "abc", func(t *testing.T, s *schedule) {
		s.trainFirst("cleared")
		s.cutOff(s.machines[0])
		time.Sleep(2 * coordtest.FakeTimeout)
		s.must(s.machines[1].addr(), "clear")
		if err := train.do(s.at(s.machines[0].addr()), "refused"); !kinds.Has(err, kinds.ReadOnly) {
			t.Errorf("an update returns %v", err)
		}

		s.heal()
		time.Sleep(coordtest.FakeTimeout)
		s.trainFirst("later")
		s.wantLabels(s.machines[1], "later")
	})
}

func TestServersOfOneMachineAreNoHolders(t *testing.T) {
	withHolder(t, "aa", func(t *testing.T, s *schedule) {
		s.trainFirst("alone")
		if s.status(s.machines[0])["single_copy"] == "" {
			t.Error("the status does not say that there is only one copy")
		}
	})
}

func TestALeavingHolderSharesItsCopies(t *testing.T) {
	withHolder(t, "abc", func(t *testing.T, s *schedule) {
		holder, last := s.machines[1], s.machines[2]
		s.trainFirst("held")
		s.loseHost("a")
		time.Sleep(2 * coordtest.FakeTimeout)

		s.end(holder, nil)
		if !holder.server.log.has(released) {
			t.Error("the holder has not left")
		}
		s.wantLabels(last, "held")
	})
}

// The learning server still runs, but misses a MIX. Whichever diff the next one prefers, nothing may count twice.
func TestBorrowingTooEarly(t *testing.T) {
	for _, more := range []int{0, 20} {
		t.Run(fmt.Sprint(more, " more updates"), func(t *testing.T) {
			withHolder(t, "abc", func(t *testing.T, s *schedule) {
				labels := []string{"borrowed"}
				s.trainFirst("borrowed")
				s.cutLink("a", "c", rejecting)
				s.wantLabels(s.machines[2], labels...)

				s.network.clearFilters()
				for i := range more {
					labels = append(labels, fmt.Sprint("later ", i))
					s.trainFirst(labels[len(labels)-1])
				}
				s.must(s.machines[2].addr(), "do_mix")
				time.Sleep(5 * time.Second)
				for _, m := range s.machines {
					s.wantLabels(m, labels...)
				}
			})
		})
	}
}

// The server misses only a diff, and gets the result. It is thus back, with the same model, when its holder borrows.
func TestAServerAndItsHolderSendTheSameChanges(t *testing.T) {
	for name, holderLearns := range map[string]int{"the server has more": 0, "the holder has more": 20} {
		t.Run(name, func(t *testing.T) {
			withHolder(t, "ab", func(t *testing.T, s *schedule) {
				// The holder learns while it cannot reach the other server.
				s.end(s.machines[1], daemon.ErrPause)
				s.start(s.machines[1], s.service, func(o *learner.Options) { o.Prompt, o.OneCopy = false, true })
				time.Sleep(5 * time.Second)

				labels := []string{"twice?"}
				s.trainFirst("twice?")
				for i := range holderLearns {
					labels = append(labels, fmt.Sprint("own ", i))
				}

				// The call of get_diff times out, and that of put_diff arrives. With two hosts, no server withdraws.
				s.network.setFilter(route{"b", "a"}, dropping)
				s.calls.Go(func() { s.call(s.machines[1].addr(), "do_mix") }) //nolint:errcheck // the labels show the outcome
				time.Sleep(5 * time.Second)
				for _, label := range labels[1:] {
					check(t, train.do(s.at(s.machines[1].addr()), label))
				}
				for !s.log.has("get_diff failed") {
					time.Sleep(time.Millisecond)
				}
				s.network.clearFilters()
				s.calls.Wait()

				if !s.log.has("another diff has some of its changes") {
					t.Error("the diffs have not overlapped")
				}
				time.Sleep(30 * time.Second)
				for _, m := range s.machines {
					s.wantLabels(m, labels...)
				}
			})
		})
	}
}

// A consumer that asks where to continue must hear of the records whose server is lost, before any MIX has them.
func TestAHolderReportsThePositionsOfItsCopies(t *testing.T) {
	withHolder(t, "abc", func(t *testing.T, s *schedule) {
		const source = "topic/id/0"
		learning, holder, third := s.machines[0], s.machines[1], s.machines[2]
		read := func(m *machine) positions.State {
			result, err := s.call(m.addr(), positions.Get.Name)
			check(s.t, err)
			state, err := positions.ReadState(result)
			check(s.t, err)
			return state
		}
		consume := func(m *machine) error {
			r := positions.Request{
				Epoch:  read(m).Epoch,
				Ranges: []positions.Range{{Source: source, To: positions.Position{Offset: 1}}},
				Steps:  []positions.Step{{Offset: 1}},
			}
			_, err := s.call(m.addr(), "train", []any{withDatum("record")}, rpc.Encoded(r.Append(nil)))
			return err
		}

		check(t, consume(learning))
		s.loseHost("a")
		if got := read(holder).Positions[source].Offset; got != 1 {
			t.Errorf("the holder reports the offset %d, want 1", got)
		}
		if err := consume(holder); !kinds.Has(err, kinds.Moved) {
			t.Errorf("sending the record again returns %v", err)
		}
		s.wantLabels(third, "record")
		if got := read(third).Positions[source].Offset; got != 1 {
			t.Errorf("after a MIX, the third server has the offset %d, want 1", got)
		}
	})
}

// sizeOfCopies returns the bytes in the folders of copies below a folder.
func (s *schedule) sizeOfCopies(folder string) (size int64) {
	check(s.t, filepath.WalkDir(folder, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || filepath.Base(filepath.Dir(path)) != "copies" {
			return err
		}
		info, err := e.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	}))
	return size
}

func TestCopiesDoNotGrow(t *testing.T) {
	withoutServers(t, "classifier", func(s *schedule) {
		s.addServers("ab")
		label := strings.Repeat("x", 1000)
		var sizes []int64
		for range 100 {
			s.trainFirst(label)
			time.Sleep(time.Second)
			sizes = append(sizes, s.sizeOfCopies(s.machines[1].folder))
		}

		// A copy stays for two checkpoints and a raise of the low-water mark, and until the next checkpoint.
		const most = 20 * 1200
		if last := sizes[len(sizes)-1]; sizes[0] < 1000 || last > most {
			t.Errorf("the copies have %d bytes after the first update, and %d after the last", sizes[0], last)
		}
	})
}
