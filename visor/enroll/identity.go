package enroll

import (
	"bytes"
	"context"
	"crypto/x509"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file keeps a machine's name and its entry in the list of certificates when its certificate or its address changes.

// requestedName returns the name that a machine requests when it joins the cluster with the given authority: its
// previous name if dir has a currently invalid certificate of that cluster, and otherwise its host name.
func requestedName(dir string, authority []byte) string {
	known, err := cert.Read(filepath.Join(dir, cert.AuthorityFile))
	if err != nil || !bytes.Equal(known.Raw, authority) {
		return hostName()
	}
	own, err := cert.Read(filepath.Join(dir, cert.CertFile))
	if err != nil || cert.CheckTime(own, time.Now()) == nil || len(own.Subject.CommonName) > maxHost {
		return hostName()
	}
	return own.Subject.CommonName
}

// grantedName returns the name of a machine that is admitted. The machine keeps its previous name unless the name was
// removed or still has a valid certificate, as with a cloned machine. lifetime is the lifetime of machine certificates.
func grantedName(requested string, all []issued.Certificate, now time.Time, lifetime time.Duration) string {
	i := slices.IndexFunc(all, func(c issued.Certificate) bool { return c.Name == requested && c.Role == cert.Node })
	if i < 0 {
		return nodeName(requested)
	}

	notValidYet := all[i].Expires.Sub(now) > lifetime+cert.Skew
	if all[i].IsMachine() && (all[i].Expired(now) || notValidYet) {
		return requested
	}

	randomPart := max(strings.LastIndexByte(requested, '-'), 0)
	return nodeName(requested[:randomPart])
}

// updateOwn records this machine's current address and certificate in the tree. No other agent does so if the machine
// issued the certificate itself, or moved to an address that the certificate already covered.
func (s *Service) updateOwn(ctx context.Context, c coord.Coordinator, leaf *x509.Certificate) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	return record(ctx, c, subject(leaf.Subject.CommonName, cert.Node, s.Self.Host), time.Until(leaf.NotAfter))
}
