package up

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file finds out, before a machine starts anything, whether it was removed from its cluster, and
// whether its directory is a copy of one that is in use.

const (
	connectLimit   = time.Second     // short, because an address may belong to no machine anymore
	handshakeLimit = 5 * time.Second // long, because a machine may be overloaded
)

// peer describes the process that answers at an address of the cluster.
type peer struct {
	name    string // the name of its machine; empty if no process of the cluster answers
	refuses bool   // whether it has revoked the caller's certificate
}

// identify returns the processes at some addresses, in their order.
func identify(ctx context.Context, certs *cert.Folder, addrs ...string) []peer {
	ctx, cancel := context.WithTimeout(ctx, handshakeLimit)
	defer cancel()
	peers := make([]peer, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			addr, _, _ := strings.Cut(addr, "/") // drop the peer port of a slot
			conn, err := (&net.Dialer{Timeout: connectLimit}).DialContext(ctx, "tcp", addr)
			if err != nil {
				return
			}
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			c := tls.Client(conn, certs.Client())
			if c.Handshake() != nil {
				return
			}
			// In TLS 1.3, a server's refusal arrives in place of its first answer.
			_, _ = io.WriteString(c, "GET /healthz HTTP/1.0\r\n\r\n")
			_, err = c.Read(make([]byte, 1))
			peers[i] = peer{certs.Caller(c.ConnectionState()).Name, cert.IsRejection(err)}
		})
	}
	all.Wait()
	return peers
}

// checkIdentity reports whether the machine was removed from its cluster. It returns an error if another
// one runs with its certificate. before describes the machine as of its last start.
func (r *run) checkIdentity(ctx context.Context, before coordination.Machine) (removed bool, err error) {
	certs, err := cert.Open(before.TLS())
	if err != nil {
		return false, err
	}
	name := certs.Certificate().Subject.CommonName
	members := identify(ctx, certs, before.Members...)
	if certs.Revoked(name) || slices.ContainsFunc(members, func(p peer) bool { return p.refuses }) {
		return true, nil
	}
	address, err := r.givenAddress()
	if err != nil {
		return false, err
	}
	others := []string{coord.Identity{Host: before.Address, Port: before.Port}.Addr()}
	if slices.ContainsFunc(members, func(p peer) bool { return p.name != "" }) {
		others = append(others, registeredAt(ctx, certs, before.Members, name)...) // the original may have moved since the copy
	}
	// This machine's own agent port is not probed: if it is in use, the agent reports that when it starts.
	others = slices.DeleteFunc(others, func(addr string) bool {
		host, port, _ := net.SplitHostPort(addr)
		return port == fmt.Sprint(r.machine.Port) && (host == address && isLocal(ctx, host) || address == "" && isOwn(ctx, host))
	})
	if i := slices.IndexFunc(identify(ctx, certs, others...), func(p peer) bool { return p.name == name }); i >= 0 {
		return false, fmt.Errorf("the machine %s runs already, at %s, and %s is its directory or a copy. To move the machine, stop it there first. "+
			"To add one, use an empty --dir and the command that \"jubatus cert token\" prints", name, others[i], before.Dir)
	}
	return false, nil
}

// isLocal is like isOwn, but includes all loopback addresses.
func isLocal(ctx context.Context, host string) bool {
	return net.ParseIP(host).IsLoopback() || isOwn(ctx, host)
}

// registeredAt returns the address of the agent that is registered with a name, if a majority answers.
func registeredAt(ctx context.Context, certs *cert.Folder, members []string, name string) (addrs []string) {
	ctx, cancel := context.WithTimeout(ctx, handshakeLimit)
	defer cancel()
	slots, err := ensemble.ParseSlots(strings.Join(members, ","))
	if err != nil || ensemble.Look(ctx, certs, slots).Ensemble == nil {
		return nil
	}
	_ = coordination.Tool{Stderr: io.Discard}.With(ctx, coordination.Location{Cluster: ensemble.String(slots), TLS: certs}, func(c coord.Coordinator) error {
		machines, err := wanted.Machines(ctx, c)
		for _, m := range machines {
			if m.Name == name {
				addrs = append(addrs, m.Agent)
			}
		}
		return err
	})
	return addrs
}

var errRemoved = errors.New("this machine was removed from its cluster. To add it as a new one, run here what \"jubatus cert token\" prints on another machine")

// checkStopped returns an error if the agent of a machine's last start still runs.
func checkStopped(ctx context.Context, m coordination.Machine) error {
	if !isLocal(ctx, m.Address) {
		return nil
	}
	addr := coord.Identity{Host: m.Address, Port: m.Port}.Addr()
	conn, err := net.DialTimeout("tcp", addr, connectLimit)
	if err != nil {
		return nil //nolint:nilerr // nothing listens
	}
	conn.Close()
	return fmt.Errorf("this machine was removed from its cluster, but still runs at %s: stop it before it joins again", addr)
}

// setAside moves the data of a machine that was removed, so that it joins as a new one.
func (r *run) setAside() error {
	m := r.machine
	to := filepath.Join(m.Dir, "removed-"+time.Now().UTC().Format("20060102T150405"))
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	for _, dir := range []string{m.Data(), filepath.Join(m.Dir, "agent"), filepath.Join(m.Dir, "models"), m.TLS()} {
		if err := os.Rename(dir, filepath.Join(to, filepath.Base(dir))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	fmt.Fprintf(r.stderr, "This machine was removed, and joins as a new one. Its earlier data are in %s until you delete them.\n", to)
	return errors.Join(files.SyncDir(to), files.SyncDir(m.Dir))
}
