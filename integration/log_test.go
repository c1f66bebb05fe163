package integration

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// A daemon logs to a file, as JSON, and continues in a new one after the file
// was renamed and it received SIGHUP.
func TestLogFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := &server{addr: porttest.Addr(t)}
	_, port, _ := strings.Cut(s.addr, ":")
	p := launchIn(t, dir, "jubaclassifier", "-f", writeFile(t, "config.json", linear), "-b", "127.0.0.1", "-p", port,
		"--log_file", "server.log", "--log_format", "json", "--daemon")
	if code := p.exit(t); code != 0 || p.out.String() != "" {
		t.Fatalf("exit code %d, %q", code, &p.out)
	}
	pid := s.awaitDaemon(t)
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
