package harness

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
)

// Post makes a call over HTTP.
func (s *Server) Post(t testing.TB, path, body string) {
	t.Helper()
	answer, err := http.Post("http://"+s.Addr+path, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if text, err := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK || err != nil {
		t.Fatalf("%s %s: %s %s (%v)", path, body, answer.Status, text, err)
	}
}

// Get returns a page.
func (s *Server) Get(t testing.TB, path string) string {
	t.Helper()
	answer, err := http.Get("http://" + s.Addr + path)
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

// Subscribe returns the stream of events that an open page receives.
func Subscribe(t testing.TB, addr string) io.Reader {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	fmt.Fprintf(conn, "GET /cluster HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n")
	return conn
}

// PostJSON sends JSON, and reports whether the answer is a result.
func PostJSON(ctx context.Context, url string, value any) bool {
	var body []byte
	if value != nil {
		body, _ = json.Marshal(value) // it has only texts
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return false
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return false
	}
	return answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
}
