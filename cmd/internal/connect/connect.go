// Package connect reads addresses and opens servers and clusters for commands. It has the options
// for that: those for certificates, tokens, and the location of a cluster.
package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/rpc"
)

// TokenVariable is the environment variable that replaces --token, which other users of
// the machine can see.
const TokenVariable = "JUBATUS_TOKEN"

// ServerFlags returns the options for calling a server.
func ServerFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "tls", Usage: "`DIR` with ca.crt, and with tls.crt and tls.key unless a token is used; default: " + coordination.TLSVariable},
		&cli.StringFlag{Name: "token", Usage: "`TOKEN` that allows the calls; default: " + TokenVariable},
	}
}

// Server is a server, proxy or agent, with the credentials for calling it.
type Server struct {
	Addr  string       // HOST:PORT
	Certs *cert.Folder // nil: connections are not encrypted
	Token string
}

// FindServer returns the process at an address, in any form that Address accepts. It opens the certificates
// of ServerFlags, or else those of this machine's cluster if the address is in it.
func FindServer(c *cli.Context, address string) (Server, error) {
	addr, err := Address(address)
	if err != nil {
		return Server{}, err
	}
	s := Server{Addr: addr, Token: cmp.Or(c.String("token"), os.Getenv(TokenVariable))}
	dir := cmp.Or(c.String("tls"), os.Getenv(coordination.TLSVariable))
	if dir == "" && s.Token == "" {
		dir = loopbackCertificates(coordination.ThisMachine(), addr)
	}
	if dir == "" {
		dir = ownCertificates(c.Context, addr)
	}
	if dir != "" {
		s.Certs, err = cert.OpenClient(dir)
		return s, err
	}
	if strings.HasPrefix(strings.ToLower(address), "https://") {
		return s, withoutTLS(c, s)
	}
	return s, nil
}

// withoutTLS handles a URL with https for which there are no certificates. Servers answer both on one port.
func withoutTLS(c *cli.Context, s Server) error {
	const advice = "https needs --tls DIR or " + coordination.TLSVariable + ", with the authority's ca.crt"
	host, _, _ := net.SplitHostPort(s.Addr)
	if s.Token != "" && host != "localhost" && !net.ParseIP(host).IsLoopback() {
		return errors.New("the token would not be encrypted: " + advice)
	}
	command.Warn(c, "the connection is not encrypted: "+advice)
	return nil
}

// Client returns the options of an RPC client.
func (s Server) Client() (c rpc.ClientOptions) {
	s.Apply(&c)
	return c
}

// Apply is an option of the Go client.
func (s Server) Apply(c *rpc.ClientOptions) { c.TLS, c.Token = s.Certs.Client, s.Token }

// Open returns a connected client. timeout limits connecting and each call, unless it is 0.
func (s Server) Open(ctx context.Context, timeout time.Duration) (*rpc.Client, error) {
	o := s.Client()
	o.Timeout, o.ConnectTimeout = timeout, timeout
	client := rpc.NewClient(s.Addr, o)
	if err := client.Ready(ctx); err != nil {
		client.Close()
		return nil, fmt.Errorf("%s: %w", s.Addr, Explain(err))
	}
	return client, nil
}

// Dialer returns a function that connects to servers for HTTP.
func (s Server) Dialer(d *net.Dialer) func(ctx context.Context, network, addr string) (net.Conn, error) {
	dial := s.Certs.Dialer(func(ctx context.Context, addr string) (net.Conn, error) { return d.DialContext(ctx, "tcp", addr) })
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
