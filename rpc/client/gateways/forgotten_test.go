package gateways

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
)

// openAndForget makes calls until the client has all its connections, and then lets a NAT forget them.
func (c *cluster) openAndForget() {
	for i := range c.servers {
		c.set(i, fault{delay: time.Millisecond})
	}

	var calls sync.WaitGroup
	for range connections * len(c.client.all) {
		calls.Go(func() {
			if _, err := c.call(query); err != nil {
				c.Error(err)
			}
		})
	}
	calls.Wait()
	c.forgotten.Store(c.dials.Load())
}

func TestForgottenConnections(t *testing.T) {
	simulate(t, "one address", func(c *cluster) {
		c.client = New(addresses[:1], rpc.ClientOptions{Dial: c.dial}, time.Minute)
		defer c.client.Close()
		c.openAndForget()

		ctx, cancel := context.WithTimeout(c.Context(), 10*time.Millisecond)
		defer cancel()
		if _, err := c.client.Call(ctx, "call", argument(0), query); !errors.Is(err, rpc.ErrTimeout) {
			c.Fatalf("the call on a dead connection: %v", err)
		}
		c.openAndForget() // which fails if a call meets another dead one
	})

	simulate(t, "several addresses", func(c *cluster) {
		c.openAndForget()
		time.Sleep(freshFor)

		if took, err := c.call(update); err != nil || took > silenceLimit+pingInterval {
			c.Errorf("an update took %v: %v", took, err)
		}
	})
}
