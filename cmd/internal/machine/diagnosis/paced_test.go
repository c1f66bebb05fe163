package diagnosis

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// crowded is a network on which each call takes the longer, the more are in progress.
type crowded struct {
	hanging
	calls *atomic.Int64
}

func (c crowded) Status(ctx context.Context, _, _ string) (map[string]string, error) {
	defer c.calls.Add(-1)
	c.calls.Add(1)
	time.Sleep(time.Millisecond) // meanwhile, the other calls begin

	wait.Sleep(ctx, time.Duration(c.calls.Load())*10*time.Millisecond)
	return map[string]string{}, ctx.Err()
}

// askServers asks some servers for their status, and returns how many have answered.
func askServers(t *testing.T, network Network, n int) (answered int) {
	o := Observation{answers: map[string]answer{}}
	for i := range n {
		o.registered = append(o.registered, manifest.Server{ID: fmt.Sprint(i), Identity: coord.Identity{Host: "127.0.0.1", Port: 1000 + i}})
	}

	ask(t.Context(), network, []Observation{o}, nil)
	for _, a := range o.answers {
		if a.err == nil {
			answered++
		}
	}
	return answered
}

func TestManyHealthyServersAnswer(t *testing.T) {
	for _, n := range []int{1, 30, 300, 3000} {
		synctest.Test(t, func(t *testing.T) {
			if answered := askServers(t, crowded{calls: new(atomic.Int64)}, n); answered != n {
				t.Errorf("%d of %d servers have answered", answered, n)
			}
		})
	}
}

// busy is a network whose one processor needs some time for each call, in the order of their arrival.
type busy struct {
	hanging
	processor chan struct{}
	cost      time.Duration
}

func (b busy) Status(ctx context.Context, _, _ string) (map[string]string, error) {
	b.processor <- struct{}{}
	time.Sleep(b.cost)
	<-b.processor
	return map[string]string{}, ctx.Err()
}

func TestServersOfABusyMachineAnswer(t *testing.T) {
	for _, cost := range []time.Duration{5 * time.Millisecond, 20 * time.Millisecond, 55 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			network := busy{processor: make(chan struct{}, 1), cost: cost}
			if answered := askServers(t, network, 300); answered != 300 {
				t.Errorf("with %v for each call, %d of 300 servers have answered", cost, answered)
			}
		})
	}
}

func TestManyFrozenServersTakeLittleLonger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		answered := askServers(t, hanging{}, 100)
		if took := time.Since(began); answered != 0 || took > 2*statusLimit {
			t.Errorf("%d servers have answered after %v", answered, took)
		}
	})
}
