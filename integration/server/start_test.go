package server

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/rpc"
)

// Some clients check whether a server is alive by calling a method that does
// not exist, without arguments, and expect the error "no such method" within
// about a second.
func TestPing(t *testing.T) {
	t.Parallel()
	ping(t)
}

func BenchmarkGoalPing(b *testing.B) { ping(b) }

func ping(t testing.TB) {
	harness.Binary(t)
	started := time.Now()
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	_, err := s.Dial(t).Call(t.Context(), "__ping__", []byte{0x90})
	if !errors.Is(err, rpc.ErrMethodNotFound) {
		t.Errorf("__ping__: %v, want error 1", err)
	}
	goal.Time(t, "a server starts and answers", time.Since(started), time.Second)
	s.Stop(t)
}

// Any error during startup is reported on stderr or in the log and by the exit
// code, before the port is open.
func TestRefusals(t *testing.T) {
	t.Parallel()
	good := harness.WriteFile(t, "good.json", harness.LinearConfig)
	usage := "usage: jubaclassifier [options] ... \noptions:\n  -p, --rpc-port                port number (int [=9199])\n"
	config := func(text string) string { return harness.WriteFile(t, "config.json", text) }
	tests := []struct {
		name string
		args []string
		code int
		want []string
	}{
		{"help", []string{"--help", "--bogus"}, 0, []string{usage, "  -?, --help                    print this message\n"}},
		{"version", []string{"-v"}, 0, []string{"jubatus-1.1.1 (jubaclassifier)\njubatus-go " + version.Program + "\n"}},
		{"unknown option", []string{"--bogus"}, 1, []string{"undefined option: --bogus\n" + usage}},
		{"joined value", []string{"-p9199"}, 1, []string{"option needs value: --rpc-port\n" + usage}},
		{"range", []string{"-c", "0"}, 1, []string{"option value is invalid: --thread=0\n" + usage}},
		{"error before version", []string{"-v", "-q"}, 1, []string{"undefined short option: -q\n"}},
		{"nothing", nil, 1, []string{"config path or model file must be specified for standalone mode\n" + usage}},
		{"no name", []string{"-z", "h:1"}, 1, []string{"can't start multinode mode without name specified\n" + usage}},
		{"no interface", []string{"-B", "none0", "-f", good}, 255, []string{"exception in main thread: ", "Failed to get IP address from interface"}},
		{"no log config", []string{"-g", "/nonexistent", "-f", good}, 255, []string{"Failed to get realpath", "/nonexistent", "No such file or directory"}},
		{"empty log config", []string{"-g", config(" "), "-f", good}, 255, []string{"invalid log configuration"}},
		{"useless log config", []string{"-g", config("<a/>"), "-f", good}, 1, []string{"failed to configure logger\n"}},
		{"no config", []string{"-f", "/nonexistent"}, 1, []string{"FATAL", "Failed to get realpath", "/nonexistent"}},
		{"no model", []string{"-m", "/nonexistent"}, 1, []string{"FATAL", "Failed to get realpath", "/nonexistent"}},
		{"no datadir", []string{"-d", "/nonexistent", "-f", good}, 1, []string{"FATAL", "Failed to get realpath"}},
		{"datadir a file", []string{"-d", good, "-f", good}, 1, []string{"can't use datadir: Not a directory\n" + usage}},
		{"logdir a file", []string{"-l", good, "-f", good}, 1, []string{"can't write to the ZooKeeper log directory: Not a directory\n"}},
		{"zookeeper timeout", []string{"-z", "h:1", "-n", "x", "-Z", "0"}, 1, []string{"can't start with zookeeper_timeout less than 1\n" + usage}},
		{"interconnect timeout", []string{"-z", "h:1", "-n", "x", "-I", "0"}, 1, []string{"can't start with interconnect_timeout less than 1\n" + usage}},
		{"mixer", []string{"-x", "foo", "-f", good}, 1, []string{"FATAL", "unsupported mix type (foo)"}},
		{"address", []string{"-b", "203.0.113.1", "-f", good}, 1, []string{"server failed to start: bind failed: " + errno.Text(syscall.EADDRNOTAVAIL)}},
		{"broken model", []string{"-m", good}, 1, []string{"FATAL", good}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			code, stdout, stderr := harness.RunProgram(t, "", "jubaclassifier", test.args...)
			said := stdout + stderr
			if code != test.code {
				t.Errorf("exit code %d, want %d", code, test.code)
			}
			for _, want := range test.want {
				if !strings.Contains(said, want) {
					t.Errorf("does not say %q", want)
				}
			}
			if strings.Contains(said, "start listening") {
				t.Error("the port was opened")
			}
			if t.Failed() {
				t.Logf("it said:\n%s", said)
			}
		})
	}
}

// The error for an invalid configuration contains file, position and cause,
// both on startup and when only testing it.
func TestBadConfigs(t *testing.T) {
	t.Parallel()
	tests := []struct{ name, config, place, cause string }{
		{"syntax", "{\n  \"method\": \"PA\",\n}", ":3:1", `'"' is required but got '}'`},
		{"unfinished", `{"method": "PA"`, "", "end of data"},
		{"empty", "", "", "end of data"},
		{"utf-8", "{\"method\": \"\xff\"}", "", "Invalid UTF-8"},
		{"unknown key", `{"method":"PA","converter":{},"extra":1}`, "", `"extra" is not used`},
		{"missing key", `{"method":"PA"}`, "", `"converter" is not found`},
		{"wrong type", `{"method":1,"converter":{}}`, ".method", "String is expected, but Integer is given. (.method)"},
		{"not an object", `{"method":"PA","converter":[]}`, ".converter", "Object is expected, but Array is given. (.converter)"},
		{"unknown method", `{"method":"XX","converter":{}}`, "", "unsupported method (classifier(XX))"},
		{"missing parameter", `{"method":"AROW","converter":{}}`, "", "parameter block is not specified in config"},
		{"range", `{"method":"AROW","converter":{},"parameter":{"regularization_weight":0}}`, "", "invalid parameter (expected: 0.0 < regularization_weight)"},
		{"converter", `{"method":"PA","converter":{"num_rules":[{"key":"*","type":"nope"}]}}`, "", "nope"},
	}
	for _, test := range tests {
		path := harness.WriteFile(t, test.name+".json", test.config)
		for _, mode := range []string{"serve", "test"} {
			t.Run(test.name+"/"+mode, func(t *testing.T) {
				args := []string{"-f", path, "-b", "127.0.0.1"}
				if mode == "test" {
					args = append(args, "-T")
				}
				code, stdout, stderr := harness.RunProgram(t, "", "jubaclassifier", args...)
				if code != 1 {
					t.Errorf("exit code %d, want 1", code)
				}
				// The log contains the name of the file anyway; the error must
				// contain it, too.
				complaint := complaints(stdout) + stderr
				for _, want := range []string{path, test.place, test.cause} {
					if !strings.Contains(complaint, want) {
						t.Errorf("the complaint lacks %q", want)
					}
				}
				if strings.Contains(stdout, "start listening") {
					t.Error("the port was opened")
				}
				if t.Failed() {
					t.Logf("stdout:\n%s\nstderr:\n%s", stdout, stderr)
				}
			})
		}
	}
}

// complaints returns the part of a log from the first ERROR or FATAL on.
func complaints(log string) string {
	if at := regexp.MustCompile(`(?m)^.* (ERROR|FATAL) `).FindStringIndex(log); at != nil {
		return log[at[0]:]
	}
	return ""
}

func TestConfigTest(t *testing.T) {
	t.Parallel()
	code, stdout, stderr := harness.RunProgram(t, "", "jubaclassifier", "-Tf", harness.WriteFile(t, "good.json", harness.LinearConfig))
	if code != 0 || stdout != "" || stderr != "Configuration OK\n" {
		t.Errorf("exit code %d, stdout %q, stderr %q", code, stdout, stderr)
	}
}

// The same program called by its own name.
func TestSubcommand(t *testing.T) {
	t.Parallel()
	code, stdout, _ := harness.RunProgram(t, "", "jubatus", "jubaclassifier", "--version")
	if code != 0 || !strings.HasPrefix(stdout, "jubatus-1.1.1 (jubaclassifier)\n") {
		t.Errorf("exit code %d, stdout %q", code, stdout)
	}
	code, stdout, _ = harness.RunProgram(t, "", "jubatus")
	if code != 0 || !strings.Contains(stdout, "jubatus demo") || !strings.Contains(stdout, "jubatus --help") {
		t.Errorf("alone: exit code %d, %q", code, stdout)
	}
	code, stdout, _ = harness.RunProgram(t, "", "jubatus", "--help")
	if code != 0 || !strings.Contains(stdout, "servers:") || !strings.Contains(stdout, "jubaclassifier") {
		t.Errorf("exit code %d, help %q", code, stdout)
	}
	if code, _, stderr := harness.RunProgram(t, "", "jubatus", "bogus"); code != 1 || !strings.Contains(stderr, `unknown command "bogus"`) {
		t.Errorf("exit code %d, stderr %q", code, stderr)
	}
}

func TestPortTaken(t *testing.T) {
	t.Parallel()
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	_, port, _ := strings.Cut(s.Addr, ":")
	code, stdout, stderr := harness.RunProgram(t, "", "jubaclassifier", "-f", harness.WriteFile(t, "c.json", harness.LinearConfig), "-b", "127.0.0.1", "-p", port)
	want := "server failed to start: any process using port " + port + "?"
	if code != 1 || !strings.Contains(stdout+stderr, want) {
		t.Errorf("exit code %d, output %s%s; want %q", code, stdout, stderr, want)
	}
}

func TestSignals(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		t.Run(sig.String(), func(t *testing.T) {
			s := harness.Serve(t, "jubaclassifier", harness.LinearConfig, "-t", "0")
			c := s.Dial(t) // an idle connection does not keep the server
			if _, err := c.CallArgs(t.Context(), "get_labels", ""); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				if err := s.Process.Signal(syscall.SIGHUP); err != nil {
					t.Fatal(err)
				}
			}
			poll.Until(t, "the hangup is logged", func() bool { return strings.Contains(s.Out.String(), "caught SIGHUP") })
			if err := s.Process.Signal(sig); err != nil {
				t.Fatal(err)
			}
			if code := s.Exit(t); code != 0 {
				t.Errorf("exit code %d, want 0", code)
			}
			want := map[syscall.Signal]string{syscall.SIGTERM: "caught SIGTERM", syscall.SIGINT: "caught SIGINT"}[sig]
			if !strings.Contains(s.Out.String(), want) {
				t.Errorf("the log lacks %q", want)
			}
		})
	}
}

// A daemon is ready when the process that started it has exited. It has its own
// session and the command's name, and its working directory is /, so all paths
// were resolved before.
func TestDaemon(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "config.json"), []byte(harness.LinearConfig), 0o600); err != nil {
		t.Fatal(err)
	}
	addr := porttest.Addr(t)
	_, port, _ := strings.Cut(addr, ":")
	p := harness.LaunchIn(t, dir, "jubaclassifier", "-D", "-f", "config.json", "-b", "127.0.0.1", "-p", port, "-d", ".")
	if code := p.Exit(t); code != 0 {
		t.Fatalf("the parent's exit code is %d, want 0", code)
	}
	s := &harness.Server{Addr: addr}
	if conn, err := net.Dial("tcp", addr); err != nil {
		t.Errorf("the daemon does not serve yet: %v", err)
	} else {
		conn.Close()
	}
	pid := s.AwaitDaemon(t)
	if name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); err == nil && string(name) != "jubaclassifier\n" {
		t.Errorf("the daemon is called %q", name)
	}
	if pid == p.Process.Pid {
		t.Errorf("the daemon is the process that was started")
	}
	status := harness.StatusOf(t, s)
	if status["datadir"] != dir || status["configpath"] != filepath.Join(dir, "config.json") {
		t.Errorf("datadir %q, configpath %q", status["datadir"], status["configpath"])
	}
	if cwd, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid)); err == nil && cwd != "/" {
		t.Errorf("the daemon's folder is %s, want /", cwd)
	}
	if session, err := syscall.Getpgid(pid); err != nil || session != pid {
		t.Errorf("the daemon's process group is %d, error %v; want its own, %d", session, err, pid)
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the daemon ends", func() bool { return syscall.Kill(pid, 0) != nil || zombie(pid) })
}

// If a daemon cannot start, the process that started it fails, with the reason
// on stderr.
func TestDaemonFails(t *testing.T) {
	t.Parallel()
	taken := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	_, port, _ := strings.Cut(taken.Addr, ":")
	_, free, _ := strings.Cut(porttest.Addr(t), ":")
	good := harness.WriteFile(t, "good.json", harness.LinearConfig)
	slot := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))
	waits := []string{"--cluster", fmt.Sprint(slot, ",127.0.0.1:", porttest.Reserve(t, 2)), "--coord_slot", slot, "--coord_dir", t.TempDir()}
	tests := []struct {
		name, program string
		args          []string
		want          string
	}{
		{"port", "jubaclassifier", []string{"-f", good, "-p", port}, "any process using port " + port + "?"},
		{"configuration", "jubaclassifier", []string{"-f", harness.WriteFile(t, "bad.json", `{"method": "PB", "converter": {}}`), "-p", free}, "unsupported method (classifier(PB))"},
		{"coordination", "jubaclassifier", []string{"-z", "127.0.0.1:1", "-Z", "1", "-n", "x", "-p", free}, "cannot connect"},
		{"proxy", "jubaclassifier_proxy", []string{"-z", "127.0.0.1:1", "-Z", "1", "-p", free}, "cannot connect"},
		{"proxy that would wait", "jubaclassifier_proxy", append([]string{"-p", port}, waits...), "any process using port " + port + "?"},
		{"server that would wait", "jubaclassifier", append([]string{"-n", "x", "-p", free, "-f", harness.WriteFile(t, "empty.json", "{}")}, waits...), "empty.json"},
		{"agent", "jubavisor", []string{"-z", "127.0.0.1:1", "--state_dir", t.TempDir(), "-p", port}, "any process using port " + port + "?"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			code, _, stderr := harness.RunProgram(t, "", test.program, append(test.args, "--daemon", "-b", "127.0.0.1")...)
			if code != 1 || !strings.HasPrefix(stderr, test.program+": ") || !strings.Contains(stderr, test.want) {
				t.Errorf("exit code %d, stderr %q; want 1 and %q", code, stderr, test.want)
			}
		})
	}
}

// A daemon waits in the background for machines that are not running yet,
// because the script that has started it may also start those.
func TestDaemonWaits(t *testing.T) {
	t.Parallel()
	log := filepath.Join(t.TempDir(), "log")
	config := harness.WriteFile(t, "log.xml", `<c><appender name="a" class="FileAppender"><param name="File" value="`+log+`"/></appender><root><appender-ref ref="a"/></root></c>`)
	slot, other := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2)), fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))
	_, port, _ := strings.Cut(porttest.Addr(t), ":")
	code, _, stderr := harness.RunProgram(t, "", "jubaclassifier", "--cluster", slot+","+other, "--coord_slot", slot, "--coord_dir", t.TempDir(),
		"-n", "x", "-b", "127.0.0.1", "-p", port, "-g", config, "--daemon")
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	started := regexp.MustCompile(`pid +: (\d+)`).FindSubmatch(text)
	if started == nil {
		t.Fatalf("no process id in the log; exit code %d, stderr %q", code, stderr)
	}
	pid, err := strconv.Atoi(string(started[1]))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
			t.Errorf("the daemon has ended: %v", err)
		}
		poll.Until(t, "the daemon ends", func() bool { return syscall.Kill(pid, 0) != nil || zombie(pid) })
	}()
	if code != 0 || !strings.Contains(stderr, "not serving yet") || !strings.Contains(stderr, other) {
		t.Errorf("exit code %d, stderr %q\n%s", code, stderr, text)
	}
}

// A log configuration sets level and file. After a rotation and SIGHUP, the log
// continues in a new file.
func TestLogConfig(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	config := harness.WriteFile(t, "log.xml", `<?xml version="1.0"?>
<!DOCTYPE log4j:configuration SYSTEM "log4j.dtd">
<log4j:configuration xmlns:log4j="http://jakarta.apache.org/log4j/">
  <appender name="file" class="org.apache.log4j.FileAppender">
    <param name="File" value="`+dir+`/${JUBATUS_PROCESS}.${JUBATUS_HOST}_${JUBATUS_PORT}.log.${JUBATUS_PID}" />
  </appender>
  <root><priority value="info" /><appender-ref ref="file" /></root>
</log4j:configuration>
`)
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig, "-g", config)
	file := filepath.Join(dir, fmt.Sprintf("jubaclassifier.%s.log.%d", strings.ReplaceAll(s.Addr, ":", "_"), s.Process.Pid))
	logged := func(name, what string) func() bool {
		return func() bool {
			text, err := os.ReadFile(name)
			return err == nil && strings.Contains(string(text), what)
		}
	}
	poll.Until(t, "the start is in the file", logged(file, "jubaclassifier RPC server startup"))
	if status := harness.StatusOf(t, s); status["log_config"] != config {
		t.Errorf("log_config is %q, want %q", status["log_config"], config)
	}
	if err := os.Rename(file, file+".1"); err != nil {
		t.Fatal(err)
	}
	if err := s.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the reload is announced in the old file", logged(file+".1", "reloading log configuration: "+config))
	poll.Until(t, "there is a new file", func() bool { _, err := os.Stat(file); return err == nil })
	s.Stop(t)
	if !logged(file, "caught SIGTERM")() {
		t.Error("the end is not in the new file")
	}
	if out := s.Out.String(); out != "" {
		t.Errorf("the server still prints %q", out)
	}
}

func zombie(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err == nil && strings.Contains(string(stat), ") Z ")
}
