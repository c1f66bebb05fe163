package cert

import (
	"crypto/tls"
	"errors"
	"net"
	"strings"
)

// badCertificate is the alert with which a peer rejects a certificate.
const badCertificate = tls.AlertError(42)

// IsTLSError reports whether TLS has failed, not the network below it. err may be nil.
func IsTLSError(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op == "remote error" || op.Op == "local error" // the alerts of crypto/tls
	}
	return errors.As(err, new(*tls.CertificateVerificationError)) || errors.As(err, new(tls.RecordHeaderError))
}

// IsRejection reports whether a peer has rejected this side's certificate. err may be nil. Only the text
// shows that: crypto/tls does not export the type of received alerts, and gRPC drops the types of causes.
func IsRejection(err error) bool {
	return err != nil && strings.Contains(err.Error(), badCertificate.Error())
}
