package cert

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// AuthorityKeyFile is the file in a Folder with the key of the authority. Only
// machines that may issue certificates have it.
const AuthorityKeyFile = "ca.key"

const (
	// Lifetime is how long a node's certificate is valid.
	Lifetime = 30 * 24 * time.Hour

	// Skew is how much the clocks of machines may differ.
	Skew = 10 * time.Minute
)

// An authority is valid at all times, so that it does not depend on the clock of the machine that has created it.
// RFC 5280 reserves this end for certificates that do not expire.
var (
	authorityStart = time.Unix(0, 0).UTC()
	authorityEnd   = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)
)

// Authority issues the certificates of one cluster.
type Authority struct {
	cluster string
	cert    *x509.Certificate
	key     crypto.Signer
}

// NewAuthority creates the authority of a new cluster, whose DNS name is random.
func NewAuthority() (*Authority, error) {
	id := make([]byte, 6)
	rand.Read(id) //nolint:errcheck // never fails
	cluster := hex.EncodeToString(id) + ".jubatus.internal"
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("create an authority: %w", err)
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: cluster},
		NotBefore: authorityStart, NotAfter: authorityEnd,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("create an authority: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("create an authority: %w", err)
	}
	return &Authority{cluster, cert, key}, nil
}

// OpenAuthority reads an authority from a folder.
func OpenAuthority(dir string) (*Authority, error) {
	certs, err := os.ReadFile(filepath.Join(dir, AuthorityFile))
	if err != nil {
		return nil, fmt.Errorf("open the authority: %w", err)
	}
	key, err := os.ReadFile(filepath.Join(dir, AuthorityKeyFile))
	if err != nil {
		return nil, fmt.Errorf("open the authority: %w", err)
	}
	return ParseAuthority(certs, key)
}

// ParseAuthority parses an authority that PEM has returned.
func ParseAuthority(cert, key []byte) (*Authority, error) {
	a := &Authority{}
	block, _ := pem.Decode(cert)
	if block == nil {
		return nil, errors.New("parse the authority: no certificate")
	}
	var err error
	if a.cert, err = x509.ParseCertificate(block.Bytes); err != nil {
		return nil, fmt.Errorf("parse the authority: %w", err)
	}
	if a.key, err = ParseKey(key); err != nil {
		return nil, fmt.Errorf("parse the authority: %w", err)
	}
	if public, ok := a.cert.PublicKey.(*ecdsa.PublicKey); !ok || !public.Equal(a.key.Public()) {
		return nil, errors.New("parse the authority: the key belongs to another certificate")
	}
	a.cluster = a.cert.Subject.CommonName
	return a, nil
}

// PEM returns the certificate and the key of the authority.
func (a *Authority) PEM() (cert, key []byte, err error) {
	key, err = encodeKey(a.key)
	return encodeCert(a.cert.Raw), key, err
}

// Subject is what a certificate is issued for.
type Subject struct {
	Caller
	// Addrs are addresses of a node, for programs that verify them, such as curl
	// and etcdctl. The cluster's own processes do not.
	Addrs []net.IP
	Hosts []string // host names, for the same purpose as Addrs

	Address string // the address or host name at which other nodes reach it; not part of the certificate
}

// Issue issues a certificate for the key in a request that NewRequest has made, and returns it as PEM. A node's
// certificate is followed by the authority's, which joining machines compare with the one in their token.
func (a *Authority) Issue(request []byte, s Subject, lifetime time.Duration) ([]byte, error) {
	block, _ := pem.Decode(request)
	if block == nil {
		return nil, errors.New("issue a certificate: no request")
	}
	r, err := x509.ParseCertificateRequest(block.Bytes)
	if err == nil {
		err = r.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("issue a certificate: %w", err)
	}
	now := time.Now()
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: s.Name, OrganizationalUnit: []string{s.Role}},
		NotBefore: now.Add(-Skew), NotAfter: now.Add(lifetime),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	if s.Role == Node {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
		template.DNSNames = append([]string{a.cluster, "localhost"}, s.Hosts...)
		template.IPAddresses = append([]net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}, s.Addrs...)
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, r.PublicKey, a.key)
	if err != nil {
		return nil, fmt.Errorf("issue a certificate: %w", err)
	}
	if s.Role == Node {
		return append(encodeCert(der), encodeCert(a.cert.Raw)...), nil
	}
	return encodeCert(der), nil
}

// WriteFolder issues a certificate for a new key, and writes a folder with both.
func (a *Authority) WriteFolder(dir string, s Subject, lifetime time.Duration) error {
	request, key, err := NewRequest()
	if err != nil {
		return err
	}
	own, err := a.Issue(request, s, lifetime)
	if err != nil {
		return err
	}
	return Write(dir, encodeCert(a.cert.Raw), own, key)
}

// NewRequest creates a key and a request for its certificate, both as PEM.
func NewRequest() (request, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("request a certificate: %w", err)
	}
	if request, err = RequestFor(private); err != nil {
		return nil, nil, err
	}
	key, err = encodeKey(private)
	return request, key, err
}

// RequestFor creates a request for another certificate of a key, as PEM.
func RequestFor(key crypto.Signer) ([]byte, error) {
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, fmt.Errorf("request a certificate: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), nil
}

// Write writes the files of a Folder, which only their owner can read. Those that are
// nil are not changed. A process that reads the folder at the same time may see a new
// certificate with an old key; it then uses the previous ones until both are written.
func Write(dir string, authority, cert, key []byte) error {
	if err := files.MkdirAll(dir); err != nil {
		return fmt.Errorf("write certificates: %w", err)
	}
	for _, f := range []struct {
		name    string
		content []byte
	}{{AuthorityFile, authority}, {KeyFile, key}, {CertFile, cert}} {
		if f.content == nil {
			continue
		}
		if err := files.Replace(filepath.Join(dir, f.name), f.content); err != nil {
			return fmt.Errorf("write certificates: %w", err)
		}
	}
	return nil
}

// Read returns the first certificate in a PEM file.
func Read(path string) (*x509.Certificate, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s has no certificate", path)
	}
	return x509.ParseCertificate(block.Bytes)
}

// ParseKey parses a private key in a PEM file.
func ParseKey(text []byte) (crypto.Signer, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("no private key")
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, err
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("a private key of type %T", key)
	}
	return signer, nil
}

func encodeKey(key crypto.Signer) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode a key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

func encodeCert(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
