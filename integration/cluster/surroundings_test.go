package cluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// surrounded is a cluster of three nodes with the model mail.
type surrounded struct {
	nodes     []*harness.LocalMachine
	authority string // the content of ca.crt
}

// The shipped configurations of Prometheus, nginx and HAProxy work with the real programs.
func TestSurroundings(t *testing.T) {
	need.Tools(t, "prometheus", "nginx", "haproxy")
	need.CI(t)
	t.Parallel()

	c := surrounded{nodes: harness.StartLocalCluster(t)}
	options := c.nodes[1].Options
	c.authority = readText(t, filepath.Join(options[slices.Index(options, "--dir")+1], "tls", cert.AuthorityFile))
	harness.ExpectOutput(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier")

	// Commands find the cluster by the test that has started it, so there are no subtests.
	c.scrape(t)
	c.balance(t)
	c.warnOfBareProxy(t)
}

func readText(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func addToken(t *testing.T, role string) string {
	return strings.TrimSpace(harness.ExpectOutput(t, 0, "jbt_", "token", "add", "--role", role))
}

// scrape lets one Prometheus find all processes, and another one with a wrong token none.
func (c surrounded) scrape(t *testing.T) {
	var agents []string
	for i, node := range c.nodes {
		agents = append(agents, fmt.Sprintf("192.168.0.%d:9198", 11+i), node.Agent)
	}
	start := func(token string) *harness.Server {
		return startPrometheus(t, "prometheus-up.yml", map[string]string{"ca.crt": c.authority, "token": token + "\n"}, agents...)
	}
	admitted, refused := start(addToken(t, "query")), start("jbt_wrong")

	for _, query := range []string{`up{kind="agent"} == 1`, `up{kind="proxy"} == 1`, `up{kind="server", cluster="mail"} == 1`} {
		poll.Until(t, "three processes have "+query, func() bool { return len(queryPrometheus(t, admitted, query)) == 3 })
	}

	// docs/monitoring/alerts_test.yml shows that it fires after five minutes.
	const alert = `ALERTS{alertname="JubatusNoTargets"}`
	poll.Until(t, "the alert is pending without targets", func() bool { return len(queryPrometheus(t, refused, alert)) == 1 })
	poll.Until(t, "the alert has ended with targets", func() bool { return len(queryPrometheus(t, admitted, alert)) == 0 })
	harness.Kill(t, admitted.Program)
	harness.Kill(t, refused.Program)
}

// balancer is nginx or HAProxy in front of all gateways.
type balancer struct {
	name, addr string
	client     *http.Client
}

// startBalancer starts a program with its shipped configuration. Only addresses, paths and one timeout are replaced.
func (c surrounded) startBalancer(t *testing.T, name string) balancer {
	own, dir, addr := certtest.New(t).Node(t, name), t.TempDir(), porttest.Addr(t)
	replacements := []string{"/etc/jubatus-balancer", dir, "bind :443", "bind " + addr, "listen 443", "listen " + addr}
	for i, node := range c.nodes {
		replacements = append(replacements, fmt.Sprintf("192.168.0.%d:9197", 11+i), node.Gateway)
	}
	shipped := func(file string) string {
		return strings.NewReplacer(replacements...).Replace(harness.ReadFile(t, "docs/deploy/"+file))
	}
	writeFiles(t, dir, map[string]string{
		"ca.crt":       c.authority,
		"balancer.pem": readText(t, filepath.Join(own.Dir(), cert.CertFile)) + readText(t, filepath.Join(own.Dir(), cert.KeyFile)),
	})

	if name == "nginx" {
		// On a fast machine, all three restarts end before nginx has tried the first gateway again.
		// A longer fail_timeout makes that happen on every machine.
		config := strings.ReplaceAll(shipped("nginx-balancer.conf"), "fail_timeout=3s", "fail_timeout=1h")
		startNginx(t, addr, config)
	} else {
		config := harness.WriteFile(t, "haproxy.cfg", "global\n    maxconn 200\n"+shipped("haproxy.cfg"))
		startListening(t, addr, exec.Command("haproxy", "-db", "-f", config))
	}

	config := own.Client()
	config.GetClientCertificate = nil
	transport := &http.Transport{TLSClientConfig: config}
	t.Cleanup(transport.CloseIdleConnections)
	return balancer{name, addr, &http.Client{Transport: transport, Timeout: harness.Timeout}}
}

// startNginx starts nginx with some text in its block http.
func startNginx(t *testing.T, addr, text string) {
	config := "daemon off; master_process off; pid pid; events {} http { access_log off; "
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		config += kind + "_temp_path " + kind + "; "
	}
	config += "\n" + text + "}"
	startListening(t, addr, exec.Command("nginx", "-p", t.TempDir(), "-e", "stderr", "-c", harness.WriteFile(t, "nginx.conf", config)))
}

// startListening starts a program, and waits until it listens on an address.
func startListening(t *testing.T, addr string, command *exec.Cmd) {
	p := &harness.Program{Cmd: command, Done: make(chan struct{})}
	p.Stderr = &p.Out
	p.Launch(t)
	(&harness.Server{Program: p, Addr: addr}).Await(t)
}

// call posts a body to a method of the model. It returns the status and the answer in one text.
func (b balancer) call(token, method, contentType, body string) string {
	r, err := http.NewRequest(http.MethodPost, "https://"+b.addr+"/v1/mail/"+method, strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	r.Header.Set("Content-Type", contentType)
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}

	answer, err := b.client.Do(r)
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body) // the text is incomplete then
	return fmt.Sprint(answer.StatusCode, " ", strings.TrimSpace(string(text)))
}

const (
	plainJSON = "application/json"
	example   = `["ham", {"text": "see you at lunch"}]`
)

// balance sends calls through both balancers while the nodes restart one after the other.
func (c surrounded) balance(t *testing.T) {
	balancers := []balancer{c.startBalancer(t, "nginx"), c.startBalancer(t, "haproxy")}
	asker, writer := addToken(t, "query"), addToken(t, "write")

	var learned atomic.Int64
	for _, b := range balancers {
		b.keepsRolesApart(t, asker, writer)

		const lines = 2000
		answer := b.call(writer, "train", "application/x-ndjson", strings.Repeat(example+"\n", lines))
		if answer != "200 "+strings.Repeat("1\n", lines-1)+"1" {
			t.Errorf("%s answers a stream with %.200s", b.name, answer)
		}
		learned.Add(lines)
	}

	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	for _, b := range balancers {
		clients.Go(func() {
			for wait.Sleep(ctx, 20*time.Millisecond) {
				learned.Add(1)
				trained := b.call(writer, "train", plainJSON, example)
				classified := b.call(asker, "classify", plainJSON, `[{"text": "lunch"}]`)
				if trained != "200 1" || !strings.HasPrefix(classified, "200 ") {
					t.Errorf("%s answers %.200s, and %.200s", b.name, trained, classified)
				}
			}
		})
	}
	c.restartInTurn(t)
	stop()
	clients.Wait()

	want := fmt.Sprintf(`200 {"ham":%d}`, learned.Load())
	harness.Until(t, func() string {
		if got := balancers[0].call(writer, "get_labels", plainJSON, ""); got != want {
			return fmt.Sprintf("the labels are %s; got %s", want, got)
		}
		return ""
	})
}

// keepsRolesApart alternates between clients, whose requests share the balancer's connections to each gateway.
// It also shows that new tokens work on all gateways at once.
func (b balancer) keepsRolesApart(t *testing.T, asker, writer string) {
	for range 6 {
		for _, test := range []struct{ token, method, status string }{
			{writer, "get_labels", "200"}, {"", "get_labels", "401"}, {asker, "train", "403"}, {writer, "clear", "403"}, {"jbt_wrong", "clear", "401"},
		} {
			if got := b.call(test.token, test.method, plainJSON, ""); !strings.HasPrefix(got, test.status) {
				t.Errorf("%s answers %s with %s, want %s", b.name, test.method, got, test.status)
			}
		}
	}
}

// restartInTurn restarts each node once the agent of the one before is ready, as the manual says.
// It stops them alternately with Ctrl-C, and as "jubatus stop" and systemd do.
func (c surrounded) restartInTurn(t *testing.T) {
	signals := []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	for i, node := range c.nodes {
		if err := node.Process.Signal(signals[i%len(signals)]); err != nil {
			t.Fatal(err)
		}
		node.Exit(t)
		node.Start(t)
		poll.Until(t, "the agent is ready", func() bool {
			status, _ := (&harness.LocalMachine{Gateway: node.Agent}).Request("/readyz", "")
			return status == http.StatusOK
		})
	}
}

// warnOfBareProxy sends a request through an nginx that does not mark it.
func (c surrounded) warnOfBareProxy(t *testing.T) {
	const warning = "seems to give the role admin to all its clients"
	if _, out, _ := harness.RunProgram(t, "", "jubatus", "cluster", "check"); strings.Contains(out, warning) {
		t.Errorf("with the shipped configurations, check prints\n%s", out)
	}

	front := &harness.LocalMachine{Gateway: porttest.Addr(t)}
	startNginx(t, front.Gateway, fmt.Sprintf("server { listen %s; location / { proxy_pass http://%s; } }", front.Gateway, c.nodes[0].Gateway))
	front.Answers(t, "/v1/mail/get_labels", "", http.StatusOK, "ham")

	poll.Until(t, "the log has the warning", func() bool { return strings.Contains(c.nodes[0].Out.String(), warning) })
	if _, out, _ := harness.RunProgram(t, "", "jubatus", "cluster", "check"); !strings.Contains(out, warning) {
		t.Errorf("check prints\n%s", out)
	}
}
