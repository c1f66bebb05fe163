package integration

import (
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
)

// A token for one model opens nothing else on any port, although its role is admin and it comes from
// loopback. That also holds after a restart without the coordination service.
func TestTokenForOneModel(t *testing.T) {
	need.CI(t)
	t.Parallel()
	s := startSingle(t)
	says(t, 0, "answers", "model", "create", "mail", "--type", "classifier")
	says(t, 0, "answers", "model", "create", "payroll", "--type", "classifier")
	says(t, 1, "model", "token", "add", "--model", "")
	secret := strings.TrimSpace(says(t, 0, "jbt_", "token", "add", "--role", "admin", "--model", "mail", "--model", "later"))
	says(t, 0, "mail,later", "token", "list")
	auth := []string{"Authorization", "Bearer " + secret}
	port := func(model string) *single {
		_, status := s.request("/v1/"+model+"/get_status", "")
		return &single{gateway: "127.0.0.1:" + regexp.MustCompile(`127.0.0.1_(\d+)`).FindStringSubmatch(status)[1]}
	}
	own, other, agent := port("mail"), port("payroll"), &single{gateway: "127.0.0.1:" + s.options[len(s.options)-1]}
	for _, at := range []*single{s, own, other, agent} {
		poll.Until(t, "the token is known", func() bool { status, _ := at.request("/healthz", "", auth...); return status == 200 })
		for _, path := range []string{"/", "/cluster", "/cluster?name=mail", "/evaluation", "/metrics", "/targets", "/page/main.js", "/later"} {
			at.answers(t, path, "", 403, "only for the methods of mail,later", auth...)
		}
		says(t, 2, "access denied", "call", "--token", secret, "--no-name", at.gateway, "get_activity", "0.0")
	}
	other.answers(t, "/v1/mail/get_labels", "", 403, "access denied", auth...)
	says(t, 2, "access denied", "call", "--token", secret, other.gateway, "mail", "get_labels")
	says(t, 2, "access denied", "call", "--token", secret, "--no-name", s.gateway, "get_proxy_status")
	s.answers(t, "/v1/mail/train", twoExamples, 200, "2", auth...)
	own.answers(t, "/v1/get_labels", "", 200, "spam", auth...)
	gateway := func() {
		t.Helper()
		s.answers(t, "/v1/classifier/mail/get_labels", "", 200, "spam", auth...)
		s.answers(t, "/openapi.json?name=mail", "", 200, "get_labels", auth...)
		says(t, 0, "spam", "call", "--token", secret, s.gateway, "mail", "get_labels")
		for _, name := range []string{"payroll", "classifier/payroll", "missing"} {
			s.answers(t, "/v1/"+name+"/get_labels", "", 403, "access denied", auth...)
			s.answers(t, "/v1/"+name+"/classify", "{}", 403, "access denied", append(auth, "Content-Type", "application/x-ndjson")...)
			s.answers(t, "/openapi.json?name="+name, "", 403, "access denied", auth...)
			says(t, 2, "access denied", "call", "--token", secret, s.gateway, name, "get_labels")
		}
		s.answers(t, "/v1/mail/get_labels", "", 401, "unknown", "Authorization", "Bearer jbt_wrong")
	}
	gateway()

	// The member cannot start while another program has its port.
	says(t, 0, "stopped jubatus up", "stop")
	s.exit(t)
	if err := os.Remove(filepath.Join(scratch, "state", t.Name(), "jubatus/up/routes.json")); err != nil { // the agent knows the local servers
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:"+s.options[len(s.options)-3])
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s.start(t)
	poll.Until(t, "the model answers", func() bool { status, _ := s.request("/v1/mail/get_labels", ""); return status == 200 })
	agent.answers(t, "/readyz", "", 503, "not connected")
	gateway()
}
