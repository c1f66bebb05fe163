package machines

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

const (
	overloadTime   = time.Minute
	callerPatience = 2 * time.Second

	// scanningConfig compares a query with all examples, so a small request costs far more than its way to the server.
	scanningConfig = `{"method": "euclidean", "parameter": {"nearest_neighbor_num": 5, "local_sensitivity": 1},
		"converter": {"num_rules": [{"key": "*", "type": "num"}]}}`
)

// With three times the load that the cluster can answer, no server withdraws, memory stays bounded, and most of the
// best rate is still answered in time.
func BenchmarkGoalOverload(b *testing.B) {
	onDegradable(b, func(d *degradable) {
		model := d.createScanningModel()
		best := max(model.closedLoop(3), model.closedLoop(12))
		before := d.residentMemory()

		var answered float64
		var loading sync.WaitGroup
		loading.Go(func() { answered = model.openLoop(3 * best) })
		firstHalf := d.peakMemory(overloadTime / 2)
		secondHalf := d.peakMemory(overloadTime / 2)
		loading.Wait()

		goal.Report("calls per second at best", best)
		goal.AtLeast(b, "share of the best rate that is answered under three times that load", answered/best, 0.7)
		goal.AtMost(b, "withdrawals under overload", d.loggedWithdrawals(), 0)
		goal.AtMost(b, "peak memory under overload, relative to before", max(firstHalf, secondHalf)/before, 2)
		goal.AtMost(b, "peak memory in the second half of the overload, relative to the first", secondHalf/firstHalf, 1.2)
	})
}

// scanningModel is a classifier with costly queries.
type scanningModel struct {
	goclient.Classifier
	ctx context.Context
}

func (d *degradable) createScanningModel() scanningModel {
	const name, batches, batchSize = "scanning", 50, 1000
	first := d.machines[0]
	config := harness.WriteFile(d.TB, "config.json", scanningConfig)
	first.Run(d.TB, "jubatus", "model", "create", name, "--type", "classifier", "--config", config, "--servers", "3")
	d.clients[name] = printClient(d.TB, first, d.application, name)
	d.dialServers(name)
	model := scanningModel{d.clients[name].dial(d.TB).Classifier(name), d.Context()}

	for range batches {
		if err := model.train(d.Context(), batchSize); err != nil {
			d.Fatal(err)
		}
	}
	for _, m := range d.machines {
		poll.Until(d.TB, m.IP+" has all examples", func() bool {
			labels, _ := d.servers[seat{m, name}].Classifier(name).GetLabels(d.Context())
			return labels["0"]+labels["1"] == batches*batchSize
		})
	}
	return model
}

func scatteredRows(n int) (rows []goclient.Datum) {
	for range n {
		rows = append(rows, goclient.Datum{"x": rand.Float64(), "y": rand.Float64(), "z": rand.Float64()})
	}
	return rows
}

func (m scanningModel) train(ctx context.Context, n int) error {
	var examples []goclient.Example
	for i, row := range scatteredRows(n) {
		examples = append(examples, goclient.Example{Label: fmt.Sprint(i % 2), Data: row})
	}
	_, err := m.Train(ctx, examples...)
	return err
}

// call makes a call, and reports whether it was answered in time. One in twenty is an update.
func (m scanningModel) call() bool {
	ctx, cancel := context.WithTimeout(m.ctx, callerPatience)
	defer cancel()
	if rand.IntN(20) == 0 {
		return m.train(ctx, 1) == nil
	}
	_, err := m.Classify(ctx, scatteredRows(40)...)
	return err == nil
}

// closedLoop returns the answers per second for some callers that each wait for one call before the next.
func (m scanningModel) closedLoop(callers int) float64 {
	var answered atomic.Int64
	var calling sync.WaitGroup
	began := time.Now()
	for range callers {
		calling.Go(func() {
			for time.Since(began) < 5*time.Second {
				if m.call() {
					answered.Add(1)
				}
			}
		})
	}
	calling.Wait()
	return float64(answered.Load()) / time.Since(began).Seconds()
}

// openLoop returns the answers per second for calls that begin at a rate, whatever happens to the earlier ones.
func (m scanningModel) openLoop(rate float64) float64 {
	var answered atomic.Int64
	var calling sync.WaitGroup
	began := time.Now()
	gap := time.Duration(float64(time.Second) / rate)
	for due := gap; due < overloadTime; due += gap {
		time.Sleep(due - time.Since(began))
		calling.Go(func() {
			if m.call() {
				answered.Add(1)
			}
		})
	}
	calling.Wait()
	return float64(answered.Load()) / time.Since(began).Seconds()
}

// residentMemory returns the bytes of all processes of the cluster.
func (d *degradable) residentMemory() (bytes float64) {
	for _, m := range d.machines {
		for _, pid := range m.Processes(d.TB) {
			bytes += float64(harness.Memory(d.TB, pid))
		}
	}
	return bytes
}

func (d *degradable) peakMemory(during time.Duration) (bytes float64) {
	for began := time.Now(); time.Since(began) < during; time.Sleep(time.Second) {
		bytes = max(bytes, d.residentMemory())
	}
	return bytes
}

// loggedWithdrawals counts in the logs, because a server may have returned before it answers a call for its status.
func (d *degradable) loggedWithdrawals() (n float64) {
	for _, m := range d.machines {
		log, err := os.ReadFile(filepath.Join(m.Home(), "log"))
		if err != nil {
			d.Fatal(err)
		}
		n += float64(strings.Count(string(log), "this server withdraws"))
	}
	return n
}
