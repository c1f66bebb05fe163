package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// This file destroys the node of etcd's leader with its disk while a client sends updates, and checks that none is lost.

const (
	updatesPerPhase = 50 // updates before the kill, and again after the election
	updatePause     = 10 * time.Millisecond
)

// counter is a client that gives each update a label of its own, so that each can be found in a model.
type counter struct {
	count atomic.Int64 // the length of acknowledged

	mu           sync.Mutex
	acknowledged []string // the labels of the acknowledged updates
	failed       int
}

// run sends updates until stop is done. Only ctx interrupts a call.
func (c *counter) run(ctx, stop context.Context, proxy *client.Client) {
	for i := 1; wait.Sleep(stop, updatePause); i++ {
		c.send(ctx, proxy, fmt.Sprint("update ", i))
	}
}

// send sends one update to a proxy or a server.
func (c *counter) send(ctx context.Context, to *client.Client, label string) {
	_, err := to.Classifier(name).Train(ctx, client.Example{Label: label, Data: client.Datum{"one": 1}})

	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.failed++
		return
	}
	c.acknowledged = append(c.acknowledged, label)
	c.count.Add(1)
}

// awaitMore waits until the updates of another phase have been acknowledged.
func (c *counter) awaitMore(ctx context.Context, f *fleet) error {
	goal := c.count.Load() + updatesPerPhase
	return f.until(ctx, func(context.Context) error {
		if c.count.Load() < goal {
			return errors.New("the cluster acknowledges too few updates")
		}
		return nil
	})
}

// compare returns an error unless a model's counts of labels have each acknowledged update exactly once.
func compare(acknowledged []string, counts map[string]uint64) error {
	lost, repeated := 0, 0
	for _, label := range acknowledged {
		switch n := counts[label]; {
		case n == 0:
			lost++
		case n > 1:
			repeated++
		}
	}
	if lost+repeated > 0 {
		return fmt.Errorf("of %d acknowledged updates, %d are lost and %d count more than once", len(acknowledged), lost, repeated)
	}
	return nil
}

// failover shows that the cluster survives the loss of its leader's node.
func (t *trainer) failover(ctx context.Context, f *fleet) error {
	ctx, cancel := context.WithTimeout(ctx, trainingTimeout)
	defer cancel()
	if err := t.proxy.Classifier(name).Clear(ctx); err != nil {
		return err
	}
	fmt.Fprintln(t.out, "failover: a client sends updates through all proxies, and counts those that are acknowledged")
	var c counter
	victim, err := t.killLeader(ctx, f, &c)
	if err != nil {
		return err
	}
	fmt.Fprintf(t.out, "  %d updates acknowledged, %d not; %s starts again with an empty disk\n", len(c.acknowledged), c.failed, victim.name)
	if err := f.launchServer(victim, showOptions...); err != nil {
		return err
	}
	if err := f.launchProxy(f.proxyOf(victim)); err != nil {
		return err
	}
	if err := f.awaitReady(ctx); err != nil {
		return err
	}
	if err := f.until(ctx, func(ctx context.Context) error { return t.verify(ctx, c.acknowledged) }); err != nil {
		return err
	}
	fmt.Fprintf(t.out, "  nothing was lost: after a MIX, each of the %d servers has all %d updates, exactly once\n\n", servers, len(c.acknowledged))
	return nil
}

// killLeader destroys the node of etcd's leader while a client keeps sending updates. It returns that node.
func (t *trainer) killLeader(ctx context.Context, f *fleet, c *counter) (*node, error) {
	stopSending := wait.Go(ctx, func(stop context.Context) { c.run(ctx, stop, t.proxy) })
	defer stopSending()
	if err := c.awaitMore(ctx, f); err != nil {
		return nil, err
	}
	victim, err := f.awaitLeader(ctx)
	if err != nil {
		return nil, err
	}

	// The proxies may have sent all updates to other servers, so the victim gets some directly, which only it has learned.
	for i := range updatesPerPhase {
		c.send(ctx, t.servers[slices.Index(f.nodes, victim)], fmt.Sprint("direct update ", i+1))
	}

	proxyPIDs, err := f.proxyOf(victim).kill()
	if err != nil {
		return nil, err
	}
	pids, err := victim.kill()
	if err != nil {
		return nil, err
	}
	if err := os.RemoveAll(victim.disk); err != nil {
		return nil, err
	}
	killed := time.Now()
	fmt.Fprintf(t.out, "  after %d updates: kill -9 %s, the proxy, the server and the etcd member of %s, the leader\n",
		c.count.Load(), strings.Join(append(proxyPIDs, pids...), " "), victim.name)
	fmt.Fprintf(t.out, "  rm -r %s, its disk, with at least %d updates that no MIX has shared\n", filepath.Base(victim.disk), updatesPerPhase)
	leader, err := f.awaitLeader(ctx)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(t.out, "  after %d updates: %s is the new leader, %.1f s later\n", c.count.Load(), leader.name, time.Since(killed).Seconds())
	return victim, c.awaitMore(ctx, f)
}

// verify starts a MIX, and compares the model of each server with the acknowledged updates.
func (t *trainer) verify(ctx context.Context, acknowledged []string) error {
	if err := t.mix(ctx); err != nil {
		return err
	}
	for i, server := range t.servers {
		counts, err := server.Classifier(name).GetLabels(ctx)
		if err == nil {
			err = compare(acknowledged, counts)
		}
		if err != nil {
			return fmt.Errorf("server %d: %w", i+1, err)
		}
	}
	return nil
}
