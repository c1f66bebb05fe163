package zktest

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// StartSecured runs a server that requires a digest login. It has a second address, which also requires
// TLS and a client certificate of the authority.
func (r Release) StartSecured(t testing.TB, authority certtest.Authority) (s *Server, secure string) {
	t.Helper()
	dir := authority.Issue(t, "zookeeper", cert.Node)
	var pair []byte
	for _, name := range []string{cert.KeyFile, cert.CertFile} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		pair = append(pair, text...)
	}
	store := filepath.Join(dir, "store.pem")
	if err := os.WriteFile(store, pair, 0o600); err != nil {
		t.Fatal(err)
	}
	port := strconv.Itoa(porttest.Reserve(t, 1))
	s = r.Start(t,
		"enforce.auth.enabled=true",
		"enforce.auth.schemes=digest",
		"secureClientPort="+port,
		"secureClientPortAddress=127.0.0.1",
		"serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
		"ssl.keyStore.location="+store,
		"ssl.trustStore.location="+filepath.Join(dir, cert.AuthorityFile),
		"ssl.trustStore.type=PEM",
	)
	secure = "localhost:" + port
	// The server opens this port last, and loads its TLS code during the first handshake, which can take seconds.
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: startLimit}, Config: ClientTLS(t, authority)}
	poll.Until(t, "ZooKeeper answers with TLS", func() bool {
		conn, err := dialer.DialContext(t.Context(), "tcp", secure)
		if err != nil {
			return false
		}
		answer, _ := ask(conn, "ruok")
		return answer == "imok"
	})
	return s, secure
}

// ClientTLS returns the configuration of a client that trusts an authority, and has its certificate.
func ClientTLS(t testing.TB, authority certtest.Authority) *tls.Config {
	t.Helper()
	dir := authority.Issue(t, "client", cert.Node)
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, cert.CertFile), filepath.Join(dir, cert.KeyFile))
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	if text, err := os.ReadFile(filepath.Join(dir, cert.AuthorityFile)); !roots.AppendCertsFromPEM(text) {
		t.Fatal("no authority:", err)
	}
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}
}
