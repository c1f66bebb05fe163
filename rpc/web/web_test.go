package web

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestMain(m *testing.M) {
	need.Waiting()
	goleak.VerifyTestMain(m)
}

// waitLimit limits the wait for events that should happen immediately.
const waitLimit = poll.Limit

// run serves HTTP for a service whose methods are set by the test.
func run(t testing.TB, typ string, o Options, methods map[string]rpc.Handler) (addr string, s *rpc.Server) {
	t.Helper()
	return runWith(t, rpc.Options{Threads: 2, IdleTimeout: waitLimit}, typ, o, methods)
}

// runWith is like run for a server with other options.
func runWith(t testing.TB, options rpc.Options, typ string, o Options, methods map[string]rpc.Handler) (addr string, s *rpc.Server) {
	t.Helper()
	s = rpc.NewServer(options)
	for name, h := range methods {
		s.Handle(name, h)
	}
	o.Service, _ = service.Lookup(typ)
	o.Program, o.Version = "juba"+typ, "1.1.1"
	Attach(s, o)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() {
		s.Close()
		if err := <-served; !errors.Is(err, rpc.ErrServerClosed) {
			t.Error(err)
		}
	})
	return l.Addr().String(), s
}

// returns returns a handler with a fixed result.
func returns(wire string) rpc.Handler {
	return func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) { return append(out, wire...), nil }
}

// fails returns a handler that fails.
func fails(text string) rpc.Handler {
	return func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) { return out, errors.New(text) }
}

// firstArgument is a handler that returns the cluster's name.
func firstArgument(_ context.Context, r *rpc.Request, out []byte) ([]byte, error) {
	args := mpack.NewReader(r.Params)
	if _, err := args.ArrayHeader(); err != nil {
		return out, err
	}
	name, err := args.Raw()
	return mpack.AppendRaw(out, name), err
}

// ask sends a request, which is "VERB PATH BODY" with header lines before it,
// and returns the response.
func ask(t testing.TB, addr, request string) (status int, header http.Header, body string) {
	t.Helper()
	lines := strings.Split(request, "\n")
	parts := strings.SplitN(lines[len(lines)-1], " ", 3)
	var send io.Reader
	if len(parts) == 3 {
		send = strings.NewReader(parts[2])
	}
	r, err := http.NewRequestWithContext(t.Context(), parts[0], "http://"+addr+parts[1], send)
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range lines[:len(lines)-1] {
		name, value, _ := strings.Cut(line, ": ")
		r.Header.Set(name, value)
		if name == "Host" {
			r.Host = value
		}
	}
	client := http.Client{Timeout: waitLimit, Transport: &http.Transport{DisableKeepAlives: true}}
	answer, err := client.Do(r)
	if err != nil {
		t.Fatalf("%s: %v", request, err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatalf("%s: %v", request, err)
	}
	return answer.StatusCode, answer.Header, string(text)
}

func TestRequests(t *testing.T) {
	ready := errors.New("not yet")
	methods := map[string]rpc.Handler{
		"get_labels": returns("\x81\xa4spam\x02"), "train": returns("\x01"), "classify": returns("\x91\x91\x92\xa3ham\xcb\x3f\xf0\x00\x00\x00\x00\x00\x00"),
		"get_config": firstArgument, "save": fails("cannot open output file"), "load": fails(service.Leaving),
		"set_label": func(context.Context, *rpc.Request, []byte) ([]byte, error) { panic("on purpose") },
	}
	server, _ := run(t, "classifier", Options{Ready: func() error { return ready }}, methods)
	proxy, _ := run(t, "graph", Options{Proxy: true}, map[string]rpc.Handler{
		"get_config": firstArgument, "get_proxy_status": returns("\x80"), "clear": fails("no server found: x"),
		"create_node": fails(`rpc_server error: "this server is leaving the cluster"`), "update_index": fails(`rpc_server error: "why"`),
	})
	tests := []struct {
		addr, request string
		status        int
		want          string
	}{
		{server, `POST /v1/train [["spam", {"text": "cheap pills"}]]`, 200, "1\n"},
		{server, `POST /v1/any/train ["spam", {}]`, 200, "1\n"},
		{server, `POST /v1/classify {"text": "lunch"}`, 200, `[[{"label":"ham","score":1.0}]]` + "\n"},
		{server, `GET /v1/classify?data={"text":"lunch"}`, 200, `[[{"label":"ham","score":1.0}]]` + "\n"},
		{server, `GET /v1/get_labels`, 200, `{"spam":2}` + "\n"},
		{server, `POST /v1/get_labels`, 200, `{"spam":2}` + "\n"},
		{server, `GET /v1/a%2Fb/get_config`, 200, `"a/b"` + "\n"},
		{server, `GET /healthz`, 200, `{"status":"ok"}`},
		{server, `GET /readyz`, 503, `{"error":{"code":"not_ready","message":"not yet"}}`},
		{server, `GET /`, 200, `"reason": "not yet"`},
		{server, `POST /v1/classify [{"text":`, 400, `{"error":{"code":"bad_argument","message":"data: not JSON: unexpected end of JSON input at line 1, column 9; expected [datum], such as `},
		{server, `POST /v1/classify 5`, 400, `"method":"classify","argument":"data"}}`},
		{server, `POST /v1/clasify {}`, 404, `{"error":{"code":"unknown_method","message":"there is no method \"clasify\"; did you mean \"classify\"?","method":"clasify"}}`},
		{server, `POST /v1/delete_label "x"`, 404, `"code":"unknown_method","message":"no method error"`},
		{server, `POST /v1/save "x"`, 409, `{"error":{"code":"failed","message":"cannot open output file","method":"save"}}`},
		{server, `POST /v1/load "x"`, 503, `"unavailable"`},
		{server, `POST /v1/set_label "x"`, 500, `"internal"`},
		{server, `GET /v1/train`, 405, `train answers POST, not GET`},
		{server, `GET /v1/clear`, 405, ``},
		{server, `DELETE /v1/classify`, 405, `GET, HEAD, POST`},
		{server, `POST /v1/do_mix`, 404, ``},
		{server, `GET /v1/get_proxy_status`, 404, ``},
		{server, `GET /nosuch`, 404, `calls are POST /v1/METHOD`},
		{proxy, `GET /v1/shop/get_config`, 200, `"shop"`},
		{proxy, `GET /v1/get_config`, 404, `/v1/NAME/get_config`},
		{proxy, `GET /v1/get_proxy_status`, 200, `{}`},
		{proxy, `POST /v1/x/clear`, 503, `no server found: x`},
		{proxy, `POST /v1/x/create_node`, 503, `unavailable`},
		{proxy, `POST /v1/x/update_index`, 409, `why`},
		{proxy, `POST /v1/x/create_node_here "5"`, 404, `there is no method`},
		{server, `POST /v1/predict [{"a": 1}]`, 400, `got a list of objects instead of one datum`},
		{server, `POST /v1/learn {}`, 404, `there is no method \"learn\"; the methods are`},
		{server, `POST /v1/claer {}`, 404, `there is no method \"claer\"; the methods are`},
		{proxy, `GET /readyz`, 200, `ready`},
	}
	for _, test := range tests {
		status, header, body := ask(t, test.addr, test.request)
		if status != test.status || !strings.Contains(body, test.want) {
			t.Errorf("%s\nanswers %d %s\nwant %d %s", test.request, status, body, test.status, test.want)
		}
		if !json.Valid([]byte(body)) || header.Get("Content-Type") != "application/json" {
			t.Errorf("%s answers %s, %s", test.request, header.Get("Content-Type"), body)
		}
	}
	if _, header, body := ask(t, server, "Accept: text/html,*/*\nGET /"); !strings.Contains(body, `<script type="module" src="page/main.js">`) ||
		!strings.HasPrefix(header.Get("Content-Type"), "text/html") {
		t.Errorf("browsers get %s", body)
	}
}

// Pages of other sites cannot make calls, neither directly nor through a name
// that resolves to this machine.
func TestGuard(t *testing.T) {
	methods := map[string]rpc.Handler{"get_labels": returns("\x80"), "clear": returns("\xc3")}
	settings := Settings{Hosts: []string{"ml.example"}, Origins: []string{"https://app.example"}}
	closed, _ := run(t, "classifier", Options{Addr: "Node7"}, methods)
	open, _ := run(t, "classifier", Options{Settings: settings}, methods)
	tests := []struct {
		addr, request string
		status        int
		origin        string // that may read the answer
	}{
		{closed, "POST /v1/clear", 200, ""},
		{closed, "Host: localhost:9199\nPOST /v1/clear", 200, ""},
		{closed, "Host: [::1]:9199\nPOST /v1/clear", 200, ""},
		{closed, "Host: node7.\nPOST /v1/clear", 200, ""},
		{closed, "Host: evil.example\nPOST /v1/clear", 403, ""},
		{closed, "Host: evil.example\nGET /", 403, ""},
		{closed, "Host: evil.example\nGET /metrics", 200, ""}, // it has only totals
		{closed, "Host: evil.example\nOrigin: http://evil.example\nGET /v1/get_labels", 403, ""},
		{closed, "Origin: http://evil.example\nPOST /v1/clear", 403, ""},
		{closed, "Origin: null\nPOST /v1/clear", 403, ""},
		{closed, "Sec-Fetch-Site: cross-site\nPOST /v1/clear", 403, ""},
		{closed, "Sec-Fetch-Site: cross-site\nGET /v1/get_labels", 403, ""},
		{closed, "Sec-Fetch-Site: cross-site\nGET /", 200, ""},
		{closed, "Sec-Fetch-Site: same-origin\nPOST /v1/clear", 200, ""},
		{closed, "Origin: http://" + closed + "\nPOST /v1/clear", 200, ""},
		{open, "Host: ml.example\nPOST /v1/clear", 200, ""},
		{open, "Origin: https://app.example\nSec-Fetch-Site: cross-site\nPOST /v1/clear", 200, "https://app.example"},
		{open, "Origin: https://app.example\nOPTIONS /v1/clear", 204, "https://app.example"},
		{open, "Origin: https://evil.example\nOPTIONS /v1/clear", 403, ""},
		{open, "Origin: https://evil.example\nPOST /v1/clear", 403, ""},
	}
	for _, test := range tests {
		status, header, body := ask(t, test.addr, test.request)
		if status != test.status || header.Get("Access-Control-Allow-Origin") != test.origin {
			t.Errorf("%s\nanswers %d %s, for %q", test.request, status, body, header.Get("Access-Control-Allow-Origin"))
		}
	}
	if err := settings.Check(); err != nil {
		t.Error(err)
	}
	if err := (Settings{Origins: []string{"app.example"}}).Check(); err == nil {
		t.Error("a host name passes as an origin")
	}
}

func TestOff(t *testing.T) {
	addr, _ := run(t, "classifier", Options{Settings: Settings{Off: true}}, nil)
	if r, err := http.Get("http://" + addr); err == nil {
		r.Body.Close()
		t.Errorf("HTTP is off and answers %s", r.Status)
	}
}
