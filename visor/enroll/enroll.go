// Package enroll gives the machines of a closed cluster their certificates.
//
// A machine joins with an Invitation. It sends the key for which it needs a
// certificate to the agent in the invitation (Join). Each agent has a Service for
// that, which also renews the machine's own certificate before it expires, and keeps
// the files of its folder equal to the cluster's lists: of removed nodes, and of the
// tokens of callers without a certificate.
//
// The machines that host a member of the cluster's ensemble have the key of the
// authority, with which certificates are issued. They get it from each other, and
// delete it when they do not host a member any more.
package enroll

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Directories of the tree.
const (
	accessPath       = coord.Root + "/access"
	certificatesPath = cert.CertificatesPath // holds an issued.Certificate for each name
	invitationsPath  = cert.InvitationsPath
	revokedPath      = issued.RevokedPath             // names of removed nodes
	tokensPath       = accessPath + "/tokens"         // holds a line of cert.TokensFile for each token name
	removedPath      = accessPath + "/removed_tokens" // holds the hashes of removed tokens
)

// callLimit is the timeout of a call to another agent.
const callLimit = 10 * time.Second

// Options configure a Service.
type Options struct {
	Certs *cert.Folder // this machine's certificate folder
	Self  coord.Identity

	// Hosts are further names or addresses for the machine's certificate.
	Hosts []string
	// Secret, if not empty, lets any machine that knows it join; see SharedInvitation.
	Secret string

	// Slot is this machine's address in the cluster's ensemble, host:port. While it
	// is one of the members', the machine keeps the authority's key.
	Slot string
	// Keys are the coordination nodes that hold the members' addresses. A watch on the first one sees changes to all.
	Keys []string
	// Members is called with the addresses of the ensemble's members when they may have changed.
	Members func(slots []string) error

	// Lifetime is how long the certificates of nodes are valid; 0 means
	// cert.Lifetime.
	Lifetime time.Duration

	Log *slog.Logger
}

// addresses returns the names and addresses that the machine's certificate must cover.
func (o *Options) addresses() []string { return append([]string{o.Self.Host}, o.Hosts...) }

// source returns the machine's address, or nil if that is a name or belongs to none of its interfaces.
func (o *Options) source() net.IP {
	ip := net.ParseIP(o.Self.Host)
	all, _ := net.InterfaceAddrs() // on error, the system chooses the source address
	if ip.IsLoopback() || slices.ContainsFunc(all, func(a net.Addr) bool { own, ok := a.(*net.IPNet); return ok && own.IP.Equal(ip) }) {
		return ip
	}
	return nil
}

// connect connects to another agent of the cluster. If from is not nil, it is the source address.
func connect(certs *cert.Folder, from net.IP, addr string) *rpc.Client {
	var d net.Dialer
	if from != nil {
		d.LocalAddr = &net.TCPAddr{IP: from}
	}
	return rpc.NewClient(addr, rpc.ClientOptions{
		Timeout: callLimit, ConnectTimeout: callLimit / 2, TLS: certs.Client,
		Dial: func(ctx context.Context, addr string) (net.Conn, error) { return d.DialContext(ctx, "tcp", addr) },
	})
}

// callAuthority calls a method of an agent that has the authority's key, and returns the
// result. If one does not answer, it calls the next.
func callAuthority(ctx context.Context, c coord.Coordinator, certs *cert.Folder, from net.IP, method string, params []byte) ([]byte, error) {
	agents, err := coord.FetchNodes(ctx, c, cert.AuthoritiesPath)
	if err != nil {
		return nil, err
	}
	err = errors.New("no machine with the key of the cluster's authority is connected")
	for _, id := range agents {
		client := connect(certs, from, id.Addr())
		result, failure := client.Call(ctx, method, params)
		client.Close()
		if failure == nil {
			return result, nil
		}
		err = fmt.Errorf("%s: %w", id.Addr(), failure)
		if remote := (*rpc.RemoteError)(nil); errors.As(failure, &remote) {
			return nil, err
		}
	}
	return nil, err
}
