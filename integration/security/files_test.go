package security

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/visor"
)

// logConfig is a log configuration that empties a file.
const logConfig = `<configuration><appender name="x" class="FileAppender"><param name="File" value="%s"/><param name="Append" value="false"/></appender>` +
	`<root><appender-ref ref="x"/></root></configuration>`

// trainKey makes a server learn a number. If the key contains "$", it is quoted in
// an error.
func trainKey(t testing.TB, c *rpc.Client, key string) error {
	t.Helper()
	_, err := c.CallArgs(t.Context(), "train", "", []any{[]any{"A", []any{[]any{}, []any{[]any{key, 1.5}}, []any{}}}})
	return err
}

// A client cannot write lines into the log, control the terminal that shows it, or
// fill the disk with it.
func TestSecurityLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	victim := harness.WriteFile(t, "victim", "precious")
	for _, format := range []string{"text", "json"} {
		file := filepath.Join(dir, format+".log")
		s := harness.Serve(t, "jubaclassifier", harness.LinearConfig, "--log_file", file, "--log_format", format)
		c := s.Dial(t)
		for _, key := range []string{
			"x$\n2026-12-21 04:51:55,000 1 FATAL [main.go:1] forged",
			"x$\n" + fmt.Sprintf(logConfig, victim) + "\n",
			"x$\x1b]0;title\a\u009b2J\u202e\r",
			"x$" + strings.Repeat("long ", 32<<20/5),
		} {
			if err := trainKey(t, c, key); err == nil {
				t.Errorf("the key %.20q is accepted", key)
			}
		}
		if err := trainKey(t, c, "good"); err != nil {
			t.Error(err)
		}
		s.Stop(t)
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		begins := regexp.MustCompile(`^(\d{4}-\d\d-\d\d .* \[\w+\.go:\d+\] |\{"time":"|    [a-z])`)
		failures := 0
		for line := range strings.Lines(string(text)) {
			line = strings.TrimSuffix(line, "\n")
			if len(line) >= 1<<10 || strings.ContainsAny(line, "\x1b\a\r\u009b\u202e") {
				t.Errorf("%d bytes: %.200q", len(line), line)
			}
			if strings.Contains(line, "exception in RPC thread") {
				failures++
			}
			if !begins.MatchString(line) && !strings.Contains(harness.LinearConfig, line) {
				t.Errorf("a line of a client: %.200q", line)
			}
		}
		if failures != 4 {
			t.Errorf("%d failures in %.5000s", failures, text)
		}

		// The log is no log configuration, even if it is given as one.
		code, _, stderr := harness.RunProgram(t, "", "jubaclassifier", "-f", harness.WriteFile(t, "config.json", harness.LinearConfig), "-b", "127.0.0.1", "-g", file)
		if code != 1 || !strings.Contains(stderr, "failed to configure logger") {
			t.Errorf("exit code %d, %s", code, stderr)
		}
	}
	if text, err := os.ReadFile(victim); err != nil || string(text) != "precious" {
		t.Errorf("the file of another program is %q, %v", text, err)
	}
}

// Log configurations that never end do not use up the memory.
func TestSecurityLogConfiguration(t *testing.T) {
	t.Parallel()
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	large := harness.WriteFile(t, "log.xml", fmt.Sprintf(logConfig, "/dev/null")+strings.Repeat(" ", 1<<20))
	for path, want := range map[string]string{"/dev/zero": "not a regular file", pipe: "not a regular file", large: "larger than"} {
		code, _, stderr := harness.RunProgram(t, "", "jubaclassifier", "-f", harness.WriteFile(t, "config.json", harness.LinearConfig), "-b", "127.0.0.1", "-g", path)
		if code != 255 || !strings.Contains(stderr, "invalid log configuration") || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d, %s", path, code, stderr)
		}
	}
}

// Other users of the machine cannot read models and logs, and files that they have
// prepared are not written.
func TestSecurityModelFiles(t *testing.T) {
	t.Parallel()
	for mode, options := range map[os.FileMode][]string{0o600: nil, 0o644: {"--file_mode", "0644"}} {
		log := filepath.Join(t.TempDir(), "server.log")
		s := harness.Serve(t, "jubaclassifier", harness.LinearConfig, append(options, "--log_file", log)...)
		c := s.Dial(t)
		if err := trainKey(t, c, "good"); err != nil {
			t.Fatal(err)
		}
		model := filepath.Join(s.ModelDir, strings.Replace(s.Addr, ":", "_", 1)+"_classifier_m.jubatus")
		victim := harness.WriteFile(t, "victim", "precious")
		prepared := filepath.Join(s.ModelDir, "."+filepath.Base(model)+".tmp")
		if err := os.Symlink(victim, prepared); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if _, err := c.CallArgs(t.Context(), "save", "", "m"); err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(os.Remove(prepared), os.WriteFile(prepared, []byte("another's"), 0o666)); err != nil {
				t.Fatal(err)
			}
		}
		for _, path := range []string{model, log} {
			if info, err := os.Stat(path); err != nil || info.Mode() != mode {
				t.Errorf("%s: %v, %v; want %v", path, info.Mode(), err, mode)
			}
		}
		if text, err := os.ReadFile(victim); err != nil || string(text) != "precious" {
			t.Errorf("the file of another program is %q, %v", text, err)
		}
		if _, err := c.CallArgs(t.Context(), "load", "", "m"); err != nil {
			t.Error(err)
		}
		s.Stop(t)
	}
}

// An agent starts servers only with paths that its operator has allowed.
func TestSecurityAgent(t *testing.T) {
	t.Parallel()
	x := harness.StartEmbedded(t)
	tree := x.Tree(t)
	if err := errors.Join(
		coord.Prepare(t.Context(), tree, "classifier", "a"),
		coord.WriteConfig(t.Context(), tree, "classifier", "a", []byte(harness.ClusterConfig)),
	); err != nil {
		t.Fatal(err)
	}
	victim := harness.WriteFile(t, "victim", "precious")
	evil := harness.WriteFile(t, "evil.xml", fmt.Sprintf(logConfig, victim))
	allowed := t.TempDir()
	if err := os.Symlink(evil, filepath.Join(allowed, "link.xml")); err != nil {
		t.Fatal(err)
	}
	s := &harness.Server{Addr: harness.AgentAddr(t)}
	_, port, _ := strings.Cut(s.Addr, ":")
	s.Program = harness.Launch(t, "jubavisor", append([]string{"-b", "127.0.0.1", "-p", port, "--allow", allowed, "--state_dir", t.TempDir()}, x.Location...)...)
	s.Await(t)
	c := s.Dial(t)
	start := func(change func(*visor.StartOptions)) int {
		t.Helper()
		o := visor.DefaultStartOptions()
		change(&o)
		answer, err := c.Call(t.Context(), visor.MethodStart, visor.AppendStart(nil, "jubaclassifier/a", 1, o))
		if err != nil {
			t.Fatal(err)
		}
		code, err := visor.ReadCode(answer)
		if err != nil {
			t.Fatal(err)
		}
		return code
	}
	for option, change := range map[string]func(*visor.StartOptions){
		"-g: /dev/zero": func(o *visor.StartOptions) { o.LogConfig = "/dev/zero" },
		"-g: " + evil:   func(o *visor.StartOptions) { o.LogConfig = filepath.Join(allowed, "link.xml") },
		"-d: /":         func(o *visor.StartOptions) { o.DataDir = allowed + "/../../../../../../../.." },
		"-l: /etc":      func(o *visor.StartOptions) { o.LogDir = "/etc" },
	} {
		if code := start(change); code != -1 {
			t.Errorf("%s: code %d", option, code)
		}
		poll.Until(t, "the log has the reason for "+option, func() bool {
			return strings.Contains(s.Out.String(), option+" is not in a directory that this agent's option --allow names\n")
		})
	}
	if text, err := os.ReadFile(victim); err != nil || string(text) != "precious" {
		t.Errorf("the file of another program is %q, %v", text, err)
	}

	// What jubactl sends without options, and what is allowed, still works.
	for _, dir := range []string{"/tmp", allowed} {
		if code := start(func(o *visor.StartOptions) { o.DataDir = dir }); code != 0 {
			t.Fatalf("-d %s: code %d", dir, code)
		}
		poll.Until(t, "a server is active", func() bool {
			names, err := tree.Children(t.Context(), coord.ActivesPath("classifier", "a"))
			return err == nil && len(names) == 1
		})
		if _, err := c.Call(t.Context(), visor.MethodStop, visor.AppendStop(nil, "jubaclassifier/a", 0)); err != nil {
			t.Fatal(err)
		}
	}
	s.Stop(t)
}

// A cluster's configuration cannot be used to find out what is in private files of
// its servers.
func TestSecurityDictionary(t *testing.T) {
	t.Parallel()
	x := harness.StartEmbedded(t)
	tree := x.Tree(t)
	dir, err := os.MkdirTemp("/tmp", "dictionary-") // all directories above are public
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	words := filepath.Join(dir, "words")
	config := fmt.Sprintf(`{"method":"PA","converter":{"string_types":{"w":{"method":"dynamic","path":"libux_splitter.so","function":"create","dict_path":%q}},`+
		`"string_rules":[{"key":"*","type":"w","sample_weight":"bin","global_weight":"bin"}]}}`, words)
	if err := errors.Join(
		os.WriteFile(words, []byte("secret\n"), 0o600), os.Chmod(dir, 0o755),
		coord.Prepare(t.Context(), tree, "classifier", "test"),
		coord.WriteConfig(t.Context(), tree, "classifier", "test", []byte(config)),
	); err != nil {
		t.Fatal(err)
	}
	args := append([]string{"-b", "127.0.0.1", "-n", "test", "-p", strings.TrimPrefix(porttest.Addr(t), "127.0.0.1:")}, x.Location...)
	code, stdout, _ := harness.RunProgram(t, "", "jubaclassifier", args...)
	if code != 1 || !strings.Contains(stdout, "not all users can read "+words) {
		t.Errorf("exit code %d: %s", code, stdout)
	}
	// A local file may name it, and so may the cluster's if the file is public.
	harness.Serve(t, "jubaclassifier", config).Stop(t)
	if err := os.Chmod(words, 0o644); err != nil {
		t.Fatal(err)
	}
	g := &harness.Group{Name: "test", Location: x.Location}
	g.Server(t, porttest.Addr(t)).Active(t)
}

// What other hosts return does not control the terminal of an operator.
func TestSecurityTerminal(t *testing.T) {
	t.Parallel()
	const escape = "\x1b]0;owned\a\u009b2J\u202e"
	x := harness.StartEmbedded(t)
	tree := x.Tree(t)
	if err := coord.CreateDirs(t.Context(), tree, coord.ClusterPath("classifier", escape), coord.NodesPath("classifier", escape)); err != nil {
		t.Fatal(err)
	}
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	for _, command := range [][]string{
		{"jubactl", "-c", "list"},
		{"jubactl", "-c", "list", "--format", "json"},
		{"jubatus", "call", s.Addr, "", "train", `[["A", {"x$` + "\u009b2J\u202e" + `\u001b": 1}]]`},
		{"jubatus", "call", "--no-name", s.Addr, escape},
	} {
		args := command[1:]
		if command[0] == "jubactl" {
			args = append(args, x.Location[:2]...)
		}
		_, stdout, stderr := harness.RunProgram(t, "", command[0], args...)
		if out := stdout + stderr; strings.ContainsAny(out, "\x1b\a\u009b\u202e") || out == "" {
			t.Errorf("%q prints %q", command, out)
		}
	}
	s.Stop(t)
}
