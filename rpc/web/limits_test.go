package web

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestBodyLimits(t *testing.T) {
	need.Long(t)
	addr, _ := run(t, "classifier", Options{}, map[string]rpc.Handler{"set_label": returns("\xc3")})
	large := `"` + strings.Repeat("x", 1<<20) + `"`
	if status, _, body := ask(t, addr, "POST /v1/set_label "+large); status != 200 {
		t.Errorf("1 MiB: %d %.200s", status, body)
	}
	status, _, body := ask(t, addr, "POST /v1/set_label "+strings.Repeat(" ", maxBody)+large)
	if status != 413 || !strings.Contains(body, "x-ndjson") {
		t.Errorf("above the limit: %d %.100s", status, body)
	}
	key := strings.Repeat("k", 1<<20)
	if status, _, body := ask(t, addr, `POST /v1/classify {"`+key+`": [`+strings.Repeat("0,", 1000)+"0]}"); status != 400 || !strings.Contains(body, "too large") {
		t.Errorf("a datum that repeats a long key: %d %.100s", status, body)
	}
}

// post sends a request completely before it reads the response, as many clients do.
func post(t *testing.T, addr, path string, size int) string {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	nc.SetDeadline(time.Now().Add(waitLimit))
	fmt.Fprintf(nc, "POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\nConnection: close\r\n\r\n", path, size)
	if _, err := io.Copy(nc, strings.NewReader(strings.Repeat(" ", size))); err != nil {
		t.Errorf("send %d bytes: %v", size, err)
	}
	answer, err := io.ReadAll(nc)
	if err != nil {
		t.Error(err)
	}
	return string(answer)
}

// All memory for HTTP requests and responses counts against the server's budget.
func TestMemory(t *testing.T) {
	need.Long(t)
	t.Parallel()
	memory := budget.New(32 << 20)
	large := string(mpack.AppendRaw(nil, make([]byte, 3<<20)))
	addr, s := runWith(t, rpc.Options{Limits: rpc.Limits{Memory: memory}}, "classifier", Options{}, map[string]rpc.Handler{
		"get_labels": returns("\x80"), "set_label": returns("\xc3"), "get_config": returns(large), "train": count,
		"save": returns("\x81\xa1x" + string(mpack.AppendRaw(nil, make([]byte, 20_000)))),
	})
	if answer := post(t, addr, "/v1/set_label", 100<<20); !strings.HasPrefix(answer, "HTTP/1.1 413 ") {
		t.Errorf("a body of 100 MiB: %.200s", answer)
	}
	if answer := post(t, addr, "/v1/set_label", 31<<20); !strings.HasPrefix(answer, "HTTP/1.1 413 ") || !strings.Contains(answer, "(option --memory)") {
		t.Errorf("a body for which there is no memory: %.300s", answer)
	}
	// The text has six bytes for each of the string.
	if status, _, body := ask(t, addr, "GET /v1/get_config"); status != 429 || !strings.Contains(body, "half of what option --memory allows") {
		t.Errorf("a large result: %d %.200s", status, body)
	}

	// Four requests that do not end, where there is memory for three.
	var unfinished []net.Conn
	for range 4 {
		nc, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		nc.SetDeadline(time.Now().Add(waitLimit))
		fmt.Fprintf(nc, "POST /v1/set_label HTTP/1.1\r\nHost: localhost\r\nContent-Length: 30000000\r\n\r\n%s", strings.Repeat(" ", 5<<20))
		unfinished = append(unfinished, nc)
	}
	refused := make(chan string, len(unfinished))
	for _, nc := range unfinished {
		go func() {
			line, _ := bufio.NewReader(nc).ReadString('\n')
			refused <- line
		}()
	}
	if line := <-refused; !strings.HasPrefix(line, "HTTP/1.1 429 ") {
		t.Errorf("an unfinished request: %q", line)
	}
	if status, _, body := ask(t, addr, `POST /v1/set_label "`+strings.Repeat("x", 10_000)+`"`); status != 200 {
		t.Errorf("a small request: %d %s", status, body)
	}
	for _, nc := range unfinished {
		nc.Close()
	}

	lines := open(t, addr, "train", strings.NewReader("[]\n"+strings.Repeat(" ", 100_000)+"[]\n[]"))
	if text, err := io.ReadAll(lines); err != nil || string(text) != "0\n0\n0\n" {
		t.Errorf("lines: %q, %v", text, err)
	}
	// A client that disconnects before it has read the results of many lines.
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintf(nc, "POST /v1/save HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\nContent-Length: 1000000\r\n\r\n%s",
		strings.Repeat("\"x\"\n", 1000))
	for s.Stats().Requests < 100 {
		time.Sleep(time.Millisecond)
	}
	nc.Close()
	for deadline := time.Now().Add(waitLimit); memory.Stats().Used > 0; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("finally %+v", s.Stats())
		}
	}
}

// Connections that do nothing, or little, do not affect other clients.
func TestSlowConnections(t *testing.T) {
	need.Long(t)
	slowConnections(t)
}

func BenchmarkGoalSlowConnections(b *testing.B) { slowConnections(b) }

func slowConnections(t testing.TB) {
	addr, s := run(t, "classifier", Options{}, map[string]rpc.Handler{"get_labels": returns("\x80")})
	connect := func(text string) net.Conn {
		nc, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { nc.Close() })
		if _, err := io.WriteString(nc, text); err != nil {
			t.Fatal(err)
		}
		return nc
	}
	const whole = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"
	for i := range 1000 {
		connect([]string{"", whole}[i%2]) // before and after a request
	}
	var slow []net.Conn
	for i := range 200 {
		slow = append(slow, connect([]string{
			"GET /heal", "POST /v1/train HTTP/1.1\r\nHost: localhost\r\nContent-Length: 30000000\r\n\r\n[",
		}[i%2]))
	}
	client, err := rpc.Dial(t.Context(), addr, waitLimit)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	start := time.Now()
	for range 100 {
		for _, nc := range slow {
			fmt.Fprint(nc, " ") // an error means that the server has closed the connection
		}
		if _, err := client.CallArgs(t.Context(), "get_labels", ""); err != nil {
			t.Fatal(err)
		}
		if status, _, body := ask(t, addr, "GET /v1/get_labels"); status != 200 {
			t.Fatalf("%d %s", status, body)
		}
	}
	goal.Time(t, "200 calls beside 1,200 slow connections", time.Since(start), 5*time.Second)
	if n := s.Stats().Connections; n < 1000 {
		t.Errorf("only %d connections are open", n)
	}
}
