package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/serve"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// coordPort is the default port of the coordination service.
const coordPort = 2379

// step is what a machine has to do before its agent can start.
type step string

const (
	resume step = "resume" // nothing
	create step = "create" // a cluster
	join   step = "join"   // a cluster, with an invitation
	gather step = "gather" // with the listed machines, which know the same secret
	renew  step = "renew"  // its certificate, which has expired, with its own authority's key
)

// state is what a machine has of a cluster.
type state struct {
	authority []byte    // the certificate of the cluster's authority; nil if the machine is in no cluster
	expires   time.Time // when the machine's certificate does
	begins    time.Time // when that certificate becomes valid
	founded   time.Time // when that of the authority does
	key       bool      // whether it has the authority's key
	removed   bool      // whether its certificate was revoked
}

// next returns the step. i is the invitation, or nil if there is none.
func (s state) next(i *enroll.Invitation, now time.Time) (step, error) {
	switch {
	case s.authority == nil && i == nil:
		return create, nil
	case s.authority == nil:
		return join, nil
	case i != nil && !i.To(s.authority):
		return "", errors.New("this machine is in another cluster: use another --dir, or delete the directory if that cluster is not needed")
	case s.removed && i != nil:
		return join, nil
	case s.removed:
		return "", errRemoved
	case now.Before(s.begins) && s.key && now.After(s.founded):
		return renew, nil
	case now.Before(s.expires): // if it is not valid yet, the log says so, and the clock may be set later
		return resume, nil // also with an invitation, so that the command line can be used again
	case s.key:
		return renew, nil
	case i != nil:
		return join, nil
	}
	return "", fmt.Errorf("this machine's certificate expired on %s: get a new one with the command that \"jubatus cert token\" prints on another machine",
		s.expires.Format(time.DateOnly))
}

// readState reads the state of the machine in a directory of certificates.
func readState(dir string) (state, error) {
	var s state
	own, err := cert.Read(filepath.Join(dir, cert.CertFile))
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return s, err
	}
	authority, err := cert.Read(filepath.Join(dir, cert.AuthorityFile))
	if err != nil {
		return s, err
	}
	_, err = os.Stat(filepath.Join(dir, cert.AuthorityKeyFile))
	return state{authority: authority.Raw, founded: authority.NotBefore, begins: own.NotBefore, expires: own.NotAfter, key: err == nil}, nil
}

// prepare makes the machine a part of a cluster, unless it is already.
func (r *run) prepare(ctx context.Context) error {
	dir, err := r.directory()
	if err != nil {
		return err
	}
	if o, ok := files.OwnerOf(filepath.Join(dir, "agent")); ok {
		return fmt.Errorf("%s belongs to the user %d, who could not use what root writes there: run this as that user", dir, o.UID)
	}
	if r.machine, err = coordination.ReadMachine(dir); err != nil {
		return err
	}
	if r.machine == nil {
		r.machine = &coordination.Machine{Dir: dir, Port: enroll.DefaultPort, CoordPort: coordPort}
	}
	before := *r.machine
	r.machine.Port = cmp.Or(r.port, r.machine.Port)
	r.machine.CoordPort = cmp.Or(r.coord, r.machine.CoordPort)
	r.machine.GatewayPort = cmp.Or(r.gateway, r.machine.GatewayPort)
	var invitation *enroll.Invitation
	if r.join != "" {
		i, err := enroll.ParseInvitation(r.join)
		if err != nil {
			return fmt.Errorf("--join: %w", err)
		}
		invitation = &i
	}
	s, err := readState(r.machine.TLS())
	if err != nil {
		return fmt.Errorf("read the certificates of this machine: %w", err)
	}
	if s.authority != nil {
		if s.removed, err = r.checkIdentity(ctx, before); err == nil && s.removed {
			err = checkStopped(ctx, before)
		}
		if r.removed = s.removed; err != nil {
			return err
		}
	}
	next, err := s.next(invitation, time.Now())
	switch shared := r.secret != "" && len(r.list) > 0 && invitation == nil; {
	case shared && (next == create || err != nil):
		next = gather
	case next == create && r.cluster != "":
		return errors.New("this machine is in no cluster yet: --cluster needs --secret_file, or use --join")
	case err != nil:
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("make the directory of this machine: %w", err)
	}
	switch next {
	case create:
		return r.found()
	case join:
		if err = r.joinCluster(ctx, *invitation); err != nil && s.removed {
			err = errors.Join(err, errRemoved)
		}
		return err
	case gather:
		return r.gather(ctx, s.authority == nil)
	}
	if err := r.settle(r.machine.Address); err != nil {
		return err
	}
	if err := r.useList(ctx); err != nil {
		return err
	}
	if next == renew {
		return enroll.Reissue(r.machine.TLS(), r.machine.Address, r.lifetime)
	}
	return nil
}

// directory returns the directory of the machine.
func (r *run) directory() (string, error) {
	if r.dir != "" {
		return filepath.Abs(r.dir)
	}
	dir := coordination.MachineDir()
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		return target, nil
	}
	return dir, nil
}

// found creates a cluster.
func (r *run) found() error {
	if err := r.settle(""); err != nil {
		return err
	}
	return enroll.Found(r.machine.TLS(), r.machine.Address, r.lifetime)
}

func (r *run) joinCluster(ctx context.Context, i enroll.Invitation) error {
	address, err := r.givenAddress()
	if err != nil {
		return err
	}
	return enroll.Join(ctx, i, r.machine.TLS(), address, func(m enroll.Membership) error {
		if r.removed {
			if err := r.setAside(); err != nil {
				return err
			}
		}
		if err := r.settle(m.Address); err != nil {
			return err
		}
		return r.machine.SetMembers(m.Members)
	})
}

// givenAddress returns the address in the options, or "".
func (r *run) givenAddress() (address string, err error) {
	if address = strings.ToLower(r.advertise); r.address != "" {
		address, err = serve.Address(r.address)
	}
	if strings.ContainsAny(address, "_,/ []") {
		return "", fmt.Errorf("%q cannot be the address of a machine: it is an IP address, or a host name without underscores", address)
	}
	return address, err
}

// settle records at which address others reach this machine: the one in the options, the
// one before if the machine still has it, or the default.
func (r *run) settle(before string) error {
	m := r.machine
	address, err := r.givenAddress()
	switch {
	case address != "":
		m.Advertised = r.advertise != "" || net.ParseIP(address) == nil
	case err == nil && (has(before) || m.Advertised && before == m.Address):
		address = before
	case err == nil:
		address, err = serve.Address("")
		m.Advertised = false
	}
	if err != nil {
		return err
	}
	// The agent's list of servers is named after its address.
	file := func(host string) string {
		return filepath.Join(m.Dir, "agent", coord.Identity{Host: host, Port: m.Port}.String()+".json")
	}
	if err := os.Rename(file(m.Address), file(address)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	m.Address = address
	return m.Write()
}

// has reports whether this machine has an address. That of loopback stands for its whole network.
func has(address string) bool {
	ip := net.ParseIP(address)
	all, err := net.InterfaceAddrs()
	return err == nil && slices.ContainsFunc(all, func(a net.Addr) bool {
		prefix, ok := a.(*net.IPNet)
		return ok && (prefix.IP.Equal(ip) || ip.IsLoopback() && prefix.Contains(ip))
	})
}
