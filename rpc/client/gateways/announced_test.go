package gateways

import (
	"context"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
)

// The first gateway announces its reply, and gets a fault a second later. The others would answer at once.
func TestAnnouncedQuery(t *testing.T) {
	const cost = 5 * time.Second
	for name, test := range map[string]struct {
		fault       fault
		timeout     time.Duration
		least, most time.Duration
	}{
		"healthy":       {fault{}, time.Minute, cost, cost},
		"frozen":        {frozen, time.Minute, time.Second, time.Second + hedgeAfter},
		"dead":          {dead, time.Minute, time.Second, time.Second + hedgeRecheck},
		"unready":       {unready, time.Minute, time.Second, time.Second + pingInterval + hedgeRecheck},
		"short timeout": {fault{}, hedgeAfter + 4*time.Second, hedgeAfter + 3*time.Second, hedgeAfter + 3*time.Second},
	} {
		simulate(t, name, func(c *cluster) {
			c.servers[0].HandleAsync("costly", func(_ context.Context, _ *rpc.Request, reply *rpc.Reply) {
				reply.Announce(nil)
				time.AfterFunc(cost, func() { reply.Send(nil, nil) })
			})
			for _, s := range c.servers[1:] {
				s.HandleAsync("costly", func(_ context.Context, _ *rpc.Request, reply *rpc.Reply) { reply.Send(nil, nil) })
			}

			ctx, cancel := context.WithTimeout(c.Context(), test.timeout)
			defer cancel()
			go func() {
				defer cancel()
				began := time.Now()
				_, err := c.client.Call(ctx, "costly", argument(0), query)
				if took := time.Since(began); err != nil || took < test.least || took > test.most {
					c.Errorf("got %v after %v", err, took)
				}
			}()

			time.Sleep(time.Second)
			c.set(0, test.fault)
			time.Sleep(test.timeout)
		})
	}
}
