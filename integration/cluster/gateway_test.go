package cluster

import (
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// A token for one model opens nothing else on any port, although its role is admin and it comes from
// loopback. That also holds after a restart without the coordination service.
func TestTokenForOneModel(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "answers", "model", "create", "mail", "--type", "classifier")
	harness.ExpectOutput(t, 0, "answers", "model", "create", "payroll", "--type", "classifier")
	harness.ExpectOutput(t, 1, "model", "token", "add", "--model", "")
	secret := strings.TrimSpace(harness.ExpectOutput(t, 0, "jbt_", "token", "add", "--role", "admin", "--model", "mail", "--model", "later"))
	harness.ExpectOutput(t, 0, "mail,later", "token", "list")
	auth := []string{"Authorization", "Bearer " + secret}
	port := func(model string) *harness.LocalMachine {
		_, status := s.Request("/v1/"+model+"/get_status", "")
		return &harness.LocalMachine{Gateway: "127.0.0.1:" + regexp.MustCompile(`127.0.0.1_(\d+)`).FindStringSubmatch(status)[1]}
	}
	own, other, agent := port("mail"), port("payroll"), &harness.LocalMachine{Gateway: "127.0.0.1:" + s.Options[len(s.Options)-1]}
	for _, at := range []*harness.LocalMachine{s, own, other, agent} {
		poll.Until(t, "the token is known", func() bool { status, _ := at.Request("/healthz", "", auth...); return status == 200 })
		for _, path := range []string{"/", "/cluster", "/cluster?name=mail", "/evaluation", "/metrics", "/targets", "/page/main.js", "/later"} {
			at.Answers(t, path, "", 403, "only for the methods of mail,later", auth...)
		}
		harness.ExpectOutput(t, 2, "access denied", "call", "--token", secret, "--no-name", at.Gateway, "get_activity", "0.0")
	}
	other.Answers(t, "/v1/mail/get_labels", "", 403, "access denied", auth...)
	harness.ExpectOutput(t, 2, "access denied", "call", "--token", secret, other.Gateway, "mail", "get_labels")
	harness.ExpectOutput(t, 2, "access denied", "call", "--token", secret, "--no-name", s.Gateway, "get_proxy_status")
	s.Answers(t, "/v1/mail/train", harness.TwoExamples, 200, "2", auth...)
	own.Answers(t, "/v1/get_labels", "", 200, "spam", auth...)
	gateway := func() {
		t.Helper()
		s.Answers(t, "/v1/classifier/mail/get_labels", "", 200, "spam", auth...)
		s.Answers(t, "/openapi.json?name=mail", "", 200, "get_labels", auth...)
		harness.ExpectOutput(t, 0, "spam", "call", "--token", secret, s.Gateway, "mail", "get_labels")
		for _, name := range []string{"payroll", "classifier/payroll", "missing"} {
			s.Answers(t, "/v1/"+name+"/get_labels", "", 403, "access denied", auth...)
			s.Answers(t, "/v1/"+name+"/classify", "{}", 403, "access denied", append(auth, "Content-Type", "application/x-ndjson")...)
			s.Answers(t, "/openapi.json?name="+name, "", 403, "access denied", auth...)
			harness.ExpectOutput(t, 2, "access denied", "call", "--token", secret, s.Gateway, name, "get_labels")
		}
		s.Answers(t, "/v1/mail/get_labels", "", 401, "unknown", "Authorization", "Bearer jbt_wrong")
	}
	gateway()

	// The member cannot start while another program has its port.
	harness.ExpectOutput(t, 0, "stopped jubatus up", "stop")
	s.Exit(t)
	if err := os.Remove(filepath.Join(harness.Scratch, "state", t.Name(), "jubatus/up/routes.json")); err != nil { // the agent knows the local servers
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:"+s.Options[len(s.Options)-3])
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s.Start(t)
	poll.Until(t, "the model answers", func() bool { status, _ := s.Request("/v1/mail/get_labels", ""); return status == 200 })
	agent.Answers(t, "/readyz", "", 503, "not connected")
	gateway()
}
