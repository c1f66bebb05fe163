package web

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
)

// images returns examples whose numbers each get a key of some length.
func images(n, keyLength int) string {
	example := `["a",{"` + strings.Repeat("k", keyLength) + `":[` + strings.Repeat("0,", 999) + `0]}]`
	return "[" + strings.Repeat(example+",", n-1) + example + "]\n"
}

func train(t *testing.T, addr, contentType, body string) (status int, answer string) {
	t.Helper()
	r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+addr+"/v1/train", strings.NewReader(body))
	r.Header.Set("Content-Type", contentType)
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

// An idle server executes a request of any size, or says that it is too large. A stream keeps its order.
func TestAnIdleServerIsNeverBusy(t *testing.T) {
	limits := rpc.Limits{Memory: budget.New(8 << 20)}
	addr, _ := runWith(t, rpc.Options{Limits: limits}, "classifier", Options{}, map[string]rpc.Handler{"train": count})
	for n, fits := range map[int]bool{20: true, 50: true, 70: true, 120: false, 300: false} {
		large := images(n, 20)
		status, answer := train(t, addr, "application/json", large)
		_, lines := train(t, addr, "application/x-ndjson", images(1, 1)+large+images(2, 1))

		if fits && (status != 200 || lines != "1\n"+answer+"2\n") {
			t.Errorf("%d examples: %d %.300s; as a line: %.300s", n, status, answer, lines)
		}
		refused := status == 413 && strings.Contains(answer, "would fit") && strings.Contains(lines, `"too_large"`)
		if !fits && !refused {
			t.Errorf("%d examples: %d %.300s; as a line: %.300s", n, status, answer, lines)
		}
	}
}

func TestValuesBeyondARequestAreRefusedAsTheyAreConverted(t *testing.T) {
	addr, _ := run(t, "classifier", Options{}, map[string]rpc.Handler{"train": count})
	status, answer := train(t, addr, "application/json", images(2100, 18))
	if status != 413 || !strings.Contains(answer, "send fewer rows in a call. The first 3 MiB of this JSON would fit") {
		t.Errorf("%d %.300s", status, answer)
	}
}
