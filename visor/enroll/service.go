package enroll

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/audit"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The methods of an agent that has a Service.
//
//	enroll(secret, request, host, address) -> [certificate, members]
//	enroll_shared(proof, request, host, address) -> [certificate, members, proof]
//	issue_certificate(request, role, name, address, seconds) -> certificate
//	authority_key() -> key
//
// Certificates, requests and keys are PEM files. An address can be a list of names and addresses. The host is
// the name of the caller's host, or the name in its certificate that is not valid.
const (
	MethodEnroll = "enroll"
	MethodIssue  = "issue_certificate"
	MethodKey    = "authority_key"
)

// Roles has the role that each method requires. An invitation is enough to enroll.
var Roles = map[string]role.Role{MethodEnroll: role.None, methodShared: role.None, MethodIssue: role.Node, MethodKey: role.Node}

// The maximum lengths of arguments, in bytes.
const (
	maxRequest = 4096
	maxHost    = 64
	maxAddress = 2048
)

// Service is the part of an agent that manages the certificates of its machine, and
// issues those of others.
type Service struct {
	Options
	coordinator atomic.Pointer[coord.Coordinator] // nil until Connect is called
	attempts    attempts
}

// New returns a service.
func New(o Options) *Service {
	if o.Lifetime == 0 {
		o.Lifetime = cert.Lifetime
	}
	return &Service{Options: o}
}

// Handle adds the methods to the agent's server.
func (s *Service) Handle(server *rpc.Server) {
	server.Handle(MethodEnroll, s.enroll)
	server.Handle(methodShared, s.enroll)
	server.Handle(MethodIssue, s.issue)
	server.Handle(MethodKey, s.key)
}

// Connect lets the service answer calls, which need the coordination service.
func (s *Service) Connect(c coord.Coordinator) { s.coordinator.Store(&c) }

// connected returns the connection to the coordination service.
func (s *Service) connected() (coord.Coordinator, error) {
	if c := s.coordinator.Load(); c != nil {
		return *c, nil
	}
	return nil, errors.New("this agent is not connected to its cluster yet: try again")
}

// enroll gives a machine with an invitation its certificate, or forwards the call to an
// agent that can.
func (s *Service) enroll(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	args := mpack.NewReader(req.Params)
	d := mpack.Decode(&args)
	var secret, request []byte
	var host, address string
	d.Tuple(&secret, &request, &host, &address)
	if err := d.Err(); err != nil {
		return out, err
	}
	if len(secret) != partSize || len(request) > maxRequest || len(host) > maxHost || len(address) > maxAddress {
		return out, rpc.ErrArgument
	}
	c, err := s.connected()
	if err != nil {
		return out, err
	}
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	forwarded := req.Caller.Role == cert.Node
	peer := hostOf(req.Remote)
	if !forwarded && !s.attempts.allowed(peer, time.Now()) {
		return out, errors.New("too many failed attempts: wait a minute")
	}
	authority, err := cert.OpenAuthority(s.Certs.Dir())
	switch {
	case errors.Is(err, fs.ErrNotExist) && !forwarded:
		result, err := callAuthority(ctx, c, s.Certs, s.source(), string(req.Method), req.Params)
		if err != nil {
			s.attempts.failed(peer, time.Now())
		}
		return append(out, result...), err
	case err != nil:
		return out, err
	}
	shared := string(req.Method) == methodShared
	if shared {
		err = s.checkProof(secret, request, address)
	} else {
		err = use(ctx, c, secret, request)
	}
	if err != nil {
		s.attempts.failed(peer, time.Now())
		return out, err
	}
	members, err := s.members(ctx, c)
	if err != nil {
		return out, err
	}
	known, err := issued.List(ctx, c)
	if err != nil {
		return out, err
	}
	node := subject(grantedName(host, known, time.Now(), s.Lifetime), cert.Node, address)
	certificate, err := s.issueAndRecord(ctx, c, authority, request, node, s.Lifetime)
	if err != nil {
		return out, err
	}
	s.Log.Info("a machine joins the cluster", "node", node.Name, "address", address)
	s.auditJoin(ctx, c, req, node)
	list := strings.Join(members, ",")
	if shared {
		return rpc.AppendArgs(out, certificate, list, admissionProof(s.Secret, certificate, list))
	}
	return rpc.AppendArgs(out, certificate, list)
}

// auditJoin records a new machine for the cluster's audit files, if there are any.
func (s *Service) auditJoin(ctx context.Context, c coord.Coordinator, req *rpc.Request, node cert.Subject) {
	e := access.CallEvent(req.Remote, node.Caller, "machine join", true, nil)
	e.Subject = node.Name
	e.Host = node.Address

	enabled, err := audit.Enabled(ctx, c)
	if enabled {
		err = audit.Append(ctx, c, audit.Stamp(e))
	}
	if err != nil {
		s.Log.Warn("audit files may lack the join of a machine", "node", node.Name, "error", err)
	}
}

// issueAndRecord issues a certificate and lists it in the tree.
func (s *Service) issueAndRecord(ctx context.Context, c coord.Coordinator, a *cert.Authority, request []byte, to cert.Subject, lifetime time.Duration) ([]byte, error) {
	certificate, err := a.Issue(request, to, lifetime)
	if err != nil {
		return nil, err
	}
	return certificate, record(ctx, c, to, lifetime)
}

// nodeName returns a unique name for a new node.
func nodeName(host string) string {
	host = strings.Map(func(r rune) rune {
		switch {
		case 'a' <= r && r <= 'z', '0' <= r && r <= '9', r == '-':
			return r
		case 'A' <= r && r <= 'Z':
			return r - 'A' + 'a'
		}
		return -1
	}, host)
	unique := make([]byte, 4)
	rand.Read(unique) //nolint:errcheck // never fails
	return strings.Trim(host+"-"+hex.EncodeToString(unique), "-")
}

func subject(name, role, address string) cert.Subject {
	s := cert.Subject{Caller: cert.Caller{Name: name, Role: role}}
	s.Address, _, _ = strings.Cut(address, ",")
	for host := range strings.SplitSeq(address, ",") {
		if ip := net.ParseIP(host); ip != nil {
			s.Addrs = append(s.Addrs, ip)
		} else if host != "" {
			s.Hosts = append(s.Hosts, host)
		}
	}
	return s
}

// issue issues a certificate: another one for the node that calls it, or one for a client.
func (s *Service) issue(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	args := mpack.NewReader(req.Params)
	d := mpack.Decode(&args)
	var request []byte
	var as, name, address string // as is the requested role
	var seconds uint32
	d.Tuple(&request, &as, &name, &address, &seconds)
	if err := d.Err(); err != nil {
		return out, err
	}
	if len(request) > maxRequest || len(address) > maxAddress || as != cert.Node && !validName(name) {
		return out, rpc.ErrArgument
	}
	c, err := s.connected()
	if err != nil {
		return out, err
	}
	lifetime := time.Duration(seconds) * time.Second
	switch {
	case as == cert.Node:
		name, lifetime = req.Caller.Name, s.Lifetime
	case !role.Parse(as).ForClients():
		return out, fmt.Errorf("%.20q is not a role: %s", as, role.OfClients)
	}
	authority, err := cert.OpenAuthority(s.Certs.Dir())
	if err != nil {
		return out, err
	}
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	certificate, err := s.issueAndRecord(ctx, c, authority, request, subject(name, as, address), lifetime)
	if err != nil {
		return out, err
	}
	s.Log.Info("issued a certificate", "name", name, "role", as)
	return mpack.AppendRaw(out, certificate), nil
}

// key gives the authority's key to an agent whose machine hosts a member.
func (s *Service) key(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	c, err := s.connected()
	if err != nil {
		return out, err
	}
	members, err := s.members(ctx, c)
	if err != nil {
		return out, err
	}
	if peer := hostOf(req.Remote); !members.host(peer) && !members.host(recordedAddress(ctx, c, req.Caller.Name)) {
		return out, fmt.Errorf("%s is no member of the ensemble, so it does not need the authority's key", peer)
	}
	authority, err := cert.OpenAuthority(s.Certs.Dir())
	if err != nil {
		return out, err
	}
	_, key, err := authority.PEM()
	if err != nil {
		return out, err
	}
	s.Log.Info("gave the authority's key to another member", "node", req.Caller.Name)
	return mpack.AppendRaw(out, key), nil
}

// hostOf returns the address of a caller without the port.
func hostOf(addr net.Addr) string {
	host, _, err := net.SplitHostPort(addr.String())
	if err != nil {
		return addr.String()
	}
	return host
}
