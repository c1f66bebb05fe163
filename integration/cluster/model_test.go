package cluster

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	cdp "github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// A model keeps what it has learned through all changes but those that say otherwise.
func TestModelCommands(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s := harness.StartLocalMachine(t)
	knows := func(name string) { t.Helper(); s.Answers(t, "/v1/"+name+"/get_labels", "", 200, `{"ham":1,"spam":1}`) }
	arow := func(weight string) string {
		return harness.WriteFile(t, "arow.json", `{"method": "AROW", "parameter": {"regularization_weight": `+weight+`}, "converter": "auto"}`)
	}
	harness.ExpectOutput(t, 0, "with 2 servers", "model", "create", "mail", "--type", "classifier", "--servers", "2", "--config", arow("1.0"))
	s.Answers(t, "/v1/mail/train", harness.TwoExamples, 200, "2")
	harness.ExpectOutput(t, 0, "with 1 server", "model", "scale", "mail", "1")
	knows("mail")
	harness.ExpectOutput(t, 0, "keeps what it has learned", "model", "update", "mail", "--config", arow("2.0"))
	s.Answers(t, "/v1/mail/get_config", "", 200, "2.0")
	knows("mail")

	file := filepath.Join(t.TempDir(), "mail.jubatus")
	harness.ExpectOutput(t, 0, "saved", "model", "export", "mail", file)
	harness.ExpectOutput(t, 0, "copy answers", "model", "create", "copy", "--from", file)
	knows("copy")
	harness.ExpectOutput(t, 0, `"spam":1`, "call", s.Gateway, "copy", "get_labels")

	other := harness.WriteFile(t, "other.json", `{"edition": 2, "method": "adaptive"}`)
	harness.ExpectOutput(t, 1, "copy loses what it has learned", "model", "update", "copy", "--config", other)
	harness.ExpectOutput(t, 1, "nothing was changed", "model", "delete", "copy")
	knows("copy")
	harness.ExpectOutput(t, 0, "new configuration", "model", "update", "copy", "--config", other, "--yes")
	s.Answers(t, "/v1/copy/get_labels", "", 200, "{}")

	harness.Signal(t, &harness.Server{Program: s.Program}, syscall.SIGTERM)
	poll.Until(t, "the gateway says that it stops", func() bool {
		status, text := s.Request("/readyz", "")
		if status == 0 {
			t.Fatal("the gateway has closed its port without turning unready: ", text)
		}
		return status == http.StatusServiceUnavailable
	})
	s.Exit(t)
	harness.ExpectOutput(t, 1, "is not ready", "health")
	s.Start(t)
	harness.ExpectOutput(t, 0, "is ready", "health")
	harness.ExpectOutput(t, 0, "mail answers", "model", "scale", "mail", "1")
	knows("mail")

	harness.ExpectOutput(t, 0, "deleted mail", "model", "delete", "mail", "--yes")
	if left, _ := filepath.Glob(filepath.Join(harness.Scratch, "state", t.Name(), "jubatus/up/coordination/servers/*")); len(left) != 1 {
		t.Errorf("the state directories are %q", left)
	}
	harness.ExpectOutput(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier", "--config", arow("2.0"))
	s.Answers(t, "/v1/mail/get_labels", "", 200, "{}")
}

// The gateway serves the clusters of both tools, and explains what it cannot serve.
func TestGateway(t *testing.T) {
	need.System(t)
	t.Parallel()
	s := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "no models yet", "model", "list")
	harness.ExpectOutput(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier")
	window := harness.WriteFile(t, "stat.json", `{"window_size": 8}`) // edition 1, whose values stay on one server
	harness.ExpectOutput(t, 0, "load answers", "model", "create", "load", "--type", "stat", "--config", window)
	s.Answers(t, "/v1/load/push", `["cpu", 2]`, 200, "true")
	for part, args := range map[string]string{
		"model with the name mail already": "model create mail --type stat",
		"unknown type":                     "model create x --type forest",
		"cannot be a name":                 "model create a/b --type stat",
		"room for 14 servers":              "model create x --type stat --servers 15",
		"neither a file nor a pipe":        "model create x --from " + os.DevNull,
		"is not a model file":              "model create x --from " + harness.WriteFile(t, "empty", ""),
		"at least one server":              "model scale mail 0",
		"do not move":                      "model scale load 2",
		`no model "nail"`:                  "model delete nail",
		"scale, update and delete":         "jubactl -c stop -s jubaclassifier -t classifier -n mail",
		`created with "jubatus model"`:     "jubaconfig -c delete -t classifier -n mail",
		"has no method sum":                "call " + s.Gateway + " mail sum \"a\"",
	} {
		if code, stdout, stderr := harness.RunProgram(t, "", "jubatus", strings.Fields(args)...); code == 0 || !strings.Contains(stdout+stderr, part) {
			t.Errorf("%s: exit code %d, want %q:\n%s%s", args, code, part, stdout, stderr)
		}
	}
	s.Answers(t, "/v1/nail/get_labels", "", 404, `no model \"nail\"`)
	s.Answers(t, "/v1/load/get_labels", "", 404, "unknown_method")
	s.Answers(t, "/openapi.json?name=load", "", 200, "/v1/{name}/stddev")

	harness.ExpectOutput(t, 0, "", "jubaconfig", "-c", "write", "-t", "stat", "-n", "mail", "-f", window)
	harness.ExpectOutput(t, 0, "ok", "jubactl", "-c", "start", "-s", "jubastat", "-t", "stat", "-n", "mail")
	poll.Until(t, "the cluster of jubactl answers", func() bool { status, _ := s.Request("/v1/stat/mail/push", `["a", 1]`); return status == 200 })
	s.Answers(t, "/v1/mail/get_labels", "", 404, `\"classifier/mail\" or \"stat/mail\"`)
	s.Answers(t, "/v1/classifier/mail/train", harness.TwoExamples, 200, "2")
	harness.ExpectOutput(t, 0, `"spam":1`, "call", s.Gateway, "classifier/mail", "get_labels")
	harness.ExpectOutput(t, 0, "not created with jubatus model", "model", "list")

	s.Answers(t, "/healthz", "", 200, "ok", "Host", "jubatus.default.svc")
	s.Answers(t, "/v1/load/get_config", "", 403, "--http_hosts", "Host", "rebound.example")
	s.Answers(t, "/v1/load/get_config", "", 401, "needs a token", "X-Forwarded-For", "192.0.2.1")

	t.Run("BehindNginx", func(t *testing.T) { useBehindNginx(t, s) })

	// A new model does not continue the cluster of jubactl that had its name.
	harness.ExpectOutput(t, 0, "deleted", "model", "delete", "mail", "--yes")
	harness.ExpectOutput(t, 0, "ok", "jubactl", "-c", "stop", "-s", "jubastat", "-t", "stat", "-n", "mail")
	harness.ExpectOutput(t, 0, "", "jubaconfig", "-c", "delete", "-t", "stat", "-n", "mail")
	harness.ExpectOutput(t, 0, "mail answers", "model", "create", "mail", "--type", "stat", "--config", window)
	s.Answers(t, "/v1/mail/sum", `"a"`, 409, "not found")
}

// useBehindNginx uses the gateway through the configuration in docs/deploy.
func useBehindNginx(t *testing.T, s *harness.LocalMachine) {
	need.Tools(t, "nginx")
	front := &harness.LocalMachine{Gateway: porttest.Addr(t)}
	location := strings.ReplaceAll(harness.ReadFile(t, "docs/deploy/nginx.conf"), "127.0.0.1:9197", s.Gateway)
	startNginx(t, front.Gateway, "server { listen "+front.Gateway+";\n"+location+"}")

	front.Answers(t, "/jubatus/v1/load/clear", " ", 401, "needs a token")
	token := strings.TrimSpace(harness.ExpectOutput(t, 0, "", "token", "add", "--role", "write"))
	as := []string{"Authorization", "Bearer " + token, "Host", "models.example"}
	front.Answers(t, "/jubatus/v1/load/get_config", "", 200, "", as...)
	front.Answers(t, "/jubatus/v1/load/clear", " ", 403, "needs the role admin", as...)

	const lines = 20_000
	line := `["` + strings.Repeat("k", 1000) + `", 1]` + "\n"
	_, text := front.Request("/jubatus/v1/load/push", strings.Repeat(line, lines), append(as, "Content-Type", "application/x-ndjson")...)
	if text != strings.Repeat("true\n", lines) {
		t.Errorf("a long upload is answered with %d lines: %.200s", strings.Count(text, "\n"), text)
	}

	p := harness.OpenTab(t, harness.StartBrowser(t), "about:blank", "light", 1280, 900)
	_, err := chromedp.Call(p.Context, cdp.SetExtraHTTPHeaders, cdp.SetExtraHTTPHeadersParams{Headers: cdp.Headers{as[0]: as[1]}})
	if err = cmp.Or(err, chromedp.Do(p.Context, chromedp.Navigate("http://"+front.Gateway+"/jubatus/"))); err != nil {
		t.Fatal(err)
	}
	p.Says(t, "h1", "3 models")
	link := harness.Evaluate[string](t, p, "document.querySelectorAll('main a')[1].href")
	if err := chromedp.Do(p.Context, chromedp.Navigate(link)); err != nil {
		t.Fatal(err)
	}
	p.Says(t, "pre", `curl -H "Authorization: Bearer $JUBATUS_TOKEN" `+front.Gateway+"/jubatus/v1/classifier/mail/")
	p.TabTo(t, "textarea")
	p.Press(t, "cheap pills")
	p.Says(t, "h1", "Looks like spam")
}

// The options of up reach its servers and its gateway, and a start without them says so.
func TestUpOptions(t *testing.T) {
	need.CI(t)
	t.Parallel()
	harness.ExpectOutput(t, 1, "--sync is process, second or always", "up", "--sync", "often")
	harness.ExpectOutput(t, 1, "--server_memory must be a size", "up", "--server_memory", "2")
	audit := filepath.Join(t.TempDir(), "audit")
	more := []string{"--sync", "second", "--plain", "127.0.0.1=admin", "--server_memory", "1GB", "--audit", audit, "--http_origins", "https://example.com"}
	s := harness.StartLocalMachine(t, more...)
	harness.ExpectOutput(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier")
	s.Answers(t, "/v1/mail/get_status", "", 200, `"sync":"second"`)
	s.Answers(t, "/v1/mail/get_status", "", 200, fmt.Sprintf(`"max_model":"%d"`, (1<<30-64<<20)/3))
	s.Answers(t, "/v1/mail/clear", "[]", 200, "true", "Origin", "https://example.com")
	if text, err := os.ReadFile(audit); !strings.Contains(string(text), `"method":"clear"`) {
		t.Errorf("the audit file has %q, %v", text, err)
	}

	s.Answers(t, "/v1/mail/train", harness.TwoExamples, 200, "2")
	config := harness.WriteFile(t, "c.json", `{"edition": 3, "method": "adaptive", "parameter": {"probabilities": true}}`)
	harness.ExpectOutput(t, 0, "keeps what it has learned", "model", "update", "mail", "--config", config)
	s.Answers(t, "/v1/mail/get_labels", "", 200, `{"ham":1,"spam":1}`)

	bare := slices.Clip(s.Options[:len(s.Options)-len(more)])
	restart := func(sync string, options ...string) {
		t.Helper()
		harness.Signal(t, &harness.Server{Program: s.Program}, syscall.SIGINT)
		s.Exit(t)
		s.Options = append(bare, options...)
		s.Start(t)
		poll.Until(t, "the server has --sync "+sync, func() bool {
			_, status := s.Request("/v1/mail/get_status", "")
			return strings.Contains(status, `"sync":"`+sync+`"`)
		})
		poll.Until(t, "the server is ready", func() bool { // it has a status while it is still starting
			code, _ := s.Request("/v1/mail/get_labels", "")
			return code == 200
		})
	}
	restart("second", "--plain", "127.0.0.1=read")
	if out := s.Out.String(); strings.Count(out, "warning: the previous start had --") != 2 || strings.Count(out, "continues from") != 2 {
		t.Errorf("a start without the options prints\n%.1000s", out)
	}
	restart("second")
	s.Answers(t, "/v1/mail/clear", "[]", 401, "needs the role admin")
	if text, err := os.ReadFile(audit); !strings.Contains(string(text), `"method":"clear","allowed":false`) {
		t.Errorf("after a start without options, the audit file has %q, %v", text, err)
	}
	restart("always", "--plain", "", "--audit", "", "--sync", "")
	s.Answers(t, "/v1/mail/clear", "[]", 200, "true")
}
