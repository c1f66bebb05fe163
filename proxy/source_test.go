package proxy

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// serversInTurn lets c call the methods in turn for some time, with window calls in flight. It returns the servers that
// have answered, in their order and without repetitions.
func (m *recommended) serversInTurn(c *rpc.Client, during time.Duration, window int, methods ...string) []string {
	var servers []string
	var sent []*rpc.Pending
	end := time.Now().Add(during)
	for i := 0; time.Now().Before(end) || len(sent) > 0; {
		for ; len(sent) < window && time.Now().Before(end); i++ {
			call, err := c.Send(methods[i%len(methods)], []byte("\x92\xa1c\x90"))
			if err != nil {
				m.t.Error(err)
				return nil
			}
			sent = append(sent, call)
		}
		server, err := sent[0].Wait(m.t.Context())
		if err != nil {
			m.t.Error(err)
		}
		servers = append(servers, string(server))
		sent = sent[1:]
	}
	return slices.Compact(servers)
}

// overloadLater lets eight further clients train without pauses for some time, after a delay. The result waits for them.
func (m *recommended) overloadLater(delay, during time.Duration) (join func()) {
	return wait.Go(m.t.Context(), func(context.Context) {
		time.Sleep(delay)
		m.repeat("train", during, 0, m.connections(8)...)
	})
}

func TestASourceStaysOnItsServer(t *testing.T) {
	for name, test := range map[string]struct {
		delay, othersDelay time.Duration
		window             int
		methods            []string
	}{
		"an import before the overload":          {0, 2 * time.Second, 1, []string{"train"}},
		"an import that begins in the overload":  {4 * time.Second, 0, 1, []string{"train"}},
		"a stream before the overload":           {0, 2 * time.Second, 16, []string{"train"}},
		"a stream that begins with the overload": {0, 0, 4, []string{"train"}},
		"a stream that begins in the overload":   {4 * time.Second, 0, 16, []string{"train"}},
		"predictions between updates":            {4 * time.Second, 0, 1, []string{"train", "predict"}},
	} {
		t.Run(name, func(t *testing.T) {
			withRecommended(t, func(t *testing.T, m *recommended) {
				m.setCallTime(2 * time.Millisecond)
				defer m.overloadLater(test.othersDelay, 6*time.Second)()

				// Four sources, because one that is moved might be moved to the server that it had.
				var sources sync.WaitGroup
				for _, c := range m.connections(4) {
					sources.Go(func() {
						time.Sleep(test.delay)
						if test.othersDelay > 0 {
							m.repeat("train", test.othersDelay, 100*time.Millisecond, c)
						}
						if servers := m.serversInTurn(c, 14*time.Second, test.window, test.methods...); len(servers) != 1 {
							t.Errorf("a source has changed its server %d times", len(servers)-1)
						}
					})
				}
				sources.Wait()
				m.expect("train", 0, 1, 2)
			})
		})
	}
}

func TestAnAssignedSourceStaysUntilItPauses(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		m.setCallTime(2 * time.Millisecond)
		join := m.overloadLater(0, 4*time.Second)
		time.Sleep(3500 * time.Millisecond)

		clients := m.connections(3)
		m.repeat("train", time.Second, 100*time.Millisecond, clients...)
		m.repeat("train", 5*time.Second, 100*time.Millisecond, clients...)
		join()
		m.used("train")
		m.repeat("train", 5*time.Second, 100*time.Millisecond, clients...)
		m.expect("train", 0, 1, 2)

		time.Sleep(sourceLifetime)
		m.repeat("train", time.Second, 100*time.Millisecond, clients...)
		m.expect("train", 0)
	})
}

func TestClientsThatBeginTogetherAreMovedAtMostOnce(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		m.setCallTime(2 * time.Millisecond)
		var mu sync.Mutex
		clientsOf := map[string]int{}
		var clients sync.WaitGroup
		for _, c := range m.connections(9) {
			clients.Go(func() {
				servers := m.serversInTurn(c, 10*time.Second, 1, "train")
				if len(servers) > 2 {
					t.Errorf("a client has changed its server %d times", len(servers)-1)
				}
				mu.Lock()
				defer mu.Unlock()
				clientsOf[servers[len(servers)-1]]++
			})
		}
		clients.Wait()
		for server, n := range clientsOf {
			if n != 3 {
				t.Errorf("%s has %d of nine clients", server, n)
			}
		}
	})
}

func TestAStreamLeavesOnlyAFailedServer(t *testing.T) {
	withRecommended(t, func(_ *testing.T, m *recommended) {
		m.setCallTime(2 * time.Second)
		m.serversInTurn(m.client, 5*time.Second, 2, "train")
		m.expect("train", 0)

		m.setCallTime(time.Millisecond)
		m.servers[0].kill()
		time.Sleep(time.Millisecond)
		m.serversInTurn(m.client, time.Second, 2, "train")
		m.expect("train", 1)
	})
}

func TestPredictionsAreSpreadDuringAnOverload(t *testing.T) {
	withRecommended(t, func(_ *testing.T, m *recommended) {
		m.setCallTime(time.Millisecond)
		m.repeat("predict", time.Second, 0, m.connections(4)...)
		m.expect("predict", 0)
		m.repeat("predict", 3*time.Second, 0, m.connections(4)...)
		m.expect("predict", 0, 1, 2)
	})
}

func TestAStreamDoesNotSpreadTheCallsOfOthers(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		m.setCallTime(time.Millisecond)
		join := wait.Go(t.Context(), func(context.Context) { m.serversInTurn(m.client, 6*time.Second, 8, "train") })
		m.repeat("predict", 5*time.Second, 100*time.Millisecond, m.connections(1)...) // with its id, it is as large as seven updates
		join()
		m.expect("train", 0)
		m.expect("predict", 0)
	})
}

func TestOnlyASourceOfLabelsMovesForPredictions(t *testing.T) {
	d := &loadEstimate{surveyedAt: time.Now().Add(time.Hour), predictions: overload{spreading: true}}
	for _, onlyLabels := range []bool{false, true} {
		s := source{onlyLabels: onlyLabels}
		if moves := s.overloadToRelieve(workload.Prediction, d) != nil; moves != onlyLabels {
			t.Errorf("with only labels: %t; it may be moved: %t", onlyLabels, moves)
		}
	}
}

func TestExpiredSourcesAreForgotten(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		m.repeat("train", time.Second, 100*time.Millisecond, m.connections(20)...)
		m.repeat("train", sourceLifetime+time.Second, 100*time.Millisecond, m.client)
		m.repeat("train", time.Nanosecond, time.Millisecond, m.connections(1)...)

		table := &m.proxy.cluster([]byte("c"), nil).sources
		table.mu.Lock()
		defer table.mu.Unlock()
		counted := table.counts[m.proxy.backends.get(m.servers[0].id)]
		if len(table.byID) != 2 || counted != 2 {
			t.Errorf("%d sources are known and %d are counted, want 2", len(table.byID), counted)
		}
	})
}

// logLines is a log that may be read while it is written.
type logLines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logLines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *logLines) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

func TestSpreadingIsLogged(t *testing.T) {
	withRecommended(t, func(t *testing.T, m *recommended) {
		var log logLines
		options := m.proxy.opt
		options.Log = slog.New(slog.NewTextHandler(&log, nil))
		m.client = nettest.Client(t, start(t, New(options)))
		expect := func(begins, ends int) {
			t.Helper()
			gotBegins := log.count("spreading of updates begins for classifier/c")
			gotEnds := log.count("spreading of updates ends for classifier/c")
			if gotBegins != begins || gotEnds != ends {
				t.Errorf("%d beginnings and %d ends are logged, want %d and %d", gotBegins, gotEnds, begins, ends)
			}
		}

		m.setCallTime(2 * time.Millisecond)
		m.repeat("train", 4*time.Second, 0, m.connections(4)...)
		expect(1, 0)
		m.repeat("train", 4*time.Second, 100*time.Millisecond, m.client)
		expect(1, 1)
	})
}
