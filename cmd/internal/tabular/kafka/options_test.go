package kafka

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/option"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/testkit/certtest"
	"github.com/jubatus/jubatus-go/internal/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

const password = "correct horse"

func parse(args ...string) (topic *Topic, err error) {
	app := &cli.App{ExitErrHandler: func(*cli.Context, error) {}, Writer: io.Discard, Commands: []*cli.Command{{
		Name: "test", Flags: slices.Concat(Flags(), table.Flags(), []cli.Flag{&cli.StringFlag{Name: "to"}}),
		Action: option.Action(func(c *cli.Context, inputs []string) (err error) {
			topic, err = Parse(c, inputs, "to")
			return err
		}),
	}}}
	err = app.Run(append([]string{"jubatus", "test"}, args...))
	return topic, err
}

func TestParseErrors(t *testing.T) {
	t.Setenv(passwordVariable, "")
	for args, want := range map[string]string{
		"a.csv --group g":             "--group is for a topic",
		"kafka://b/t a.csv":           "cannot be combined",
		"kafka://b":                   "kafka://HOST:PORT/TOPIC",
		"kafka://b,/t":                "kafka://HOST:PORT/TOPIC",
		"kafka://me:secret@b/t":       "has no user, password",
		"kafka://b/t?password=secret": "has no user, password",
		"kafka://b/t --to t":          "--to cannot be the topic that is read",
		"kafka://b/t --rejected kafka://me:secret@b/u":  "--rejected needs just the name",
		"kafka://b/t --group g":                         "--group needs --to",
		"kafka://b/t --to u --port 0":                   "--port is a port",
		"kafka://b/t --since yesterday":                 "--since is a time",
		"kafka://b/t --input-format csv":                "is not for a topic",
		"kafka://b/t --kafka_key k":                     "needs --kafka_cert",
		"kafka://b/t --kafka_ca options.go":             "has no certificate",
		"kafka://b/t --kafka_user u":                    "--kafka_sasl must be",
		"kafka://b/t --kafka_sasl plain":                "needs --kafka_user",
		"kafka://b/t --kafka_sasl PLAIN --kafka_user u": "needs a password",
	} {
		if _, err := parse(strings.Fields(args)...); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}

func TestParseSince(t *testing.T) {
	now := time.Date(2026, 5, 31, 12, 0, 0, 0, time.UTC)
	for text, hoursAgo := range map[string]int{"2026-05-31T12:00:00+02:00": 2, "2026-05-31 09:00": 3, "2026-05-31": 12, "2h": 2, "0s": 0, "7d": 168} {
		if got, err := parseSince(text, now); err != nil || now.Sub(got) != time.Duration(hoursAgo)*time.Hour {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
}

func FuzzParseURL(f *testing.F) {
	f.Add("a:9092,[::1]:9093,b/clicks.v1")
	f.Fuzz(func(t *testing.T, rest string) {
		if topic, err := parseURL(scheme + rest); err == nil && strings.Join(topic.brokers, ",")+"/"+topic.Name != rest {
			t.Errorf("got %+v", topic)
		}
	})
}

func TestSecurity(t *testing.T) {
	need.Long(t)
	t.Setenv(passwordVariable, password)
	authority := certtest.New(t)
	own, file := authority.Issue(t, "consumer", "write"), filepath.Join(t.TempDir(), "password")
	text, err := os.ReadFile(filepath.Join(own, cert.AuthorityFile))
	clients := x509.NewCertPool()
	if err != nil || !clients.AppendCertsFromPEM(text) || os.WriteFile(file, []byte("wrong "+password+"\n"), 0o600) != nil {
		t.Fatal(err)
	}
	server, ca := loopbackCertificate(t)
	cluster := kafkatest.Imitate(t, kfake.NumBrokers(1), kfake.SeedTopics(1, "t"), kfake.EnableSASL(),
		kfake.Superuser("PLAIN", "plain", password), kfake.Superuser("SCRAM-SHA-256", "256", password), kfake.Superuser("SCRAM-SHA-512", "512", "wrong "+password),
		kfake.TLS(&tls.Config{Certificates: []tls.Certificate{server}, ClientCAs: clients, ClientAuth: tls.RequireAndVerifyClientCert}))
	secure := " --kafka_ca " + ca + " --kafka_cert " + filepath.Join(own, cert.CertFile) + " --kafka_key " + filepath.Join(own, cert.KeyFile)
	const plain = "--kafka_sasl plain --kafka_user plain"
	for args, want := range map[string]string{
		plain + secure: "",
		"--kafka_sasl scram-sha-256 --kafka_user 256" + secure:                               "",
		"--kafka_sasl SCRAM-SHA-512 --kafka_user 512 --kafka_password_file " + file + secure: "",
		plain + " --kafka_password_file " + file + secure:                                    "SASL",
		secure:                      "SASL",
		plain + " --kafka_ca " + ca: "connect to Kafka",
		plain + " --kafka_tls":      "certificate",
		plain:                       "TLS",
		plain + secure + " --to u":  "the topic u does not exist",
	} {
		topic, err := parse(strings.Fields("kafka://" + cluster.Addr + "/t " + args)...)
		if err != nil {
			t.Fatal(err)
		}
		b, err := topic.connect(t.Context())
		if err == nil {
			b.Close()
		}
		if t.Log(err); (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), password)) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}

// loopbackCertificate returns a certificate for 127.0.0.1, and the file by which clients verify it.
func loopbackCertificate(t *testing.T) (tls.Certificate, string) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	path := filepath.Join(t.TempDir(), "ca.crt")
	if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	return server.TLS.Certificates[0], path
}
