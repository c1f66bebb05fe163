package inputs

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

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/kafka"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

const password = "correct horse"

func parse(args ...string) (topic *kafka.Topic, err error) {
	app := &cli.App{ExitErrHandler: func(*cli.Context, error) {}, Writer: io.Discard, Commands: []*cli.Command{command.New(command.Spec{
		Name: "test", Args: "INPUT...", Flags: slices.Concat(TopicFlags(), FileFlags(), []cli.Flag{&cli.StringFlag{Name: "to"}}),
		Run: func(c *cli.Context, names []string) (err error) {
			topic, err = ParseTopic(c, names, "to", join.Options{})
			return err
		},
	})}}
	err = app.Run(append([]string{"jubatus", "test"}, args...))
	return topic, err
}

func TestParseErrors(t *testing.T) {
	t.Setenv(kafka.PasswordVariable, "")
	for args, want := range map[string]string{
		"a.csv --group g":             "--group is for a topic",
		"kafka://b/t a.csv":           "cannot be combined",
		"kafka://b":                   "kafka://HOST:PORT/TOPIC",
		"kafka://b,/t":                "kafka://HOST:PORT/TOPIC",
		"kafka://me:secret@b/t":       "has no user, password",
		"kafka://b/t?password=secret": "has no user, password",
		"kafka://b/t --to t":          "--to cannot be the topic that is read",
		"kafka://b/t --rejected kafka://me:secret@b/u":     "--rejected needs just the name",
		"kafka://b/t --group g":                            "--group needs --to",
		"kafka://b/t --to u --port 0":                      "--port is a port",
		"kafka://b/t --since yesterday":                    "--since is a time",
		"kafka://b/t --exclude 2h..1h":                     "--exclude is a time and a later one",
		"kafka://b/t --max_rejected 5":                     "--max_rejected needs --to",
		"kafka://b/t --schema_registry registry:8081":      "is a URL",
		"kafka://b/t --schema_registry http://me:secret@r": "has no password",
		"kafka://b/t --input-format csv":                   "is not for a topic",
		"kafka://b/t --kafka_key k":                        "needs --kafka_cert",
		"kafka://b/t --kafka_ca topic.go":                  "has no certificate",
		"kafka://b/t --kafka_user u":                       "--kafka_sasl must be",
		"kafka://b/t --kafka_sasl plain":                   "needs --kafka_user",
		"kafka://b/t --kafka_sasl PLAIN --kafka_user u":    "needs a password",
	} {
		if _, err := parse(strings.Fields(args)...); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}

func TestSecurity(t *testing.T) {
	need.Long(t)
	t.Setenv(kafka.PasswordVariable, password)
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
		rows, err := topic.Open(t.Context(), dataset.Options{}, table.Ahead{Bytes: table.Memory}, nil, io.Discard)
		if err == nil {
			rows.Close()
		} else if strings.HasSuffix(err.Error(), "has no records that can be read") { // it has connected
			err = nil
		}
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), password)) {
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
