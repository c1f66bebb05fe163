package web

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func zipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	io.WriteString(w, text)
	w.Close()
	return b.String()
}

func TestEncodingsAndExpansion(t *testing.T) {
	memory := budget.New(8 << 20)
	addr, _ := runWith(t, rpc.Options{Limits: rpc.Limits{Memory: memory}}, "classifier", Options{}, map[string]rpc.Handler{"train": count})
	const example, lines = `["a",{"x":1}]` + "\n", "application/x-ndjson"
	expanding := `["a",{"` + strings.Repeat("k", 20) + `":[` + strings.Repeat("1,", 400_000) + `1]}]` + "\n"
	for _, test := range []struct {
		encoding, contentType, body string
		status                      int
		want                        string
	}{
		{"gzip", "", zipped(example), 200, "1\n"},
		{"GZIP", lines, zipped(example) + zipped(example+example), 200, "1\n1\n1\n"},
		{"identity", "", example, 200, "1\n"},
		{"gzip", "", example, 400, "gzip: invalid header"},
		{"gzip", "", zipped(example)[:20], 400, "incomplete"},
		{"gzip", lines, zipped(example + `["b",{}]`)[:len(zipped(example+`["b",{}]`))-4], 200, "1\n" + `{"error"`},
		{"gzip", "", zipped(strings.Repeat(" ", 16<<20)), 413, "--memory"},
		{"br", "", example, 415, "unknown_encoding"},
		{"", "", expanding, 413, "--memory"},
		{"", lines, expanding + example, 200, `of this JSON would fit","method":"train"}}` + "\n1\n"},
	} {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+addr+"/v1/train", strings.NewReader(test.body))
		r.Header = http.Header{"Content-Encoding": {test.encoding}, "Content-Type": {test.contentType}}
		answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		if answer.StatusCode != test.status || !strings.Contains(string(text), test.want) {
			t.Errorf("%s %s %.20q: %s, %.300s", test.encoding, test.contentType, test.body, answer.Status, text)
		}
	}
}

func TestHead(t *testing.T) {
	addr, _ := run(t, "classifier", Options{}, map[string]rpc.Handler{"get_config": returns("\xa1x"), "clear": returns("\xc3")})
	if status, header, body := ask(t, addr, "HEAD /v1/get_config"); status != 200 || header.Get("Content-Length") != "4" || body != "" {
		t.Errorf("a query: %d, %v, %q", status, header, body)
	}
	if status, _, _ := ask(t, addr, "HEAD /v1/clear"); status != 405 {
		t.Errorf("an update: %d", status)
	}
}

func TestStreamOutlastsAPause(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		s := rpc.NewServer(rpc.Options{IdleTimeout: 10 * time.Second})
		defer s.Close()
		s.Handle("train", count)
		classifier, _ := service.Lookup("classifier")
		Attach(s, Options{Service: classifier})
		go s.Serve(nettest.Listen(t, 9199))
		dial := nettest.Dialer(t)
		transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) { return dial(ctx, addr) }}
		in, out := io.Pipe()
		go func() {
			defer out.Close()
			for _, pause := range []time.Duration{0, 6 * time.Minute, 2 * time.Hour} {
				time.Sleep(pause)
				io.WriteString(out, `["a",{}]`+"\n")
			}
		}()
		r, _ := http.NewRequest(http.MethodPost, "http://127.0.0.1:9199/v1/train", in)
		r.Header.Set("Content-Type", "application/x-ndjson")
		answer, err := transport.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		if text, err := io.ReadAll(answer.Body); string(text) != "1\n1\n1\n" || err != nil {
			t.Errorf("%q, %v", text, err)
		}
	})
}
