package gateways

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
)

// All gateways share a server, which gets three times the queries that it can answer.
func TestOverload(t *testing.T) {
	const cost, patience, duration = 30 * time.Millisecond, time.Second, 30 * time.Second
	simulate(t, "most of its work is of use", func(c *cluster) {
		server := make(chan struct{}, 1)
		for _, s := range c.servers {
			s.HandleUnbounded("costly", func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
				server <- struct{}{}
				time.Sleep(cost)
				<-server
				return out, nil
			})
		}

		var answered atomic.Int64
		var callers sync.WaitGroup
		for range 3 * duration / cost {
			time.Sleep(cost / 3)
			callers.Go(func() {
				ctx, cancel := context.WithTimeout(c.Context(), patience)
				defer cancel()
				if _, err := c.client.Call(ctx, "costly", argument(0), query); err == nil {
					answered.Add(1)
				}
			})
		}
		callers.Wait()

		if share := float64(answered.Load()) / float64(duration/cost); share < 0.7 {
			c.Errorf("%.2f of the server's capacity was answered in time", share)
		}
	})
}
