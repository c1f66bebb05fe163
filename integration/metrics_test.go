package integration

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/testkit/certtest"
	"github.com/jubatus/jubatus-go/internal/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

var (
	metricNames = regexp.MustCompile(`\b(?:jubatus|process|go)_[a-z]\w+`)
	samples     = regexp.MustCompile(`(?m)^\w+`)
	alertNames  = regexp.MustCompile(`(?m)^ *- alert: (\w+)`)
)

// monitored are processes of a cluster and standalone servers that together have all
// figures.
type monitored struct {
	agent      *server
	cluster    *group
	standalone []*server
}

func startMonitored(t *testing.T) *monitored {
	t.Helper()
	ensemble, dir := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2)), t.TempDir()
	m := &monitored{agent: &server{addr: agentAddr(t)}}
	_, port, _ := strings.Cut(m.agent.addr, ":")
	m.agent.process = launch(t, "jubavisor", "--cluster", ensemble, "--coord_dir", filepath.Join(dir, "coord"),
		"--state_dir", dir, "-b", "127.0.0.1", "-p", port)
	poll.Until(t, "the agent has founded the coordination service", func() bool {
		return strings.Contains(m.agent.out.String(), "supervisor created: ")
	})
	m.cluster = startGroup(t, []string{"--cluster", ensemble, "--coord_slot", "none"}, clusterConfig, 3)
	for range 10 {
		m.cluster.proxy.post(t, "/v1/test/train", `[["a", {"x": 1}], ["b", {"x": -1}]]`)
	}
	m.cluster.servers[0].post(t, "/v1/save", `"monitored"`)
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
		i := slices.IndexFunc(m.standalone, func(other *server) bool { return other.Args[0] == program })
		if i < 0 {
			i = len(m.standalone)
			m.standalone = append(m.standalone, serve(t, program, read(t, "docs/examples/"+s.engine+"/"+s.config),
				"--tls", certificates, "--state", filepath.Join(t.TempDir(), "state")))
		}
		m.standalone[i].post(t, s.path, s.body)
	}
	poll.Until(t, "all servers have mixed", func() bool {
		return !slices.ContainsFunc(m.cluster.servers, func(s *server) bool {
			return !strings.Contains(s.get(t, "/metrics"), "\njubatus_mix_last_timestamp_seconds ")
		})
	})
	return m
}

// post makes a call over HTTP.
func (s *server) post(t testing.TB, path, body string) {
	t.Helper()
	answer, err := http.Post("http://"+s.addr+path, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if text, err := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK || err != nil {
		t.Fatalf("%s %s: %s %s (%v)", path, body, answer.Status, text, err)
	}
}

// get returns a page.
func (s *server) get(t testing.TB, path string) string {
	t.Helper()
	answer, err := http.Get("http://" + s.addr + path)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK || err != nil {
		t.Fatalf("%s: %s %s (%v)", path, answer.Status, text, err)
	}
	return string(text)
}

// promtool runs a command on files of docs/monitoring.
func promtool(t *testing.T, stdin string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "promtool", args...)
	cmd.Dir = filepath.Join("..", "docs", "monitoring")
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
	clustered := append(slices.Clone(m.cluster.servers), m.cluster.proxy, m.agent)

	brokers := kafkatest.Start(t)
	consumer := consume(t, brokers.Topic(t, 1), "learn", "--label", "y", "--server", serve(t, "jubaclassifier", clusterConfig).addr,
		"--outcomes", brokers.Topic(t, 1).Name, "--on", "id", "--within", "1m", "--otherwise", "no")
	consumer.await(t)
	poll.Until(t, "the consumer knows its lag", func() bool { return strings.Contains(consumer.get(t, "/metrics"), "\njubatus_kafka_lag_records{") })

	machine := startSingle(t)
	says(t, 0, "jbt_", "token", "add", "--expires", "720h")
	says(t, 0, "m answers", "model", "create", "m", "--type", "classifier")
	says(t, 0, "learns from", "model", "try", "m", "--config", writeFile(t, "config.json", clusterConfig))

	names := make(map[string]bool)
	for _, s := range slices.Concat(m.standalone, clustered, []*server{consumer, skewedServer(t, "classifier"), {addr: machine.gateway}, {addr: machine.agent}}, newFleet(t, countingStat.typ, countingStat.config).servers) {
		text := s.get(t, "/metrics")
		promtool(t, text, "check", "metrics")
		for _, name := range samples.FindAllString(text, -1) {
			names[name] = true
		}
	}
	page := read(t, "docs/monitoring/metrics.md")
	for name := range names {
		name = regexp.MustCompile("_(bucket|sum|count)$").ReplaceAllString(name, "")
		if strings.HasPrefix(name, "jubatus_") && !strings.Contains(page, "`"+name+"`") {
			t.Errorf("docs/monitoring/metrics.md does not explain %s", name)
		}
	}
	for _, file := range []string{"metrics.md", "alerts.yml", "alerts_test.yml", "dashboard.json"} {
		for _, name := range metricNames.FindAllString(read(t, "docs/monitoring/"+file), -1) {
			if !names[name] && !names[name+"_bucket"] {
				t.Errorf("%s mentions %s, which no process has", file, name)
			}
		}
	}

	p := startPrometheus(t, m.agent.addr, m.cluster.servers[0].addr)
	poll.Until(t, "Prometheus asks all processes", func() bool { return len(p.query(t, "up == 1")) == len(clustered) })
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
		poll.Until(t, want.query, func() bool { return len(p.query(t, want.query)) == want.n })
	}
	variables := strings.NewReplacer("$type", ".*", "$cluster", ".*", "$__rate_interval", "1m")
	for _, expression := range dashboardExpressions(t) {
		p.query(t, variables.Replace(expression))
	}
}

// startPrometheus starts Prometheus with the documented configuration, except for the
// addresses at which it looks for the others, and shorter intervals.
func startPrometheus(t *testing.T, agent, other string) *server {
	t.Helper()
	dir := t.TempDir()
	config := strings.NewReplacer("127.0.0.1:9198", agent, "127.0.0.1:9199", other, "15s", "1s").
		Replace(read(t, "docs/monitoring/prometheus.yml"))
	for name, text := range map[string]string{"prometheus.yml": config, "alerts.yml": read(t, "docs/monitoring/alerts.yml")} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := &process{done: make(chan struct{})}
	s := &server{process: p, addr: porttest.Addr(t)}
	p.Cmd = exec.Command("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+s.addr)
	p.Dir, p.Stdout, p.Stderr = dir, &p.out, &p.out
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.done)
		_ = p.Wait() // it is killed
	}()
	t.Cleanup(func() {
		_ = p.Process.Kill() // fails if the process has ended
		if <-p.done; t.Failed() {
			t.Log(p.out.String())
		}
	})
	s.await(t)
	poll.Until(t, "Prometheus is ready", func() bool {
		answer, err := http.Get("http://" + s.addr + "/-/ready")
		if err != nil {
			return false
		}
		answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	})
	return s
}

// query returns the results of a query in Prometheus.
func (s *server) query(t testing.TB, expression string) []json.RawMessage {
	t.Helper()
	var answer struct {
		Data struct{ Result []json.RawMessage }
	}
	text := s.get(t, "/api/v1/query?query="+url.QueryEscape(expression))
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
	if err := json.Unmarshal([]byte(read(t, "docs/monitoring/dashboard.json")), &dashboard); err != nil {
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
	tests, rules := read(t, "docs/monitoring/alerts_test.yml"), read(t, "docs/monitoring/alerts.yml")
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
