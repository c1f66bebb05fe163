package web

import (
	"net/http"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
)

func TestRepeatedIntentIsRefused(t *testing.T) {
	addr, _ := run(t, "classifier", Options{}, map[string]rpc.Handler{"train": returns("\x01")})
	for i, step := range []struct {
		intent string
		status int
	}{{"a", http.StatusOK}, {"b", http.StatusOK}, {"a", http.StatusConflict}, {"", http.StatusOK}, {"", http.StatusOK}} {
		if status, _, body := ask(t, addr, intentHeader+": "+step.intent+"\nPOST /v1/train []"); status != step.status {
			t.Errorf("call %d: %d %s, want %d", i, status, body, step.status)
		}
	}
}

func TestIntentsAreBounded(t *testing.T) {
	var seen intents
	for i := range 2 * keptIntents {
		if err := seen.admit(strconv.Itoa(i)); err != nil {
			t.Fatal(err)
		}
	}
	if len(seen.hashes) != keptIntents {
		t.Errorf("it keeps %d intents, want %d", len(seen.hashes), keptIntents)
	}
}
