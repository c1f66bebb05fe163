package cert

import (
	"crypto/tls"
	"crypto/x509"
)

// PEMFiles are the files with which a client connects to another program's servers, such as Kafka or ZooKeeper.
type PEMFiles struct {
	// CA, Cert and Key each read a file, or are nil. Without CA, the system's authorities are trusted. Without Cert,
	// the client has no certificate. Without Key, the key is in the certificate's file.
	CA, Cert, Key func() ([]byte, error)

	// NoAuthority is the error for a CA file without a certificate.
	NoAuthority error
	// BadPair returns the error for a certificate and a key that cannot be used.
	BadPair func(cause error) error
}

// Config checks the files, and returns a configuration with them. Each connection reads the client's certificate again,
// so its renewal needs no restart.
func (f PEMFiles) Config() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if f.CA != nil {
		text, err := f.CA()
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, f.NoAuthority
		}
	}

	if f.Cert != nil {
		if _, err := f.certificate(nil); err != nil {
			return nil, err
		}
		config.GetClientCertificate = f.certificate
	}
	return config, nil
}

func (f PEMFiles) certificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	certificate, err := f.Cert()
	if err != nil {
		return nil, err
	}
	key := certificate
	if f.Key != nil {
		if key, err = f.Key(); err != nil {
			return nil, err
		}
	}

	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, f.BadPair(err)
	}
	return &pair, nil
}
