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
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/client/gateways"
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

// Server is a server, proxy or agent, or several gateways of a cluster, with the credentials for calls.
type Server struct {
	Addr  string       // HOST:PORT, or several of these with commas
	Certs *cert.Folder // nil: connections are not encrypted
	Token string
}

// FindServer returns the processes at a list that Addresses accepts. It opens the certificates
// of ServerFlags, or else those of this machine's cluster if an address is in it.
func FindServer(c *cli.Context, address string) (Server, error) {
	addrs, err := Addresses(address)
	if err != nil {
		return Server{}, err
	}
	s := Server{Addr: strings.Join(addrs, ","), Token: cmp.Or(c.String("token"), os.Getenv(TokenVariable))}
	dir := cmp.Or(c.String("tls"), os.Getenv(coordination.TLSVariable))
	if dir == "" {
		dir = machineCertificates(c.Context, addrs, s.Token != "")
	}
	if dir != "" {
		s.Certs, err = cert.OpenClient(dir)
		return s, err
	}
	if strings.Contains(strings.ToLower(address), "https://") {
		return s, withoutTLS(c, s)
	}
	return s, nil
}

// withoutTLS handles a URL with https for which there are no certificates. Servers answer both on one port.
func withoutTLS(c *cli.Context, s Server) error {
	const advice = "https needs --tls DIR or " + coordination.TLSVariable + ", with the authority's ca.crt"
	if s.Token != "" && slices.ContainsFunc(gateways.Split(s.Addr), isRemote) {
		return errors.New("the token would not be encrypted: " + advice)
	}
	command.Warn(c, "the connection is not encrypted: "+advice)
	return nil
}

func isRemote(addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	return host != "localhost" && !net.ParseIP(host).IsLoopback()
}

// Client returns the options of an RPC client.
func (s Server) Client() (c rpc.ClientOptions) {
	s.Apply(&c)
	return c
}

// Apply is an option of the Go client.
func (s Server) Apply(c *rpc.ClientOptions) { c.TLS, c.Token = s.Certs.Client, s.Token }

// IdleLimit is how long commands keep an idle connection, so that they close it before the server does.
const IdleLimit = 2 * time.Second

// Open returns a client, which must be closed. timeout limits connecting and each attempt of a call, unless it is 0.
func (s Server) Open(timeout time.Duration) *gateways.Client {
	o := s.Client()
	o.Timeout, o.ConnectTimeout = timeout, timeout
	return gateways.New(gateways.Split(s.Addr), o, IdleLimit)
}

// Choose returns the address for a request by HTTP: the only one, or else one that answers.
func (s Server) Choose(ctx context.Context, timeout time.Duration) (string, error) {
	client := s.Open(timeout)
	defer client.Close()
	if !client.Several() {
		return s.Addr, nil
	}

	lease, err := client.Dial(ctx)
	if err != nil {
		return "", fmt.Errorf("%s: %w", s.Addr, Explain(err))
	}
	defer lease.Release()
	return lease.Conn.Addr(), nil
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
