package gateways

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

const query, update = true, false

var (
	dead      = fault{dead: true}
	frozen    = fault{frozen: true}
	blackHole = fault{frozen: true, blackHole: true}
	refusing  = fault{err: outcome.ProxyConnect}
	hanging   = fault{delay: 10 * time.Second, err: outcome.Timeout}
)

// A faulty gateway fails no call, delays only one, and gets its share of the queries again when it returns.
func TestFailover(t *testing.T) {
	for _, test := range []struct {
		name       string
		fault      fault
		idempotent bool
		pause      time.Duration
	}{
		{"query, dead", dead, query, 0},
		{"query, frozen", frozen, query, hedgeAfter},
		{"query, black hole", blackHole, query, hedgeAfter},
		{"query, refusing", refusing, query, 0},
		{"query, hanging", hanging, query, hedgeAfter},
		{"update, dead", dead, update, 0},
		{"update, frozen", frozen, update, pingInterval},
		{"update, black hole", blackHole, update, pingInterval},
		{"update, refusing", refusing, update, 0},
	} {
		for _, connected := range []bool{false, true} {
			simulate(t, fmt.Sprint(test.name, ", connected ", connected), func(c *cluster) {
				if connected {
					c.calls(test.idempotent)
					c.take()
				}
				c.set(0, test.fault)
				time.Sleep(freshFor)
				want := test.pause
				if test.fault.frozen && !connected {
					want = pingInterval // a new client pings before a query, too
				}
				if waited := c.calls(test.idempotent); waited != want {
					c.Errorf("the calls waited for %v, want %v", waited, want)
				}

				c.set(0, fault{})
				time.Sleep(pingLimit)
				if _, executed := c.take(); !test.idempotent && len(executed) != 30 {
					c.Errorf("30 updates were executed %d times", len(executed))
				}

				c.calls(query)
				c.take()
				c.calls(query)
				if received, _ := c.take(); received != [3]int{10, 10, 10} {
					c.Errorf("after its return, the gateways got %v calls", received)
				}
			})
		}
	}
}

func TestFinalErrors(t *testing.T) {
	for _, test := range []struct {
		fault      fault
		idempotent bool
		want       *outcome.Kind
	}{
		{frozen, update, outcome.Unanswered},
		{hanging, update, outcome.Timeout},
		{fault{err: errors.New(outcome.ProxyConnect.Error() + outcome.Partial)}, update, outcome.Uncertain},
		{fault{err: outcome.Moved}, update, outcome.Moved},
		{fault{err: errors.New("no such row")}, query, outcome.Failed},
	} {
		simulate(t, test.want.Error(), func(c *cluster) {
			c.calls(test.idempotent)
			c.take()
			c.set(0, test.fault)
			took, err := c.call(test.idempotent)
			if outcome.Of(err) != test.want || took > max(test.fault.delay, silenceLimit+3*pingInterval) {
				c.Errorf("got %v after %v", err, took)
			}
			if received, _ := c.take(); received[1]+received[2] > 0 {
				c.Errorf("the call was retried: %v", received)
			}
		})
	}
}

func TestSlowCalls(t *testing.T) {
	for idempotent, want := range map[bool][3]int{query: {1, 1, 0}, update: {1, 0, 0}} {
		simulate(t, fmt.Sprint("idempotent ", idempotent), func(c *cluster) {
			for i := range addresses {
				c.set(i, fault{delay: time.Minute})
			}
			took, err := c.call(idempotent)
			if received, _ := c.take(); err != nil || took != time.Minute || received != want {
				c.Errorf("got %v after %v, with %v calls", err, took, received)
			}
		})
	}
}

func TestSeveralFaults(t *testing.T) {
	simulate(t, "two are frozen", func(c *cluster) {
		c.calls(query)
		c.set(0, frozen)
		c.set(1, frozen)
		if waited := c.calls(query); waited != hedgeAfter { // by then, pings have found the second one
			c.Errorf("the queries waited for %v", waited)
		}
	})
	simulate(t, "one is frozen, and the others refuse", func(c *cluster) {
		c.set(0, refusing)
		c.set(1, refusing)
		c.set(2, frozen)
		for _, want := range []time.Duration{hedgeAfter, pingInterval} {
			if took, err := c.call(update); took != want || outcome.Of(err) != outcome.ProxyConnect {
				c.Errorf("got %v after %v, want the refusal after %v", err, took, want)
			}
		}
	})
	for name, f := range map[string]fault{"all are dead": dead, "all are frozen": frozen} {
		simulate(t, name, func(c *cluster) {
			for i := range addresses {
				c.set(i, f)
			}
			if _, err := c.call(update); outcome.Of(err) != outcome.Unsent {
				c.Errorf("got %v", err)
			}
			c.set(1, fault{})
			c.calls(update)
		})
	}
	simulate(t, "all stall during an update", func(c *cluster) {
		c.calls(update)
		for i := range addresses {
			c.set(i, frozen)
		}
		time.AfterFunc(2*silenceLimit, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.faults = [3]fault{}
		})
		if _, err := c.call(update); err != nil {
			c.Error(err)
		}
	})
}

func TestShortDeadline(t *testing.T) {
	for _, idempotent := range []bool{query, update} {
		simulate(t, fmt.Sprint("idempotent ", idempotent), func(c *cluster) {
			c.set(0, frozen)
			ctx, cancel := context.WithTimeout(c.Context(), 100*time.Millisecond)
			defer cancel()
			if _, err := c.client.Call(ctx, "call", argument(0), idempotent); err != nil {
				c.Error(err)
			}
		})
	}
}

// The calls of a pipeline move to other gateways in order, and their pauses do not add up.
func TestPipeline(t *testing.T) {
	for idempotent, f := range map[bool]fault{update: refusing, query: frozen} {
		simulate(t, fmt.Sprint("idempotent ", idempotent), func(c *cluster) {
			c.calls(idempotent)
			c.take()
			c.set(0, f)
			began := time.Now()
			p := c.client.Pipeline()
			var pending []func() ([]byte, error)
			var want []uint64
			for i := range 20 {
				pending = append(pending, p.Send(c.Context(), "call", argument(i), idempotent))
				want = append(want, uint64(i))
			}

			for i, wait := range pending {
				if _, err := wait(); err != nil || p.Draining() != (i < 19) {
					c.Fatalf("call %d: %v, draining: %v", i, err, p.Draining())
				}
			}
			if _, executed := c.take(); !slices.Equal(executed, want) || time.Since(began) > hedgeAfter {
				c.Errorf("executed %v in %v", executed, time.Since(began))
			}
		})
	}
}

func TestDial(t *testing.T) {
	simulate(t, "one is frozen", func(c *cluster) {
		c.set(0, frozen)
		for _, want := range addresses[1:] {
			l, err := c.client.Dial(c.Context())
			if err != nil {
				c.Fatal(err)
			}
			defer l.Release()
			if l.Conn.Addr() != want {
				c.Errorf("got %s, want %s", l.Conn.Addr(), want)
			}
		}
	})
}

func TestSplit(t *testing.T) {
	for list, want := range map[string][]string{
		"a:1":                  {"a:1"},
		" a:1 ,,[::1]:2, a:1,": {"a:1", "[::1]:2"},
		"":                     {""},
		" , ":                  {" , "},
	} {
		if got := Split(list); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", list, got, want)
		}
	}
}

func TestServerName(t *testing.T) {
	for configured, want := range map[string]string{"": "::1", "cluster": "cluster"} {
		config := &tls.Config{ServerName: configured}
		if got := withServerName(config, "[::1]:9197").ServerName; got != want || config.ServerName != configured {
			t.Errorf("%q: got %q, and the caller's configuration has %q", configured, got, config.ServerName)
		}
	}
}

func TestBalancer(t *testing.T) {
	for want, b := range map[int][connections]int{0: {1, 1, 1, 1, 1, 1, 1, 1}, 2: {1, 1}, 3: {1, 1, 1, 0, 1, 1, 1, 1}} {
		if got := leastBusy(b[:]); got != want {
			t.Errorf("%v: got connection %d, want %d", b, got, want)
		}
	}
}
