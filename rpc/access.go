package rpc

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"github.com/jubatus/jubatus-go/internal/access"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/role"
	"github.com/jubatus/jubatus-go/internal/token"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	// tlsHandshakeByte is the first byte of a connection with TLS. No RPC message and no HTTP
	// request begins with it.
	tlsHandshakeByte = 0x16
	// handshakeTime is how long a client has for it.
	handshakeTime = 10 * time.Second
	// anonymousIdleTimeout and anonymousMaxFrame limit connections without a role.
	anonymousIdleTimeout = 10 * time.Second
	anonymousMaxFrame    = 64 << 10
	// maxWrongTokens is how many wrong tokens a connection may present.
	maxWrongTokens = 3
	// accessCheckPeriod is how often the server looks for callers who have lost their role.
	accessCheckPeriod = time.Second
)

// methodAuthenticate is the method with which a caller presents a token.
const methodAuthenticate = "authenticate"

// methodMix needs the role admin, but machines call it for each version and backup. Their calls are not audited.
const methodMix = "do_mix"

// callerState is who uses a connection.
type callerState struct {
	role        role.Role
	encrypted   bool
	rejected    bool          // reads no more
	wrongTokens int           // wrong tokens
	idleTimeout time.Duration // see Options.IdleTimeout
	token       token.Token   // zero: none; guarded by s.mu
	certName    string        // in its certificate; guarded by s.mu
	certExpiry  time.Time     // of a client's certificate, or zero; guarded by s.mu
}

// Certs returns the certificates of the server, which also apply to calls of other
// processes of its cluster, or nil.
func (s *Server) Certs() *cert.Folder {
	if s.opt.Access == nil {
		return nil
	}
	return s.opt.Access.Certs
}

// Access returns the policy of the server, or nil.
func (s *Server) Access() *access.Policy { return s.opt.Access }

// acceptsTLS reports whether the server accepts TLS.
func (s *Server) acceptsTLS() bool { return s.Certs() != nil }

// isRestricted reports whether roles and the models of tokens apply to the method.
func (m *method) isRestricted() bool { return m.name != methodAuthenticate && !m.probe }

// assignRole sets which role a method requires.
func (s *Server) assignRole(m *method) {
	if a := s.opt.Access; a != nil && m.isRestricted() {
		m.role = a.Role(m.name)
		m.query = m.role == role.Read && a.Query != nil && a.Query(m.name)
		m.audited = m.role == role.Admin && a.Audit != nil
	}
}

// identifyCaller determines the role of a new connection. as is who calls if it is local.
func (c *conn) identifyCaller(as *cert.Caller) {
	switch {
	case c.s.opt.Access == nil:
		c.role = role.Node
		c.setLimits()
	case as != nil:
		c.setCaller(*as)
	default:
		c.setCaller(c.s.opt.Access.Caller(c.nc))
	}
}

// setCaller sets who calls, and the limits that depend on the role.
func (c *conn) setCaller(caller cert.Caller) {
	c.req.Caller = caller
	c.role = role.Parse(caller.Role)
	c.setLimits()
}

func (c *conn) setLimits() {
	c.idleTimeout = c.s.opt.IdleTimeout
	c.in.max = min(MaxRequest, c.s.maxFrame())
	if c.role == role.None || c.excess != nil {
		c.in.max = min(anonymousMaxFrame, c.in.max)
		if c.idleTimeout <= 0 || c.idleTimeout > anonymousIdleTimeout {
			c.idleTimeout = anonymousIdleTimeout
		}
	}
	c.in.limit = c.in.max
}

// acceptTLS exchanges certificates with a client that has begun to, and waits for bytes.
// more is false when there will be none.
func (c *conn) acceptTLS() (more bool, err error) {
	a := c.s.opt.Access
	t := sock.NewTLS(c.nc, c.in.buf[c.in.r:c.in.w], c.s.opt.RawSyscalls, a.Certs.ServerHTTP1())
	c.nc.SetDeadline(time.Now().Add(handshakeTime))
	if c.s.draining.Load() {
		return false, nil
	}
	if err := t.Handshake(context.Background()); err != nil {
		if !errors.Is(err, net.ErrClosed) && !c.s.draining.Load() {
			c.s.stats.refused.Add(1)
			a.Refused(c.req.Remote, cert.Caller{}, "TLS handshake", err)
		}
		return false, nil
	}
	caller := a.Certs.Caller(t.State())
	c.nc.SetWriteDeadline(time.Time{})
	c.s.mu.Lock()
	c.nc = t
	c.certName = caller.Name
	c.certExpiry = clientExpiry(caller, t.State())
	c.s.mu.Unlock()
	c.r, c.w = sock.NewReader(t, false), sock.NewWriter(t, false)
	c.memory.Add(-budgetedSize(len(c.in.buf)))
	c.in = c.newInput()
	c.encrypted = true
	c.changeCaller(caller)
	return c.read()
}

// clientExpiry returns when the certificate of a client expires, or zero. A machine renews its certificate, but keeps its
// connections, and closing these would fail the calls that it is making.
func clientExpiry(caller cert.Caller, state tls.ConnectionState) time.Time {
	if caller.Role == cert.Node || len(state.PeerCertificates) == 0 {
		return time.Time{}
	}
	return state.PeerCertificates[0].NotAfter
}

// changeCaller changes the role of an open connection.
func (c *conn) changeCaller(caller cert.Caller) {
	c.async.waitUntilIdle() // other goroutines read the caller
	c.setCaller(caller)
	c.setReadDeadline()
}

// mayCall reports whether the caller's role is sufficient for a method.
func (c *conn) mayCall(m *method) bool {
	return c.role.Includes(m.role) || c.role == role.Query && m.query
}

// redactor returns what must be applied to the result of the current request, or nil.
func (c *conn) redactor(m *method) access.Redactor {
	if c.role != role.Query || !m.query {
		return nil
	}
	return c.s.opt.Access.Redactor(m.name, c.req.Params)
}

// invokeRedacted calls a handler, and appends its redacted result to c.out.
func (c *conn) invokeRedacted(m *method, redact access.Redactor) ([]byte, error) {
	result, err := m.sync(c.ctx, &c.req, nil)
	if err != nil {
		return nil, err
	}
	if c.req.attached != nil {
		result = append(result, c.req.attached.body...)
		c.req.detach()
	}

	result, err = redact(result)
	return append(c.out, result...), err
}

// permitOrDeny returns a method that the caller's role does not include, if the caller may
// call it after all, and otherwise a method that returns the reason as an error.
func (c *conn) permitOrDeny(m *method) *method {
	a := c.s.opt.Access
	if a.Member(c.ctx, access.Addr(c.req.Remote)) {
		c.changeCaller(cert.Caller{Role: cert.Node})
		return m
	}
	return c.deniedMethod(m, m.role)
}

// deniedMethod returns a method that fails because the caller lacks a role.
func (c *conn) deniedMethod(m *method, need role.Role) *method {
	c.rejected = c.role == role.None
	err := c.s.deny(m.name, need, c.req.Remote, c.req.Caller, c.encrypted || c.local)
	return &method{name: m.name, sync: func(context.Context, *Request, []byte) ([]byte, error) { return nil, err }}
}

func (s *Server) deny(what string, need role.Role, from net.Addr, caller cert.Caller, encrypted bool) error {
	s.stats.refused.Add(1)
	return s.opt.Access.Deny(what, need, from, caller, encrypted)
}

// accessTerms is what access control needs when a call ends. Its request may be gone by then.
type accessTerms struct {
	redact access.Redactor // may be nil

	audited   bool
	model     string
	forwarded bool // by a proxy
}

// termsFor returns those of the current request, or nil if it is neither audited nor redacted.
func (c *conn) termsFor(m *method) *accessTerms {
	if redact := c.redactor(m); redact != nil {
		return &accessTerms{redact: redact}
	}
	ownTraffic := m.name == methodMix && c.role == role.Node
	if !m.audited || ownTraffic {
		return nil
	}

	t := &accessTerms{audited: true, forwarded: c.role == role.Node && c.req.Relayed()}
	if modelOf := c.s.opt.Access.Model; modelOf != nil {
		t.model = modelOf(m.name, c.req.Params).Name
	}
	return t
}

// auditCall writes a call to the audit file if its terms, which may be nil, require that.
func (c *conn) auditCall(m *method, t *accessTerms, err error) {
	if t == nil || !t.audited {
		return
	}
	e := access.CallEvent(c.req.Remote, c.req.Caller, m.name, true, err)
	e.Model = t.model
	e.Forwarded = t.forwarded
	c.s.opt.Access.RecordEvent(e)
}

// ErrToken is the error for a token that is refused.
var ErrToken = errors.New("the token is unknown or has expired")

// authenticate handles the method authenticate. A valid token adds its role to that of
// the connection.
func authenticate(_ context.Context, req *Request, out []byte) ([]byte, error) {
	args := mpack.NewReader(req.Params)
	if err := args.Tuple(1); err != nil {
		return nil, err
	}
	secret, err := args.String()
	if err != nil {
		return nil, err
	}
	c := req.conn
	if c == nil {
		return nil, ErrArgument // there is no connection
	}
	if c.role == role.None && !c.encrypted {
		c.rejected = true
		return nil, c.s.deny(methodAuthenticate, role.None, req.Remote, req.Caller, false)
	}
	caller, t, ok := c.s.applyToken(secret, req.Remote, req.Caller)
	if !ok {
		c.wrongTokens++
		c.rejected = c.wrongTokens >= maxWrongTokens
		return mpack.AppendBool(out, false), nil
	}
	c.s.mu.Lock()
	if caller != req.Caller || c.token == (token.Token{}) { // otherwise an earlier token still gives the role
		c.token = t
	}
	c.s.mu.Unlock()
	c.changeCaller(caller)
	return mpack.AppendBool(out, true), nil
}

// applyToken returns the caller with the role of a token, if that is valid and higher. A token for some
// models is never combined with other rights: the last one replaces them.
func (s *Server) applyToken(secret string, from net.Addr, caller cert.Caller) (cert.Caller, token.Token, bool) {
	t, ok := s.opt.Access.Certs.Token(secret)
	if !ok {
		s.stats.refused.Add(1)
		s.opt.Access.Refused(from, caller, methodAuthenticate, ErrToken)
		return caller, t, false
	}
	if !role.Parse(caller.Role).Includes(t.Role) || t.Models != "" || caller.Models != "" {
		caller = cert.Caller{Name: t.Name, Role: t.Role.String(), Models: t.Models}
	}
	return caller, t, true
}

// closeInvalid closes the connections of callers whose certificate or token is no longer
// valid, until the server stops. It rests while there are no connections.
func (s *Server) closeInvalid() {
	certs := s.opt.Access.Certs
	for {
		select {
		case <-s.stop:
			return
		case <-s.connected:
		}
		select {
		case <-s.stop:
			return
		case <-time.After(accessCheckPeriod):
		}

		s.mu.Lock()
		if len(s.conns) > 0 {
			wait.Wake(s.connected) // for the next pass
		}
		for c := range s.conns {
			if c.lostAccess(certs) {
				c.nc.Close()
			}
		}
		s.mu.Unlock()
	}
}

// lostAccess reports whether the certificate or token of a connection is no longer valid. s.mu is locked.
func (c *conn) lostAccess(certs *cert.Folder) bool {
	revoked := c.certName != "" && certs.Revoked(c.certName)
	expired := !c.certExpiry.IsZero() && time.Now().After(c.certExpiry)
	tokenEnded := c.token != (token.Token{}) && !certs.Valid(c.token)
	return revoked || expired || tokenEnded
}

// Caller returns who makes an HTTP request with a context and a token, which may be
// empty. The error is for wrong tokens.
func (s *Server) Caller(ctx context.Context, secret string) (cert.Caller, error) {
	c, _ := ctx.Value(connKey{}).(*conn)
	if c == nil || s.opt.Access == nil {
		return cert.Caller{Role: cert.Node}, nil
	}
	caller := c.req.Caller
	if secret == "" || !s.acceptsTLS() || c.role == role.None && !c.encrypted {
		return caller, nil
	}
	caller, _, ok := s.applyToken(secret, c.req.Remote, caller)
	if !ok {
		return caller, ErrToken
	}
	return caller, nil
}

// Permit returns an error, and records it, if the caller of an HTTP request may not have
// what it asks for.
func (s *Server) Permit(ctx context.Context, caller cert.Caller, what string, need role.Role) error {
	if role.Parse(caller.Role).Includes(need) {
		return nil
	}

	// Such a caller is refused before the method is known, which may need any role.
	if role.Parse(caller.Role) == role.None {
		need = role.None
	}
	c := ctx.Value(connKey{}).(*conn)
	return s.deny(what, need, c.req.Remote, caller, c.encrypted)
}

// connKey is the key of an HTTP connection in the context of its requests.
type connKey struct{}
