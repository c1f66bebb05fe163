package client

import (
	"crypto/tls"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Option is an option of Dial.
type Option func(*rpc.ClientOptions)

// Certificates encrypts connections to a cluster with certificates. It reads ca.crt, by
// which servers are verified, from a directory, and the client's own certificate, tls.crt
// and tls.key, unless it is missing because a Token is used. When these files change, new
// connections use them.
func Certificates(dir string) (Option, error) {
	f, err := cert.OpenClient(dir)
	if err != nil {
		return nil, err
	}
	return func(o *rpc.ClientOptions) { o.TLS = f.Client }, nil
}

// TLS encrypts connections as a configuration says. Its ServerName must be the first DNS
// name in the certificates of all servers. If it is empty, the certificate of each server
// must be valid for the host in its address.
func TLS(config *tls.Config) Option {
	return func(o *rpc.ClientOptions) { o.TLS = func() *tls.Config { return config } }
}

// Token presents a token, which gives the client a role, on each connection. It should
// only be used with one of the other options: without TLS, others can read it.
func Token(token string) Option { return func(o *rpc.ClientOptions) { o.Token = token } }
