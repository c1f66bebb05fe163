package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// Broker is a process of Apache Kafka on loopback. It is also a controller.
type Broker struct {
	Addr, SecureAddr string // SecureAddr requires TLS, SCRAM and ACLs
	dir              string
	script           string
	process          *exec.Cmd
	ended            chan struct{}
}

// Security has the files and users for the secure addresses.
type Security struct {
	KeyStore string            // the brokers' private key and certificate in PEM
	Users    map[string]string // passwords for SCRAM-SHA-512
}

// Apache starts new brokers of Apache Kafka, which keep copies of each partition on all. The cluster's own client has all
// permissions.
func Apache(t testing.TB, n int, s Security) (*Cluster, []*Broker) {
	t.Helper()
	need.Tools(t, "java")
	need.Downloaded(t, "kafka-"+release)
	first := porttest.Reserve(t, 3*n)
	address := func(broker, listener int) string { return fmt.Sprint("127.0.0.1:", first+3*broker+listener) }
	var voters, addrs []string
	for i := range n {
		voters = append(voters, fmt.Sprint(i+1, "@", address(i, 1)))
		addrs = append(addrs, address(i, 0))
	}
	var brokers []*Broker
	for i := range n {
		b := &Broker{Addr: address(i, 0), SecureAddr: address(i, 2), dir: t.TempDir(), script: need.File(t, ".ci/kafka/broker")}
		listeners := "PLAINTEXT://" + b.Addr + ",SASL_SSL://" + b.SecureAddr
		settings := []string{
			fmt.Sprint("node.id=", i+1), "controller.quorum.voters=" + strings.Join(voters, ","),
			"listeners=" + listeners + ",CONTROLLER://" + address(i, 1), "advertised.listeners=" + listeners,
			fmt.Sprint("default.replication.factor=", n), fmt.Sprint("offsets.topic.replication.factor=", n), fmt.Sprint("min.insync.replicas=", n/2+1),
			"ssl.keystore.type=PEM", "ssl.keystore.location=" + s.KeyStore, "sasl.enabled.mechanisms=SCRAM-SHA-512",
			"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
			"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
		}
		check(t, os.WriteFile(filepath.Join(b.dir, "settings"), []byte(strings.Join(settings, "\n")), 0o600))
		var users []string
		for name, password := range s.Users {
			users = append(users, "--add-scram", fmt.Sprintf("SCRAM-SHA-512=[name=%s,password=%s]", name, password))
		}
		b.start(t, users...)
		t.Cleanup(func() { b.end(t) })
		brokers = append(brokers, b)
	}
	for _, b := range brokers {
		b.await(t)
	}
	c := &Cluster{Addr: strings.Join(addrs, ",")}
	c.client = c.connect(t)
	c.awaitCoordinator(t)
	return c, brokers
}

// release is the Kafka version in .ci/kafka/pom.xml.
const release = "4.4.0"

func (b *Broker) start(t testing.TB, format ...string) {
	t.Helper()
	log, err := os.OpenFile(filepath.Join(b.dir, "log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	check(t, err)
	defer log.Close()
	b.process = exec.Command(b.script, append([]string{b.dir}, format...)...)
	b.process.Stdout, b.process.Stderr = log, log
	check(t, b.process.Start())
	process, ended := b.process, make(chan struct{})
	b.ended = ended
	go func() {
		defer close(ended)
		_ = process.Wait() // await and the log report a failure
	}()
}

func (b *Broker) await(t testing.TB) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr))
	check(t, err)
	defer client.Close()
	poll.Within(t, 3*time.Minute, "the broker answers", func() bool {
		if wait.Closed(b.ended) {
			t.Fatal("the broker has ended")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		return client.Ping(ctx) == nil
	})
}

// Kill ends the process as kill -9 does.
func (b *Broker) Kill(t testing.TB) {
	t.Helper()
	if err := b.process.Process.Kill(); !errors.Is(err, os.ErrProcessDone) {
		check(t, err)
	}
	<-b.ended
}

// Restart starts the process again after Kill. It does not wait.
func (b *Broker) Restart(t testing.TB) { b.start(t) }

func (b *Broker) end(t testing.TB) {
	b.Kill(t)
	if log, _ := os.ReadFile(filepath.Join(b.dir, "log")); t.Failed() {
		t.Logf("the broker at %s:\n%s", b.Addr, log[max(len(log)-3000, 0):])
	}
}
