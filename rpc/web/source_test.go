package web

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Small calls, large calls and streams reach their handlers in different ways.
func TestAConnectionIsOneSource(t *testing.T) {
	source := func(_ context.Context, r *rpc.Request, out []byte) ([]byte, error) {
		return mpack.AppendUint(out, r.Source), nil
	}
	addr, _ := run(t, "classifier", Options{}, map[string]rpc.Handler{"train": source})
	train := func(client *http.Client, contentType, text string) string {
		t.Helper()
		answer, err := client.Post("http://"+addr+"/v1/train", contentType, strings.NewReader(`[["a", {"text": "`+text+`"}]]`))
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s, %v", answer.Status, body, err)
		}
		return strings.TrimSpace(string(body))
	}
	connection := func() *http.Client {
		client := &http.Client{Transport: &http.Transport{MaxConnsPerHost: 1}}
		t.Cleanup(client.CloseIdleConnections)
		return client
	}

	client := connection()
	first := train(client, "application/json", "x")
	small := train(client, "application/json", "x")
	large := train(client, "application/json", strings.Repeat("x", 4<<20))
	stream := train(client, "application/x-ndjson", "x")
	if small != first || large != first || stream != first {
		t.Errorf("after %s, a small call has the source %s, a large one %s, and a stream %s", first, small, large, stream)
	}
	if other := train(connection(), "application/json", "x"); other == first {
		t.Errorf("two connections have the source %s", first)
	}
}
