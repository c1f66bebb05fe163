package proxy

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// classifyFor calls classify on several connections for some time. It returns how long the
// slowest call took.
func classifyFor(t *testing.T, addr string, connections int, during time.Duration) time.Duration {
	t.Helper()
	var mu sync.Mutex
	var slowest time.Duration
	var wg sync.WaitGroup
	end := time.Now().Add(during)
	for range connections {
		c := nettest.Client(t, addr)
		wg.Go(func() {
			for begin := time.Now(); begin.Before(end); begin = time.Now() {
				if _, err := c.CallArgs(t.Context(), "classify", "c", []any{}); err != nil {
					t.Errorf("classify: %v", err)
				}
				mu.Lock()
				slowest = max(slowest, time.Since(begin))
				mu.Unlock()
				time.Sleep(time.Millisecond)
			}
		})
	}
	wg.Wait()
	return slowest
}

// answers makes a call that must succeed within a limit, on the simulated clock.
func answers(t *testing.T, c *rpc.Client, limit time.Duration, method string, args ...any) {
	t.Helper()
	begin := time.Now()
	if _, err := c.CallArgs(t.Context(), method, args...); err != nil {
		t.Errorf("%s: %v", method, err)
	}
	if took := time.Since(begin); took > limit {
		t.Errorf("%s took %v, want at most %v", method, took, limit)
	}
}

// hedging is the longest time after which a call goes to another server, too.
const hedging = minHedgeDelay + 2*clockTick

// Two of five servers stop answering. Analyses get their answers from others, updates go to
// others, and the servers are used again when they answer.
func TestFrozenServers(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		p, c, servers, _ := setup(t, "classifier", 5)
		classifyFor(t, addrOf(c), 8, 100*time.Millisecond)
		var thaw []func()
		for _, s := range servers[:2] {
			thaw = append(thaw, s.accept.freeze())
			defer thaw[len(thaw)-1]()
		}
		slowest := classifyFor(t, addrOf(c), 8, 700*time.Millisecond)
		t.Logf("slowest call: %v; %d of %d calls were hedged and %d repeated", slowest, p.hedges.Load(), p.requests.Load(), p.retries.Load())
		if slowest > 2*hedging {
			t.Errorf("a call took %v", slowest)
		}
		if hedged, calls := p.hedges.Load(), p.requests.Load(); hedged+p.retries.Load() == 0 || hedged > calls/20 {
			t.Errorf("%d of %d calls were hedged", hedged, calls)
		}
		poll.Until(t, "two servers are unreachable", func() bool { return p.backends.countConditions()[unreachable] == 2 })
		for range 50 {
			answers(t, c, 0, "train", "c", []any{})
		}
		for i, s := range servers[:2] {
			thaw[i]()
			poll.Until(t, "the server answers again", func() bool { return p.backends.get(s.id).healthForRouting() == healthy })
			s.called()
			poll.Until(t, "it gets updates", func() bool {
				answers(t, c, 0, "train", "c", []any{})
				s.mu.Lock()
				defer s.mu.Unlock()
				return slices.Contains(s.calls, "train \x92\xa1c\x90")
			})
		}
	})
}

// A server that executes a long call answers probes, so it is not considered unreachable.
func TestLongCallIsNoFailure(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		p, c, servers, _ := setup(t, "classifier", 1)
		b := p.backends.get(servers[0].id)
		servers[0].does(func(string, []byte) ([]byte, error) {
			before := b.flight.lastAnswer.Load()
			time.Sleep(20 * silenceBeforeProbe(0))
			if b.healthForRouting() == unreachable || b.flight.lastAnswer.Load() == before {
				t.Errorf("the server is %v and was last heard at %v", b.healthForRouting(), before)
			}
			return []byte{0xc3}, nil
		})
		answers(t, c, 20*silenceBeforeProbe(0), "train", "c", []any{})
	})
}

// If one of the servers that hold a key has stopped answering, the answer of another one
// will do, and updates go to the next servers of the ring.
func TestFrozenReplica(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		p, c, servers, _ := setup(t, "recommender", 3)
		for _, s := range servers {
			s.returns(0xc3)
		}
		order := inRingOrder(servers, "key")
		answers(t, c, 0, "decode_row", "c", "key")
		thaw := order[0].accept.freeze()
		defer thaw()
		answers(t, c, hedging, "decode_row", "c", "key")
		poll.Until(t, "the server is unreachable", func() bool { return p.backends.get(order[0].id).healthForRouting() == unreachable })
		order[2].called()
		answers(t, c, 0, "update_row", "c", "key", 0)
		if n := order[2].called(); n != 1 {
			t.Errorf("the next server got %d updates", n)
		}
		// If all have stopped, a call that they have received goes to the next one.
		thaw()
		poll.Until(t, "the server is healthy", func() bool { return p.backends.get(order[0].id).healthForRouting() == healthy })
		for _, s := range order[:2] {
			defer s.accept.freeze()()
		}
		answers(t, c, 10*silenceBeforeProbe(0)+2*hedging, "decode_row", "c", "key")
	})
}

// Two servers fail while both have the same call. A third one answers it.
func TestBothServersOfAHedgedCallFail(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		p, c, servers, _ := setup(t, "classifier", 3)
		for range 10 * 20 { // for the budget
			answers(t, c, 0, "classify", "c", []any{})
		}
		var mu sync.Mutex
		var reached []*server
		both, end := make(chan struct{}), make(chan struct{})
		for _, s := range servers {
			s.does(func(string, []byte) ([]byte, error) {
				mu.Lock()
				reached = append(reached, s)
				n := len(reached)
				mu.Unlock()
				if n > 2 {
					return []byte{7}, nil
				}
				if n == 2 {
					close(both)
				}
				<-end
				return nil, errors.New("killed")
			})
		}
		go func() {
			<-both
			mu.Lock()
			first := reached[:2]
			mu.Unlock()
			for _, s := range first {
				s.accept.Close()
				s.accept.reset()
			}
		}()
		got, err := c.CallArgs(t.Context(), "classify", "c", []any{})
		close(end)
		if err != nil || string(got) != "\x07" {
			t.Errorf("% x, %v", got, err)
		}
		if p.hedges.Load() == 0 {
			t.Error("no call was hedged")
		}
	})
}

// Responses that arrive after another server has answered do not end up in other calls, whose
// memory may be the same.
func TestLateResponses(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		p, c, servers, _ := setup(t, "recommender", 4)
		for _, s := range servers {
			s.does(func(_ string, params []byte) ([]byte, error) {
				if rand.IntN(50) == 0 {
					time.Sleep(rand.N(4 * minHedgeDelay))
				}
				return params, nil
			})
		}
		var wg sync.WaitGroup
		end := time.Now().Add(time.Second)
		for client := range 32 {
			c := nettest.Client(t, addrOf(c))
			wg.Go(func() {
				for n := 0; time.Now().Before(end); n++ {
					params, err := rpc.AppendArgs(nil, "c", fmt.Sprint(client, " ", n))
					if err != nil {
						t.Error(err)
					}
					method := []string{"calc_l2norm", "decode_row"}[n%2] // random and hashed
					if got, err := c.Call(t.Context(), method, params); err != nil || !bytes.Equal(got, params) {
						t.Errorf("%s of %q: %q, %v", method, params, got, err)
					}
					time.Sleep(time.Millisecond)
				}
			})
		}
		wg.Wait()
		t.Logf("%d of %d calls were hedged", p.hedges.Load(), p.requests.Load())
		if p.hedges.Load() == 0 {
			t.Error("no call was hedged")
		}
	})
}

// A costly query runs on two servers at most. Only if it does is its client told not to hedge.
func TestCostlyQuery(t *testing.T) {
	for name, test := range map[string]struct {
		method    string
		earlier   int // calls, for the budget
		frozen    bool
		simple    bool // the client sends no pings
		executed  int
		announced bool
	}{
		"hedged":         {method: "calc_l2norm", earlier: 200, executed: 2, announced: true},
		"two owners":     {method: "decode_row", executed: 2, announced: true},
		"simple client":  {method: "decode_row", simple: true, executed: 2},
		"no budget":      {method: "calc_l2norm", executed: 1},
		"silent servers": {method: "calc_l2norm", earlier: 200, frozen: true},
	} {
		t.Run(name, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				const cost = time.Second
				_, c, servers, _ := setup(t, "recommender", 4)
				for range test.earlier {
					answers(t, c, 0, test.method, "c", "key")
				}
				for _, s := range servers {
					s.called()
					s.does(func(string, []byte) ([]byte, error) {
						time.Sleep(cost)
						return []byte{7}, nil
					})
					if test.frozen {
						time.AfterFunc(cost, s.accept.freeze())
					}
				}

				if !test.simple {
					if _, err := c.CallArgs(t.Context(), wire.MethodReadiness); err != nil {
						t.Fatal(err)
					}
				}
				query, err := c.Send(test.method, []byte("\x92\xa1c\xa3key"))
				if err != nil {
					t.Fatal(err)
				}
				time.Sleep(cost / 2)

				executed := 0
				for _, s := range servers {
					executed += s.called()
				}
				if executed != test.executed || c.Announced() != test.announced {
					t.Errorf("%d servers execute the query; announced: %t", executed, c.Announced())
				}
				if got, err := query.Wait(t.Context()); err != nil || string(got) != "\x07" {
					t.Errorf("% x, %v", got, err)
				}
			})
		})
	}
}
