package integration

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	cdp "github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// single is a cluster of "jubatus up" on loopback.
type single struct {
	*process
	gateway string
	agent   string
	options []string
}

func startSingle(t testing.TB, options ...string) *single {
	t.Helper()
	return startSingleAt(t, "127.0.0.1", options...)
}

// startThree starts a cluster of three machines on loopback, which all coordinate.
func startThree(t testing.TB) []*single {
	all := []*single{startSingle(t), joinSingle(t, "127.0.0.2"), joinSingle(t, "127.0.0.3")}
	poll.Until(t, "the cluster is complete", func() bool {
		code, _, _ := result(t, "", "jubatus", "cluster", "check")
		return code == 0
	})
	return all
}

func startSingleAt(t testing.TB, host string, options ...string) *single {
	t.Helper()
	port := porttest.Reserve(t, 20)
	s := &single{gateway: fmt.Sprint(host, ":", port), options: []string{
		"up", "--address", host, "--log_file", "-",
		"--gateway_port", strconv.Itoa(port), "--coord_port", strconv.Itoa(port + 1), "--port", strconv.Itoa(port + 3),
	}}
	s.agent = fmt.Sprint(host, ":", port+3)
	s.options = append(s.options, options...)
	s.start(t)
	return s
}

func (s *single) start(t testing.TB) {
	t.Helper()
	p := launch(t, "jubatus", s.options...)
	s.process = p
	t.Cleanup(func() { // the agent stops its servers
		_ = p.Process.Signal(syscall.SIGINT) // it may have ended
		p.exit(t)
	})
	poll.Until(t, "the gateway is ready", func() bool { status, _ := s.request("/readyz", ""); return status == http.StatusOK })
}

// request posts a body, or gets a path if there is none. Headers alternate with their values.
func (s *single) request(path, body string, headers ...string) (status int, text string) {
	verb := map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == ""]
	r, err := http.NewRequest(verb, "http://"+s.gateway+path, strings.NewReader(body))
	if err != nil {
		return 0, err.Error()
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	r.Host = r.Header.Get("Host")
	answer, err := (&http.Client{Timeout: timeout}).Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer answer.Body.Close()
	all, _ := io.ReadAll(answer.Body) // the text is incomplete then
	return answer.StatusCode, string(all)
}

func (s *single) answers(t testing.TB, path, body string, status int, part string, headers ...string) {
	t.Helper()
	if got, text := s.request(path, body, headers...); got != status || !strings.Contains(text, part) {
		t.Errorf("%s: got %d %.300s, want %d and %s", path, got, text, status, part)
	}
}

// says runs the program, and demands an exit code and a part of its output, which it returns.
func says(t testing.TB, code int, part string, args ...string) string {
	t.Helper()
	got, stdout, stderr := result(t, "", "jubatus", args...)
	if got != code || !strings.Contains(stdout+stderr, part) {
		t.Fatalf("%s: exit code %d, want %d and %q:\n%s%s", args, got, code, part, stdout, stderr)
	}
	return stdout
}

const twoExamples = `[["spam", {"text": "cheap pills"}], ["ham", {"text": "see you at lunch"}]]`

// A model keeps what it has learned through all changes but those that say otherwise.
func TestModelCommands(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s := startSingle(t)
	knows := func(name string) { t.Helper(); s.answers(t, "/v1/"+name+"/get_labels", "", 200, `{"ham":1,"spam":1}`) }
	arow := func(weight string) string {
		return writeFile(t, "arow.json", `{"method": "AROW", "parameter": {"regularization_weight": `+weight+`}, "converter": "auto"}`)
	}
	says(t, 0, "with 2 servers", "model", "create", "mail", "--type", "classifier", "--servers", "2", "--config", arow("1.0"))
	s.answers(t, "/v1/mail/train", twoExamples, 200, "2")
	says(t, 0, "with 1 server", "model", "scale", "mail", "1")
	knows("mail")
	says(t, 0, "keeps what it has learned", "model", "update", "mail", "--config", arow("2.0"))
	s.answers(t, "/v1/mail/get_config", "", 200, "2.0")
	knows("mail")

	file := filepath.Join(t.TempDir(), "mail.jubatus")
	says(t, 0, "saved", "model", "export", "mail", file)
	says(t, 0, "copy answers", "model", "create", "copy", "--from", file)
	knows("copy")
	says(t, 0, `"spam":1`, "call", s.gateway, "copy", "get_labels")

	other := writeFile(t, "other.json", `{"edition": 2, "method": "adaptive"}`)
	says(t, 1, "copy loses what it has learned", "model", "update", "copy", "--config", other)
	says(t, 1, "nothing was changed", "model", "delete", "copy")
	knows("copy")
	says(t, 0, "new configuration", "model", "update", "copy", "--config", other, "--yes")
	s.answers(t, "/v1/copy/get_labels", "", 200, "{}")

	signal(t, &server{process: s.process}, syscall.SIGTERM)
	poll.Until(t, "the gateway says that it stops", func() bool {
		status, text := s.request("/readyz", "")
		if status == 0 {
			t.Fatal("the gateway has closed its port without turning unready: ", text)
		}
		return status == http.StatusServiceUnavailable
	})
	s.exit(t)
	says(t, 1, "is not ready", "health")
	s.start(t)
	says(t, 0, "is ready", "health")
	says(t, 0, "mail answers", "model", "scale", "mail", "1")
	knows("mail")

	says(t, 0, "deleted mail", "model", "delete", "mail", "--yes")
	if left, _ := filepath.Glob(filepath.Join(scratch, "state", t.Name(), "jubatus/up/coordination/servers/*")); len(left) != 1 {
		t.Errorf("the state directories are %q", left)
	}
	says(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier", "--config", arow("2.0"))
	s.answers(t, "/v1/mail/get_labels", "", 200, "{}")
}

// The gateway serves the clusters of both tools, and explains what it cannot serve.
func TestGateway(t *testing.T) {
	need.System(t)
	t.Parallel()
	s := startSingle(t)
	says(t, 0, "no models yet", "model", "list")
	says(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier")
	says(t, 0, "load answers", "model", "create", "load", "--type", "stat")
	s.answers(t, "/v1/load/push", `["cpu", 2]`, 200, "true")
	for part, args := range map[string]string{
		"model with the name mail already": "model create mail --type stat",
		"unknown type":                     "model create x --type forest",
		"cannot be a name":                 "model create a/b --type stat",
		"room for 14 servers":              "model create x --type stat --servers 15",
		"neither a file nor a pipe":        "model create x --from " + os.DevNull,
		"is not a model file":              "model create x --from " + writeFile(t, "empty", ""),
		"at least one server":              "model scale mail 0",
		"do not move":                      "model scale load 2",
		`no model "nail"`:                  "model delete nail",
		"scale, update and delete":         "jubactl -c stop -s jubaclassifier -t classifier -n mail",
		`created with "jubatus model"`:     "jubaconfig -c delete -t classifier -n mail",
		"has no method sum":                "call " + s.gateway + " mail sum \"a\"",
	} {
		if code, stdout, stderr := result(t, "", "jubatus", strings.Fields(args)...); code == 0 || !strings.Contains(stdout+stderr, part) {
			t.Errorf("%s: exit code %d, want %q:\n%s%s", args, code, part, stdout, stderr)
		}
	}
	s.answers(t, "/v1/nail/get_labels", "", 404, `no model \"nail\"`)
	s.answers(t, "/v1/load/get_labels", "", 404, "unknown_method")
	s.answers(t, "/openapi.json?name=load", "", 200, "/v1/{name}/stddev")

	window := writeFile(t, "stat.json", `{"window_size": 8}`)
	says(t, 0, "", "jubaconfig", "-c", "write", "-t", "stat", "-n", "mail", "-f", window)
	says(t, 0, "ok", "jubactl", "-c", "start", "-s", "jubastat", "-t", "stat", "-n", "mail")
	poll.Until(t, "the cluster of jubactl answers", func() bool { status, _ := s.request("/v1/stat/mail/push", `["a", 1]`); return status == 200 })
	s.answers(t, "/v1/mail/get_labels", "", 404, `\"classifier/mail\" or \"stat/mail\"`)
	s.answers(t, "/v1/classifier/mail/train", twoExamples, 200, "2")
	says(t, 0, `"spam":1`, "call", s.gateway, "classifier/mail", "get_labels")
	says(t, 0, "not created with jubatus model", "model", "list")

	s.answers(t, "/healthz", "", 200, "ok", "Host", "jubatus.default.svc")
	s.answers(t, "/v1/load/get_config", "", 403, "--http_hosts", "Host", "rebound.example")
	s.answers(t, "/v1/load/get_config", "", 401, "needs a token", "X-Forwarded-For", "192.0.2.1")

	t.Run("BehindNginx", s.behindNginx)

	// A new model does not continue the cluster of jubactl that had its name.
	says(t, 0, "deleted", "model", "delete", "mail", "--yes")
	says(t, 0, "ok", "jubactl", "-c", "stop", "-s", "jubastat", "-t", "stat", "-n", "mail")
	says(t, 0, "", "jubaconfig", "-c", "delete", "-t", "stat", "-n", "mail")
	says(t, 0, "mail answers", "model", "create", "mail", "--type", "stat", "--config", window)
	s.answers(t, "/v1/mail/sum", `"a"`, 409, "not found")
}

// behindNginx uses the gateway through the configuration in docs/deploy.
func (s *single) behindNginx(t *testing.T) {
	need.Tools(t, "nginx")
	front, dir := &single{gateway: porttest.Addr(t)}, t.TempDir()
	location := strings.ReplaceAll(read(t, "docs/deploy/nginx.conf"), "127.0.0.1:9197", s.gateway)
	temporary := ""
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		temporary += kind + "_temp_path " + kind + "; "
	}
	config := "daemon off; master_process off; pid pid; events {} http { access_log off; " + temporary + "server { listen " + front.gateway + ";\n" + location + "}}"
	nginx := &process{Cmd: exec.Command("nginx", "-p", dir, "-e", "stderr", "-c", writeFile(t, "nginx.conf", config)), done: make(chan struct{})}
	nginx.Stderr = &nginx.out
	nginx.start(t)
	(&server{process: nginx, addr: front.gateway}).await(t)

	front.answers(t, "/jubatus/v1/load/clear", " ", 401, "needs a token")
	token := strings.TrimSpace(says(t, 0, "", "token", "add", "--role", "write"))
	as := []string{"Authorization", "Bearer " + token, "Host", "models.example"}
	poll.Until(t, "the token is valid", func() bool {
		status, _ := front.request("/jubatus/v1/load/get_config", "", as...)
		return status == 200
	})
	front.answers(t, "/jubatus/v1/load/clear", " ", 403, "needs the role admin", as...)

	const lines = 20_000
	line := `["` + strings.Repeat("k", 1000) + `", 1]` + "\n"
	_, text := front.request("/jubatus/v1/load/push", strings.Repeat(line, lines), append(as, "Content-Type", "application/x-ndjson")...)
	if text != strings.Repeat("true\n", lines) {
		t.Errorf("a long upload is answered with %d lines: %.200s", strings.Count(text, "\n"), text)
	}

	p := open(t, browse(t), "about:blank", "light", 1280, 900)
	_, err := chromedp.Call(p.ctx, cdp.SetExtraHTTPHeaders, cdp.SetExtraHTTPHeadersParams{Headers: cdp.Headers{as[0]: as[1]}})
	if err = cmp.Or(err, chromedp.Do(p.ctx, chromedp.Navigate("http://"+front.gateway+"/jubatus/"))); err != nil {
		t.Fatal(err)
	}
	p.says(t, "h1", "3 models")
	link := evaluate[string](t, p, "document.querySelectorAll('main a')[1].href")
	if err := chromedp.Do(p.ctx, chromedp.Navigate(link)); err != nil {
		t.Fatal(err)
	}
	p.says(t, "pre", "curl "+front.gateway+"/jubatus/v1/classifier/mail/")
	p.tabTo(t, "textarea")
	p.press(t, "cheap pills")
	p.says(t, "h1", "Looks like spam")
}

// BenchmarkGoalIdleMachine measures the memory of a machine with ten empty models.
func BenchmarkGoalIdleMachine(b *testing.B) {
	s := startSingle(b)
	for _, typ := range strings.Fields("anomaly bandit burst classifier clustering graph nearest_neighbor recommender regression stat") {
		says(b, 0, "answers", "model", "create", typ, "--type", typ, "--servers", "1")
	}
	time.Sleep(30 * time.Second)
	kB, n := 0, 0
	for _, pid := range allProcesses(b) {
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

// The options of up reach its servers and its gateway, and a start without them says so.
func TestUpOptions(t *testing.T) {
	need.CI(t)
	t.Parallel()
	says(t, 1, "--sync is process, second or always", "up", "--sync", "often")
	says(t, 1, "--server_memory must be a size", "up", "--server_memory", "2")
	audit := filepath.Join(t.TempDir(), "audit")
	more := []string{"--sync", "always", "--server_memory", "1GB", "--audit", audit, "--http_origins", "https://example.com"}
	s := startSingle(t, more...)
	says(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier")
	s.answers(t, "/v1/mail/get_status", "", 200, `"sync":"always"`)
	s.answers(t, "/v1/mail/get_status", "", 200, fmt.Sprintf(`"max_model":"%d"`, (1<<30-64<<20)/3))
	s.answers(t, "/v1/mail/clear", "[]", 200, "true", "Origin", "https://example.com")
	if text, err := os.ReadFile(audit); !strings.Contains(string(text), `"method":"clear"`) {
		t.Errorf("the audit file has %q, %v", text, err)
	}

	s.answers(t, "/v1/mail/train", twoExamples, 200, "2")
	config := writeFile(t, "c.json", `{"edition": 3, "method": "adaptive", "parameter": {"probabilities": true}}`)
	says(t, 0, "keeps what it has learned", "model", "update", "mail", "--config", config)
	s.answers(t, "/v1/mail/get_labels", "", 200, `{"ham":1,"spam":1}`)

	signal(t, &server{process: s.process}, syscall.SIGINT)
	s.exit(t)
	s.options = s.options[:len(s.options)-len(more)]
	s.start(t)
	if out := s.out.String(); strings.Count(out, "warning: the previous start had --") != 4 || !strings.Contains(out, "--sync always") {
		t.Errorf("a start without the options prints\n%.1000s", out)
	}
}
