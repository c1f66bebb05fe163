package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

var (
	metricNames = regexp.MustCompile(`\b(?:jubatus|process|go)_[a-z]\w+`)
	samples     = regexp.MustCompile(`(?m)^\w+`)
	alertNames  = regexp.MustCompile(`(?m)^ *- alert: (\w+)`)
)

// monitored are processes of a cluster and standalone servers that together have all
// figures.
type monitored struct {
	agent      *harness.Server
	cluster    *harness.Group
	standalone []*harness.Server
}

func startMonitored(t *testing.T) *monitored {
	t.Helper()
	ensemble, dir := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2)), t.TempDir()
	m := &monitored{agent: &harness.Server{Addr: harness.AgentAddr(t)}}
	_, port, _ := strings.Cut(m.agent.Addr, ":")
	m.agent.Program = harness.Launch(t, "jubavisor", "--cluster", ensemble, "--coord_dir", filepath.Join(dir, "coord"),
		"--state_dir", dir, "-b", "127.0.0.1", "-p", port)
	poll.Until(t, "the agent has founded the coordination service", func() bool {
		return strings.Contains(m.agent.Out.String(), "supervisor created: ")
	})
	m.cluster = harness.StartGroup(t, []string{"--cluster", ensemble, "--coord_slot", "none"}, harness.ClusterConfig, 3)
	for range 10 {
		m.cluster.Proxy.Post(t, "/v1/test/train", `[["a", {"x": 1}], ["b", {"x": -1}]]`)
	}
	m.cluster.Servers[0].Post(t, "/v1/save", `"monitored"`)
	certificates := certtest.New(t).Issue(t, "standalone", cert.Node)
	for _, s := range []struct{ engine, config, path, body string }{
		{"classifier", "adaptive.json", "/v1/train", `[["a", {"x": 1}], ["b", {"x": 2}]]`},
		{"regression", "pa.json", "/v1/train", `[[1, {"x": 1}], [2, {"x": 2}]]`},
		{"regression", "pa.json", "/v1/train", `[[3, {"x": 3}]]`}, // the first call has had no answers
		{"bandit", "epsilon_greedy.json", "/v1/register_arm", `"arm"`},
		{"bandit", "epsilon_greedy.json", "/v1/register_reward", `["player", "arm", 1]`},
		{"graph", "graph_wo_index.json", "/v1/create_node", ``},
		{"anomaly", "tails.json", "/v1/add", `{"load": 1}`},
		{"recommender", "items.json", "/v1/update_row", `["row", {"x": 1}]`},
	} {
		program := "juba" + s.engine
		i := slices.IndexFunc(m.standalone, func(other *harness.Server) bool { return other.Args[0] == program })
		if i < 0 {
			i = len(m.standalone)
			m.standalone = append(m.standalone, harness.Serve(t, program, harness.ReadFile(t, "docs/examples/"+s.engine+"/"+s.config),
				"--tls", certificates, "--state", filepath.Join(t.TempDir(), "state")))
		}
		m.standalone[i].Post(t, s.path, s.body)
	}
	poll.Until(t, "all servers have mixed", func() bool {
		return !slices.ContainsFunc(m.cluster.Servers, func(s *harness.Server) bool {
			return !strings.Contains(s.Get(t, "/metrics"), "\njubatus_mix_last_timestamp_seconds ")
		})
	})
	return m
}

// promtool runs a command on files of docs/monitoring.
func promtool(t *testing.T, stdin string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "promtool", args...)
	cmd.Dir = harness.Path("docs/monitoring")
	cmd.Stdin = strings.NewReader(stdin)
	if out, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(out), " no help text") {
		t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

func TestMonitoring(t *testing.T) {
	need.Tools(t, "promtool", "prometheus")
	need.CI(t)
	t.Parallel()
	m := startMonitored(t)
	clustered := append(slices.Clone(m.cluster.Servers), m.cluster.Proxy, m.agent)

	brokers := kafkatest.Start(t)
	consumer := harness.Consume(t, brokers.Topic(t, 1), "learn", "--label", "y", "--server", harness.Serve(t, "jubaclassifier", harness.ClusterConfig).Addr,
		"--outcomes", brokers.Topic(t, 1).Name, "--on", "id", "--within", "1m", "--otherwise", "no")
	consumer.Await(t)
	poll.Until(t, "the consumer knows its lag", func() bool { return strings.Contains(consumer.Get(t, "/metrics"), "\njubatus_kafka_lag_records{") })

	machine := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "jbt_", "token", "add", "--expires", "720h")
	harness.ExpectOutput(t, 0, "m answers", "model", "create", "m", "--type", "classifier")
	harness.ExpectOutput(t, 0, "learns from", "model", "try", "m", "--config", harness.WriteFile(t, "config.json", harness.ClusterConfig))

	names := make(map[string]bool)
	for _, s := range slices.Concat(m.standalone, clustered, []*harness.Server{consumer, harness.SkewedServer(t, "classifier"), {Addr: machine.Gateway}, {Addr: machine.Agent}}, newFleet(t, countingStat.typ, countingStat.config).Servers) {
		text := s.Get(t, "/metrics")
		promtool(t, text, "check", "metrics")
		for _, name := range samples.FindAllString(text, -1) {
			names[name] = true
		}
	}
	page := harness.ReadFile(t, "docs/monitoring/metrics.md")
	for name := range names {
		name = regexp.MustCompile("_(bucket|sum|count)$").ReplaceAllString(name, "")
		if strings.HasPrefix(name, "jubatus_") && !strings.Contains(page, "`"+name+"`") {
			t.Errorf("docs/monitoring/metrics.md does not explain %s", name)
		}
	}
	for _, file := range []string{"metrics.md", "alerts.yml", "alerts_test.yml", "dashboard.json"} {
		for _, name := range metricNames.FindAllString(harness.ReadFile(t, "docs/monitoring/"+file), -1) {
			if !names[name] && !names[name+"_bucket"] {
				t.Errorf("%s mentions %s, which no process has", file, name)
			}
		}
	}

	p := startPrometheus(t, "prometheus.yml", map[string]string{}, "127.0.0.1:9198", m.agent.Addr, "127.0.0.1:9199", m.cluster.Servers[0].Addr)
	poll.Until(t, "Prometheus asks all processes", func() bool { return len(queryPrometheus(t, p, "up == 1")) == len(clustered) })
	for _, want := range []struct {
		query string
		n     int
	}{
		{"up", len(clustered)},
		{`jubatus_examples_total{kind="server", type="classifier", cluster="test"}`, 3},
		{`jubatus_proxy_backends{kind="proxy", type="classifier", condition="healthy"} == 3`, 1},
		{`jubatus_ensemble_hosted{kind="agent"} == 1`, 1},
		{`jubatus_ensemble_hosting_failed{kind="agent"} == 0`, 1},
		{`sum(jubatus_examples_total) == 20`, 1},
	} {
		poll.Until(t, want.query, func() bool { return len(queryPrometheus(t, p, want.query)) == want.n })
	}
	variables := strings.NewReplacer("$type", ".*", "$cluster", ".*", "$__rate_interval", "1m")
	for _, expression := range dashboardExpressions(t) {
		queryPrometheus(t, p, variables.Replace(expression))
	}
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// startPrometheus starts Prometheus with a documented configuration, further files, and shorter intervals. The
// addresses in the configuration alternate with their replacements.
func startPrometheus(t *testing.T, config string, files map[string]string, addresses ...string) *harness.Server {
	t.Helper()
	dir := t.TempDir()
	files["prometheus.yml"] = strings.NewReplacer(append(addresses, "15s", "1s")...).Replace(harness.ReadFile(t, "docs/monitoring/"+config))
	files["alerts.yml"] = harness.ReadFile(t, "docs/monitoring/alerts.yml")
	writeFiles(t, dir, files)

	p := &harness.Program{Done: make(chan struct{})}
	s := &harness.Server{Program: p, Addr: porttest.Addr(t)}
	p.Cmd = exec.Command("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+s.Addr)
	p.Dir, p.Stdout, p.Stderr = dir, &p.Out, &p.Out
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.Done)
		_ = p.Wait() // it is killed
	}()
	t.Cleanup(func() {
		_ = p.Process.Kill() // fails if the process has ended
		<-p.Done
		if t.Failed() {
			t.Log(p.Out.String())
		}
	})
	s.Await(t)
	poll.Until(t, "Prometheus is ready", func() bool {
		answer, err := http.Get("http://" + s.Addr + "/-/ready")
		if err != nil {
			return false
		}
		answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	})
	return s
}

// queryPrometheus returns the results of a query in Prometheus.
func queryPrometheus(t testing.TB, s *harness.Server, expression string) []json.RawMessage {
	t.Helper()
	var answer struct {
		Data struct{ Result []json.RawMessage }
	}
	text := s.Get(t, "/api/v1/query?query="+url.QueryEscape(expression))
	if err := json.Unmarshal([]byte(text), &answer); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return answer.Data.Result
}

// dashboardExpressions returns the queries of the dashboard.
func dashboardExpressions(t *testing.T) (all []string) {
	t.Helper()
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal([]byte(harness.ReadFile(t, "docs/monitoring/dashboard.json")), &dashboard); err != nil {
		t.Fatal(err)
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			all = append(all, target.Expr)
		}
	}
	if len(all) < 20 {
		t.Errorf("the dashboard has only %d queries", len(all))
	}
	return all
}

func TestAlerts(t *testing.T) {
	need.System(t)
	t.Parallel()
	need.Tools(t, "promtool")
	promtool(t, "", "check", "config", "prometheus.yml")
	promtool(t, "", "check", "rules", "alerts.yml")
	promtool(t, "", "test", "rules", "alerts_test.yml")
	tests, rules := harness.ReadFile(t, "docs/monitoring/alerts_test.yml"), harness.ReadFile(t, "docs/monitoring/alerts.yml")
	for _, alert := range alertNames.FindAllStringSubmatch(rules, -1) {
		if !strings.Contains(tests, `alertname="`+alert[1]+`"`) {
			t.Errorf("no test makes %s fire", alert[1])
		}
		_, rule, _ := strings.Cut(rules, alert[0])
		if rule, _, _ = strings.Cut(rule, "- alert: "); !strings.Contains(rule, " action: ") {
			t.Errorf("%s does not say what to do", alert[1])
		}
	}
}
