package sim

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// In these scenarios, one server learns a recommended classifier, and then fails.

const (
	withLearningServer = `{"edition":3,"method":"adaptive"}`
	alwaysSpread       = `{"method":"perceptron",` + converter + `}`

	rowPause   = time.Second / 30
	labelDelay = 7 * time.Second
	downtime   = 4 * time.Second // of a server that restarts
)

// withClassifier runs f with a server and a gateway on each of three hosts.
func withClassifier(t *testing.T, config string, f func(s site)) {
	nettest.Simulate(t, func(t *testing.T) {
		e := engineOf("classifier")
		e.configs[0] = config
		s, end := newSite(t, 0, e, "abc")
		defer end()
		f(s)
	})
}

// point returns a datum with a number.
func point(x float64) []any { return []any{[]any{}, []any{[]any{"x", x}}, []any{}} }

// teach sends one example through a gateway.
func (s site) teach(gateway, label string) error {
	_, err := s.call(gateway, "train", []any{[]any{label, point(float64(len(label)) + rand.Float64())}})
	return err
}

// teachAtRate sends 30 examples a second for some time, through the given gateways in turn. It returns how many
// were acknowledged within a second.
func (s site) teachAtRate(label string, during time.Duration, gateways ...string) (sent, prompt int64) {
	var calls sync.WaitGroup
	var acknowledged atomic.Int64
	for ; sent < int64(during/rowPause); sent++ {
		gateway := gateways[sent%int64(len(gateways))]
		calls.Go(func() {
			if began := time.Now(); s.teach(gateway, label) == nil && time.Since(began) < time.Second {
				acknowledged.Add(1)
			}
		})
		time.Sleep(rowPause)
	}
	calls.Wait()
	return sent, acknowledged.Load()
}

// learners returns the machines whose servers have executed updates since they started.
func (s site) learners() (machines []*machine) {
	for _, m := range s.machines {
		if s.status(m)["update_count"] != "0" {
			machines = append(machines, m)
		}
	}
	return machines
}

// learningServer teaches some examples through all gateways, and returns the only machine that has learned them.
func (s site) learningServer() *machine {
	s.teachAtRate("early", time.Second, slices.Collect(maps.Values(s.gateways))...)
	learners := s.learners()
	if len(learners) != 1 {
		s.t.Fatalf("%d servers have learned", len(learners))
	}
	return learners[0]
}

func TestAClientSeesWhatItHasTaught(t *testing.T) {
	t.Parallel()
	withClassifier(t, withLearningServer, func(s site) {
		for i := range 20 {
			check(s.t, s.teach(s.gateways["a"], strconv.Itoa(i)))

			var scores [][]any
			result, err := s.call(s.gateways["b"], "classify", []any{point(1)})
			check(s.t, err)
			check(s.t, msgpack.Unmarshal(result, &scores))
			if len(scores[0]) != i+1 {
				s.t.Fatalf("after %d labels, a query has found %d", i+1, len(scores[0]))
			}
		}
	})
}

func TestTheOriginalsMethodsAreSpread(t *testing.T) {
	t.Parallel()
	withClassifier(t, alwaysSpread, func(s site) {
		s.teachAtRate("x", 2*time.Second, s.gateways["a"])
		if n := len(s.learners()); n != 3 {
			s.t.Errorf("%d servers have learned", n)
		}
	})
}

// A fault of the learning server delays at most one update of each gateway, and each acknowledged one counts once.
func TestUpdatesSurviveTheLearningServer(t *testing.T) {
	for name, fault := range map[string]func(s site, learner *machine, others []string){
		"a kill":      func(s site, m *machine, _ []string) { s.kill(m) },
		"a freeze":    func(_ site, m *machine, _ []string) { m.server.isolate(true) },
		"a hung disk": func(s site, m *machine, _ []string) { s.hangDisks(m.host) },
		"gateways that disagree": func(s site, m *machine, others []string) {
			s.network.setFilter(route{others[0], m.host}, dropping)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withClassifier(t, withLearningServer, func(s site) {
				learner := s.learningServer()
				others := s.otherHosts(learner.host)
				fault(s, learner, others)

				sent, prompt := s.teachAtRate("late", 3*time.Second, s.gateways[others[0]], s.gateways[others[1]])
				if sent-prompt > 2 {
					s.t.Errorf("%d of %d updates have failed or waited", sent-prompt, sent)
				}

				s.heal()
				if learner.server == nil {
					s.start(learner, s.service)
				}
				time.Sleep(time.Minute)
				s.must(learner.addr(), "do_mix")
				for _, m := range s.machines {
					counts, _, err := s.counts(m.addr())
					check(s.t, err)
					if counts["early"] != 30 || counts["late"] < prompt || counts["late"] > sent {
						s.t.Errorf("%s has %v, after %d of %d late updates were acknowledged", m.addr(), counts, prompt, sent)
					}
				}
			})
		})
	}
}

// While single rows keep coming, diffs leave out the network's weights. All servers must still end with the same model.
func TestServersAgreeAfterATrickle(t *testing.T) {
	for name, settle := range map[string]func(s site){
		"by themselves": func(site) { time.Sleep(7 * time.Second) },
		"after do_mix":  func(s site) { s.must(s.machines[0].addr(), "do_mix") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withClassifier(t, withLearningServer, func(s site) {
				answers := func() map[string]bool {
					distinct := map[string]bool{}
					for _, m := range s.machines {
						result, err := s.call(m.addr(), "classify", []any{point(2.5)})
						check(s.t, err)
						distinct[string(result)] = true
					}
					return distinct
				}

				// The rows are seeded. After some sequences of rows, a further one does not change the network's part of an answer.
				random := rand.New(rand.NewPCG(1, 1))
				teach := func(label string) {
					row := point(float64(len(label)) + random.Float64())
					_, err := s.call(s.gateways["a"], "train", []any{[]any{label, row}})
					check(s.t, err)
				}

				for i := range 100 {
					teach("abc"[:1+i%3])
				}
				time.Sleep(10 * time.Second)
				teach("a")
				time.Sleep(200 * time.Millisecond)
				if len(answers()) == 1 {
					s.t.Error("the MIX of a single row has carried the network's weights")
				}

				teach("ab")
				settle(s)
				if n := len(answers()); n != 1 {
					s.t.Errorf("the servers give %d different answers", n)
				}
			})
		})
	}
}

// refusedLabels makes 30 predictions a second, and labels each after labelDelay. It returns how many labels are refused
// because of disturb. They must succeed when they are sent again.
func (s site) refusedLabels(disturb func()) int {
	gateway := s.gateways["a"]
	var labels sync.WaitGroup
	refused := make(chan string, 1<<16)
	stop := wait.Go(s.t.Context(), func(ctx context.Context) {
		for wait.Sleep(ctx, rowPause) {
			labels.Go(func() {
				var answer []any
				result, err := s.call(gateway, "predict", point(1))
				if err != nil || msgpack.Unmarshal(result, &answer) != nil {
					s.t.Errorf("predict: %v", err)
					return
				}

				time.Sleep(labelDelay)
				if _, err := s.call(gateway, "label", answer[0], "x"); err != nil {
					refused <- answer[0].(string)
				}
			})
		}
	})

	time.Sleep(labelDelay + time.Second)
	disturb()
	stop()
	labels.Wait()
	close(refused)

	n := len(refused)
	for id := range refused {
		s.must(gateway, "label", id, "x")
	}
	return n
}

// In the worst order, each server stops just when the labels of its predictions arrive.
func TestARollingRestartRefusesNoMoreLabels(t *testing.T) {
	t.Parallel()
	refused := func(config string, order string) (n int) {
		withClassifier(t, config, func(s site) {
			n = s.refusedLabels(func() {
				for _, host := range order {
					m := s.machines[host-'a']
					s.end(m, daemon.ErrPause)
					time.Sleep(downtime)
					s.start(m, s.service)
					time.Sleep(2 * time.Second)
				}
			})
		})
		return n
	}

	spread := refused(alwaysSpread, "abc")
	for _, order := range need.Sample([]string{"bca"}, []string{"abc", "acb", "bac", "bca", "cab", "cba"}) {
		n := refused(withLearningServer, order)
		t.Logf("order %s: %d labels are refused, and %d if predictions are spread", order, n, spread)
		if n > spread {
			t.Error("more labels are refused than if predictions are spread")
		}
	}
}

// A crash of the learning server delays the labels of the predictions that it holds, until it has a new session. It loses none.
func TestACrashDelaysLabels(t *testing.T) {
	t.Parallel()
	withClassifier(t, withLearningServer, func(s site) {
		learner := s.learningServer()
		refused := s.refusedLabels(func() {
			s.kill(learner)
			time.Sleep(downtime)
			s.start(learner, s.service)
			time.Sleep(labelDelay)
		})

		s.t.Logf("%d labels were refused", refused)
		if most := int(labelDelay/rowPause) + 1; refused > most {
			s.t.Errorf("%d labels were refused, want at most %d", refused, most)
		}
	})
}

func TestOneServerChoosesForABandit(t *testing.T) {
	withGateways(t, 0, "bandit/starter", "abc", func(s site) {
		issuers := map[string]bool{}
		for range 10 {
			for _, gateway := range s.gateways {
				var choice []any
				result, err := s.call(gateway, "choose", point(1))
				check(s.t, err)
				check(s.t, msgpack.Unmarshal(result, &choice))

				from, _ := wire.IssuerOf(choice[0].(string))
				issuers[from.Address] = true
			}
		}
		if len(issuers) != 1 {
			s.t.Errorf("the servers %v have chosen", issuers)
		}
	})
}
