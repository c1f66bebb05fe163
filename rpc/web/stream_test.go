package web

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// count returns the number of data in a call, and fails if there are three.
func count(_ context.Context, r *rpc.Request, out []byte) ([]byte, error) {
	args := mpack.NewReader(r.Params)
	if err := args.Tuple(2); err != nil {
		return out, err
	}
	if _, err := args.Raw(); err != nil {
		return out, err
	}
	n, err := args.ArrayHeader()
	if n == 3 {
		return out, errors.New("three")
	}
	return mpack.AppendUint(out, uint64(n)), err
}

// open begins a stream of lines and returns its answers.
func open(t *testing.T, addr, method string, lines io.Reader) *bufio.Reader {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+addr+"/v1/"+method, lines)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-ndjson")
	transport := &http.Transport{DisableKeepAlives: true}
	answer, err := transport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { answer.Body.Close() })
	if answer.StatusCode != http.StatusOK || answer.Header.Get("Content-Type") != "application/x-ndjson" {
		t.Fatalf("%s, %s", answer.Status, answer.Header)
	}
	return bufio.NewReader(answer.Body)
}

// Each line has a result, in order, even if others fail.
func TestStream(t *testing.T) {
	addr, _ := run(t, "classifier", Options{}, map[string]rpc.Handler{"classify": count, "train": count})
	var in, want strings.Builder
	for i := range 5000 {
		switch n := i % 5; n {
		case 0:
			in.WriteString("\n  \r\n") // no call
		case 3:
			want.WriteString(`{"error":{"code":"failed","message":"three","method":"train"}}` + "\n")
		case 4:
			in.WriteString("5\r\n")
			want.WriteString(`{"error":{"code":"bad_argument","message":"data: got a number`)
			continue
		default:
			fmt.Fprintln(&want, n)
		}
		if n := i % 5; n > 0 {
			in.WriteString("[" + strings.TrimSuffix(strings.Repeat(`["spam",{"a":1}],`, n), ",") + "]\n")
		}
	}
	got, err := io.ReadAll(open(t, addr, "train", strings.NewReader(in.String())))
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(got), "\n")
	rest := want.String()
	for i, line := range lines {
		if strings.HasPrefix(rest, `{"error":{"code":"bad_argument"`) {
			line, _, _ = strings.Cut(line, " instead")
		}
		if !strings.HasPrefix(rest, line) {
			t.Fatalf("line %d: %s", i, line)
		}
		rest = rest[len(line):]
	}
	if rest != "" {
		t.Errorf("missing at the end: %.200s", rest)
	}
}

// A client may wait for each answer before it sends the next line. When the
// server stops, the stream ends with an error.
func TestStreamConversation(t *testing.T) {
	addr, s := run(t, "classifier", Options{}, map[string]rpc.Handler{"train": count})
	in, out := io.Pipe()
	go func() { io.WriteString(out, `["spam",{}]`+"\n") }()
	answers := open(t, addr, "train", in)
	for range 3 {
		if line, err := answers.ReadString('\n'); err != nil || line != "1\n" {
			t.Fatalf("%q, %v", line, err)
		}
		if _, err := io.WriteString(out, `["spam",{}]`+"\n"); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := answers.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), waitLimit)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		t.Error(err)
	}
	if rest, err := io.ReadAll(answers); err != nil || !strings.Contains(string(rest), "the server is stopping") {
		t.Errorf("the stream ends with %q, %v", rest, err)
	}
	out.Close()
}

// Lines are not read while a client does not read its answers.
func TestStreamBackPressure(t *testing.T) {
	need.Long(t)
	var calls atomic.Int64
	text := mpack.AppendRaw(nil, strings.Repeat("x", 100<<10))
	addr, _ := run(t, "classifier", Options{}, map[string]rpc.Handler{
		"get_config": func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
			calls.Add(1)
			return append(out, text...), nil
		},
	})
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	const lines = 20000
	fmt.Fprintf(nc, "POST /v1/get_config HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/jsonl\r\nContent-Length: %d\r\n\r\n%s",
		lines, strings.Repeat("\n", lines))
	// The calls stop long before the last line.
	last, still := int64(-1), 0
	for deadline := time.Now().Add(waitLimit); still < 20; time.Sleep(10 * time.Millisecond) {
		now := calls.Load()
		still++
		if now != last || now == 0 {
			last, still = now, 0
		}
		if time.Now().After(deadline) {
			t.Fatalf("after %d calls the server still continues", now)
		}
	}
	if last > lines/10 {
		t.Errorf("%d calls for a client that reads nothing", last)
	}
}

func TestLongLine(t *testing.T) {
	addr, _ := run(t, "classifier", Options{}, map[string]rpc.Handler{"set_label": returns("\xc3")})
	long := `"` + strings.Repeat("x", 500<<10) + "\"\n"
	got, err := io.ReadAll(open(t, addr, "set_label", strings.NewReader(long+long+strings.Repeat(" ", maxLine*2)+"\n"+long)))
	if err != nil || !strings.HasPrefix(string(got), "true\ntrue\n{\"error\":{\"code\":\"too_large\"") {
		t.Errorf("%s, %v", got, err)
	}
}
