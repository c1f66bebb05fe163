package bench

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

var manyModels = flag.Int("models", 300, "the larger number of models in BenchmarkGoalManyModels")

// BenchmarkGoalManyModels compares the life of a cluster with that of one with a tenth of its models. Each model has
// 100 declared columns and one server. With 300 models, it needs an idle machine and a long time.
func BenchmarkGoalManyModels(b *testing.B) {
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		need.Missing(b, "processor times are read from /proc")
	}
	few, many := runModels(b, *manyModels/10), runModels(b, *manyModels)
	for i, step := range many {
		what := fmt.Sprintf("%s: %d models against %d", step.name, *manyModels, *manyModels/10)
		goal.AtMost(b, what+", CPU time", step.cpu.Seconds()/few[i].cpu.Seconds(), 15)
		goal.AtMost(b, what+", requests to etcd", step.requests/few[i].requests, 15)
	}
}

// stepCost is what all processes, including the commands, have spent on one step.
type stepCost struct {
	name     string
	cpu      time.Duration
	requests float64
}

// runModels takes n models through all steps, and checks their answers.
func runModels(b *testing.B, n int) (costs []stepCost) {
	f := startFleet(b, n)
	measure := func(name string, step func()) {
		began, cpu, requests := time.Now(), descendantsCPU(b), f.requests()
		step()
		cost := stepCost{name, descendantsCPU(b) - cpu, f.requests() - requests}
		fmt.Printf("%d models, %s: %.1f s, %.2f s of CPU time, %.0f requests\n", n, name, time.Since(began).Seconds(), cost.cpu.Seconds(), cost.requests)
		costs = append(costs, cost)
	}

	config := f.wideConfig()
	measure("create", func() {
		f.eachModel(func(name string) error {
			_, err := f.try("model", "create", name, "--type", "classifier", "--servers", "1", "--config", config, "--wait", "10m")
			return err
		})
	})
	f.eachModel(f.train)
	f.mix()
	before := f.answers()
	f.awaitVersions()

	measure("list", func() {
		for range 5 { // one takes too little time to be measured
			if ready := strings.Count(f.run("model", "list", "--format", "json"), `"state":"ready"`); ready != n {
				b.Errorf("%d of %d models are ready", ready, n)
			}
		}
	})
	if out := f.run("cluster", "check"); !strings.HasPrefix(out, "nothing is wrong") {
		b.Error(out)
	}

	measure("restart", func() { f.restart(f.machines[2]) })
	f.expect(before)

	backup := filepath.Join(b.TempDir(), "backup.tar")
	measure("backup", func() { f.run("cluster", "backup", backup) })

	f.stop()
	f = startFleet(b, n)
	measure("restore", func() { f.run("cluster", "restore", "--force", "--wait", "1200", backup) })
	f.expect(before)
	f.stop()
	return costs
}

// fleet is a cluster of three machines on loopback.
type fleet struct {
	b        *testing.B
	models   int
	machines []*fleetMachine
}

type fleetMachine struct {
	harness.LocalMachine
	dir, member string
	// The requests to its member: the total, and the member's last counter, which restarts with it.
	requests, counter float64
}

func startFleet(b *testing.B, models int) *fleet {
	f := &fleet{b: b, models: models}
	for i := range 3 {
		servers := models/3 + 1
		host, port := fmt.Sprint("127.0.0.", i+1), porttest.Reserve(b, servers+10)
		m := &fleetMachine{dir: filepath.Join(harness.StateDir(b), "jubatus", "up"), member: fmt.Sprint(host, ":", port+1)}
		m.Gateway = fmt.Sprint(host, ":", port)
		m.Options = []string{
			"up", "--address", host, "--max_servers", strconv.Itoa(servers),
			"--gateway_port", strconv.Itoa(port), "--coord_port", strconv.Itoa(port + 1), "--port", strconv.Itoa(port + 3),
		}
		if i > 0 {
			m.dir = b.TempDir()
			invitation := harness.NextMachine.FindStringSubmatch(f.run("cert", "token"))[1]
			m.Options = append(m.Options, append(strings.Fields(invitation), "--dir", m.dir)...)
		}
		m.Start(b)
		f.machines = append(f.machines, m)
	}

	harness.Until(b, func() string {
		if _, err := f.try("cluster", "check"); err != nil {
			return err.Error()
		}
		return ""
	})
	return f
}

// stop ends all machines, and deletes the first one, which has the default directory.
func (f *fleet) stop() {
	for i := len(f.machines) - 1; i >= 0; i-- {
		_ = f.machines[i].Process.Signal(syscall.SIGINT) // Exit fails otherwise
		f.machines[i].Exit(f.b)
	}
	if err := os.RemoveAll(harness.StateDir(f.b)); err != nil {
		f.b.Fatal(err)
	}
}

// restart stops a machine, starts it again, and waits until all models answer.
func (f *fleet) restart(m *fleetMachine) {
	_ = m.Process.Signal(syscall.SIGINT) // it runs
	for !wait.Within(f.b.Context(), m.Done, 200*time.Millisecond) {
		m.count()
	}
	m.counter = 0

	m.Start(f.b)
	for i := range f.models {
		harness.Until(f.b, func() string {
			if _, err := f.call(modelName(i), "get_labels", "[]"); err != nil {
				return err.Error()
			}
			return ""
		})
	}
}

// try runs a command without a time limit, and returns its output.
func (f *fleet) try(args ...string) (string, error) {
	cmd := exec.CommandContext(f.b.Context(), harness.Binary(f.b), args...)
	cmd.Env = harness.Environment(f.b)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("jubatus %s: %w\n%s", strings.Join(args, " "), err, excerpt(string(out)))
	}
	return string(out), err
}

// excerpt returns both ends of an output. A check begins with its problems, and other commands end with their errors.
func excerpt(out string) string {
	const each = 1500
	if len(out) <= 2*each {
		return out
	}
	return out[:each] + "\n…\n" + out[len(out)-each:]
}

func (f *fleet) run(args ...string) string {
	out, err := f.try(args...)
	if err != nil {
		f.b.Fatal(err)
	}
	return out
}

func (f *fleet) call(model, method, body string) (string, error) {
	status, text := f.machines[0].Request("/v1/"+model+"/"+method, body)
	if status != http.StatusOK {
		return "", fmt.Errorf("%s of %s: %d %s", method, model, status, text)
	}
	return text, nil
}

func modelName(i int) string { return fmt.Sprint("customer", i) }

func columnName(i int) string { return fmt.Sprintf("customer_attribute_%04d", i) }

// eachModel calls do with the name of each model, four at a time.
func (f *fleet) eachModel(do func(name string) error) {
	var calls errgroup.Group
	calls.SetLimit(4)
	for i := range f.models {
		calls.Go(func() error { return do(modelName(i)) })
	}
	if err := calls.Wait(); err != nil {
		f.b.Fatal(err)
	}
}

// wideConfig returns the file of a configuration with declarations like those of "jubatus learn".
func (f *fleet) wideConfig() string {
	var config map[string]any
	if err := json.Unmarshal([]byte(f.run("config", "classifier")), &config); err != nil {
		f.b.Fatal(err)
	}
	columns := map[string]any{}
	for i := range 100 {
		columns[columnName(i)] = map[string]any{"kind": "category", "guessed": true}
	}
	config["columns"] = columns

	text, _ := json.MarshalIndent(config, "", "  ") // it has come from JSON
	return harness.WriteFile(f.b, "config.json", string(text))
}

// train teaches a model two labels that no other one has.
func (f *fleet) train(name string) error {
	_, err := f.call(name, "train", fmt.Sprintf(`[["%s yes", {%[2]q: "a"}], ["%[1]s no", {%[2]q: "b"}]]`, name, columnName(0)))
	return err
}

// mix completes the training of all models, since a MIX changes their scores slightly.
func (f *fleet) mix() {
	var models []struct {
		Name    string
		Servers []string
	}
	if err := json.Unmarshal([]byte(f.run("model", "list", "--format", "json")), &models); err != nil {
		f.b.Fatal(err)
	}
	for _, m := range models {
		if _, err := harness.CallOnce(f.b.Context(), m.Servers[0], "do_mix", m.Name); err != nil {
			f.b.Fatal(err)
		}
	}
}

// awaitVersions waits until the agents have kept the first version of each model, which is no cost of the next step.
func (f *fleet) awaitVersions() {
	const patience = 2 * time.Minute // agents look at each model once a minute
	for kept, progress := 0, time.Now(); kept < f.models; time.Sleep(time.Second) {
		now := 0
		for _, m := range f.machines {
			entries, _ := fs.Glob(os.DirFS(m.dir), "coordination/versions/*/*.data") // the pattern is valid
			now += len(entries)
		}

		if now > kept {
			kept, progress = now, time.Now()
		} else if time.Since(progress) > patience {
			f.b.Fatalf("only %d of %d models have a version", kept, f.models)
		}
	}
}

func (f *fleet) answers() (all []string) {
	for i := range f.models {
		answer, err := f.call(modelName(i), "classify", fmt.Sprintf(`[{%q: "a"}]`, columnName(0)))
		if err != nil {
			f.b.Fatal(err)
		}
		all = append(all, answer)
	}
	return all
}

func (f *fleet) expect(answers []string) {
	for i, got := range f.answers() {
		if got != answers[i] || !strings.Contains(got, modelName(i)+" yes") {
			f.b.Errorf("%s answers %s instead of %s", modelName(i), got, answers[i])
		}
	}
}

// requests returns how many the members have received so far.
func (f *fleet) requests() (total float64) {
	for _, m := range f.machines {
		m.count()
		total += m.requests
	}
	return total
}

// requestMetric counts reads, writes and new watches. The renewals of sessions depend on time, and not on the work.
var requestMetric = regexp.MustCompile(`(?m)^grpc_server_started_total\{.*"etcdserverpb\.(?:KV|Watch)".* (\S+)$`)

// count adds the requests that the machine's member has received since the last call, if it is running.
func (m *fleetMachine) count() {
	certs, err := cert.Open(filepath.Join(m.dir, "tls"))
	if err != nil {
		return
	}
	transport := &http.Transport{TLSClientConfig: certs.Client()}
	defer transport.CloseIdleConnections()
	answer, err := (&http.Client{Transport: transport, Timeout: harness.Timeout}).Get("https://" + m.member + "/metrics")
	if err != nil {
		return
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		return
	}

	counter := 0.0
	for _, series := range requestMetric.FindAllSubmatch(text, -1) {
		n, _ := strconv.ParseFloat(string(series[1]), 64) // Prometheus has written it
		counter += n
	}
	if counter < m.counter { // a restore has restarted the member
		m.counter = 0
	}
	m.requests += counter - m.counter
	m.counter = counter
}

// descendantsCPU returns the processor time of all processes that this one has started directly or indirectly,
// including those that have ended.
func descendantsCPU(b *testing.B) time.Duration {
	children := map[int][]int{}
	own, ended := map[int]int{}, map[int]int{} // in hundredths of a second; ended is that of a process's children
	for _, pid := range harness.AllProcesses(b) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			continue // it has just ended
		}
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		number := func(i int) int {
			n, _ := strconv.Atoi(fields[i]) // the kernel has written it
			return n
		}
		children[number(1)] = append(children[number(1)], pid)
		own[pid], ended[pid] = number(11)+number(12), number(13)+number(14)
	}

	ticks := ended[os.Getpid()]
	for queue := children[os.Getpid()]; len(queue) > 0; {
		pid := queue[0]
		ticks += own[pid] + ended[pid]
		queue = append(queue[1:], children[pid]...)
	}
	return time.Duration(ticks) * 10 * time.Millisecond
}
