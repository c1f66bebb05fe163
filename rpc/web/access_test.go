package web

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Callers of a server with certificates may do what their certificate or token permits.
func TestAccess(t *testing.T) {
	a := certtest.New(t)
	node, secret := a.NodeWithToken(t)
	classifier, _ := service.Lookup("classifier")
	plain, err := access.ParseNetworks("127.0.0.0/8=none")
	if err != nil {
		t.Fatal(err)
	}
	addr, _ := runWith(t, rpc.Options{Access: &access.Policy{
		Settings: access.Settings{Certs: node, Plain: plain}, Role: classifier.RoleOf,
	}}, "classifier", Options{}, map[string]rpc.Handler{"get_labels": returns("\x80"), "train": returns("\x01"), "clear": returns("\xc3")})

	reader, err := cert.OpenClient(a.Issue(t, "reader", "read"))
	if err != nil {
		t.Fatal(err)
	}
	client := func(certificate bool) *http.Client {
		config := reader.Client()
		if !certificate {
			config.GetClientCertificate = nil
		}
		transport := &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true, DisableKeepAlives: true}
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		}
		return &http.Client{Transport: transport, Timeout: waitLimit}
	}
	for _, test := range []struct {
		certificate    bool
		token, request string
		status         int
		body           string
	}{
		{true, "", "GET /v1/get_labels", 200, "{}"},
		{true, "", "POST /v1/clear", 403, "clear needs the role admin; this connection has read"},
		{true, secret, "POST /v1/train", 200, "1"},
		{true, "jbt_wrong", "GET /v1/get_labels", 401, "the token is unknown"},
		{false, secret, "POST /v1/train", 200, "1"},
		{false, secret, "POST /v1/clear", 403, "clear needs the role admin; this connection has write"},
		{false, "", "POST /v1/clear", 401, "/v1/clear: this connection has no role"},
		{false, "", "GET /", 401, "unauthorized"},
		{false, "", "GET /page/main.js", 401, "unauthorized"},
		{false, "", "GET /metrics", 401, "unauthorized"},
		{false, "", "GET /healthz", 200, "ok"},
	} {
		for _, basic := range []bool{false, true} {
			verb, path, _ := strings.Cut(test.request, " ")
			r, err := http.NewRequestWithContext(t.Context(), verb, "https://"+node.Cluster()+path, strings.NewReader(`[["a",{"x":1}]]`))
			if err != nil {
				t.Fatal(err)
			}
			if path != "/v1/train" {
				r.Body, r.ContentLength = nil, 0
			}
			if basic && test.token != "" {
				r.SetBasicAuth("any", test.token)
			} else if test.token != "" {
				r.Header.Set("Authorization", "Bearer "+test.token)
			}
			resp, err := client(test.certificate).Do(r)
			if err != nil {
				t.Fatal(err)
			}
			body, _ := io.ReadAll(resp.Body)
			resp.Body.Close()
			if resp.StatusCode != test.status || !strings.Contains(string(body), test.body) || (test.status == 401) != (resp.Header.Get("WWW-Authenticate") != "") {
				t.Errorf("%+v: %s %s", test, resp.Status, body)
			}
		}
	}

	// A token must not be sent without encryption.
	for path, want := range map[string]int{"/healthz": 200, "/v1/get_labels": 403, "/": 403} {
		status, _, body := ask(t, addr, "Authorization: Bearer "+secret+"\nGET "+path)
		if status != want {
			t.Errorf("%s without TLS: %d %s", path, status, body)
		}
	}
}
