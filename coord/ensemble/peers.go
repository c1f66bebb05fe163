package ensemble

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/etcdhttp"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file connects the members of an ensemble to each other. An ensemble is
// encrypted if the peer URLs of all members have the scheme https. Then members
// accept connections with TLS only, on both ports.

// peerURL returns the URL of a member's peer port.
func peerURL(address string, encrypted bool) string {
	if encrypted {
		return "https://" + address
	}
	return "http://" + address
}

// hostPortOfPeerURL returns the host:port part of a peer URL.
func hostPortOfPeerURL(peer string) string {
	_, address, _ := strings.Cut(peer, "://")
	return address
}

// allMembersUseTLS reports whether members use TLS among themselves.
func allMembersUseTLS(members []*membership.Member) bool {
	return !slices.ContainsFunc(members, func(m *membership.Member) bool {
		return slices.ContainsFunc(m.PeerURLs, func(u string) bool { return !strings.HasPrefix(u, "https://") })
	})
}

// peerTLS returns the configuration for connections to other members. etcd reads the certificate's files again for each
// connection.
func peerTLS(certs *cert.Folder) (info transport.TLSInfo) {
	if certs == nil {
		return info
	}
	info.CertFile = filepath.Join(certs.Dir(), cert.CertFile)
	info.KeyFile = filepath.Join(certs.Dir(), cert.KeyFile)
	info.TrustedCAFile = filepath.Join(certs.Dir(), cert.AuthorityFile)
	info.ServerName = certs.Cluster()
	info.MinVersion = tls.VersionTLS13
	return info
}

// peerPortServer serves the port on which a member accepts connections from the other members. It replaces etcd's own
// server, which cannot accept both TLS and plain connections on the same port.
type peerPortServer struct {
	http http.Server
	done chan struct{}
}

// servePeers opens the port on which the member talks to the other members, and serves it until stop is called.
func servePeers(server *etcdserver.EtcdServer, l launchSpec, certs *cert.Folder) (*peerPortServer, error) {
	address := net.JoinHostPort(l.Listen, strconv.Itoa(l.Slot.PeerPort))
	port, err := transport.NewListenerWithOpts(address, "http", transport.WithTimeout(rafthttp.ConnReadTimeout, rafthttp.ConnWriteTimeout))
	if err != nil {
		return nil, fmt.Errorf("listen for the other members: %w", err)
	}
	p := &peerPortServer{
		http: http.Server{
			Handler:     etcdhttp.NewPeerHandler(server.Logger(), server),
			ReadTimeout: 5 * time.Minute, // as in etcd
			ErrorLog:    log.New(io.Discard, "", 0),
		},
		done: make(chan struct{}),
	}
	go func() {
		defer close(p.done)

		// Serve returns when stop closes the server.
		_ = p.http.Serve(newAuthenticatingListener(port, certs, func() bool { return allMembersUseTLS(server.Cluster().Members()) }))
	}()
	return p, nil
}

// stop closes the port and its connections.
func (p *peerPortServer) stop() {
	p.http.Close()
	<-p.done
}
