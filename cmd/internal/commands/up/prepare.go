package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// coordPort is the default port of the coordination service.
const coordPort = 2379

// step is what a machine has to do before its agent can start.
type step string

const (
	resume step = "resume" // nothing to prepare
	create step = "create" // create a cluster
	join   step = "join"   // join a cluster, with an invitation
	gather step = "gather" // form a cluster with the listed machines, which know the same secret
	renew  step = "renew"  // renew the expired certificate, with the machine's own copy of the authority's key
	rejoin step = "rejoin" // try to join again with an invitation, because the certificate is not valid yet
)

// state describes a machine's membership in a cluster.
type state struct {
	authority []byte    // the certificate of the cluster's authority; nil if the machine is in no cluster
	expires   time.Time // when the machine's certificate expires
	begins    time.Time // when that certificate becomes valid
	founded   time.Time // when the authority's certificate becomes valid
	key       bool      // whether it has the authority's key
	removed   bool      // whether its certificate was revoked
	joined    bool      // whether it has joined another machine's cluster, or has begun to
	stranded  bool      // whether it has joined, but has neither a member nor the address of one

	uncertified bool // whether it has the data of a cluster, but has lost its certificate
}

// next returns the step that a machine in this state needs. i is the invitation, or nil if there is none.
func (s state) next(i *enroll.Invitation, now time.Time) (step, error) {
	switch {
	case s.authority == nil && i == nil && s.joined:
		return "", errUnfinished
	case s.uncertified && i == nil:
		return "", errUncertified
	case s.authority == nil && i == nil:
		return create, nil
	case s.authority == nil:
		return join, nil
	case i != nil && !i.To(s.authority):
		return "", errors.New("this machine is in another cluster: use another --dir, or delete the directory if that cluster is not needed")
	case (s.removed || s.stranded) && i != nil:
		return join, nil
	case s.removed:
		return "", errRemoved
	case s.stranded:
		return "", errStranded
	case now.Before(s.begins) && s.key && now.After(s.founded):
		return renew, nil
	case now.Before(s.begins) && !s.key && i != nil:
		return rejoin, nil
	case now.Before(s.expires): // a certificate that is not valid yet is only logged, because the clock may be set later
		return resume, nil // also with an invitation, so that the command line can be used again
	case s.key:
		return renew, nil
	case i != nil:
		return join, nil
	}
	return "", fmt.Errorf("this machine's certificate expired on %s: get a new one with the command that \"jubatus cert token\" prints on another machine",
		s.expires.Format(time.DateOnly))
}

// readState reads the state of a machine from its directory.
func readState(m *coordination.Machine) (state, error) {
	dir := m.TLS()
	s := state{key: exists(dir, cert.AuthorityKeyFile)}
	s.joined = m.Joined || !s.key && exists(dir, cert.AuthorityFile) // a founder writes the key first
	own, err := cert.Read(filepath.Join(dir, cert.CertFile))
	if errors.Is(err, fs.ErrNotExist) {
		s.joined = s.joined || len(m.Members) > 0 || exists(dir, cert.PendingFile)
		s.uncertified = needsCertificate(m)
		return s, nil
	}
	if err != nil {
		return s, err
	}
	authority, err := cert.Read(filepath.Join(dir, cert.AuthorityFile))
	if err != nil {
		return s, err
	}
	s.authority, s.founded = authority.Raw, authority.NotBefore
	s.begins, s.expires = own.NotBefore, own.NotAfter
	return s, nil
}

// inspect returns the state of the machine, for which it also asks its cluster. It completes r.machine, but
// writes nothing. before describes the machine as of its last start.
func (r *run) inspect(ctx context.Context, before coordination.Machine, i *enroll.Invitation) (state, error) {
	s, err := readState(&before)
	if err != nil {
		return s, fmt.Errorf("read the certificates of this machine: %w", err)
	}
	if s.authority == nil {
		return s, nil
	}
	switch {
	case !s.joined || len(before.Members) > 0:
	case len(usedFolders(&before)) == 0:
		before.Members = r.findMembers(ctx, &before, i)
		s.stranded = len(before.Members) == 0
	case !s.key && i != nil: // a cluster's last member has the key
		return s, errSplit
	case !s.key:
		fmt.Fprintln(r.stderr, "warning: "+errSplit.Error())
	}
	r.machine.Joined = s.joined
	r.machine.Members = before.Members
	if s.removed, err = r.checkIdentity(ctx, before); err == nil && s.removed {
		err = checkStopped(ctx, before)
	}
	return s, err
}

// checkStep returns an error if the machine could not run after a step. It writes nothing. slot is the one
// that the machine has had in its cluster, or empty.
func (r *run) checkStep(ctx context.Context, next step, i *enroll.Invitation, slot string) error {
	address := r.machine.Address
	switch next {
	case create:
		address = ""
	case join:
		address = sourceAddress(ctx, i.Addr)
	case gather:
		r.findOwnHost(ctx)
	}
	m, _, err := r.located(address)
	if err != nil {
		return err
	}
	if err := checkPorts(ctx, &m, m.Slot() == slot); err != nil {
		return err
	}
	if err := checkMovable(&m, r.lastFolder); err != nil {
		return err
	}
	if next == resume || next == renew || next == rejoin {
		return checkFounding(&m)
	}
	return nil
}

// prepare makes the machine a part of a cluster, unless it is already.
func (r *run) prepare(ctx context.Context) (err error) {
	dir := r.dir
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
	r.lastFolder = folderOf(&before)
	r.machine.Port = cmp.Or(r.port, r.machine.Port)
	r.machine.CoordPort = cmp.Or(r.coord, r.machine.CoordPort)
	r.machine.GatewayPort = cmp.Or(r.gateway, r.machine.GatewayPort)
	r.machine.MaxServers = cmp.Or(r.maxServers, r.machine.MaxServers)
	var invitation *enroll.Invitation
	if r.join != "" {
		i, err := enroll.ParseInvitation(r.join)
		if err != nil {
			return fmt.Errorf("--join: %w", err)
		}
		invitation = &i
	}
	s, err := r.inspect(ctx, before, invitation)
	if err != nil {
		return err
	}
	r.removed = s.removed
	next, err := s.next(invitation, time.Now())
	switch shared := r.secret != "" && len(r.list) > 0 && invitation == nil; {
	case shared && (next == create || err != nil):
		next = gather
	case next == create && r.cluster != "":
		return errors.New("this machine is in no cluster yet: --cluster needs --secret_file, or use --join")
	case err != nil:
		return err
	}
	slot := ""
	if s.authority != nil {
		slot = before.Slot()
	}
	if err := r.checkStep(ctx, next, invitation, slot); err != nil {
		return r.explainLoss(before, err)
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
	case rejoin:
		if err = r.joinCluster(ctx, *invitation); err == nil {
			return nil
		}
		// This machine's clock may be the wrong one, and the invitation may be left over from its first join.
		fmt.Fprintln(r.stderr, "warning: this machine keeps its certificate, which is not valid yet: "+err.Error())
	case gather:
		return r.gather(ctx, s.authority == nil && !s.joined && !s.uncertified)
	}
	if err := r.settle(r.machine.Address); err != nil {
		return err
	}
	if err := r.useList(ctx); err != nil {
		return err
	}
	if next == renew {
		return r.renew(ctx, before)
	}
	return nil
}

// renew replaces the machine's expired certificate. Only then do the other machines reveal whether they have removed it.
func (r *run) renew(ctx context.Context, before coordination.Machine) error {
	if err := enroll.Reissue(r.machine.TLS(), r.machine.Address, r.lifetime); err != nil {
		return err
	}
	before.Members = r.machine.Members
	if removed, err := r.checkIdentity(ctx, before); !removed {
		return err
	}
	return r.prepare(ctx) // starts over, and now either refuses or joins as a new machine
}

func (r *run) directory() (string, error) {
	if r.dir != "" {
		return filepath.Abs(r.dir)
	}
	dir := coordination.MachineDir()
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		return target, nil
	}
	if target, err := os.Readlink(dir); err == nil && !exists(dir) { // a dangling link: its disk may only be unmounted
		return "", fmt.Errorf("this machine's directory %s is missing. If you have deleted it, also delete the link to it: rm %s", target, shell.Quote(dir))
	}
	return dir, nil
}

// found creates a cluster.
func (r *run) found() error {
	if err := r.settle(""); err != nil {
		return err
	}
	if folderOf(r.machine).hasData() {
		fmt.Fprintln(r.stderr, "warning: this machine has lost its certificates. It keeps its models and gets a new authority, "+
			"so clients need its ca.crt and new certificates")
	}
	return enroll.Found(r.machine.TLS(), r.machine.Address, r.lifetime)
}

func (r *run) joinCluster(ctx context.Context, i enroll.Invitation) error {
	address, err := r.givenAddress()
	if err != nil {
		return err
	}
	err = enroll.Join(ctx, i, r.machine.TLS(), address, func(m enroll.Membership) error {
		if r.removed {
			if err := r.setAside(); err != nil {
				return err
			}
		}
		r.machine.Joined = true
		if err := r.settle(m.Address); err != nil {
			return err
		}
		return r.machine.SetMembers(m.Members)
	})
	if err != nil {
		return err
	}
	return checkFounding(r.machine)
}

// settle records the machine under the address that located chooses, and renames the files that are named after its address.
func (r *run) settle(before string) error {
	m, note, err := r.located(before)
	if err != nil {
		return err
	}
	r.addressNote = note

	// The agent's list of servers is named after its address.
	file := func(host string) string {
		return filepath.Join(m.Dir, "agent", coord.Identity{Host: host, Port: m.Port}.String()+".json")
	}
	if err := os.Rename(file(r.machine.Address), file(m.Address)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	*r.machine = m
	if err := m.Write(); err != nil {
		return err
	}
	return r.settleMember()
}
