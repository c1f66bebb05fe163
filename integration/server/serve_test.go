package server

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	catalog "github.com/jubatus/jubatus-go/rpc/service"
)

// labelsOf returns the labels of a standalone classifier, as JSON.
func labelsOf(t *testing.T, s *harness.Server) string {
	t.Helper()
	_, stdout, _ := harness.RunProgram(t, "", "jubatus", "call", s.Addr, "", "get_labels")
	return strings.TrimSpace(stdout)
}

// A server of each type starts without preparation, and answers the request that it prints.
func TestServeTypes(t *testing.T) {
	t.Parallel()
	for _, typ := range catalog.Services() {
		s := harness.QuickServer(t, typ.Type)
		m := regexp.MustCompile(`curl http://\S+/v1/(\w+)(?: -d '(.*)')?\n`).FindStringSubmatch(s.Out.String())
		if m == nil {
			t.Fatalf("no request in\n%s", s.Out.String())
		}
		if code, stdout, stderr := harness.RunProgram(t, m[2]+map[bool]string{true: "[]"}[m[2] == ""]+"\n", "jubatus", "call", s.Addr, "", m[1], "-"); code != 0 {
			t.Errorf("%s: %s%s", m[0], stdout, stderr)
		}
		s.Stop(t)
	}
}

func TestServeKeepsItsState(t *testing.T) {
	t.Parallel()
	const learned = `{"a":1}`
	s := harness.QuickServer(t, "classifier")
	if err := harness.CallRaw(s.Addr, harness.Request("train", harness.ListOf(harness.Example("a", harness.StrDatum("text", "x")))), harness.Timeout); err != nil {
		t.Fatal(err)
	}
	_, port, _ := strings.Cut(s.Addr, ":")
	if code, _, stderr := harness.RunProgram(t, "", "jubatus", "serve", "stat", "--port="+port); code != 1 || !strings.Contains(stderr, "in use") || !strings.Contains(stderr, "--port") {
		t.Errorf("on a port in use: code %d, %s", code, stderr)
	}
	if second := harness.QuickServer(t, "classifier"); labelsOf(t, second) != "{}" {
		t.Error("a second server has the state of the first")
	}
	harness.Kill(t, s.Program)
	if s = harness.QuickServer(t, "classifier"); labelsOf(t, s) != learned || !strings.Contains(s.Out.String(), "--fresh") {
		t.Errorf("after a kill, the labels are %s", labelsOf(t, s))
	}
	s.Stop(t)
	if s = harness.QuickServer(t, "classifier", "--fresh"); labelsOf(t, s) != "{}" {
		t.Errorf("with --fresh, the labels are %s", labelsOf(t, s))
	}
}

// Without a file, a state directory keeps its configuration, and a new one gets the starter.
func TestServeTakesTheConfigurationOfItsState(t *testing.T) {
	t.Parallel()
	const earlier = `{"edition": 2, "method": "adaptive"}`
	starter, _ := docs.Starter("classifier")
	file, state := harness.WriteFile(t, "config.json", earlier), t.TempDir()
	for _, step := range []struct {
		args []string
		want string
	}{
		{[]string{"--state", state, "--configpath", file}, earlier},
		{[]string{"--state", state}, earlier},
		{[]string{"--config", file}, earlier},
		{[]string{"--state", t.TempDir()}, string(starter)},
		{[]string{"--state", "none"}, string(starter)},
		{nil, earlier},
		{[]string{"--fresh"}, string(starter)},
		{[]string{"--state", state}, earlier},
	} {
		s := &harness.Server{Addr: porttest.Addr(t)}
		_, port, _ := strings.Cut(s.Addr, ":")
		s.Program = harness.Launch(t, "jubatus", append([]string{"serve", "classifier", "--port", port}, step.args...)...)
		s.Await(t)
		if _, got, _ := harness.RunProgram(t, "", "jubatus", "call", s.Addr, "", "get_config"); strings.TrimSpace(got) != strconv.Quote(step.want) {
			t.Errorf("with %q, the configuration is %s, want %s", step.args, got, step.want)
		}
		s.Stop(t)
	}
}

func TestServeSaysHowToStopItsDaemon(t *testing.T) {
	t.Parallel()
	addr := porttest.Addr(t)
	_, port, _ := strings.Cut(addr, ":")
	code, stdout, stderr := harness.RunProgram(t, "", "jubatus", "serve", "stat", "--port", port, "--daemon")
	m := regexp.MustCompile(`as process (\d+)\. Stop it with: jubatus stop ` + port + `\n$`).FindStringSubmatch(stdout)
	if code != 0 || m == nil {
		t.Fatalf("code %d\n%s%s", code, stdout, stderr)
	}
	pid, _ := strconv.Atoi(m[1])
	_, path, _ := strings.Cut(stdout, "Its log is ")
	path, _, _ = strings.Cut(path, ".\n")
	if log, err := os.ReadFile(path); !strings.Contains(string(log), port) {
		t.Errorf("the log %q lacks the port: %v\n%s", path, err, log)
	}
	if _, status, _ := harness.RunProgram(t, "", "jubatus", "call", addr, "", "get_status"); !regexp.MustCompile(`"pid": ?"` + m[1] + `"`).MatchString(status) {
		t.Fatalf("%d is not the server's process id: %s", pid, status)
	}
	harness.ExpectOutput(t, 0, "serve stat", "status")
	harness.ExpectOutput(t, 0, "stopped", "stop")
	poll.Until(t, "the daemon ends", func() bool { return syscall.Kill(pid, 0) != nil || zombie(pid) })
}

// "jubatus stop" ends only the chosen server, and never a process that a stale record names.
func TestStatusAndStop(t *testing.T) {
	t.Parallel()
	harness.ExpectOutput(t, 1, "is running", "stop")
	var servers [3]*harness.Server
	var ports [3]string
	for i := range servers {
		s := &harness.Server{Addr: porttest.Addr(t)}
		_, ports[i], _ = strings.Cut(s.Addr, ":")
		s.Program = harness.Launch(t, "jubatus", "serve", "stat", "--port", ports[i], "--state", t.TempDir())
		s.Await(t)
		harness.ExpectOutput(t, 0, ports[i], "status")
		servers[i] = s
	}
	harness.ExpectOutput(t, 1, ports[2], "stop")
	harness.ExpectOutput(t, 1, "none of these", "stop", "1")
	harness.ExpectOutput(t, 0, "stopped", "stop", ports[0])
	harness.ExpectOutput(t, 3, "", "call", servers[0].Addr, "", "get_config")
	servers[0].Exit(t)

	// The second server is killed, and the third one seems to have got its process id.
	records, _ := filepath.Glob(filepath.Join(harness.Scratch, "state", t.Name(), "jubatus/running/*-"+ports[1]+"-0"))
	if len(records) != 1 {
		t.Fatalf("the records of the second server are %q", records)
	}
	harness.Signal(t, servers[1], syscall.SIGKILL)
	servers[1].Exit(t)
	if err := os.Rename(records[0], filepath.Join(filepath.Dir(records[0]), strconv.Itoa(servers[2].Process.Pid)+"-"+ports[1]+"-0")); err != nil {
		t.Fatal(err)
	}
	harness.ExpectOutput(t, 1, "none of these", "stop", ports[1])
	harness.ExpectOutput(t, 0, "", "call", servers[2].Addr, "", "get_config")
	harness.ExpectOutput(t, 0, ports[2], "stop")
	harness.ExpectOutput(t, 0, "is running", "status")
}

// A served model file answers as the file does, and goes on learning until the file is learned again.
func TestServeModel(t *testing.T) {
	t.Parallel()
	table := harness.WriteFile(t, "iris.csv", string(docs.Iris))
	prefix := filepath.Join(t.TempDir(), "iris")
	learn := func(label string) {
		if code, _, stderr := harness.RunProgram(t, "", "jubatus", "learn", table, "--label", label, "--type", "classifier", "--out", prefix); code != 0 {
			t.Fatal(stderr)
		}
	}
	learn("species")
	s := harness.QuickServer(t, prefix+".jubatus")
	_, want, quality := harness.RunProgram(t, "", "jubatus", "predict", prefix+".jubatus", table)
	if code, got, stderr := harness.RunProgram(t, "", "jubatus", "predict", s.Addr, table); code != 0 || got != want || stderr != quality || !strings.HasPrefix(quality, "Right: 9") {
		t.Errorf("code %d\n%.200s\n%s\nwant\n%.200s\n%s", code, got, stderr, want, quality)
	}
	if err := harness.CallRaw(s.Addr, harness.Request("train", harness.ListOf(harness.Example("rose", harness.NumDatum("petal_width")))), harness.Timeout); err != nil {
		t.Fatal(err)
	}
	s.Stop(t)
	if s = harness.QuickServer(t, prefix+".jubatus"); !strings.Contains(labelsOf(t, s), "rose") {
		t.Errorf("after a restart, the labels are %s", labelsOf(t, s))
	}
	s.Stop(t)
	learn("petal_width")
	if s = harness.QuickServer(t, prefix+".jubatus"); strings.Contains(labelsOf(t, s), "setosa") {
		t.Errorf("with a new file, the labels are %s", labelsOf(t, s))
	}
}

// piped starts a command whose standard input stays open.
func piped(t *testing.T, args ...string) (*harness.Program, io.Writer) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	t.Cleanup(func() { w.Close() })
	p := &harness.Program{Cmd: exec.Command(harness.Binary(t), args...), Done: make(chan struct{})}
	p.Dir, p.Env, p.Stdin, p.Stdout, p.Stderr = t.TempDir(), harness.Environment(t), r, &p.Out, &p.Out
	p.Launch(t)
	return p, w
}

// Rows are handled when they arrive, and an interruption keeps what was learned.
func TestEndlessPipes(t *testing.T) {
	t.Parallel()
	interrupt := func(p *harness.Program) {
		if err := p.Process.Signal(syscall.SIGINT); err != nil || p.Exit(t) != 0 {
			t.Fatalf("%v, or an exit code\n%s", err, p.Out.String())
		}
	}
	s := harness.QuickServer(t, "classifier")
	p, in := piped(t, "learn", "-", "--label", "y", "--server", s.Addr)
	for _, step := range [][2]string{{"x,z,y\n1,,a\n", `{"a":1}`}, {"9,k,b\n", `{"a":1,"b":1}`}, {"8,k,b\n1,", `{"a":1,"b":2}`}} {
		io.WriteString(in, step[0])
		poll.Until(t, "the labels are "+step[1], func() bool { return labelsOf(t, s) == step[1] })
	}
	interrupt(p)

	p, in = piped(t, "learn", "-", "--label", "y")
	blanks := strings.Repeat(" ", 400) // more in all than a pipe holds, so that the process has begun
	io.WriteString(in, "x,y\n"+strings.Repeat("1,a"+blanks+"\n9,b"+blanks+"\n", 500))
	interrupt(p)
	model := filepath.Join(p.Dir, "model.jubatus")

	p, in = piped(t, "predict", model, "-")
	io.WriteString(in, "x\n")
	for _, row := range []string{"9,b,", "1,a,"} {
		fmt.Fprintln(in, row[:1])
		poll.Until(t, "the answer "+row, func() bool { return strings.Contains(p.Out.String(), row) })
	}
	interrupt(p)
}

// Training a server to predict another column would spoil its model.
func TestServerRefusesAnotherLabel(t *testing.T) {
	t.Parallel()
	table := harness.WriteFile(t, "iris.csv", string(docs.Iris))
	prefix := filepath.Join(t.TempDir(), "widths")
	if code, _, stderr := harness.RunProgram(t, "", "jubatus", "learn", table, "--label", "petal_width", "--out", prefix); code != 0 {
		t.Fatal(stderr)
	}
	s := harness.QuickServer(t, prefix+".jubatus")
	code, _, stderr := harness.RunProgram(t, "", "jubatus", "learn", table, "--label", "sepal_length", "--server", s.Addr)
	if code != 1 || !strings.Contains(stderr, `predicts "petal_width", not "sepal_length"`) {
		t.Errorf("code %d, %s", code, stderr)
	}
	renamed := strings.Replace(string(docs.Iris), "petal_width", "y", 1)
	if code, _, stderr := harness.RunProgram(t, renamed, "jubatus", "learn", "-", "--label", "y", "--server", s.Addr); code != 0 {
		t.Errorf("with another name for the same label: code %d, %s", code, stderr)
	}
}

// The rows of a pipe cannot be read again, so those before a malformed line are used.
func TestMalformedLineInPipe(t *testing.T) {
	t.Parallel()
	prefix, rows := filepath.Join(t.TempDir(), "iris"), string(docs.Iris)+"1,2,3,4,5,6,7\n"
	if code, _, stderr := harness.RunProgram(t, rows, "jubatus", "learn", "-", "--label", "species", "--out", prefix); code != 1 || !strings.Contains(stderr, "line 152") {
		t.Errorf("learn: code %d, %s", code, stderr)
	}
	code, stdout, stderr := harness.RunProgram(t, rows, "jubatus", "predict", prefix+".jubatus", "-")
	if code != 1 || strings.Count(stdout, "\n") != 151 || !strings.Contains(stderr, "line 152") {
		t.Errorf("predict: code %d, %s\n%.200s", code, stderr, stdout)
	}
}

// A start that fails says why on standard error, wherever the log goes.
func TestFailedStartNamesItsCause(t *testing.T) {
	t.Parallel()
	_, port, _ := strings.Cut(porttest.Addr(t), ":")
	misspelled, log := harness.WriteFile(t, "config.json", `{"edition": 3, "method": "adaptiv"}`), harness.WriteFile(t, "log", "")
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"serve", "classifier", "--config", "/missing"}, `^jubatus serve: /missing: No such file or directory\n$`},
		{[]string{"serve", "classifier", "--config=" + misspelled}, `^jubatus serve: \S+config.json: unsupported .*; the methods are .*adaptive\n$`},
		{[]string{"jubaclassifier", "--log_file", log, "--configpath", "/missing"}, `(?s)^jubaclassifier: .*/missing.*No such file or directory\n$`},
		{[]string{"jubastat_proxy", "--log_file", log, "--logdir", "/missing"}, `(?s)^jubastat_proxy: .*/missing.*No such file or directory\n$`},
	} {
		for _, mode := range [][]string{nil, {"--daemon"}} {
			args := slices.Concat(tt.args, []string{"--rpc-port", port, "--listen_addr", "127.0.0.1"}, mode)
			if code, _, stderr := harness.RunProgram(t, "", "jubatus", args...); code != 1 || !regexp.MustCompile(tt.want).MatchString(stderr) {
				t.Errorf("%q: code %d, %q", args, code, stderr)
			}
		}
	}
}
