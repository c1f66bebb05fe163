package bench

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// A small call costs three machines, with their gateways and etcd, little more than it costs one server.
func BenchmarkGoalClusterCall(b *testing.B) {
	const connections, turns = 32, 7
	alone := &harness.Server{Addr: porttest.Addr(b)}
	_, port, _ := strings.Cut(alone.Addr, ":")
	alone.Program = harness.Launch(b, "jubatus", "serve", "classifier", "--port", port)
	alone.Await(b)
	defer alone.Stop(b)
	cluster := harness.StartLocalCluster(b)
	harness.ExpectOutput(b, 0, "answers", "model", "create", "m", "--type", "classifier", "--servers", "3")

	// measure returns the CPU seconds for each call, and the calls in a second.
	measure := func(addr, path, body string, pids []int) (cost, rate float64) {
		const duration = 2 * time.Second
		before := usageOf(b, pids)
		calls := float64(repeatCall(b, addr, httpExchange(addr, path, []byte(body)), connections, duration))
		return (usageOf(b, pids).cpu - before.cpu).Seconds() / calls, calls / duration.Seconds()
	}

	random := rand.New(rand.NewPCG(5, 6))
	for _, method := range []string{"train", "classify"} {
		var ratios, ownRates, sharedRates []float64
		for range turns {
			body := smallExamples(random, 1)
			if method == "classify" {
				body = fmt.Sprintf("[%s]", smallRow(random))
			} else { // with both labels, there is something to learn
				seed := smallExamples(random, 300)
				cluster[0].Answers(b, "/v1/m/train", seed, http.StatusOK, "300")
				(&harness.LocalMachine{Gateway: alone.Addr}).Answers(b, "/v1/train", seed, http.StatusOK, "300")
			}
			own, ownRate := measure(alone.Addr, "/v1/"+method, body, []int{alone.Process.Pid})
			shared, sharedRate := measure(cluster[0].Gateway, "/v1/m/"+method, body, processesOf(b, cluster))
			ratios = append(ratios, shared/own)
			ownRates, sharedRates = append(ownRates, ownRate), append(sharedRates, sharedRate)
		}

		goal.Median(b, "CPU time of "+method+" by HTTP, three machines / one server", ratios, 2.2)
		goal.Report("calls of "+method+" in a second, one server", slices.Sorted(slices.Values(ownRates))[turns/2])
		goal.Report("the same, three machines on the same processors", slices.Sorted(slices.Values(sharedRates))[turns/2])
	}
}

// Idle models cost little CPU time, and a trickle of updates writes little.
func BenchmarkGoalClusterAtRest(b *testing.B) {
	const settling, resting, trickling = 10 * time.Second, 20 * time.Second, 2 * time.Minute
	cluster := harness.StartLocalCluster(b)
	models := strings.Fields("m0 m1 m2 m3 m4 m5 m6 m7 m8 m9")
	create := func() {
		for _, name := range models {
			harness.ExpectOutput(b, 0, "answers", "model", "create", name, "--type", "classifier", "--servers", "3")
		}
	}

	// during returns a machine's percent of a core, and its megabytes in an hour, while each second has a step.
	during := func(d time.Duration, step func()) (percent, megabytes float64) {
		pids, began := processesOf(b, cluster), time.Now()
		before := usageOf(b, pids)
		for tick := time.Tick(time.Second); time.Since(began) < d; <-tick {
			step()
		}
		after, machineTime := usageOf(b, pids), time.Since(began)*time.Duration(len(cluster))
		return 100 * (after.cpu - before.cpu).Seconds() / machineTime.Seconds(), float64(after.written-before.written) / 1e6 / machineTime.Hours()
	}

	var ratios []float64
	for range 3 {
		time.Sleep(settling)
		empty, _ := during(resting, func() {})
		create()
		time.Sleep(settling)
		idle, _ := during(resting, func() {})
		ratios = append(ratios, idle/empty)
		goal.Report("percent of a core for a machine without models", empty)
		goal.Report("the same with ten idle models", idle)
		for _, name := range models {
			harness.ExpectOutput(b, 0, "", "model", "delete", name, "--yes")
		}
	}
	goal.Median(b, "CPU time of a machine with ten idle models / without", ratios, 2)

	// The time includes the models' first versions, and the first rows, for which a MIX is largest.
	create()
	random := rand.New(rand.NewPCG(7, 8))
	busy, written := during(trickling, func() {
		for _, name := range models {
			cluster[0].Answers(b, "/v1/"+name+"/train", smallExamples(random, 1), http.StatusOK, "1")
		}
	})
	goal.Report("percent of a core for a machine whose ten models each get an update a second", busy)
	goal.AtMost(b, "MB that a machine writes in an hour for each of them", written/float64(len(models)), 40)
}

// smallRow returns five numbers and ten categories in JSON.
func smallRow(random *rand.Rand) []byte {
	row := map[string]any{}
	for i := range 5 {
		row[fmt.Sprint("n", i)] = float64(int(1000*random.NormFloat64())) / 1000
	}
	for i := range 10 {
		row[fmt.Sprint("c", i)] = fmt.Sprint("v", random.IntN(20))
	}
	text, _ := json.Marshal(row) // it has only strings and finite numbers
	return text
}

// smallExamples returns the argument of train for n rows.
func smallExamples(random *rand.Rand, n int) string {
	examples := make([]string, n)
	for i := range examples {
		examples[i] = fmt.Sprintf(`["%d", %s]`, random.IntN(2), smallRow(random))
	}
	return "[" + strings.Join(examples, ",") + "]"
}

// processesOf returns the agents of some machines, and all processes that descend from them.
func processesOf(b *testing.B, machines []*harness.LocalMachine) (pids []int) {
	children := map[int][]int{}
	for _, pid := range harness.AllProcesses(b) {
		parent := int(procField(pid, "status", "PPid"))
		children[parent] = append(children[parent], pid)
	}
	for _, m := range machines {
		pids = append(pids, m.Process.Pid)
	}
	for i := 0; i < len(pids); i++ {
		pids = append(pids, children[pids[i]]...)
	}
	return pids
}

// usage is what some processes have used so far.
type usage struct {
	cpu     time.Duration
	written int64 // bytes that go to a disk
}

func usageOf(b *testing.B, pids []int) (u usage) {
	for _, pid := range pids {
		u.cpu += harness.CPU(b, pid).Total()
		u.written += procField(pid, "io", "write_bytes")
	}
	return u
}

// procField returns a number in a file of /proc/PID, or 0 if the process has ended.
func procField(pid int, file, name string) (n int64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	_, rest, _ := strings.Cut(string(text), "\n"+name+":")
	_, _ = fmt.Sscan(rest, &n)
	return n
}

// BenchmarkGoalIdleMachine measures the memory of a machine with ten empty models.
func BenchmarkGoalIdleMachine(b *testing.B) {
	s := harness.StartLocalMachine(b)
	for _, typ := range strings.Fields("anomaly bandit burst classifier clustering graph nearest_neighbor recommender regression stat") {
		harness.ExpectOutput(b, 0, "answers", "model", "create", typ, "--type", typ, "--servers", "1")
	}
	time.Sleep(30 * time.Second)
	kB, n := 0, 0
	for _, pid := range harness.AllProcesses(b) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // the process may have ended
		if pid != s.Process.Pid && !strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", s.Process.Pid)) {
			continue
		}
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", pid))
		_, rest, _ := strings.Cut(string(text), "\nPss:")
		var own int
		if _, failed := fmt.Sscan(rest, &own); err != nil || failed != nil {
			b.Fatal(err, failed)
		}
		kB, n = kB+own, n+1
	}
	goal.Share(b, fmt.Sprintf("the PSS of %d processes, %d MB, as a share of 400 MB", n, kB>>10), float64(kB>>10)/400, 1)
}
