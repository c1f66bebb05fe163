package call

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// counter is a server whose methods return how many calls it has executed, also before a restart.
type counter struct {
	*testing.T
	*rpc.Server
	mu     sync.Mutex
	params []string
}

func (c *counter) start() {
	c.Server = rpc.NewServer(rpc.Options{Stopping: errors.New(service.NotReady)})
	count := func(_ context.Context, r *rpc.Request, out []byte) ([]byte, error) {
		time.Sleep(time.Millisecond)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.params = append(c.params, string(mpack.AppendText(nil, r.Params)))
		return mpack.AppendUint(out, uint64(len(c.params))), nil
	}
	c.Handle("set_label", count)
	c.Handle("get_labels", count)
	go c.Serve(nettest.Listen(c.T, 9199))
}

// simulate runs a stream beside a server, on which during acts. It returns the exit code and the output.
func simulate(t *testing.T, method string, in func() io.Reader, during func(*counter, *stream)) (code int, out []string, executed []string) {
	nettest.Simulate(t, func(t *testing.T) {
		c := &counter{T: t}
		var text bytes.Buffer
		s := &stream{
			request: request{addr: "127.0.0.1:9199", method: method, named: true}, client: rpc.ClientOptions{Dial: nettest.Dialer(t)},
			retry: time.Minute, signals: make(chan os.Signal, 1), in: in(), out: &text, diag: io.Discard,
		}
		var acting sync.WaitGroup
		acting.Go(func() { during(c, s) })
		if exit := cli.ExitCoder(nil); errors.As(s.run(t.Context()), &exit) {
			code = exit.ExitCode()
		}
		acting.Wait()
		if c.Server != nil {
			c.Close()
		}
		out, executed = strings.Split(strings.TrimSuffix(text.String(), "\n"), "\n"), c.params
	})
	return code, out, executed
}

const manyLines = 5000

func labels() io.Reader {
	var b strings.Builder
	for i := range manyLines {
		fmt.Fprintf(&b, "\"%d\"\n", i)
	}
	return strings.NewReader(b.String())
}

// What a stream writes to a pipe does not depend on how long it takes.
func TestSlowStreamIsSilentInAPipe(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		c, pipe := &counter{T: t}, new(strings.Builder)
		c.start()
		defer c.Close()
		s := &stream{
			request: request{addr: "127.0.0.1:9199", method: "set_label", named: true}, client: rpc.ClientOptions{Dial: nettest.Dialer(t)},
			in: io.MultiReader(labels(), labels()), out: io.Discard, diag: pipe,
		}
		if err := s.run(t.Context()); err != nil || pipe.Len() > 0 || time.Since(s.started) < reportEvery {
			t.Errorf("after %v, it has written %q, and returns %v", time.Since(s.started), pipe, err)
		}
	})
}

func TestStreamWaitsForItsServer(t *testing.T) {
	code, out, executed := simulate(t, "set_label", labels, func(c *counter, _ *stream) {
		for range 3 {
			time.Sleep(20 * time.Second)
			c.start()
			time.Sleep(1200 * time.Millisecond)
			c.Shutdown(c.Context())
		}
		c.start()
	})
	if code != 0 || len(out) != manyLines || len(executed) != manyLines {
		t.Fatalf("exit code %d, %d lines, %d calls", code, len(out), len(executed))
	}
	for i := range out {
		if out[i] != fmt.Sprint(i+1) || !strings.Contains(executed[i], fmt.Sprintf(`"%d"`, i)) {
			t.Fatalf("call %d is %s, with the result %s", i, executed[i], out[i])
		}
	}
}

func TestStreamRepeatsOnlyQueriesAfterACrash(t *testing.T) {
	crash := func(c *counter, _ *stream) {
		c.start()
		time.Sleep(1200 * time.Millisecond)
		c.Close()
		c.start()
	}
	code, out, executed := simulate(t, "set_label", labels, crash)
	seen := map[string]bool{}
	for _, params := range executed {
		seen[params] = true
	}
	if unsure := strings.Count(strings.Join(out, ""), "no_response"); code != 3 || len(out) != manyLines || unsure == 0 || unsure > window ||
		len(seen) != len(executed) || len(executed) < manyLines-unsure {
		t.Errorf("updates: exit code %d, %d lines, %d without a response, %d calls, %d different ones", code, len(out), unsure, len(executed), len(seen))
	}
	queries := func() io.Reader { return strings.NewReader(strings.Repeat("[]\n", manyLines)) }
	if code, out, _ := simulate(t, "get_labels", queries, crash); code != 0 || len(out) != manyLines {
		t.Errorf("queries: exit code %d, %d lines", code, len(out))
	}
}

func TestStreamGivesUp(t *testing.T) {
	code, out, _ := simulate(t, "set_label", labels, func(*counter, *stream) {})
	if code != 3 || len(out) == manyLines || strings.Count(strings.Join(out, ""), `"unavailable"`) != len(out) {
		t.Errorf("exit code %d, %d lines, the first is %s", code, len(out), out[0])
	}
}

func TestStreamCompletesItsLinesAfterASignal(t *testing.T) {
	in := labels().(*strings.Reader)
	code, out, executed := simulate(t, "set_label", func() io.Reader { return in }, func(c *counter, s *stream) {
		c.start()
		time.Sleep(100 * time.Millisecond)
		s.signals <- syscall.SIGTERM
	})
	rest, _ := io.ReadAll(in)
	if read := manyLines - bytes.Count(rest, []byte("\n")); code != 143 || len(out) != read || len(executed) != read || read == manyLines {
		t.Errorf("exit code %d; %d lines read, %d executed, %d printed", code, read, len(executed), len(out))
	}
}

// A line is an array of the arguments, or anything that HTTP accepts.
func TestLineParams(t *testing.T) {
	const one, two = `["a",{"x":1}]`, `["a",{"x":1}],["b",{"y":2}]`
	for _, test := range [][]string{
		{"train", "[" + one + "]", one, "[[" + one + "]]", `{"label":"a","data":{"x":1}}`},
		{"train", "[[" + two + "]]", "[" + two + "]"},
		{"classify", `[[{"x":1},{"y":2}]]`, `[{"x":1},{"y":2}]`},
		{"update_row", `["r",{"x":1}]`, `{"id":"r","row":{"x":1}}`},
		{"set_label", `["a"]`, `"a"`},
	} {
		r := request{method: test[0], named: true}
		args, _ := split([]byte(test[1]))
		want, err := r.params(args)
		for _, line := range test[1:] {
			if got, failed := r.lineParams([]byte(line)); err != nil || failed != nil || !bytes.Equal(got, want) {
				t.Errorf("%s %s: %s, %v; want %s, %v", test[0], line, mpack.AppendText(nil, got), failed, mpack.AppendText(nil, want), err)
			}
		}
	}
}
