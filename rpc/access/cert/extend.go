package cert

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"time"
)

// This file deals with authorities that expire, as those of older clusters do.

// ExtendAdvice says how to replace an authority that is not valid, or expires.
const ExtendAdvice = `run "jubatus cert extend" on a machine that hosts a member, and follow what it prints. That keeps all models`

// Check returns an error unless the authority is valid at the time now.
func (a *Authority) Check(now time.Time) error {
	if err := CheckTime(a.cert, now); err != nil {
		return fmt.Errorf("the cluster's authority %w. If this machine's clock is right, %s", err, ExtendAdvice)
	}
	return nil
}

// Extend replaces the authority in dir by one with the same name and key that is valid at all times. The certificates that it
// has issued stay valid. Every machine that has the key gets the same result.
func Extend(dir string) error {
	a, err := OpenAuthority(dir)
	if err != nil {
		return err
	}
	if a.cert.NotBefore.Equal(authorityStart) && a.cert.NotAfter.Equal(authorityEnd) {
		return nil
	}

	template := *a.cert
	template.NotBefore, template.NotAfter = authorityStart, authorityEnd
	template.SerialNumber = new(big.Int).Xor(a.cert.SerialNumber, big.NewInt(1)) // browsers refuse two certificates with one number

	// Without a source of randomness, the signature is deterministic.
	der, err := x509.CreateCertificate(nil, &template, &template, a.key.Public(), a.key)
	if err != nil {
		return fmt.Errorf("extend the authority: %w", err)
	}
	authorities, err := WithOtherAuthorities(dir, der)
	if err != nil {
		return err
	}
	return Write(dir, authorities, nil, nil)
}

// WithOtherAuthorities returns the content of an AuthorityFile for a cluster's authority, which is given as DER. If the file
// in dir is of the same cluster, the further authorities in it follow.
func WithOtherAuthorities(dir string, der []byte) ([]byte, error) {
	own, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("parse the authority: %w", err)
	}
	text, err := os.ReadFile(filepath.Join(dir, AuthorityFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("read the trusted authorities: %w", err)
	}

	trusted := parseAll(text)
	if len(trusted) == 0 || !bytes.Equal(trusted[0].RawSubjectPublicKeyInfo, own.RawSubjectPublicKeyInfo) {
		return encodeCert(der), nil
	}
	_, others := pem.Decode(text)
	return append(encodeCert(der), others...), nil
}

// Issuers returns the trusted certificates that have issued the folder's own. For a client without one, it returns all.
func (f *Folder) Issuers() (issuers []*x509.Certificate) {
	s := f.current()
	for _, c := range s.authorities {
		if s.leaf.Raw == nil || s.leaf.CheckSignatureFrom(c) == nil {
			issuers = append(issuers, c)
		}
	}
	return issuers
}

// parseAll returns the valid certificates in a PEM file.
func parseAll(text []byte) (all []*x509.Certificate) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, c)
		}
	}
	return all
}

// presentExtended puts authority into a node's chain, if that has the same authority from before Extend. Machines that join
// compare it with the one in their invitation.
func presentExtended(chain [][]byte, authority *x509.Certificate) {
	const withAuthority = 2 // the length of a node's chain
	if len(chain) != withAuthority || !authority.NotAfter.Equal(authorityEnd) {
		return
	}

	earlier, err := x509.ParseCertificate(chain[1])
	if err == nil && bytes.Equal(earlier.RawSubjectPublicKeyInfo, authority.RawSubjectPublicKeyInfo) {
		chain[1] = authority.Raw
	}
}
