package learner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

func TestLogOfALife(t *testing.T) {
	r := start(t, func(o *Options) { o.IntervalSec, o.IntervalCount = 16, 0 })
	r.stop(t)
	r.log.inOrder(t,
		fmt.Sprintf("INFO starting jubastat 1.1.1 RPC server at 127.0.0.1:%d\n", r.opts.Port),
		fmt.Sprintf("    pid                  : %d\n", os.Getpid()),
		"    user                 : ",
		"    mode                 : standalone mode\n",
		"    timeout              : 600\n",
		"    thread               : 2\n",
		"    datadir              : "+r.opts.DataDir+"\n",
		"    logdir               : \n",
		"    log config           : \n",
		"    zookeeper            : \n",
		"    name                 : \n",
		"    interval sec         : 16\n",
		"    interval count       : disabled\n",
		"    zookeeper timeout    : 0\n",
		"    interconnect timeout : 0\n",
		"INFO load config from local file: "+r.opts.ConfigPath+"\n",
		"INFO config loaded: "+configText,
		fmt.Sprintf("INFO start listening at port %d\n", r.opts.Port),
		"INFO jubastat RPC server startup\n",
		"INFO stopping RPC server\n",
	)
}

// A graceful stop completes pending calls and rejects new ones.
func TestStopWaitsForCalls(t *testing.T) {
	r := start(t)
	r.must(t, "push", "", "wait", 3)
	e := r.model.engine.(*sums)
	type answer struct {
		v       float64
		failure error
	}
	answers := make(chan answer, 1)
	go func() {
		b, err := r.client.CallArgs(context.Background(), "stddev", "", "wait")
		if err != nil || len(b) != 9 {
			answers <- answer{failure: fmt.Errorf("%x, %w", b, err)}
			return
		}
		answers <- answer{v: 3}
	}()
	<-e.entered
	r.cancel()
	poll.Until(t, "the port is closed", func() bool {
		c, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", r.opts.Port))
		if err == nil {
			c.Close()
		}
		return err != nil
	})
	select {
	case err := <-r.result:
		t.Fatalf("Run returned before the call ended: %v", err)
	default:
	}
	close(e.release)
	if a := <-answers; a.failure != nil || a.v != 3 {
		t.Errorf("the call: %+v", a)
	}
	r.stop(t)
}

func TestStartFailures(t *testing.T) {
	const runtimeError = "jubatus::core::common::exception::runtime_error: "
	dir := t.TempDir()
	write := func(name string, b []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	cfg := func(text string) func(*Options) {
		path := write(fmt.Sprintf("%x.json", text), []byte(text))
		return func(o *Options) { o.ConfigPath = path }
	}
	model := func(name string, b []byte) func(*Options) {
		path := write(name, b)
		return func(o *Options) { o.ModelPath = path }
	}
	stored := func(typ, config string, packed ...byte) []byte {
		return modelFile(t, modelfile.System{Type: typ, Config: config}, packed...)
	}
	tests := []struct {
		name   string
		change func(*Options)
		log    string
	}{
		{"schema", cfg(`{"zzz":1,"method":2}`),
			"FATAL exception in main thread: jubatus::core::common::config_exception: invalid configuration\n" +
				"    (#0) Message: \"zzz\" is not used ()\n    (#0) Message: \"method\" is not used ()\n" +
				"    (#0) Message: \"window_size\" is not found ()\n"},
		{"parameter", cfg(`{"window_size":0}`),
			"FATAL exception in main thread: jubatus::core::common::invalid_parameter: " +
				"invalid parameter (expected: window_size > 0)\n"},
		{"syntax", cfg("{\n\"window_size\":3,}"), `:2:17 '"' is required but got '}'` + "\n"},
		{"empty", cfg(""), "FATAL error in main thread: json_parser reached end of data\n"},
		{"not UTF-8", cfg("\xff"), "FATAL error in main thread: Invalid UTF-8\n"},
		{"no file", func(o *Options) { o.ConfigPath = "/absent" },
			"ERROR exception when loading config file: " + runtimeError + "can not read config file\n" +
				"    (#0) File: /absent\n    (#0) Error: No such file or directory\n"},
		{"model absent", func(o *Options) { o.ModelPath = "/absent" },
			"FATAL exception in main thread: " + runtimeError + "cannot open input file\n" +
				"    (#0) Error: No such file or directory\n"},
		{"model is none", model("text", []byte(strings.Repeat("text", 20))),
			"FATAL exception in main thread: " + runtimeError + "invalid file format\n"},
		{"configuration in the model", model("config", stored("classifier", `{"method":"PA"}`)),
			"config_exception: invalid configuration\n"},
		{"type of the model", model("type", stored("classifier", `{"window_size":1}`, 0x80)),
			"FATAL exception in main thread: " + runtimeError + "server type mismatched: classifier, expected stat\n"},
		{"broken model", model("broken", stored("stat", `{"window_size":1}`, 0x01)),
			"FATAL exception in main thread: " + runtimeError + "user data is broken\n"},
		{"not our address", func(o *Options) { o.Bind, o.Listener = "203.0.113.1", nil },
			"FATAL server failed to start: bind failed: " + errno.Text(syscall.EADDRNOTAVAIL) + "\n"},
		{"no such host", func(o *Options) { o.Bind, o.Listener = "bad host name", nil },
			"FATAL server failed to start: failed to resolve host name\n"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := prepare(t, tt.change)
			r.fails(t)
			r.log.inOrder(t, tt.log)
		})
	}
}

func TestPortInUse(t *testing.T) {
	r := start(t)
	other := prepare(t, func(o *Options) { o.Port, o.Listener = r.opts.Port, nil })
	other.fails(t)
	other.log.inOrder(t, fmt.Sprintf("FATAL server failed to start: any process using port %d?\n", r.opts.Port))
}

func TestStoppedDuringStart(t *testing.T) {
	r := prepare(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var exit *daemon.ExitError
	if err := r.Run(ctx); !errors.As(err, &exit) || exit.Code != 1 {
		t.Errorf("Run = %v", err)
	}
	if r.log.count("start listening") > 0 {
		t.Errorf("it opened its port:\n%s", r.log)
	}
}

func TestConfigTest(t *testing.T) {
	tests := []struct{ name, config, want, log string }{
		{"fine", configText, "Configuration OK\n", "INFO config loaded: "},
		{"schema", `{}`, "Configuration error:\n" +
			"jubatus::core::common::config_exception: invalid configuration\n" +
			"    (#0) Message: \"window_size\" is not found ()\n    (#0) File: FILE\n", ""},
		{"empty", "", "Configuration error:\n" +
			"json_parser reached end of data\n    (#0) File: FILE\n", ""},
		{"syntax", "{,}", "", "ERROR syntax error in configuration: "},
	}
	for _, tt := range tests {
		r := prepare(t, configFile(t, tt.config))
		var out bytes.Buffer
		err := r.Test(t.Context(), &out)
		var exit *daemon.ExitError
		if ok := tt.name == "fine"; ok != (err == nil) || !ok && (!errors.As(err, &exit) || exit.Code != 1) {
			t.Errorf("%s: Test = %v", tt.name, err)
		}
		if diff := cmp.Diff(tt.want, strings.ReplaceAll(out.String(), r.opts.ConfigPath, "FILE")); diff != "" {
			t.Errorf("%s: output (-want +got):\n%s", tt.name, diff)
		}
		r.log.inOrder(t, tt.log)
		if r.log.count("start listening") > 0 {
			t.Errorf("%s: the test opened the port", tt.name)
		}
	}
}

func TestStatus(t *testing.T) {
	var now atomic.Int64
	now.Store(1700000000)
	r := start(t, func(o *Options) {
		o.Now = func() time.Time { return time.Unix(now.Load(), 0) }
		o.Timeout = 0
		o.LogConfig = "/etc/log.xml"
	})
	now.Add(42)
	got := r.status(t)
	if got["user"] == "" || got["user"] == "0" {
		t.Errorf("user = %q", got["user"])
	}
	delete(got, "user")

	for _, k := range []string{"VIRT", "RSS", "SHR"} {
		// Only Linux has the file with these sizes.
		if measured := got[k] != "0"; got[k] == "" || measured != (runtime.GOOS == "linux") {
			t.Errorf("%s = %q", k, got[k])
		}
		delete(got, k)
	}

	want := map[string]string{
		"PROGNAME": "jubastat", "VERSION": "1.1.1", "program_version": version.Program, "type": "stat", "pid": fmt.Sprint(os.Getpid()),
		"clock_time": "1700000042", "start_time": "1700000000", "uptime": "42",
		"timeout": "0", "threadnum": "2", "datadir": r.opts.DataDir, "logdir": "", "log_config": "/etc/log.xml",
		"configpath": r.opts.ConfigPath, "is_standalone": "1", "update_count": "0",
		"last_saved": "0", "last_saved_path": "", "last_loaded": "0", "last_loaded_path": "",
		"connections": "1", "max_connections": "10000", "refused_connections": "0", "call_timeout": "60", "max_request_size": "67108864",
		"request_memory": "0", "max_request_memory": "0", "refused_requests": "0",
		"model_memory": "0", "max_model": "0", "max_models": "1000",
		"storage": "stat", // the engine's
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}
