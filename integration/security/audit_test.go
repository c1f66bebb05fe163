package security

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc/access"
)

// auditedCommands run in this order on a single machine. DIR stands for a directory.
var auditedCommands = []struct {
	command, arguments, subject string
	code                        int
}{
	{"model create", "pay --type classifier", "pay", 0},
	{"model update", "pay --keep_every 10m", "pay", 0},
	{"model scale", "pay 1", "pay", 0},
	{"model rollback", "missing --to last --token jbt_secret", "missing", 1},
	{"model try", "missing --stop", "missing", 1},
	{"model promote", "pay", "pay", 1},
	{"machine remove", "missing", "missing", 1},
	{"token add", "--role query", "query1", 0},
	{"token remove", "query1", "query1", 0},
	{"client", "pay --name shop", "shop", 0},
	{"cert issue", "--name billing DIR/billing", "billing", 0},
	{"cert remove", "billing", "billing", 0},
	{"cert token", "", "", 0},
	{"cluster voters", "5", "5", 0},
	{"cluster forget", "classifier/pay missing", "classifier/pay missing", 1},
	{"cluster load", "DIR/backup", "classifier/pay", 0},
	{"jubaconfig", "-c delete -t classifier -n pay", "classifier/pay", 1},
	{"jubactl", "-c save -s jubaclassifier -t classifier -n pay", "classifier/pay", 0},
	{"model delete", "pay --yes", "pay", 0},
	{"cluster restore", "DIR/backup --force --no_models", "DIR/backup", 0},
}

// A new command for clusters must be added to auditedCommands, unless it changes nothing.
func TestAuditCoversAllCommands(t *testing.T) {
	known := []string{
		"model list", "model history", "model export", "model compare", "machine list", "token list",
		"cert show", "cert list", "cert create", "cert extend", "cluster members", "cluster backup", "cluster extract", "cluster check",

		// These need other kinds of clusters. They are recorded like "cluster voters" and "cluster restore".
		"cluster add", "cluster remove", "cluster replace", "cluster close", "cluster recover",
	}
	for _, c := range auditedCommands {
		known = append(known, c.command)
	}

	headings := regexp.MustCompile(`(?m)^### jubatus (.+)`).FindAllStringSubmatch(harness.ReadFile(t, "docs/options.md"), -1)
	if len(headings) == 0 {
		t.Fatal("the reference lists no subcommands")
	}
	for _, heading := range headings {
		if !slices.Contains(known, heading[1]) {
			t.Errorf("no test shows that %q is audited", heading[1])
		}
	}
}

func TestAuditOfCommands(t *testing.T) {
	need.CI(t)
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "audit")
	s := harness.StartLocalMachine(t, "--audit", path)

	for _, c := range auditedCommands {
		if c.command == "cluster load" {
			s.Answers(t, "/v1/pay/train", harness.TwoExamples, 200, "2")
			harness.ExpectOutput(t, 0, "", "cluster", "backup", filepath.Join(dir, "backup"))
			s.Answers(t, "/v1/pay/clear", "[]", 200, "true")
		}

		harness.ExpectOutput(t, c.code, "", strings.Fields(c.command+" "+strings.ReplaceAll(c.arguments, "DIR", dir))...)
		poll.Until(t, c.command+" is audited", func() bool {
			return slices.ContainsFunc(auditEvents(t, path), func(e access.Event) bool {
				sameCommand := strings.HasPrefix(e.Method, c.command) && e.Subject == strings.ReplaceAll(c.subject, "DIR", dir)
				hasAuthor := e.User != "" && e.Name != ""
				return sameCommand && hasAuthor && (e.Error == "") == (c.code == 0)
			})
		})
	}

	counts := map[string]int{}
	for _, e := range auditEvents(t, path) {
		if !e.Forwarded {
			counts[e.Method+" "+e.Model]++
		}
		if e.Method == "do_mix" || e.Method == "cluster backup" || strings.Contains(e.Arguments, "jbt_") {
			t.Errorf("the audit file has %+v", e)
		}
	}
	for _, change := range []string{"model create pay", "clear pay", "cluster load pay", "model delete pay", "cluster restore "} {
		if counts[change] != 1 {
			t.Errorf("%q is recorded %d times", change, counts[change])
		}
	}
}

// auditEvents returns the complete lines of an audit file.
func auditEvents(t *testing.T, path string) (events []access.Event) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(text)) {
		var e access.Event
		if err := json.Unmarshal([]byte(line), &e); err == nil {
			events = append(events, e)
		} else if strings.HasSuffix(line, "\n") {
			t.Fatalf("%q: %v", line, err)
		}
	}
	return events
}
