package gateways

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

var (
	isolated = fault{level: wire.Isolated}
	unready  = fault{level: wire.Unready}
)

// New, idle and busy clients use only the best gateways that answer, without any delay.
func TestStanding(t *testing.T) {
	for name, test := range map[string]struct {
		faults [3]fault
		used   [3]bool
	}{
		"one is isolated":   {[3]fault{isolated, {}, {}}, [3]bool{false, true, true}},
		"one is good":       {[3]fault{unready, isolated, {}}, [3]bool{false, false, true}},
		"after an election": {[3]fault{isolated, unready, unready}, [3]bool{false, true, true}},
		"all are isolated":  {[3]fault{isolated, isolated, isolated}, [3]bool{true, true, true}},
		"two are dead":      {[3]fault{dead, isolated, dead}, [3]bool{false, true, false}},
	} {
		for _, client := range []string{"new", "idle", "busy"} {
			for _, idempotent := range []bool{query, update} {
				simulate(t, fmt.Sprint(name, ", ", client, ", idempotent ", idempotent), func(c *cluster) {
					if client != "new" {
						c.calls(idempotent)
					}
					if client == "idle" {
						time.Sleep(time.Second)
					}
					for i, f := range test.faults {
						c.set(i, f)
					}
					if client == "busy" {
						c.calls(idempotent)
					}

					c.take()
					waited := c.calls(idempotent)
					got, _ := c.take()
					right := [3]bool{got[0] > 0, got[1] > 0, got[2] > 0} == test.used
					if idempotent == update { // they stay with one of these gateways
						only := slices.Index(got[:], 30)
						right = only >= 0 && test.used[only]
					}
					if waited > 0 || !right {
						c.Errorf("the gateways got %v calls, which waited for %v", got, waited)
					}
				})
			}
		}
	}
}

func TestIsolatedIsLastResort(t *testing.T) {
	for name, test := range map[string]struct {
		fault fault
		moved int
	}{
		"slow":     {fault{delay: 5 * time.Second}, 0},
		"refusing": {refusing, 0},
		"frozen":   {frozen, 1},
		"dead":     {dead, 1},
	} {
		simulate(t, name, func(c *cluster) {
			c.set(1, isolated)
			c.set(2, isolated)
			c.calls(query)
			c.set(0, test.fault)

			took, err := c.call(query)
			expected := err == nil || outcome.Of(err) == test.fault.err
			if got, _ := c.take(); !expected || got[1]+got[2] != test.moved || took > max(test.fault.delay, hedgeAfter) {
				c.Errorf("got %v after %v, with %v calls", err, took, got)
			}
		})
	}
}

func TestPipelineLeavesIsolated(t *testing.T) {
	simulate(t, "it is never empty", func(c *cluster) {
		p := c.client.Pipeline()
		pending := p.Send(c.Context(), "call", argument(0), update)
		c.set(0, isolated)

		began := time.Now()
		for !p.Draining() {
			time.Sleep(10 * time.Millisecond)
			next := p.Send(c.Context(), "call", argument(0), update)
			if _, err := pending(); err != nil || time.Since(began) > reportLifetime {
				c.Fatalf("got %v after %v", err, time.Since(began))
			}
			pending = next
		}
	})
}
