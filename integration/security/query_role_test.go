package security

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	tables "github.com/jubatus/jubatus-go/rpc/service"
)

// markedValue is in an ignored column and in a learned one of each row.
const markedValue = "confidential"

// No method or route of a gateway, a server or an agent shows a value of a row to the role query.
func TestQueryRoleGetsNoRows(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s := harness.StartLocalMachine(t)
	reader := newRoleHolder(t, "read")
	querier := newRoleHolder(t, "query")

	for _, table := range tables.Services() {
		if _, ok := table.Method("get_columns"); !ok {
			continue
		}
		server := learnMarkedRows(t, s, table.Type)
		if table.Type == "regression" { // a MIX between the two predictions below would change the answer
			(&harness.Server{Addr: server}).Mix(t)
		}

		for _, addr := range []string{s.Gateway, server} {
			// The reader comes first, so that caches have its answers.
			if !strings.Contains(reader.routes(t, addr, table.Type)+reader.methods(t, addr, table), markedValue) {
				t.Errorf("%s at %s: the role read does not see the value", table.Type, addr)
			}
			expectUnmarked(t, querier.routes(t, addr, table.Type))
			expectUnmarked(t, querier.methods(t, addr, table))
		}
	}
	expectUnmarked(t, querier.routes(t, s.Agent, "classifier"))

	if _, view := querier.request(t, "GET", s.Gateway+"/cluster", ""); !strings.Contains(view, `"log":[]`) {
		t.Errorf("the role query sees the log: %.500s", view)
	}

	predict := []string{"predict", s.Gateway, harness.WriteFile(t, "rows.csv", "price\n3\n"), "--name", "regression", "--tls"}
	want := harness.ExpectOutput(t, 0, "prediction", append(predict, reader.dir)...)
	harness.ExpectOutput(t, 0, regexp.MustCompile(`(?m)^3,.+`).FindAllString(want, 1)[0], append(predict, querier.dir)...)
}

func expectUnmarked(t *testing.T, answers string) {
	t.Helper()
	for line := range strings.Lines(answers) {
		if strings.Contains(line, markedValue) {
			t.Errorf("the role query sees the value: %.500s", line)
		}
	}
}

// learnMarkedRows creates and trains a model that is named after its type. It returns the address of its server.
func learnMarkedRows(t *testing.T, s *harness.LocalMachine, typ string) string {
	t.Helper()
	starter, _ := docs.Starter(typ)
	if typ == "recommender" { // its default method has no columns
		starter = []byte(`{"edition": 2, "method": "inverted_index", "converter": {}}`)
	}
	var config map[string]any
	if err := json.Unmarshal(starter, &config); err != nil {
		t.Fatal(err)
	}
	config["columns"] = map[string]string{"account": "ignored", "town": "category"}
	text, err := json.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	harness.ExpectOutput(t, 0, "answers", "model", "create", typ, "--type", typ, "--config", harness.WriteFile(t, typ+".json", string(text)))

	if typ == "bandit" {
		s.Answers(t, "/v1/bandit/register_arm", `"a"`, 200, "true")
	}
	update := harness.MarkedUpdates[typ]
	for n := range 40 {
		row := fmt.Sprintf(`{"price": %d, "account": "%s-%[1]d", "town": %[2]q}`, n, markedValue)
		body := strings.NewReplacer("ROW", row, "N", fmt.Sprint(n*n)).Replace(update.Body)
		s.Answers(t, "/v1/"+typ+"/"+update.Method, body, 200, "")
	}

	_, status := s.Request("/v1/"+typ+"/get_status", "")
	return strings.Replace(regexp.MustCompile(`127.0.0.1_\d+`).FindString(status), "_", ":", 1)
}

// roleHolder is a client that uses a certificate for RPC, and a token for HTTP.
type roleHolder struct {
	role  string
	dir   string
	tls   *tls.Config
	token string
	web   *http.Client
}

func newRoleHolder(t *testing.T, role string) roleHolder {
	t.Helper()
	dir := filepath.Join(t.TempDir(), role)
	harness.ExpectOutput(t, 0, "can use", "cert", "issue", "--role", role, "--name", role, dir)
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, cert.CertFile), filepath.Join(dir, cert.KeyFile))
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	if authority, err := os.ReadFile(filepath.Join(dir, cert.AuthorityFile)); !roots.AppendCertsFromPEM(authority) {
		t.Fatalf("there is no authority: %v", err)
	}
	mutual := &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}, ServerName: "127.0.0.1"}

	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	t.Cleanup(web.CloseIdleConnections)
	token := strings.TrimSpace(harness.ExpectOutput(t, 0, "jbt_", "token", "add", "--role", role))
	return roleHolder{role: role, dir: dir, tls: mutual, token: token, web: web}
}

func (h roleHolder) request(t *testing.T, verb, url, body string) (status int, answer string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), verb, "https://"+url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+h.token)

	response, err := h.web.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// routes requests all published routes other than calls, and returns a line with each answer.
func (h roleHolder) routes(t *testing.T, addr, model string) string {
	t.Helper()
	poll.Until(t, "the token is known", func() bool {
		status, _ := h.request(t, "GET", addr+"/healthz", "")
		return status == http.StatusOK
	})

	paths := []string{"/page/main.js"}
	_, table, _ := strings.Cut(harness.ReadFile(t, "docs/http.md"), "| `GET` | answer |")
	table, _, _ = strings.Cut(table, "\n\n")
	for _, match := range regexp.MustCompile("`(/[a-z./]*)`").FindAllStringSubmatch(table, -1) {
		paths = append(paths, match[1])
	}
	if !slices.Contains(paths, "/evaluation") {
		t.Fatalf("the table of paths in docs/http.md has only %q", paths)
	}
	slices.Sort(paths)

	var answers strings.Builder
	for _, path := range slices.Compact(paths) {
		status, answer := h.request(t, "GET", addr+path+"?name="+model, "")
		if status == http.StatusForbidden || status == http.StatusUnauthorized {
			t.Errorf("%s is closed to the role %s: %s", path, h.role, answer)
		}
		fmt.Fprintf(&answers, "%s of %s: %q\n", path, model, answer)
	}
	return answers.String()
}

// methods calls all methods by RPC and by HTTP, and returns a line with the answers of each.
func (h roleHolder) methods(t *testing.T, addr string, table *tables.Service) string {
	t.Helper()
	c := rpc.NewClient(addr, rpc.ClientOptions{TLS: h.tls.Clone})
	defer c.Close()

	var answers strings.Builder
	for _, m := range slices.Concat(table.Methods, tables.Common()) {
		body := strings.ReplaceAll(jsonwire.ExampleBody(&m), `: "id"`, `: "1"`) // a row that exists
		head := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1+len(m.Args)), table.Type)
		params, err := jsonwire.AppendArgs(head, &m, []byte(body))
		if err != nil {
			t.Fatal(err)
		}

		result, err := c.Call(t.Context(), m.Name, params)
		status, answer := h.request(t, "POST", addr+"/v1/"+table.Type+"/"+m.Name, body)
		fmt.Fprintf(&answers, "%s of %s: %q %v %q\n", m.Name, table.Type, result, err, answer)

		allowed := m.Query || h.role == "read" && m.Role == tables.Read
		succeeded := err == nil && status == http.StatusOK
		failed := err != nil && status != http.StatusOK
		mustSucceed := m.Query && len(m.Args) == 0 // other calls may not suit the configuration
		if !allowed && !failed || mustSucceed && !succeeded {
			t.Errorf("%s.%s with the role %s: %v; HTTP: %d %.200s", table.Type, m.Name, h.role, err, status, answer)
		}
	}

	if _, err := c.CallArgs(t.Context(), "get_activity", 0.0); (err == nil) != (h.role == "read") {
		t.Errorf("the role %s asks for the log: %v", h.role, err)
	}
	result, _ := c.CallArgs(t.Context(), "get_proxy_status") // servers lack it
	fmt.Fprintf(&answers, "get_proxy_status: %q\n", result)
	return answers.String()
}
