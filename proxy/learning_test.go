package proxy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// recommended is a classifier with three servers that report their load.
type recommended struct {
	t       *testing.T
	proxy   *Proxy
	client  *rpc.Client
	view    *fakeView
	servers []*reporting // in the order in which they become the learning server
}

// reporting is a server whose calls take a given time.
type reporting struct {
	*server
	callTime              atomic.Int64 // for which a call needs the server's only processor
	crowded, alwaysSpread atomic.Bool
	diskHangs             atomic.Bool // calls of train do not end
	trained, predicted    atomic.Int32
	classified            atomic.Int32
}

func withRecommended(t *testing.T, f func(t *testing.T, m *recommended)) {
	nettest.Simulate(t, func(t *testing.T) {
		p, client, servers, view := setup(t, "classifier", 3)
		m := &recommended{t: t, proxy: p, client: client, view: view}

		var backends []*backend
		for _, s := range servers {
			backends = append(backends, p.backends.get(s.id))
		}
		for _, b := range rankServers("c", backends) {
			m.servers = append(m.servers, report(t, servers[slices.Index(backends, b)]))
		}
		f(t, m)
	})
}

func report(t *testing.T, s *server) *reporting {
	r := &reporting{server: s}
	running := workload.NewMeter()
	load := workload.NewProcessor(func() (time.Duration, time.Duration) { return running.Total(), 0 })
	s.srv.HandleProbe(workload.Method, func(context.Context) uint64 {
		report := load.Report()
		report.AlwaysSpread, report.Crowded = r.alwaysSpread.Load(), r.crowded.Load()
		return report.Encode()
	})

	processor := make(chan struct{}, 1)
	compute := func() {
		processor <- struct{}{}
		running.Begin()
		time.Sleep(time.Duration(r.callTime.Load()))
		running.End()
		<-processor
	}
	counts := map[string]*atomic.Int32{"train": &r.trained, "predict": &r.predicted, "classify": &r.classified}
	classes := map[string]workload.Class{"train": workload.Update, "predict": workload.Prediction, "classify": workload.Query}
	s.observes(func(req *rpc.Request) (end func()) {
		class, size := classes[string(req.Method)], len(req.Params)
		if class.Writes() {
			req.Commit()
		}
		load.Begin(class, req.Source, size)
		return func() { load.End(class, size) }
	})
	s.does(func(method string, _ []byte) ([]byte, error) {
		counts[method].Add(1)
		if method == "train" && r.diskHangs.Load() {
			<-t.Context().Done()
		}
		compute()
		return mpack.AppendRaw(nil, s.id.String()), nil
	})
	return r
}

func (m *recommended) setCallTime(d time.Duration) {
	for _, s := range m.servers {
		s.callTime.Store(int64(d))
	}
}

// anotherProxy starts a further proxy, and returns a client of it.
func (m *recommended) anotherProxy() *rpc.Client {
	return nettest.Client(m.t, start(m.t, New(m.proxy.opt)))
}

// connections returns n further clients of the proxy.
func (m *recommended) connections(n int) (clients []*rpc.Client) {
	for range n {
		clients = append(clients, nettest.Client(m.t, m.client.Addr()))
	}
	return clients
}

// repeat lets each of clients call a method for some time, with a pause after each answer.
func (m *recommended) repeat(method string, during, pause time.Duration, clients ...*rpc.Client) {
	var calling sync.WaitGroup
	end := time.Now().Add(during)
	for _, c := range clients {
		calling.Go(func() {
			for time.Now().Before(end) {
				answers(m.t, c, waitLimit, method, "c", []any{})
				time.Sleep(pause)
			}
		})
	}
	calling.Wait()
}

// trickle makes calls of train, predict and classify at a low rate.
func (m *recommended) trickle(c *rpc.Client) {
	for _, method := range []string{"train", "predict", "classify"} {
		m.repeat(method, time.Second, 20*time.Millisecond, c)
	}
}

// used returns the indexes of the servers that have had calls of a method since the last time.
func (m *recommended) used(method string) (indexes []int) {
	for i, s := range m.servers {
		counts := map[string]*atomic.Int32{"train": &s.trained, "predict": &s.predicted, "classify": &s.classified}
		if counts[method].Swap(0) > 0 {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func (m *recommended) expect(method string, want ...int) {
	m.t.Helper()
	if got := m.used(method); !slices.Equal(got, want) {
		m.t.Errorf("%s has gone to the servers %v, want %v", method, got, want)
	}
}

func (m *recommended) expectAll(want ...int) {
	m.t.Helper()
	for _, method := range []string{"train", "predict", "classify"} {
		m.expect(method, want...)
	}
}

func TestAllProxiesChooseOneLearningServer(t *testing.T) {
	withRecommended(t, func(_ *testing.T, m *recommended) {
		m.trickle(m.client)
		m.view.set("classifier", "c", m.servers[2].id, m.servers[0].id, m.servers[1].id)
		m.trickle(m.anotherProxy())
		m.expectAll(0)
	})
}

func TestModelsHaveDifferentLearningServers(t *testing.T) {
	var servers []*backend
	for host := range 3 {
		servers = append(servers, &backend{addr: coord.Identity{Host: fmt.Sprint("10.0.0.", host), Port: 9199}.Addr()})
	}

	models := map[*backend]int{}
	for i := range 90 {
		models[rankServers(fmt.Sprint("m", i), servers)[0]]++
	}
	for _, s := range servers {
		if models[s] < 20 {
			t.Errorf("%s learns %d of 90 models", s.addr, models[s])
		}
	}
}

func TestOtherModelsAreAlwaysSpread(t *testing.T) {
	t.Run("a method of the original", func(t *testing.T) {
		withRecommended(t, func(_ *testing.T, m *recommended) {
			m.servers[1].alwaysSpread.Store(true)
			m.trickle(m.client)
			m.expectAll(0, 1, 2)
		})
	})

	t.Run("until all servers report their load", func(t *testing.T) {
		withRecommended(t, func(t *testing.T, m *recommended) {
			earlier := newServer(t, "classifier")
			m.view.set("classifier", "c", m.servers[0].id, m.servers[1].id, m.servers[2].id, earlier.id)
			m.trickle(m.client)
			m.expectAll(0, 1, 2)

			m.view.set("classifier", "c", m.servers[0].id, m.servers[1].id, m.servers[2].id)
			m.repeat("train", alwaysSpreadSurveyInterval, 20*time.Millisecond, m.client)
			m.used("train")
			m.trickle(m.client)
			m.expectAll(0)
		})
	})
}

func TestConsumersKeepTheirServers(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		to := m.proxy.cluster([]byte("c"), nil)
		actives := to.activeBackends(t.Context(), nil)
		for i := range 20 {
			key := fmt.Appendf(nil, "consumer %d of a topic", i)
			c := &call{request: request{p: m.proxy, m: &service.Method{}, class: workload.Update, cluster: to, key: key}}
			if err := c.route(t.Context(), nil, key); err != nil || c.attempts[0].server != chooseHealthyByHash(key, actives) {
				t.Errorf("the consumer %d has got the server %v, %v", i, c.attempts[0].server.addr, err)
			}
		}
	})
}

// The copies of predictions and labels have ids. If these spread them, a challenger would learn worse than its model.
func TestAChallengerHasALearningServer(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		train := m.proxy.methods[slices.IndexFunc(m.proxy.methods, func(m forwardedMethod) bool { return m.Name == "train" })]
		copies := &trafficMirror{comparison: &modelComparison{p: m.proxy}, cluster: "c", inFlightSem: make(chan struct{}, 20)}
		for i := range cap(copies.inFlightSem) {
			id := fmt.Appendf(nil, "prediction %d of the model", i)
			copies.inFlightSem <- struct{}{}
			copies.send(t.Context(), &mirroredCallCopy{m: train, params: []byte("\x92\xa1c\x90"), id: id, mirror: copies, deadline: time.Now().Add(time.Second)})
		}

		time.Sleep(time.Second)
		m.expect("train", 0)
	})
}

func TestExamplesAreSpreadOnlyDuringAnOverload(t *testing.T) {
	const callTime = 5 * time.Millisecond
	for name, test := range map[string]struct {
		load   func(m *recommended)
		spread bool
	}{
		"one client without pauses": {func(m *recommended) { m.repeat("train", 10*time.Second, 0, m.client) }, false},
		"one client with long calls": {func(m *recommended) {
			m.setCallTime(4 * time.Second)
			m.repeat("train", 20*time.Second, 0, m.client)
		}, false},
		"a short import of several clients": {func(m *recommended) { m.repeat("train", 1500*time.Millisecond, 0, m.connections(4)...) }, false},
		"short bursts of many calls": {func(m *recommended) {
			m.setCallTime(time.Millisecond)
			clients := m.connections(400)
			for range 3 {
				m.repeat("train", time.Millisecond, 0, clients...)
				time.Sleep(2 * time.Second)
			}
		}, false},
		"several clients with pauses": {func(m *recommended) { m.repeat("train", 10*time.Second, 20*callTime, m.connections(4)...) }, false},
		"many queries": {func(m *recommended) {
			defer wait.Go(m.t.Context(), func(context.Context) { m.repeat("classify", 5*time.Second, 0, m.connections(16)...) })()
			m.repeat("train", 5*time.Second, 20*callTime, m.client)
		}, false},
		"calls that share a connection": {func(m *recommended) { m.repeat("train", 4*time.Second, 0, m.client, m.client, m.client) }, false},
		"one client with a new connection for each call": {func(m *recommended) {
			for _, c := range m.connections(800) {
				m.repeat("train", time.Nanosecond, 0, c)
			}
		}, false},
		"many clients that wait for a disk": {func(m *recommended) {
			m.setCallTime(100 * time.Microsecond)
			for _, s := range m.servers {
				s.syncTime.Store(int64(40 * time.Millisecond))
			}
			m.repeat("train", 10*time.Second, 0, m.connections(16)...)
		}, false},
		"many predictions": {func(m *recommended) {
			defer wait.Go(m.t.Context(), func(context.Context) { m.repeat("predict", 5*time.Second, 0, m.connections(16)...) })()
			m.repeat("train", 5*time.Second, 20*callTime, m.connections(2)...)
		}, false},

		"several clients without pauses": {func(m *recommended) { m.repeat("train", 4*time.Second, 0, m.connections(4)...) }, true},
		"one client on each proxy": {func(m *recommended) {
			m.repeat("train", 4*time.Second, 0, m.client, m.anotherProxy(), m.anotherProxy())
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			withRecommended(t, func(t *testing.T, m *recommended) {
				m.setCallTime(callTime)
				test.load(m)
				if used := m.used("train"); (len(used) > 1) != test.spread {
					t.Errorf("the servers %v have learned", used)
				}

				m.setCallTime(callTime)
				m.trickle(m.client)
				m.used("train")
				m.repeat("train", time.Second, 4*callTime, m.client)
				m.expect("train", 0)
			})
		})
	}
}

func TestQueriesAreSpreadDuringAnOverload(t *testing.T) {
	withRecommended(t, func(_ *testing.T, m *recommended) {
		m.setCallTime(time.Millisecond)
		m.repeat("classify", time.Second, 0, m.connections(4)...)
		m.expect("classify", 0, 1, 2)

		// The first calls after a pause come before a new survey.
		time.Sleep(loadEstimateLifetime)
		d := m.proxy.cluster([]byte("c"), nil).survey.latestEstimate.Load()
		if d.shouldSpreadCalls(workload.Query) {
			m.t.Error("an overload counts after a long pause")
		}
	})
}

func TestOverloads(t *testing.T) {
	for name, test := range map[string]struct {
		loadSample
		updates, calls bool
	}{
		"a client that waits for each answer": {loadSample{learning: 1}, false, false},
		"busy queries":                        {loadSample{querying: 1, divisible: true}, false, true},
		"sources that wait for a disk":        {loadSample{learning: 0.1, severalSources: true, divisible: true}, false, false},
		"a few updates among many queries":    {loadSample{learning: 0.1, querying: 0.9, severalSources: true, divisible: true}, false, true},
		"busy sources":                        {loadSample{learning: 0.9, severalSources: true, divisible: true}, true, true},
		"the clients of other proxies":        {loadSample{learning: 0.9, severalSources: true}, true, true},
	} {
		if updates, calls := test.updatesOverload(), test.callsOverload(); updates != test.updates || calls != test.calls {
			t.Errorf("%s: got %t and %t, want %t and %t", name, updates, calls, test.updates, test.calls)
		}
	}
}

func TestPredictionsAvoidCrowdedServers(t *testing.T) {
	withRecommended(t, func(_ *testing.T, m *recommended) {
		for i, want := range [][]int{{1}, {2}, {0, 1, 2}} {
			m.servers[i].crowded.Store(true)
			m.trickle(m.client)
			m.expect("train", 0)
			m.expect("classify", 0)
			m.expect("predict", want...)
		}
	})
}

// failuresAtRate sends 30 calls a second for three seconds, each on its own connection. It returns how many fail or take a second.
func (m *recommended) failuresAtRate(method string) int32 {
	var failures atomic.Int32
	var calling sync.WaitGroup
	for _, c := range m.connections(90) {
		calling.Go(func() {
			ctx, cancel := context.WithTimeout(m.t.Context(), time.Second)
			defer cancel()
			if _, err := c.CallArgs(ctx, method, "c", []any{}); err != nil {
				failures.Add(1)
			}
		})
		time.Sleep(time.Second / 30)
	}
	calling.Wait()
	return failures.Load()
}

func TestTheNextServerLearnsAfterAFailure(t *testing.T) {
	for name, test := range map[string]struct {
		fail func(t *testing.T, s *reporting)
		lost int32
	}{
		"a kill":      {func(_ *testing.T, s *reporting) { s.kill() }, 0},
		"a freeze":    {func(t *testing.T, s *reporting) { t.Cleanup(s.accept.freeze()) }, 1},
		"a hung disk": {func(_ *testing.T, s *reporting) { s.diskHangs.Store(true) }, 1},
		"a full disk": {func(_ *testing.T, s *reporting) { s.refuses(errors.New(diskFull + service.NotExecuted)) }, 0},
		"a refusal":   {func(_ *testing.T, s *reporting) { s.refuses(errors.New(service.Leaving)) }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withRecommended(t, func(t *testing.T, m *recommended) {
				m.trickle(m.client)
				m.expectAll(0)
				test.fail(t, m.servers[0])
				time.Sleep(time.Millisecond)

				if lost := m.failuresAtRate("train"); lost != test.lost {
					t.Errorf("%d updates have failed, want %d", lost, test.lost)
				}
				if failed := m.failuresAtRate("classify"); failed > 0 {
					t.Errorf("%d queries have failed", failed)
				}
				m.servers[0].trained.Store(0)
				m.expect("train", 1)
				m.expect("classify", 1)
			})
		})
	}
}

// Queries and predictions neither wait for the syncs of other clients' updates, nor leave the learning server for them.
func TestQueriesDoNotWaitForTheDisk(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		m.servers[0].syncTime.Store(int64(200 * time.Millisecond))
		trainers := m.connections(16)
		defer wait.Go(t.Context(), func(context.Context) { m.repeat("train", 3*time.Second, 0, trainers...) })()

		for range 50 {
			time.Sleep(37 * time.Millisecond)
			answers(t, m.client, time.Millisecond, "classify", "c", []any{})
			answers(t, m.client, time.Millisecond, "predict", "c", []any{})
		}
		m.expectAll(0)
	})
}

// A query would wait for the model's lock while the learning server works on a long update.
func TestQueriesAvoidALongUpdate(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		m.servers[0].callTime.Store(int64(400 * time.Millisecond))
		trainer := m.connections(1)
		defer wait.Go(t.Context(), func(context.Context) { m.repeat("train", 3*time.Second, 0, trainer...) })()

		// Ask in the middle of the fourth update. A server's first sample of its traffic forgets all earlier calls, so the
		// second one is empty if it precedes the third update, which begins at the same instant.
		time.Sleep(1400 * time.Millisecond)
		answers(t, m.client, time.Millisecond, "classify", "c", []any{})
		m.expect("classify", 1)
	})
}

func TestAStreamSharesItsSyncs(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		learner := m.servers[0]
		learner.syncTime.Store(int64(40 * time.Millisecond))
		m.repeat("train", time.Second, 0, slices.Repeat([]*rpc.Client{m.client}, 256)...)
		if calls, syncs := learner.trained.Load(), learner.syncs.Load(); calls < 20*syncs {
			t.Errorf("%d calls need %d syncs", calls, syncs)
		}
		m.expect("train", 0)
	})
}

func TestQueriesOfAFrozenLearningServerAreHedged(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		m.trickle(m.client)
		m.expectAll(0)
		thaw := m.servers[0].accept.freeze()
		for range 20 {
			answers(t, m.client, hedging, "classify", "c", []any{})
			time.Sleep(clockTick)
		}
		m.expect("classify", 1)

		thaw()
		time.Sleep(3 * time.Second)
		m.used("classify")
		m.trickle(m.client)
		m.expectAll(0)
	})
}

// No call goes to the second server, so only the surveys can show that it has frozen.
func TestAFrozenIdleServerDoesNotBecomeTheLearningServer(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		t.Cleanup(m.servers[1].accept.freeze())
		m.repeat("train", 2*workloadReportTimeout+serverUnreachableTimeout(waitLimit), 100*time.Millisecond, m.client)
		m.expect("train", 0)

		m.servers[0].kill()
		time.Sleep(time.Millisecond)
		if lost := m.failuresAtRate("train"); lost > 0 {
			t.Errorf("%d updates have failed", lost)
		}
		m.expect("train", 2)
	})
}
