package security

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// Clients call a server with certificates, with their own certificate or a token.
func TestClientsWithCertificates(t *testing.T) {
	need.CI(t)
	t.Parallel()
	a := certtest.New(t)
	node, secret := a.NodeWithToken(t)
	reader, admin := a.Issue(t, "reader", "read"), a.Issue(t, "operator", "admin")
	audit := filepath.Join(t.TempDir(), "audit")
	s := harness.Serve(t, "jubaclassifier", harness.TutorialConfig, "--tls", node.Dir(), "--audit", audit)

	t.Run("Go", func(t *testing.T) {
		certificates, err := goclient.Certificates(reader)
		if err != nil {
			t.Fatal(err)
		}
		c := goclient.Dial(s.Addr, certificates)
		defer c.Close()
		if _, err := c.Classifier("").GetLabels(t.Context()); err != nil {
			t.Error(err)
		}
		if err := c.Classifier("").Clear(t.Context()); err == nil || !strings.Contains(err.Error(), "clear needs the role admin; this connection has read") {
			t.Errorf("a reader clears the model: %v", err)
		}
		writer := goclient.Dial(s.Addr, certificates, goclient.Token(secret))
		defer writer.Close()
		if _, err := writer.Classifier("").Train(t.Context(), goclient.Example{Label: "a", Data: goclient.Datum{"x": 1}}); err != nil {
			t.Error(err)
		}
	})
	t.Run("tools", func(t *testing.T) {
		for _, test := range []struct {
			want string
			args []string
		}{
			{"true", []string{"call", "--tls", admin, s.Addr, "", "clear"}},
			{"access denied", []string{"call", "--tls", reader, s.Addr, "", "clear"}},
			{"1", []string{"call", "--tls", reader, "--token", secret, s.Addr, "", "train", `["a", {"x": 1}]`}},
			{"the token is unknown", []string{"call", "--tls", reader, "--token", "jbt_wrong", s.Addr, "", "get_labels"}},
			{"jubaclassifier", []string{"top", "--tls", reader, "--once", s.Addr}},
		} {
			p := harness.Launch(t, "jubatus", test.args...)
			<-p.Done
			if out := p.Out.String(); !strings.Contains(out, test.want) {
				t.Errorf("%v prints %q, want %q", test.args, out, test.want)
			}
		}
	})
	t.Run("Python", func(t *testing.T) {
		_, port, _ := strings.Cut(s.Addr, ":")
		c := s.Dial(t) // from this machine, as an administrator
		if _, err := c.CallArgs(t.Context(), "clear", ""); err != nil {
			t.Fatal(err)
		}
		if out, err := harness.Python(t.Context(), t, "-W", "error", "python/security.py", port, reader, secret).CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	})

	text, err := os.ReadFile(audit)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"name":"operator","role":"admin","method":"clear","allowed":true`, `"name":"reader","role":"read","method":"clear","allowed":false`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the audit file lacks %s:\n%s", want, text)
		}
	}
	if info, err := os.Stat(audit); err != nil || info.Mode() != 0o600 {
		t.Errorf("the audit file has mode %v, %v", info.Mode(), err)
	}
	if err := os.Rename(audit, audit+".1"); err != nil {
		t.Fatal(err)
	}
	if err := s.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the audit file is opened again", func() bool {
		_, err := os.Stat(audit)
		return err == nil
	})
	s.Stop(t)
}
