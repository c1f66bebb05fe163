package harness

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// LocalMachine is a process of "jubatus up" on loopback.
type LocalMachine struct {
	*Program
	Gateway string
	Agent   string
	Options []string
}

// StartLocalMachine starts a cluster of one machine.
func StartLocalMachine(t testing.TB, options ...string) *LocalMachine {
	t.Helper()
	return startLocalMachineAt(t, "127.0.0.1", options...)
}

// StartLocalCluster starts a cluster of three machines on loopback, which all coordinate.
func StartLocalCluster(t testing.TB) []*LocalMachine {
	all := []*LocalMachine{StartLocalMachine(t), JoinLocalMachine(t, "127.0.0.2"), JoinLocalMachine(t, "127.0.0.3")}
	poll.Until(t, "the cluster is complete", func() bool {
		code, _, _ := RunProgram(t, "", "jubatus", "cluster", "check")
		return code == 0
	})
	return all
}

func startLocalMachineAt(t testing.TB, host string, options ...string) *LocalMachine {
	t.Helper()
	port := porttest.Reserve(t, 20)
	s := &LocalMachine{Gateway: fmt.Sprint(host, ":", port), Options: []string{
		"up", "--address", host, "--log_file", "-",
		"--gateway_port", strconv.Itoa(port), "--coord_port", strconv.Itoa(port + 1), "--port", strconv.Itoa(port + 3),
	}}
	s.Agent = fmt.Sprint(host, ":", port+3)
	s.Options = append(s.Options, options...)
	s.Start(t)
	return s
}

// Start starts the machine with its options, and waits until it is up.
func (s *LocalMachine) Start(t testing.TB) {
	t.Helper()
	p := Launch(t, "jubatus", s.Options...)
	s.Program = p
	t.Cleanup(func() { // the agent stops its servers
		_ = p.Process.Signal(syscall.SIGINT) // it may have ended
		p.Exit(t)
	})
	poll.Until(t, "the gateway is ready", func() bool { status, _ := s.Request("/readyz", ""); return status == http.StatusOK })
}

// Request posts a body, or gets a path if there is none. Headers alternate with their values.
func (s *LocalMachine) Request(path, body string, headers ...string) (status int, text string) {
	verb := map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == ""]
	r, err := http.NewRequest(verb, "http://"+s.Gateway+path, strings.NewReader(body))
	if err != nil {
		return 0, err.Error()
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	r.Host = r.Header.Get("Host")
	answer, err := (&http.Client{Timeout: Timeout}).Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer answer.Body.Close()
	all, _ := io.ReadAll(answer.Body) // after an error, the partial text is returned
	return answer.StatusCode, string(all)
}

// Answers makes a request, and demands a status and a part of the answer.
func (s *LocalMachine) Answers(t testing.TB, path, body string, status int, part string, headers ...string) {
	t.Helper()
	if got, text := s.Request(path, body, headers...); got != status || !strings.Contains(text, part) {
		t.Errorf("%s: got %d %.300s, want %d and %s", path, got, text, status, part)
	}
}

// Teach trains the model m with n examples of two alternating labels.
func (s *LocalMachine) Teach(t testing.TB, n int, pills, lunch string) {
	t.Helper()
	pair := fmt.Sprintf(`[%q, {"text": "cheap pills"}], [%q, {"text": "see you at lunch"}]`, pills, lunch)
	s.Answers(t, "/v1/m/train", "["+strings.Repeat(pair+",", n/2-1)+pair+"]", http.StatusOK, fmt.Sprint(n))
}

// JoinLocalMachine adds a machine to the test's cluster.
func JoinLocalMachine(t testing.TB, host string) *LocalMachine {
	invitation := regexp.MustCompile(`--join (\S+)`).FindStringSubmatch(ExpectOutput(t, 0, "--join", "cert", "token"))[1]
	return startLocalMachineAt(t, host, "--dir", t.TempDir(), "--join", invitation)
}

// AgentAddr returns a free address for an agent, which gives the ports after its own to its servers.
func AgentAddr(t testing.TB) string {
	t.Helper()
	return fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 20))
}

// HistoryOf returns the versions of the model with a name, or of the server at an address.
func HistoryOf(t testing.TB, model string) (all []activity.Version) {
	t.Helper()
	if err := json.Unmarshal([]byte(ExpectOutput(t, 0, "[", "model", "history", model, "--format", "json")), &all); err != nil {
		t.Fatal(err)
	}
	return all
}

// ChallengerOf returns the process id of the only server of a model's challenger.
func ChallengerOf(t testing.TB, name string) int {
	t.Helper()
	var models []struct {
		Name    string
		Servers []string
	}
	if err := json.Unmarshal([]byte(ExpectOutput(t, 0, "", "model", "list", "--format", "json")), &models); err != nil {
		t.Fatal(err)
	}
	for _, m := range models {
		var status map[string]map[string]string
		if m.Name == name+"@challenger" && json.Unmarshal([]byte(ExpectOutput(t, 0, "pid", "call", m.Servers[0], "", "get_status")), &status) == nil {
			for _, server := range status {
				pid, _ := strconv.Atoi(server["pid"])
				return pid
			}
		}
	}
	t.Fatalf("%v has no challenger of %s", models, name)
	return 0
}
