package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/learner"
	kinds "github.com/jubatus/jubatus-go/rpc/outcome"
)

// In these scenarios, a server must itself give an update of a key to a second machine, because no proxy does.

// withoutMix runs f with a server on the host of each letter. No MIX makes up for a missing copy.
func withoutMix(t *testing.T, typ, hosts string, f func(s *schedule)) {
	withoutServers(t, typ, func(s *schedule) {
		s.startWithoutMix(hosts)
		f(s)
	})
}

// startWithoutMix starts a server on the host of each letter, which mixes only on request.
func (s *schedule) startWithoutMix(hosts string) {
	for i, host := range hosts {
		m := &machine{port: proxyPort + 1 + i, host: string(host), folder: s.newFolder()}
		s.machines = append(s.machines, m)
		s.start(m, s.service, func(o *learner.Options) { o.Prompt = false })
	}
	time.Sleep(5 * time.Second)
}

// loseForGood loses a host, and does what the manual says then.
func (s *schedule) loseForGood(host string) {
	s.loseHost(host)
	time.Sleep(2 * coordtest.FakeTimeout)
	s.forgetAway()
	s.must(s.pick(up).addr(), "do_mix")
}

func TestDirectUpdatesOfKeysGetASecondCopy(t *testing.T) {
	for _, typ := range []string{"recommender", "recommender/starter", "anomaly", "stat/starter"} {
		t.Run(typ, func(t *testing.T) {
			withoutMix(t, typ, "abc", func(s *schedule) {
				for range 12 {
					u := s.oracle.beginUpdate(proxyAddr, s.engine.updates[0])
					check(s.t, u.do(s.at(s.machines[0].addr()), u.id))
				}
				s.loseForGood("a")
				s.wantAll()

				s.killHost("c")
				time.Sleep(2 * coordtest.FakeTimeout)
				if err := s.engine.updates[0].do(s.at(s.machines[0].addr()), "refused"); !kinds.Has(err, kinds.ReadOnly) {
					s.t.Errorf("the last server returns %v", err)
				}
			})
		})
	}
}

// One server is down while new ids are issued, and another one is lost afterwards.
func TestNewIDsGetASecondCopy(t *testing.T) {
	for title, test := range map[string]struct {
		typ    string
		create func(c client, n int) (goldentest.Value, error)
		find   func(c client, id goldentest.Value) error
	}{
		"create_node": {
			"graph",
			func(c client, _ int) (goldentest.Value, error) { return c.get("create_node") },
			func(c client, id goldentest.Value) error { _, err := c.get("get_node", id); return err },
		},
		"add": {
			"anomaly",
			func(c client, n int) (goldentest.Value, error) { return firstOf(c.get("add", numbers(fmt.Sprint(n)))) },
			findRow,
		},
		"add_bulk": {
			"anomaly",
			func(c client, n int) (goldentest.Value, error) {
				return firstOf(c.get("add_bulk", []any{numbers(fmt.Sprint(n))}))
			},
			findRow,
		},
	} {
		for _, lost := range []string{"b", "c"} {
			t.Run(title+"/"+lost, func(t *testing.T) {
				withoutMix(t, test.typ, "abc", func(s *schedule) {
					crashed := s.machines[0]
					s.kill(crashed)
					var ids []goldentest.Value
					for n := range 30 {
						if id, err := test.create(s.at(s.machines[1].addr()), n); err == nil {
							ids = append(ids, id)
						}
					}
					if len(ids) < 10 {
						s.t.Fatalf("only %d calls have succeeded", len(ids))
					}

					s.absent = s.loseHost(lost)
					s.start(crashed, s.service)
					s.loseForGood(lost)
					for _, id := range ids {
						if err := test.find(s.at(proxyAddr), id); err != nil {
							s.t.Errorf("%v: %v", id, err)
						}
					}
				})
			})
		}
	}
}

// firstOf returns the first element of a call's result.
func firstOf(result goldentest.Value, err error) (goldentest.Value, error) {
	if err != nil {
		return nil, err
	}
	return result.(goldentest.List)[0], nil
}

func findRow(c client, id goldentest.Value) error {
	rows, err := listing("get_all_rows")(c, nil)
	if err == nil && rows[id.(string)] != 1 {
		err = fmt.Errorf("the rows are %v", rows)
	}
	return err
}

// The owner of a series gets a point, but answers late or never. The server that has sent it must not learn it, too.
func TestAForwardedPointCountsOnce(t *testing.T) {
	for _, pause := range []time.Duration{2 * time.Second, 9 * time.Second} {
		t.Run(pause.String(), func(t *testing.T) {
			t.Parallel()
			nettest.Simulate(t, func(t *testing.T) {
				s := &schedule{world: newWorld(t, 0, engine{typ: "anomaly", configs: starters("anomaly", "")})}
				defer s.close()
				s.machines = nil
				s.startWithoutMix("abc")

				const series = 12
				receiver, owner := s.machines[0], s.machines[1]
				add := func(n int) error {
					datum := []any{[]any{[]any{"host", fmt.Sprint("web", n)}}, []any{[]any{"cpu", 1.0}}, []any{}}
					_, err := s.call(receiver.addr(), "add", datum)
					return err
				}
				for n := range series {
					check(t, add(n))
				}

				for i, m := range s.machines {
					if s.status(m)["update_count"] == fmt.Sprint(series) {
						owner, receiver = m, s.machines[(i+1)%len(s.machines)]
					}
				}

				// The owner gets the points, and learns them, but its disk delays the answers.
				s.hangDisks(owner.host)
				errs := make([]error, series)
				for n := range series {
					s.calls.Go(func() { errs[n] = add(n) })
				}
				time.Sleep(pause)
				s.heal()
				s.calls.Wait()

				least := series
				for _, err := range errs {
					if err == nil {
						least++
					} else if kinds.Of(err).Effect != kinds.UnknownEffect {
						t.Errorf("add returns %v", err)
					}
				}
				if outlasts := pause > 8*time.Second; outlasts != (least < 2*series) {
					t.Errorf("%d calls have succeeded", least)
				}
				time.Sleep(3 * coordtest.FakeTimeout)
				s.must(s.machines[0].addr(), "do_mix")

				var learned int
				if _, err := fmt.Sscan(s.status(s.machines[0])["num_data"], &learned); err != nil || learned < least || learned > 2*series {
					t.Errorf("the model has learned %d points, want %d to %d: %v", learned, least, 2*series, err)
				}
			})
		})
	}
}
