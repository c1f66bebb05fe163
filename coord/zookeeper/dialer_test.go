package zookeeper

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http/httptest"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Probe diagnoses one server, with a time limit that suits a busy machine.
func Probe(ctx context.Context, server string, config *tls.Config) string {
	ctx, cancel := context.WithTimeout(ctx, poll.Limit)
	defer cancel()
	return probe(ctx, server, forServer(config, server))
}

func TestCertificateMustHaveTheGivenName(t *testing.T) {
	server := httptest.NewTLSServer(nil) // its certificate is valid for example.com and for its address
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	ip, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	for name, valid := range map[string]bool{"example.com": true, "other.test": false} {
		hosts := &hostProvider{
			ctx: t.Context(), servers: []string{name + ":" + port},
			lookup: func(context.Context, string) ([]string, error) { return []string{ip}, nil },
		}
		d := &dialer{ctx: t.Context(), hosts: hosts, tls: &tls.Config{RootCAs: roots}, replyTimeout: poll.Limit}
		address, _ := hosts.Next()
		_, err := d.dial("tcp", address, poll.Limit)
		d.close()
		if valid && err != nil || !valid && !errors.As(err, new(x509.HostnameError)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The library would take "HTTP" for the length of a reply, and allocate more than a gigabyte.
func TestReplyOfAnotherProtocol(t *testing.T) {
	client, server := net.Pipe()
	defer client.Close()
	go io.WriteString(server, "HTTP")
	if _, err := io.ReadFull(&connection{Conn: client}, make([]byte, 4)); !errors.Is(err, errNotZooKeeper) {
		t.Errorf("error %v", err)
	}
}
