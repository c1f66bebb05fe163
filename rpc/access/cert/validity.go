package cert

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"time"
)

// CheckTime returns an error unless c is valid at now. The error text is worded to follow "the certificate".
func CheckTime(c *x509.Certificate, now time.Time) error {
	const format = "2006-01-02 15:04"
	switch {
	case c.NotAfter.IsZero(): // a client without a certificate
	case now.Before(c.NotBefore):
		return fmt.Errorf("is not valid before %s, which is in %v: the clock of this machine or of its issuer is wrong",
			c.NotBefore.Local().Format(format), c.NotBefore.Sub(now).Round(time.Minute))
	case now.After(c.NotAfter):
		return fmt.Errorf("expired on %s", c.NotAfter.Local().Format(format))
	}
	return nil
}

// Verify returns an error unless a certificate is valid now, and was issued by one of the authorities. Both are in PEM.
func Verify(authorities, certificate []byte) error {
	block, _ := pem.Decode(certificate)
	if block == nil {
		return errors.New("the new certificate is not in PEM")
	}
	c, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return fmt.Errorf("the new certificate: %w", err)
	}
	if err := CheckTime(c, time.Now()); err != nil {
		return fmt.Errorf("the new certificate %w", err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authorities)
	if _, err := c.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err != nil {
		return fmt.Errorf("the new certificate: %w", err)
	}
	return nil
}
