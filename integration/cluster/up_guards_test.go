package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	ensemble "github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// No command takes from a cluster what it needs, and a machine that is copied or removed says so.
func TestUpGuards(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s := harness.StartLocalMachine(t)
	name := func(options ...string) string {
		return regexp.MustCompile(`node +(\S+)`).FindStringSubmatch(harness.ExpectOutput(t, 0, "", append([]string{"cert", "show"}, options...)...))[1]
	}
	harness.ExpectOutput(t, 1, "would lose the majority", "cert", "remove", name())
	harness.ExpectOutput(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier")
	harness.ExpectOutput(t, 1, "would lose data of mail", "cert", "remove", name())

	s.Answers(t, "/v1/mail/train", harness.TwoExamples, 200, "2")
	s.Answers(t, "/v1/mail/save", `"v1"`, 200, "classifier_mail")
	archive := harness.ExpectOutput(t, 0, "saved to standard output", "cluster", "backup", "-")
	harness.ExpectOutput(t, 0, "deleted", "model", "delete", "mail", "--yes")
	harness.ExpectOutput(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier")
	s.Request("/v1/mail/load", `"v1"`)
	if code, _, stderr := harness.RunProgram(t, archive[:len(archive)-1024], "jubatus", "cluster", "load", "-"); code != 1 || !strings.Contains(stderr, "its end is missing") {
		t.Errorf("an incomplete stream: exit code %d, %s", code, stderr)
	}
	s.Answers(t, "/v1/mail/get_labels", "", 200, "{}")
	if code, _, stderr := harness.RunProgram(t, archive, "jubatus", "cluster", "load", "-"); code != 0 {
		t.Errorf("load: %s", stderr)
	}
	s.Answers(t, "/v1/mail/get_labels", "", 200, `{"ham":1,"spam":1}`)

	options := func(dir string, more ...string) []string {
		port := porttest.Reserve(t, 20)
		return append([]string{
			"up", "--dir", dir, "--address", "127.0.0.1", "--log_file", "-", "--gateway_port", "0",
			"--coord_port", strconv.Itoa(port), "--port", strconv.Itoa(port + 3), "--invite",
		}, more...)
	}
	join := func(options []string) (stop func(), out string) {
		p := harness.Launch(t, "jubatus", append(options, strings.Fields(harness.ExpectOutput(t, 0, "--join", "cert", "token"))[2:]...)...)
		poll.Until(t, "the machine has joined", func() bool { return harness.NextMachine.MatchString(p.Out.String()) })
		return func() { harness.Signal(t, &harness.Server{Program: p}, syscall.SIGINT); p.Exit(t) }, p.Out.String()
	}
	dir, copied := t.TempDir(), t.TempDir()
	second, tls := options(dir), filepath.Join(dir, "tls")
	stop, _ := join(second)
	text, err := os.ReadFile(filepath.Join(dir, "machine.json"))
	if err == nil {
		err = os.WriteFile(filepath.Join(copied, "machine.json"), text, 0o600)
	}
	if err == nil {
		err = os.Symlink(tls, filepath.Join(copied, "tls"))
	}
	if err != nil {
		t.Fatal(err)
	}
	before := name("--tls", tls, "--cluster", fmt.Sprint("127.0.0.1:", second[10]))
	harness.ExpectOutput(t, 1, "the machine "+before+" runs already", options(copied)...)

	stop()
	harness.ExpectOutput(t, 0, "cannot connect", "cert", "remove", before)
	certs, err := cert.Open(tls)
	if err != nil {
		t.Fatal(err)
	}
	first := []string{"127.0.0.1:" + s.Options[slices.Index(s.Options, "--coord_port")+1]}
	poll.Until(t, "the first member refuses it", func() bool { return len(ensemble.Ask(t.Context(), certs, first)) == 0 })
	harness.ExpectOutput(t, 1, "was removed", second...)
	stop, out := join(second)
	defer stop()
	if !strings.Contains(out, filepath.Join(dir, "removed-")) || name("--tls", tls, "--cluster", fmt.Sprint("127.0.0.1:", second[10])) == before {
		t.Errorf("the machine has not joined as a new one:\n%s", out)
	}
}

// A machine keeps its models in another slot. Without its member, it waits for a restore instead of founding an empty cluster.
func TestUpNeverFoundsOverData(t *testing.T) {
	need.CI(t)
	t.Parallel()
	dir := t.TempDir()
	s := harness.StartLocalMachine(t, "--dir", dir)
	stop := func() {
		harness.Signal(t, &harness.Server{Program: s.Program}, syscall.SIGINT)
		s.Program.Exit(t)
	}
	hasModel := func() bool {
		_, labels := s.Request("/v1/mail/get_labels", "")
		return strings.Contains(labels, `{"ham":1,"spam":1}`)
	}
	archive := filepath.Join(t.TempDir(), "backup.tar")
	harness.ExpectOutput(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier")
	harness.ExpectOutput(t, 0, "saved", "cluster", "backup", archive)
	s.Answers(t, "/v1/mail/train", harness.TwoExamples, 200, "2")

	stop()
	port := strconv.Itoa(porttest.Reserve(t, 2))
	s.Options[slices.Index(s.Options, "--coord_port")+1] = port
	s.Start(t)
	harness.ExpectOutput(t, 0, "mail", "model", "list")
	poll.Until(t, "the model answers after the move", hasModel)

	stop()
	if err := os.RemoveAll(filepath.Join(dir, "coordination", "127.0.0.1_"+port)); err != nil {
		t.Fatal(err)
	}
	s.Program = harness.Launch(t, "jubatus", s.Options...)
	defer stop()
	poll.Until(t, "the machine waits", func() bool { return strings.Contains(s.Program.Out.String(), "has no coordination data") })
	harness.ExpectOutput(t, 1, "jubatus cluster restore", "cluster", "check")
	harness.ExpectOutput(t, 0, "continues with the new data", "cluster", "restore", archive)
	harness.ExpectOutput(t, 0, "mail", "model", "list")
	poll.Until(t, "the model answers after the restore", hasModel)
}
