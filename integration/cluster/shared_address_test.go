package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// A second node at the first one's address joins after all kinds of failed attempts, with one invitation.
// After its agent is killed, its servers can be stopped, and keep their data.
func TestNodesWithOneAddress(t *testing.T) {
	need.System(t)
	t.Parallel()
	first := harness.StartLocalMachine(t)
	value := func(option string) string { return first.Options[slices.Index(first.Options, option)+1] }
	token := strings.Fields(harness.ExpectOutput(t, 0, "--join", "cert", "token"))[3]
	dir := filepath.Join(t.TempDir(), "second")
	port := porttest.Reserve(t, 20)
	agent := strconv.Itoa(port + 2)
	up := func(more ...string) []string { // its gateway's port is in use
		return slices.Concat(first.Options, []string{"--dir", dir, "--coord_port", strconv.Itoa(port), "--port", agent}, more)
	}
	for _, option := range []string{"--port", "--coord_port"} {
		harness.ExpectOutput(t, 1, value(option)+" ("+option+")", up("--join", token, option, value(option))...)
	}
	if _, err := os.Stat(dir); err == nil {
		t.Error("a refused start has created its directory")
	}
	secret := harness.WriteFile(t, "secret", strings.Repeat("s", 20))
	harness.ExpectOutput(t, 1, "another node at this address", up("--secret_file", secret, "--cluster", "127.0.0.1:"+value("--coord_port"))...)

	invitation, err := enroll.ParseInvitation(token)
	if err != nil {
		t.Fatal(err)
	}
	join := func(record func(enroll.Membership) error) error {
		return enroll.Join(t.Context(), invitation, filepath.Join(dir, "tls"), "", record)
	}
	interrupted := errors.New("interrupted")
	poll.Until(t, "the invitation is used", func() bool {
		return errors.Is(join(func(enroll.Membership) error { return interrupted }), interrupted)
	})
	harness.ExpectOutput(t, 1, "has begun to join", up()...)
	err = join(func(enroll.Membership) error { // as release 1.4.0 did with the first node's ports
		text := fmt.Sprintf(`{"address": "127.0.0.1", "port": %s, "coord_port": %s, "members": null}`, value("--port"), value("--coord_port"))
		return os.WriteFile(filepath.Join(dir, "machine.json"), []byte(text), 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
	harness.ExpectOutput(t, 1, "(--coord_port)", up("--coord_port", value("--coord_port"))...)
	second := &harness.LocalMachine{Gateway: "127.0.0.1:" + agent, Options: up()}
	second.Start(t)
	poll.Until(t, "it has joined", func() bool { return strings.Contains(second.Out.String(), "in a cluster with one other") })
	harness.ExpectOutput(t, 0, "with 2 servers", "model", "create", "sums", "--type", "stat", "--servers", "2")
	harness.ExpectOutput(t, 0, "127.0.0.1:"+agent, "machine", "list")
	harness.ExpectOutput(t, 1, "several machines", "machine", "remove", "127.0.0.1", "--yes")
	const keys = 20
	for i := range keys {
		first.Answers(t, "/v1/sums/push", fmt.Sprintf(`["key%d", 7]`, i), 200, "true")
	}
	if out := harness.ExpectOutput(t, 0, agent, "status"); strings.Contains(out, "sums") {
		t.Errorf("servers of running agents are listed:\n%s", out)
	}

	harness.Signal(t, &harness.Server{Program: second.Program}, syscall.SIGKILL)
	second.Exit(t)
	harness.ExpectOutput(t, 0, "the server of stat/sums, left by up --port "+agent, "status")
	harness.ExpectOutput(t, 0, "stopped the server of stat/sums", "stop", agent)
	harness.ExpectOutput(t, 1, "none of these", "stop", agent)
	second.Start(t)
	for i := range keys {
		poll.Until(t, "a key has its value", func() bool {
			status, text := first.Request("/v1/sums/sum", fmt.Sprintf(`"key%d"`, i))
			return status == 200 && strings.HasPrefix(text, "7")
		})
	}
	harness.ExpectOutput(t, 0, "stopped jubatus up", "stop", agent)
}
