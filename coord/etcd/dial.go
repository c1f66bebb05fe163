package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Dialer returns a function that connects to members, with TLS if there are
// certificates. The timeout is that of a TCP connection, or 0 for none.
//
// If insecure is set, it connects without TLS to members that do not support it
// yet. That is for the time in which the processes of a cluster get their
// certificates. A member that has supported TLS once must do so from then on.
func Dialer(certs *cert.Folder, insecure bool, timeout time.Duration) func(ctx context.Context, addr string) (net.Conn, error) {
	return dialer(certs, insecure, timeout)
}

// dialer is like Dialer, but offers the given protocols in the TLS handshake (ALPN).
func dialer(certs *cert.Folder, insecure bool, timeout time.Duration, protocols ...string) func(context.Context, string) (net.Conn, error) {
	plain := func(ctx context.Context, addr string) (net.Conn, error) {
		return (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", addr)
	}
	secure := certs.DialerOffering(protocols, plain)
	if certs == nil || !insecure {
		return secure
	}
	var supported sync.Map // the addresses that have supported TLS
	return func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := secure(ctx, addr)
		if err == nil {
			supported.Store(addr, true)
			return conn, nil
		}
		if _, before := supported.Load(addr); before || !lacksTLS(err) {
			return nil, err
		}
		return plain(ctx, addr)
	}
}

// lacksTLS reports whether a handshake has failed because the server does not
// support TLS.
func lacksTLS(err error) bool {
	return errors.As(err, new(tls.RecordHeaderError)) || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
}

// DialOptions returns the options of a gRPC client that connects to members, never through a web
// proxy. Its endpoints have the scheme http also with TLS, since gRPC does not see it.
func DialOptions(certs *cert.Folder, insecure bool) []grpc.DialOption {
	return dialOptions(certs, insecure, 0)
}

// dialOptions is like DialOptions. The timeout is as in Dialer.
func dialOptions(certs *cert.Folder, insecure bool, timeout time.Duration) []grpc.DialOption {
	// An etcd that Jubatus does not host takes a connection for HTTP/1.1 unless the handshake has chosen HTTP/2.
	return []grpc.DialOption{grpc.WithNoProxy(), grpc.WithContextDialer(dialer(certs, insecure, timeout, "h2"))}
}
