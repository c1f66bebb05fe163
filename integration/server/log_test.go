package server

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// A daemon logs to a file, as JSON, and continues in a new one after the file
// was renamed and it received SIGHUP.
func TestLogFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := &harness.Server{Addr: porttest.Addr(t)}
	_, port, _ := strings.Cut(s.Addr, ":")
	p := harness.LaunchIn(t, dir, "jubaclassifier", "-f", harness.WriteFile(t, "config.json", harness.LinearConfig), "-b", "127.0.0.1", "-p", port,
		"--log_file", "server.log", "--log_format", "json", "--daemon")
	if code := p.Exit(t); code != 0 || p.Out.String() != "" {
		t.Fatalf("exit code %d, %q", code, &p.Out)
	}
	pid := s.AwaitDaemon(t)
	messages := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return ""
		}
		var all strings.Builder
		for line := range strings.Lines(string(text)) {
			var entry struct{ Message string }
			if err := json.Unmarshal([]byte(line), &entry); err != nil || entry.Message == "" {
				t.Errorf("%s: %v in %q", name, err, line)
			}
			all.WriteString(entry.Message + "\n")
		}
		return all.String()
	}
	if got := messages("server.log"); !strings.Contains(got, "jubaclassifier RPC server startup") {
		t.Errorf("the log is\n%s", got)
	}
	if err := os.Rename(filepath.Join(dir, "server.log"), filepath.Join(dir, "old.log")); err != nil {
		t.Fatal(err)
	}
	for _, signal := range []syscall.Signal{syscall.SIGHUP, syscall.SIGTERM} {
		if err := syscall.Kill(pid, signal); err != nil {
			t.Fatal(err)
		}
		if signal == syscall.SIGHUP {
			poll.Until(t, "the reopening is announced", func() bool { return strings.Contains(messages("old.log"), "reopening log file: ") })
		}
	}
	poll.Until(t, "the daemon ends", func() bool { return syscall.Kill(pid, 0) != nil || zombie(pid) })
	if got := messages("server.log"); !strings.Contains(got, "caught SIGTERM") {
		t.Errorf("the new log is\n%s", got)
	}
}
