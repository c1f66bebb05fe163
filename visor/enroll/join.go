package enroll

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Found creates the authority of a new cluster in a folder, and the certificate of this
// machine, which others reach at an address.
func Found(dir, address string, lifetime time.Duration) error {
	a, err := cert.NewAuthority()
	if err != nil {
		return err
	}
	_, key, err := a.PEM()
	if err != nil {
		return err
	}
	if err := errors.Join(os.MkdirAll(dir, 0o700), forgetLists(dir)); err != nil {
		return fmt.Errorf("create a cluster: %w", err)
	}
	if err := files.Replace(filepath.Join(dir, cert.AuthorityKeyFile), key); err != nil {
		return fmt.Errorf("create a cluster: %w", err)
	}
	return a.WriteFolder(dir, subject(nodeName(hostName()), cert.Node, address), lifetime)
}

// Reissue replaces the certificate of this machine, which has the authority's key. It is
// for certificates that have expired, because other machines would refuse a call.
func Reissue(dir, address string, lifetime time.Duration) error {
	a, err := cert.OpenAuthority(dir)
	if err != nil {
		return err
	}
	if err := a.Check(time.Now()); err != nil {
		return err
	}
	old, err := cert.Read(filepath.Join(dir, cert.CertFile))
	if err != nil {
		return err
	}
	request, err := requestAgain(dir)
	if err != nil {
		return err
	}
	certificate, err := a.Issue(request, subject(old.Subject.CommonName, cert.Node, address), lifetime)
	if err != nil {
		return err
	}
	return install(dir, certificate)
}

// hostName returns the name of this machine, which is only a part of the node's name.
func hostName() string {
	name, _ := os.Hostname()
	name, _, _ = strings.Cut(name, ".")
	return name[:min(len(name), maxHost/2)]
}

// Membership is what a machine learns when it joins a cluster.
type Membership struct {
	Address string   // of this machine, as others reach it
	Members []string // addresses of the ensemble's members, host:port[/peerport]
}

// Join gets a certificate with an invitation and writes it to a folder. If address is empty, others reach this machine
// at the address from which it connects to the agent. Before the certificate is written, record is called. An
// interrupted call can be retried with the same invitation and folder.
func Join(ctx context.Context, i Invitation, dir, address string, record func(Membership) error) error {
	ctx, cancel := context.WithTimeout(ctx, 2*callLimit)
	defer cancel()
	var d net.Dialer
	nc, err := d.DialContext(ctx, "tcp", i.Addr)
	if err != nil {
		return fmt.Errorf("connect to the cluster: %w", err)
	}
	defer nc.Close()
	if address == "" {
		address = hostOf(nc.LocalAddr())
	}
	var authority []byte
	c := tls.Client(nc, i.config(&authority))
	if err := c.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("connect to the cluster at %s: %w", i.Addr, err)
	}
	request, key, first, err := cert.PendingRequest(dir) // a used invitation stays valid for the same request
	if err != nil {
		return fmt.Errorf("join the cluster at %s: %w", i.Addr, err)
	}
	refused := func(err error) error {
		if first { // otherwise, an earlier attempt may have been admitted
			err = errors.Join(err, removeFile(dir, cert.PendingFile))
		}
		return fmt.Errorf("join the cluster at %s: %w", i.Addr, err)
	}
	client := rpc.NewClient(i.Addr, rpc.ClientOptions{Dial: func(context.Context, string) (net.Conn, error) { return c, nil }})
	defer client.Close()
	method, secret := MethodEnroll, i.secret[:]
	if i.shared != "" {
		method, secret = methodShared, joinProof(i.shared, authority, request, address)
	}
	result, err := client.CallArgs(ctx, method, secret, request, requestedName(dir, authority), address)
	if errors.As(err, new(*rpc.RemoteError)) {
		return refused(markForwarded(err))
	}
	if err != nil {
		return fmt.Errorf("join the cluster at %s: %w", i.Addr, err)
	}
	r := mpack.NewReader(result)
	answer := mpack.Decode(&r)
	var certificate []byte
	var members string
	if i.shared == "" {
		answer.Tuple(&certificate, &members)
	} else {
		answer.Tuple(&certificate, &members, &secret)
		if !hmac.Equal(secret, admissionProof(i.shared, certificate, members)) {
			answer.Fail(outcome.WrongSecret.Mark(errors.New("the answer is not from a machine that knows the secret")))
		}
	}
	if err := answer.Err(); err != nil {
		return refused(err)
	}
	if err := cert.Verify(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: authority}), certificate); err != nil {
		return fmt.Errorf("join the cluster at %s: %w", i.Addr, err)
	}
	authorities, err := cert.WithOtherAuthorities(dir, authority)
	if err != nil {
		return fmt.Errorf("join the cluster at %s: %w", i.Addr, err)
	}
	if err := record(Membership{Address: address, Members: strings.Split(members, ",")}); err != nil {
		return err
	}
	if old, err := cert.Read(filepath.Join(dir, cert.AuthorityFile)); err != nil || !bytes.Equal(old.Raw, authority) {
		if err := errors.Join(forgetLists(dir), removeFile(dir, cert.AuthorityKeyFile)); err != nil {
			return fmt.Errorf("join the cluster at %s: %w", i.Addr, err)
		}
	}
	if err := cert.Write(dir, authorities, certificate, key); err != nil {
		return err
	}
	return removeFile(dir, cert.PendingFile)
}

// removeFile removes a file of a folder if it exists.
func removeFile(dir, name string) error {
	if err := os.Remove(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// config returns a configuration that accepts only nodes of the invitation's cluster. It
// sets authority to the certificate of its authority.
func (i Invitation) config(authority *[]byte) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the authority is not known yet; VerifyConnection checks the peer
		VerifyConnection: func(s tls.ConnectionState) error {
			for _, c := range s.PeerCertificates[1:] {
				if i.shared == "" && !i.To(c.Raw) {
					continue
				}
				*authority = c.Raw
				roots := x509.NewCertPool()
				roots.AddCert(c)
				_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, DNSName: c.Subject.CommonName})
				return err
			}
			return errors.New("this is not the cluster of the token")
		},
	}
}

// markForwarded restores the error kind for a wrong secret. The kind is lost when an agent forwards the call, because
// it prefixes the error with the other agent's address.
func markForwarded(err error) error {
	_, text, _ := strings.Cut(err.Error(), ": ")
	if outcome.OfText(text) == outcome.WrongSecret {
		return outcome.WrongSecret.Mark(err)
	}
	return err
}
