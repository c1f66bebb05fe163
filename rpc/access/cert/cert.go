// Package cert has the certificates by which the processes of a cluster recognize
// each other.
//
// A Folder has the certificate of a node and of the authority that issued it. The first DNS name in a node's
// certificate is the name of the cluster. All nodes have it, and no other caller does. It replaces the host name when a
// server's certificate is verified, so certificates stay valid when machines get other addresses. Callers that are not
// nodes have a certificate with a role instead, or none.
//
// An Authority issues certificates for a cluster without a PKI of its own.
package cert

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/token"
)

// Files in a Folder. The first three have the names that Kubernetes uses.
const (
	AuthorityFile = "ca.crt"
	CertFile      = "tls.crt"
	KeyFile       = "tls.key"

	// RevokedFile has the names of callers that are refused although their
	// certificate is valid, one in each line. It may be missing.
	RevokedFile = "revoked"

	// TokensFile has the tokens of callers without a certificate, see package token.
	// It may be missing.
	TokensFile = "tokens"
)

// Node is the role of a node of the cluster.
const Node = "node"

// Caller identifies the peer of a connection.
type Caller struct {
	Name string // from the certificate
	Role string // Node, or the certificate's organizational unit: query, read, write or admin

	Models token.Models // the models to which a token limits the caller
}

// checkPeriod is how often a Folder looks for changed files, while it is in use.
const checkPeriod = time.Second

// Folder is a directory with certificates. Changes of its files apply to new
// connections within a second. If they are invalid, the last valid state remains.
type Folder struct {
	dir    string
	client bool // whether the folder was opened with OpenClient

	mu      sync.Mutex
	checked time.Time
	stamps  [5]stamp
	state   *state
	err     error // why the files are not used
}

// stamp identifies a version of a file.
type stamp struct {
	changed time.Time
	size    int64
}

// state is an immutable snapshot of the folder's files.
type state struct {
	cluster string
	leaf    *x509.Certificate
	own     tls.Certificate
	trusted *x509.CertPool
	revoked []string
	tokens  []token.Token
	server  *tls.Config
	http1   *tls.Config // a copy of server without HTTP/2

	authorities []*x509.Certificate // the certificates in the pool trusted
}

// Open reads the folder of a node.
func Open(dir string) (*Folder, error) { return open(dir, false) }

// OpenClient reads the folder of a program that only connects to nodes. Its certificate
// may be missing, or have a role instead of the name of the cluster, which is then the
// common name of the authority.
func OpenClient(dir string) (*Folder, error) { return open(dir, true) }

func open(dir string, client bool) (*Folder, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("open certificates: %w", err)
	}
	f := &Folder{dir: dir, client: client}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.check()
	if f.state == nil {
		return nil, fmt.Errorf("open certificates in %s: %w", dir, f.err)
	}
	return f, nil
}

// Dir returns the absolute path of the folder.
func (f *Folder) Dir() string { return f.dir }

// Cluster returns the DNS name that the certificates of all nodes have.
func (f *Folder) Cluster() string { return f.current().cluster }

// Certificate returns the certificate of this node.
func (f *Folder) Certificate() *x509.Certificate { return f.current().leaf }

// Err returns why changed files are not used, or nil.
func (f *Folder) Err() error {
	f.current()
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// Server returns the configuration for accepting connections. A caller may have no
// certificate, but an invalid or revoked one is refused.
func (f *Folder) Server() *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return f.current().server, nil },
	}
}

// ServerHTTP1 is like Server, for ports that do not answer HTTP/2.
func (f *Folder) ServerHTTP1() *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return f.current().http1, nil },
	}
}

// Client returns the configuration for connecting to nodes of the cluster, or nil if f is nil.
func (f *Folder) Client() *tls.Config {
	if f == nil {
		return nil
	}
	s := f.current()
	return &tls.Config{
		MinVersion:                  tls.VersionTLS13,
		DynamicRecordSizingDisabled: true,
		RootCAs:                     s.trusted,
		ServerName:                  s.cluster,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &f.current().own, nil
		},
		VerifyConnection: func(c tls.ConnectionState) error { return f.current().check(c) },
	}
}

// Dialer returns a function that connects with dial, and then exchanges
// certificates. If f is nil, it returns dial.
func (f *Folder) Dialer(dial func(ctx context.Context, addr string) (net.Conn, error)) func(context.Context, string) (net.Conn, error) {
	return f.DialerOffering(nil, dial)
}

// DialerOffering is like Dialer, and offers the given protocols in the handshake (ALPN).
func (f *Folder) DialerOffering(protocols []string, dial func(ctx context.Context, addr string) (net.Conn, error),
) func(context.Context, string) (net.Conn, error) {
	if f == nil {
		return dial
	}
	return func(ctx context.Context, addr string) (net.Conn, error) {
		nc, err := dial(ctx, addr)
		if err != nil {
			return nil, err
		}
		config := f.Client()
		config.NextProtos = protocols
		c := tls.Client(nc, config)
		if err := c.HandshakeContext(ctx); err != nil {
			nc.Close()
			return nil, err
		}
		return c, nil
	}
}

// Caller returns who is at the other end of a connection that Server or Client has
// verified. It is zero if the caller has no certificate.
func (f *Folder) Caller(c tls.ConnectionState) Caller { return f.current().caller(c) }

func (s *state) caller(c tls.ConnectionState) Caller {
	if len(c.VerifiedChains) == 0 {
		return Caller{}
	}
	leaf := c.PeerCertificates[0]
	caller := Caller{Name: leaf.Subject.CommonName}
	if len(leaf.DNSNames) > 0 && strings.EqualFold(leaf.DNSNames[0], s.cluster) {
		caller.Role = Node
	} else if units := leaf.Subject.OrganizationalUnit; len(units) > 0 && units[0] != Node {
		caller.Role = units[0]
	}
	return caller
}

// ErrRevoked is in the error of a handshake with a peer that was removed from the cluster.
var ErrRevoked = errors.New("was revoked")

// check returns an error if the caller was removed from the cluster.
func (s *state) check(c tls.ConnectionState) error {
	if name := s.caller(c).Name; slices.Contains(s.revoked, name) && name != "" {
		return fmt.Errorf("the certificate of %q %w", name, ErrRevoked)
	}
	return nil
}

// Revoked reports whether callers with the name are refused.
func (f *Folder) Revoked(name string) bool { return slices.Contains(f.current().revoked, name) }

// Token returns the token that a caller has presented, if it is valid.
func (f *Folder) Token(secret string) (token.Token, bool) {
	if t, ok := token.Find(f.current().tokens, secret, time.Now()); ok {
		return t, true
	}
	return token.Find(f.latest().tokens, secret, time.Now()) // it may have been added within checkPeriod
}

// TokensDigest identifies the tokens that are in the folder now; see token.Digest.
func (f *Folder) TokensDigest() string { return token.Digest(f.latest().tokens) }

// Valid reports whether a token that Token has returned is still valid.
func (f *Folder) Valid(t token.Token) bool {
	return slices.Contains(f.current().tokens, t) && !t.Expired(time.Now())
}

// current returns the content of the files, which it reads again if they have changed.
func (f *Folder) current() *state {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.checked) >= checkPeriod {
		f.check()
	}
	return f.state
}

// latest is like current, but looks for changes at once.
func (f *Folder) latest() *state {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.check()
	return f.state
}

func (f *Folder) check() {
	f.checked = time.Now()
	var stamps [5]stamp
	for i, name := range []string{AuthorityFile, CertFile, KeyFile, RevokedFile, TokensFile} {
		if info, err := os.Stat(filepath.Join(f.dir, name)); err == nil {
			stamps[i] = stamp{info.ModTime(), info.Size()}
		}
	}
	if stamps == f.stamps && f.state != nil && f.err == nil {
		return
	}
	s, err := read(f.dir, f.client)
	if err == nil {
		if s.tokens, err = readTokens(f.dir); err != nil && f.state != nil {
			s.tokens = f.state.tokens
			f.state = s // a mistake in the tokens must not delay a new certificate
		}
	}
	f.err = err
	if err == nil {
		f.state, f.stamps = s, stamps
	}
}

func read(dir string, client bool) (*state, error) {
	own, err := tls.LoadX509KeyPair(filepath.Join(dir, CertFile), filepath.Join(dir, KeyFile))
	if client && errors.Is(err, os.ErrNotExist) {
		own, err = tls.Certificate{Leaf: &x509.Certificate{}}, nil
	}
	if err != nil {
		return nil, err
	}
	authorities, err := os.ReadFile(filepath.Join(dir, AuthorityFile))
	if err != nil {
		return nil, err
	}
	s := &state{own: own, leaf: own.Leaf, trusted: x509.NewCertPool(), authorities: parseAll(authorities)}
	if !s.trusted.AppendCertsFromPEM(authorities) {
		return nil, fmt.Errorf("%s has no certificate", AuthorityFile)
	}
	presentExtended(s.own.Certificate, s.authorities[0])
	switch {
	case len(s.leaf.DNSNames) > 0:
		s.cluster = s.leaf.DNSNames[0]
	case client:
		authority, err := Read(filepath.Join(dir, AuthorityFile))
		if err != nil {
			return nil, err
		}
		s.cluster = authority.Subject.CommonName
	default:
		return nil, fmt.Errorf("%s has no DNS name: the first one must be the name of the cluster, the same for all nodes", CertFile)
	}
	revoked, err := os.ReadFile(filepath.Join(dir, RevokedFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	s.revoked = strings.Fields(string(revoked))
	s.server = &tls.Config{
		MinVersion:       tls.VersionTLS13,
		Certificates:     []tls.Certificate{own},
		ClientCAs:        s.trusted,
		ClientAuth:       tls.VerifyClientCertIfGiven,
		NextProtos:       []string{"h2", "http/1.1"},
		VerifyConnection: s.check,

		DynamicRecordSizingDisabled: true,
	}
	s.http1 = s.server.Clone()
	s.http1.NextProtos = []string{"http/1.1"}
	return s, nil
}

func readTokens(dir string) ([]token.Token, error) {
	text, err := os.ReadFile(filepath.Join(dir, TokensFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return token.Parse(text)
}
