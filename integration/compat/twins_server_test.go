package compat

// This file starts the servers of twins, and calls them by HTTP.

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// twinServer is a standalone server.
type twinServer struct {
	*process
	agent string // the header User-Agent of its calls
}

// start starts a server with a state directory, and with some environment variables.
func (m storedModel) start(t testing.TB, p program, config, dir string, variables ...string) *twinServer {
	t.Helper()
	port := porttest.Reserve(t, 1)
	file := writeFile(t, []byte(config), t.TempDir(), configFile)
	s := program{"env", p.home}.start(t, port, variables, p.path, "juba"+m.engine,
		"-b", host, "-p", port, "-f", file, "--state", dir, "--max_model", m.limit, "--timeout", 600)
	return &twinServer{process: s.ready(t)}
}

// measure returns the bytes that the model in a state directory takes in a program.
func (m storedModel) measure(t testing.TB, p program, dir string) float64 {
	t.Helper()
	const garbage = 0.1 // the share by which the heap grows between collections
	s := m.start(t, p, m.config, copyDir(t, dir), "GOGC="+strconv.Itoa(100*garbage))
	defer s.stop(t, syscall.SIGKILL)

	// The requests for metrics cause collections. Pools release their memory only with the second complete one.
	collections := func() float64 { return s.metric("go_gc_duration_seconds_count") }
	enough := collections() + 3
	s.await(t, "the garbage is collected", func() bool { return collections() >= enough })
	return s.metric("go_memstats_next_gc_bytes") / (1 + garbage)
}

// metric returns the value of a metric, or 0 if the server does not report it.
func (s *twinServer) metric(name string) float64 {
	_, text := request("GET", "http://"+s.addr+"/metrics")
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, name+"{") {
			words := strings.Fields(line)
			value, _ := strconv.ParseFloat(words[len(words)-1], 64)
			return value
		}
	}
	return 0
}

func (s *twinServer) openAPI(t testing.TB) (api *openAPI) {
	t.Helper()
	_, text := request("GET", "http://"+s.addr+"/openapi.json")
	check(t, json.Unmarshal([]byte(text), &api))
	return api
}

// httpCall is a method with the body of its request.
type httpCall struct {
	method string
	body   any
	unlike string // how it differs from the method's usual calls, whose answers are compared separately
}

func post(method string, args ...any) httpCall {
	if len(args) == 1 {
		return httpCall{method: method, body: args[0]}
	}
	return httpCall{method: method, body: append([]any{}, args...)}
}

// subject names the calls whose answers are compared together.
func (c httpCall) subject() string { return strings.TrimSpace(c.method + " " + c.unlike) }

// answer is a call with its decoded result or error.
type answer struct {
	httpCall
	value any
}

// failure returns the error, or nil.
func (a answer) failure() any {
	object, _ := a.value.(map[string]any)
	return object["error"]
}

// send makes calls in their order. Consecutive ones of the same method share a request.
func (s *twinServer) send(t testing.TB, calls []httpCall) (answers []answer) {
	t.Helper()
	for len(calls) > 0 {
		n := 1
		for n < len(calls) && calls[n].method == calls[0].method {
			n++
		}
		answers = append(answers, s.stream(t, calls[:n])...)
		calls = calls[n:]
	}
	return answers
}

// stream makes calls of one method in a single request.
func (s *twinServer) stream(t testing.TB, calls []httpCall) []answer {
	t.Helper()
	var lines bytes.Buffer
	for _, c := range calls {
		check(t, json.NewEncoder(&lines).Encode(c.body))
	}
	r, err := http.NewRequestWithContext(t.Context(), "POST", "http://"+s.addr+"/v1/"+calls[0].method, &lines)
	check(t, err)
	r.Header.Set("Content-Type", "application/x-ndjson")
	r.Header.Set("User-Agent", s.agent)

	response, err := httpClient.Do(r)
	check(t, err)
	defer response.Body.Close()

	answers, results := make([]answer, len(calls)), json.NewDecoder(response.Body)
	for i, c := range calls {
		answers[i].httpCall = c
		check(t, results.Decode(&answers[i].value))
	}
	return answers
}

// mustLearn makes calls that must succeed.
func (s *twinServer) mustLearn(t testing.TB, calls []httpCall) {
	t.Helper()
	for _, a := range s.send(t, calls) {
		if a.failure() != nil {
			t.Fatalf("%s %v: %v", a.method, a.body, a.failure())
		}
	}
}
