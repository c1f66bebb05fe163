package gateways

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// where makes a call, and returns a text that identifies its gateway and connection.
func (c *cluster) where(method string, idempotent bool) string {
	result, err := c.client.Call(c.Context(), method, argument(0), idempotent)
	if err != nil {
		c.Error(err)
	}
	return string(result)
}

// answerWhere adds the methods for where, whose calls take some time.
func (c *cluster) answerWhere(delay time.Duration) {
	for i, s := range c.servers {
		for _, method := range []string{"where", "predict"} {
			s.HandleUnbounded(method, func(ctx context.Context, r *rpc.Request, out []byte) ([]byte, error) {
				wait.Sleep(ctx, delay)
				return mpack.AppendUint(out, uint64(i)<<32|r.Conn), nil
			})
		}
	}
}

func TestSequentialUpdatesShareAConnection(t *testing.T) {
	for name, test := range map[string]struct {
		delay    time.Duration
		queriers int
		predicts bool
	}{
		"short ones":       {delay: time.Millisecond},
		"long ones":        {delay: 2 * time.Second},
		"beside queries":   {delay: 3 * time.Millisecond, queriers: 20},
		"with predictions": {delay: time.Millisecond, predicts: true},
	} {
		simulate(t, name, func(c *cluster) {
			c.answerWhere(test.delay)
			for range test.queriers {
				defer wait.Go(c.Context(), func(ctx context.Context) {
					for wait.Sleep(ctx, time.Millisecond) {
						c.where("where", query)
					}
				})()
			}

			used := map[string]bool{}
			for range 20 {
				used[c.where("where", update)] = true
				if test.predicts {
					used[c.where("predict", query)] = true
				}
			}
			if len(used) != 1 {
				c.Errorf("%d connections were used", len(used))
			}
		})
	}
}

func TestConcurrentUpdatesHaveConnectionsOfTheirOwn(t *testing.T) {
	simulate(t, "up to the limit", func(c *cluster) {
		c.answerWhere(time.Second)
		var used sync.Map
		var calls sync.WaitGroup
		for range updateConnections {
			calls.Go(func() {
				if _, shared := used.LoadOrStore(c.where("where", update), true); shared {
					c.Error("two updates have shared a connection")
				}
			})
		}
		calls.Wait()
	})
}
