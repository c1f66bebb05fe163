package ensemble

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"

	"github.com/soheilhy/cmux"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/jubatus/jubatus-go/coord/etcd"
)

// This file connects a process to the etcd member that it has started. The process uses this connection to found,
// repair and change the ensemble. On this connection, the member therefore accepts calls that it refuses from other
// clients: writes while the ensemble is still forming, changes of members, and calls while the member is a learner. The
// connection begins with a secret that only the process and its member know.

// newSecret returns a random secret, which a client sends first on a connection to a member's client port to get
// privileged access. Its first byte distinguishes such a connection from HTTP and TLS.
func newSecret() string { return "\x00" + rand.Text() }

// newSecretPrefixMatcher returns a cmux matcher for connections that begin with the given secret. The first byte is the
// same in all secrets, and is checked on its own. The matcher then reads all remaining bytes before it compares them in
// constant time, so that an attacker cannot guess the secret byte by byte.
func newSecretPrefixMatcher(secret string) cmux.Matcher {
	return func(r io.Reader) bool {
		got := make([]byte, len(secret))
		if _, err := io.ReadFull(r, got[:1]); err != nil || got[0] != secret[0] {
			return false
		}
		_, err := io.ReadFull(r, got[1:])
		return err == nil && subtle.ConstantTimeCompare(got, []byte(secret)) == 1
	}
}

// A secretStrippingListener accepts connections that are known to begin with the secret that grants privileged access
// to the member. It discards that secret, which has secretLength bytes.
type secretStrippingListener struct {
	net.Listener
	secretLength int
}

// Accept implements net.Listener.
func (l secretStrippingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		// The matcher has only peeked at the secret. Discard it, so that gRPC does not read it.
		_, err = io.CopyN(io.Discard, conn, int64(l.secretLength))
	}
	return conn, err
}

// newUnrestrictedGRPCServer serves the calls that change an ensemble, without any restriction.
func newUnrestrictedGRPCServer(server *etcdserver.EtcdServer) *grpc.Server {
	s := grpc.NewServer()
	pb.RegisterKVServer(s, v3rpc.NewKVServer(server))
	pb.RegisterClusterServer(s, v3rpc.NewClusterServer(server))
	return s
}

// connectToLocalMember returns a client with privileged access to the etcd member that this process has started.
func (h *slotHost) connectToLocalMember() (*ensembleClient, error) {
	host := h.listenAddr
	if host.IsUnspecified() {
		host = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	address := net.JoinHostPort(host.String(), strconv.Itoa(h.Port))
	dial, secret := etcd.Dialer(h.certs, false, 0), h.child.secret
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{"http://" + address},
		Logger:    zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := dial(ctx, address)
			if err != nil {
				return nil, err
			}
			if _, err := io.WriteString(conn, secret); err != nil {
				conn.Close()
				return nil, err
			}
			return conn, nil
		})},
	})
	if err != nil {
		return nil, fmt.Errorf("connect to the slot's member: %w", err)
	}
	return &ensembleClient{client}, nil
}
