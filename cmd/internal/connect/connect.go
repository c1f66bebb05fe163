// Package connect has the options with which tools connect to servers: those for
// certificates and tokens.
package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/rpc"
)

// TokenVariable is the environment variable that replaces --token, which other users of
// the machine can see.
const TokenVariable = "JUBATUS_TOKEN"

// Flags returns the options.
func Flags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "tls", Usage: "`DIR` with ca.crt, and with tls.crt and tls.key unless a token is used; default: " + coordination.TLSVariable},
		&cli.StringFlag{Name: "token", Usage: "`TOKEN` that allows the calls; default: " + TokenVariable},
	}
}

// Options are the values of the options.
type Options struct {
	Certs *cert.Folder // nil: connections are not encrypted
	Token string
}

// Parse returns the values of the options for calls to an address, and opens the
// certificates: without options, those of this machine's cluster if the address is in it.
func Parse(c *cli.Context, addr string) (Options, error) {
	o := Options{Token: cmp.Or(c.String("token"), os.Getenv(TokenVariable))}
	dir := cmp.Or(c.String("tls"), os.Getenv(coordination.TLSVariable))
	if dir == "" && o.Token == "" {
		dir = loopbackCertificates(coordination.ThisMachine(), addr)
	}
	if dir == "" {
		dir = ownCertificates(c.Context, addr)
	}
	if dir == "" {
		return o, nil
	}
	var err error
	o.Certs, err = cert.OpenClient(dir)
	return o, err
}

// Client returns the options of an RPC client.
func (o Options) Client() (c rpc.ClientOptions) {
	o.Apply(&c)
	return c
}

// Apply is an option of the Go client.
func (o Options) Apply(c *rpc.ClientOptions) { c.TLS, c.Token = o.Certs.Client, o.Token }

// Dialer returns a function that connects to servers for HTTP.
func (o Options) Dialer(d *net.Dialer) func(ctx context.Context, network, addr string) (net.Conn, error) {
	dial := o.Certs.Dialer(func(ctx context.Context, addr string) (net.Conn, error) { return d.DialContext(ctx, "tcp", addr) })
	return func(ctx context.Context, _, addr string) (net.Conn, error) { return dial(ctx, addr) }
}

// Explain adds the reason why a connection failed, or why the server has closed it after
// the handshake.
func Explain(err error) error {
	var call *rpc.CallError
	if errors.As(err, &call) && call.Cause != nil && (errors.Is(err, rpc.ErrConnect) || cert.IsTLSError(call.Cause)) {
		return fmt.Errorf("%w: %w", err, call.Cause)
	}
	return err
}
