package deploy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
)

const (
	callLimit = 15 * time.Second // longer than a gateway's, whose error says more
	callPause = 40 * time.Millisecond

	// progressCalls is how many calls are answered before a step, and after it.
	progressCalls = 100

	// maxCrossings is the number of gateways that a step stops at most. MessagePack-RPC cannot announce the end of
	// a connection, so one update can cross it each time, and its client does not learn the outcome.
	maxCrossings = 3
)

// availability is what clients can expect during a step.
type availability int

const (
	allCalls availability = iota // no call fails, except for maxCrossings
	outage                       // any call may fail, and the first server to return may lack the latest rows
)

// tally counts the examples of a label.
type tally struct{ acknowledged, unknown uint64 }

// ledger has the updates that a cluster has acknowledged.
type ledger struct {
	examples map[string]tally // each step has a label, so that its unknown outcomes hide no later loss
	rows     []string
}

// workload is the clients of a cluster with one model that mixes, and one whose rows have owners.
type workload struct {
	access
	jubatus  command // runs on a machine of the cluster
	verified int     // how many rows have been read after their step

	mu sync.Mutex
	ledger
}

func newWorkload(t *testing.T, jubatus command, addr string) *workload {
	t.Helper()
	jubatus.run(t, "model", "create", "mail", "--type", "classifier")
	jubatus.run(t, "model", "create", "shop", "--type", "recommender")
	return &workload{access: grant(t, jubatus, addr), jubatus: jubatus, ledger: ledger{examples: map[string]tally{}}}
}

func (w *workload) snapshot() ledger {
	w.mu.Lock()
	defer w.mu.Unlock()
	return ledger{maps.Clone(w.examples), slices.Clone(w.rows)}
}

// rowOf returns the values of a row.
func rowOf(id string) client.Datum { return client.Datum{"item" + id[len(id)-2:]: 1.0} }

// update trains the label, or writes a new row.
func (w *workload) update(ctx context.Context, c caller, label string, n int) error {
	if n%2 == 0 {
		id := fmt.Sprintf("%016x", rand.Uint64())
		if err := c.write(ctx, id, rowOf(id)); err != nil {
			return err
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.rows = append(w.rows, id)
		return nil
	}
	err := c.train(ctx, label)
	w.mu.Lock()
	defer w.mu.Unlock()
	count := w.examples[label]
	if err == nil {
		count.acknowledged++
	} else if !rpc.NotSent(err) && !errors.Is(err, syscall.ECONNREFUSED) {
		count.unknown++
	}
	w.examples[label] = count
	return err
}

// query classifies, or reads the latest or any acknowledged row. A wrong answer fails the test.
func (w *workload) query(ctx context.Context, t *testing.T, c caller, expected availability, n int) error {
	w.mu.Lock()
	rows := w.rows
	w.mu.Unlock()
	if expected != allCalls {
		rows = rows[:min(len(rows), w.verified+progressCalls/3)] // written before the first process stops
	}
	if n%3 == 0 || len(rows) == 0 {
		return c.classify(ctx)
	}
	id := rows[len(rows)-1]
	if n%3 == 1 {
		id = rows[rand.IntN(len(rows))]
	}
	row, err := c.read(ctx, id)
	if err == nil && !maps.Equal(row, rowOf(id)) {
		t.Errorf("%s: the acknowledged row %s is %v", time.Now().Format(time.TimeOnly), id, row)
	}
	return err
}

// outcomes are those of the queries or the updates of one step.
type outcomes struct {
	mu        sync.Mutex
	answered  int
	failures  []string
	crossings int // of the failures, those whose RPC connection the gateway has closed
	slowest   time.Duration
}

// repeat makes calls until ctx is done, and completes the last one.
func (o *outcomes) repeat(ctx context.Context, caller string, call func(ctx context.Context, n int) error) {
	for n := 0; wait.Sleep(ctx, callPause); n++ {
		began := time.Now()
		limited, cancel := context.WithTimeout(context.Background(), callLimit)
		err := call(limited, n)
		cancel()
		o.mu.Lock()
		if took := time.Since(began).Round(time.Millisecond); err == nil {
			o.answered, o.slowest = o.answered+1, max(o.slowest, took)
		} else {
			o.failures = append(o.failures, fmt.Sprintf("%s %s, after %v: %v", began.Format("15:04:05.000"), caller, took, err))
			if lost := (*rpc.CallError)(nil); errors.As(err, &lost) && !rpc.NotSent(err) && took < time.Second {
				o.crossings++
			}
		}
		o.mu.Unlock()
	}
}

// progress waits for further answers.
func (o *outcomes) progress(t *testing.T) {
	t.Helper()
	goal := -1
	await(t, func() error {
		o.mu.Lock()
		defer o.mu.Unlock()
		if goal < 0 {
			goal = o.answered + progressCalls
		}
		if o.answered < goal {
			return errors.New("calls are not answered")
		}
		return nil
	})
}

// report fails the test if calls have failed, except in an outage, and for some crossings.
func (o *outcomes) report(t *testing.T, kind string, expected availability, crossings int) string {
	if n := len(o.failures); n > min(crossings, o.crossings) && expected != outage {
		t.Errorf("%d %s have failed:\n%s", n, kind, strings.Join(slices.Delete(slices.Clone(o.failures), min(n, 10), max(min(n, 10), n-5)), "\n"))
	}
	return fmt.Sprintf("%d %s, %d failed, slowest %v", o.answered, kind, len(o.failures), o.slowest)
}

// during runs a step under load, until the cluster is healthy again. Then it verifies all updates so far.
func (w *workload) during(t *testing.T, name string, expected availability, f func(t *testing.T)) {
	t.Helper()
	step(t, name, func(t *testing.T) {
		var queries, updates outcomes
		var clients sync.WaitGroup
		ctx, cancel := context.WithCancel(t.Context())
		stop := sync.OnceFunc(func() {
			cancel()
			clients.Wait()
			t.Logf("%s; %s", queries.report(t, "queries", expected, 0), updates.report(t, "updates", expected, maxCrossings))
		})
		defer stop()
		callers := map[string]caller{"RPC": w.rpc(t), "HTTP": w.http(t, false), "HTTP with keep-alive": w.http(t, true)}
		for kind, c := range callers {
			clients.Go(func() {
				updates.repeat(ctx, kind, func(ctx context.Context, n int) error { return w.update(ctx, c, name, n) })
			})
			clients.Go(func() {
				queries.repeat(ctx, kind, func(ctx context.Context, n int) error { return w.query(ctx, t, c, expected, n) })
			})
		}
		updates.progress(t)
		f(t)
		await(t, func() error { return w.jubatus.try("cluster", "check") })
		updates.progress(t)
		queries.progress(t)
		stop()
		w.verify(t)
	})
}

// verify waits until the models have each acknowledged update once.
func (w *workload) verify(t *testing.T) {
	t.Helper()
	c := w.rpc(t)
	await(t, func() error {
		labels, err := c.Classifier("mail").GetLabels(t.Context())
		if err != nil {
			return err
		}
		for label, want := range w.examples {
			if got := labels[label]; got < want.acknowledged || got > want.acknowledged+want.unknown {
				return fmt.Errorf("the model has %d examples of %q, and the clients have counted %+v", got, label, want)
			}
		}
		ids, err := c.Recommender("shop").GetAllRows(t.Context())
		if err != nil {
			return err
		}
		slices.Sort(ids)
		for _, id := range w.rows {
			if _, found := slices.BinarySearch(ids, id); !found {
				return fmt.Errorf("the acknowledged row %s is missing", id)
			}
		}
		for ; w.verified < len(w.rows); w.verified++ {
			id := w.rows[w.verified]
			if row, err := c.read(t.Context(), id); err != nil || !maps.Equal(row, rowOf(id)) {
				return fmt.Errorf("the acknowledged row %s is %v: %w", id, row, err)
			}
		}
		return nil
	})
}

// rewind expects the models of a backup that began after a snapshot. Later updates may be in it.
func (w *workload) rewind(to ledger) {
	for label, now := range w.examples {
		kept := to.examples[label].acknowledged
		w.examples[label] = tally{kept, now.acknowledged + now.unknown - kept}
	}
	w.rows, w.verified = to.rows, 0
}
