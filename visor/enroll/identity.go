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

// requestedName returns what a machine calls itself when it joins the cluster with an authority. That is its earlier name if
// its folder has a certificate of this cluster that is not valid now, and otherwise the name of its host.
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

// grantedName returns the name of a machine that is admitted. It keeps its earlier one, unless that was removed, or has a
// valid certificate, as when the machine is the copy of another. lifetime is that of the certificates of machines.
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

// updateOwn lists this machine's present address and certificate. No other agent has done that if the machine has
// issued the certificate itself, or has moved to an address for which it was valid already.
func (s *Service) updateOwn(ctx context.Context, c coord.Coordinator, leaf *x509.Certificate) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	return record(ctx, c, subject(leaf.Subject.CommonName, cert.Node, s.Self.Host), time.Until(leaf.NotAfter))
}
