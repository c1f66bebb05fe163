package rpc

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/access/token"
	"github.com/jubatus/jubatus-go/rpc/internal/sock"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	// tlsHandshakeByte is the first byte of a connection with TLS. No RPC message and no HTTP
	// request begins with it.
	tlsHandshakeByte = 0x16
	// handshakeTimeout is how long a client may take for the TLS handshake.
	handshakeTimeout = 10 * time.Second
	// anonymousIdleTimeout and anonymousMaxFrame limit the idle time and the message size of a connection whose caller
	// has no role, or that exceeds the server's limits on the number of connections.
	anonymousIdleTimeout = 10 * time.Second
	anonymousMaxFrame    = 64 << 10
	// maxWrongTokens is how many wrong tokens a connection may present.
	maxWrongTokens = 3
	// accessCheckPeriod is how often the server looks for callers whose certificate or token is no longer valid.
	accessCheckPeriod = time.Second
)

// methodAuthenticate is the method with which a caller presents a token.
const methodAuthenticate = "authenticate"

// methodMix is the method that starts a MIX. It needs the role admin, and calls of such methods are normally audited.
// But a call of methodMix from a node is not audited, because the agents on the cluster's machines make one for every
// archived version of a model and for every backup.
const methodMix = "do_mix"

// callerAccessState is what a server knows about the caller on a connection.
type callerAccessState struct {
	role role.Role
	link access.Link

	// stopReading is set once the server has decided to read no more requests from this caller, and to close the
	// connection.
	stopReading bool

	// wrongTokens counts the invalid tokens that the caller has presented.
	wrongTokens int

	// token is the token that gives the caller its role, or zero. Server.mu guards it and the next two fields.
	token token.Token

	// certName is the name in the caller's certificate.
	certName string

	// certExpiry is when the caller's certificate expires. It is zero if the caller has none, or is a node; see
	// clientCertExpiry.
	certExpiry time.Time
}

// Certs returns the certificates of the server, or nil. The process also uses them to call other processes of its
// cluster.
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

// isAccessControlled reports whether access control applies to m. It does not apply to authentication and health
// probes.
func (m *registeredMethod) isAccessControlled() bool {
	return m.name != methodAuthenticate && !m.isProbe
}

// assignRequiredRole sets the role that callers of m need, according to the server's access policy, and whether its
// calls are audited.
func (s *Server) assignRequiredRole(m *registeredMethod) {
	if a := s.opt.Access; a != nil && m.isAccessControlled() {
		m.role = a.Role(m.name)
		m.allowsQueryRole = m.role == role.Read && a.Query != nil && a.Query(m.name)
		m.audited = m.role == role.Admin && a.Audit != nil
	}
}

// identifyCaller determines the role of the caller on a new connection. The parameter "as" is the caller of an
// in-memory connection. It is nil for a network connection, whose caller the access policy determines. That can take
// system calls, so Server.mu must not be held then.
func (c *conn) identifyCaller(as *cert.Caller) {
	switch {
	case c.s.opt.Access == nil:
		c.role = role.Node
		c.setSizeAndIdleLimits()
	case as != nil:
		c.setCaller(*as)
	default:
		caller, link := c.s.opt.Access.Caller(c.nc)
		c.link = link
		c.setCaller(caller)
	}
}

// setCaller records caller, and sets the limits that depend on its role.
func (c *conn) setCaller(caller cert.Caller) {
	c.req.Caller = caller
	c.role = role.Parse(caller.Role)
	c.setSizeAndIdleLimits()
}

func (c *conn) setSizeAndIdleLimits() {
	c.timer.idleTimeout = c.s.opt.IdleTimeout
	c.in.defaultLimit = min(MaxRequest, c.s.maxFrame())
	if c.role == role.None || c.limitErr != nil {
		c.in.defaultLimit = min(anonymousMaxFrame, c.in.defaultLimit)
		if c.timer.idleTimeout <= 0 || c.timer.idleTimeout > anonymousIdleTimeout {
			c.timer.idleTimeout = anonymousIdleTimeout
		}
	}
	c.in.currentLimit = c.in.defaultLimit
}

// acceptTLS completes the TLS handshake that the client has begun, and waits for the first decrypted bytes. more is
// false if no bytes will arrive, for example because the handshake has failed.
func (c *conn) acceptTLS() (more bool, err error) {
	a := c.s.opt.Access
	t := sock.NewTLS(c.nc, c.in.buf[c.in.r:c.in.w], c.s.opt.RawSyscalls, a.Certs.ServerHTTP1())
	c.nc.SetDeadline(time.Now().Add(handshakeTimeout))
	if c.s.draining.Load() {
		return false, nil
	}
	if err := t.Handshake(context.Background()); err != nil {
		if !errors.Is(err, net.ErrClosed) && !c.s.draining.Load() {
			c.s.stats.accessDenied.Add(1)
			a.Refused(c.req.Remote, cert.Caller{}, "TLS handshake", err)
		}
		return false, nil
	}
	caller := a.Certs.Caller(t.State())
	c.nc.SetWriteDeadline(time.Time{})
	c.s.mu.Lock()
	c.nc = t
	c.certName = caller.Name
	c.certExpiry = clientCertExpiry(caller, t.State())
	c.s.mu.Unlock()
	c.r, c.w = sock.NewReader(t, false), sock.NewWriter(t, false)
	c.memory.Add(-bytesCountedInBudget(len(c.in.buf)))
	c.in = c.newMessageReader()
	c.link = access.Link{Encrypted: true}
	c.setCallerAfterPendingCalls(caller)
	return c.read()
}

// clientCertExpiry returns when the connection of caller must end because its certificate expires. It returns zero if
// the caller is a node, that is, a process of the cluster. A node keeps its connections when its machine renews the
// certificate, and closing them when the old certificate expires would fail the calls in flight.
func clientCertExpiry(caller cert.Caller, state tls.ConnectionState) time.Time {
	if caller.Role == cert.Node || len(state.PeerCertificates) == 0 {
		return time.Time{}
	}
	return state.PeerCertificates[0].NotAfter
}

// setCallerAfterPendingCalls changes the identity and role of the caller on an open connection, as after it has
// presented a token.
func (c *conn) setCallerAfterPendingCalls(caller cert.Caller) {
	// Wait for the calls in flight, because they read the caller on other goroutines.
	c.async.waitUntilIdle()
	c.awaitQueuedReplies()
	c.setCaller(caller)
	c.setReadDeadline()
}

// mayCall reports whether the caller's role is sufficient for a method.
func (c *conn) mayCall(m *registeredMethod) bool {
	return c.role.Includes(m.role) || c.role == role.Query && m.allowsQueryRole
}

// resultRedactor returns the function that must filter the result of the current call of m, or nil if the caller may
// see all of it.
func (c *conn) resultRedactor(m *registeredMethod) access.Redactor {
	if c.role != role.Query || !m.allowsQueryRole {
		return nil
	}
	return c.s.opt.Access.Redactor(m.name, c.req.Params)
}

// invokeRedacted calls a handler, and appends its redacted result to c.out.
func (c *conn) invokeRedacted(m *registeredMethod, redact access.Redactor) ([]byte, error) {
	result, err := m.sync(c.ctx, &c.req, nil)
	if err != nil {
		return nil, err
	}
	if c.req.attached != nil {
		result = append(result, c.req.attached.body...)
		c.req.releaseAttachment()
	}

	result, err = redact(result)
	return append(c.out, result...), err
}

// promoteClusterMemberOrDeny handles a call of m for which the caller's role is not sufficient. If the caller's address
// belongs to a member of the cluster, it grants the caller the role node and returns m. Otherwise it returns a
// substitute for m whose handler fails.
func (c *conn) promoteClusterMemberOrDeny(m *registeredMethod) *registeredMethod {
	a := c.s.opt.Access
	if a.Member(c.ctx, access.Addr(c.req.Remote)) {
		c.setCallerAfterPendingCalls(cert.Caller{Role: cert.Node})
		return m
	}
	return c.denyAccessWithStubMethod(m, m.role)
}

// denyAccessWithStubMethod returns a substitute for m whose handler fails, because the caller lacks the required role,
// need.
func (c *conn) denyAccessWithStubMethod(m *registeredMethod, need role.Role) *registeredMethod {
	c.stopReading = c.role == role.None
	link := c.link
	link.Encrypted = link.Encrypted || c.isInMemory
	err := c.s.recordAccessDenial(m.name, need, c.req.Remote, c.req.Caller, link)
	return &registeredMethod{name: m.name, sync: func(context.Context, *Request, []byte) ([]byte, error) { return nil, err }}
}

func (s *Server) recordAccessDenial(what string, need role.Role, from net.Addr, caller cert.Caller, link access.Link) error {
	s.stats.accessDenied.Add(1)
	return s.opt.Access.Deny(what, need, from, caller, link)
}

// auditAndRedaction says how a call must be audited and its result redacted. This is determined when the call starts,
// because the Request may no longer be valid when the call ends.
type auditAndRedaction struct {
	// redact removes from the result what the caller may not see. It is nil if the caller may see everything.
	redact access.Redactor

	// audited is set if the call must be written to the audit file, with the name of its model.
	audited bool
	model   string

	// forwarded is set if the call came through a proxy.
	forwarded bool
}

// auditAndRedactionFor returns how the current call of m must be audited and redacted, or nil if it needs neither.
func (c *conn) auditAndRedactionFor(m *registeredMethod) *auditAndRedaction {
	if redact := c.resultRedactor(m); redact != nil {
		return &auditAndRedaction{redact: redact}
	}
	ownTraffic := m.name == methodMix && c.role == role.Node
	if !m.audited || ownTraffic {
		return nil
	}

	t := &auditAndRedaction{audited: true, forwarded: c.role == role.Node && c.req.Relayed()}
	if modelOf := c.s.opt.Access.Model; modelOf != nil {
		t.model = modelOf(m.name, c.req.Params).Name
	}
	return t
}

// auditCall writes a call of m that ended with err to the audit file, if t requires that. t may be nil.
func (c *conn) auditCall(m *registeredMethod, t *auditAndRedaction, err error) {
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
		// The call has no connection, so there is no caller to authenticate.
		return nil, ErrArgument
	}
	if !c.link.CarriesTokens(c.role) {
		c.stopReading = true
		return nil, c.s.recordAccessDenial(methodAuthenticate, role.None, req.Remote, req.Caller, c.link)
	}
	caller, t, ok := c.s.upgradeCallerWithToken(secret, req.Remote, req.Caller)
	if !ok {
		c.wrongTokens++
		c.stopReading = c.wrongTokens >= maxWrongTokens
		return mpack.AppendBool(out, false), nil
	}
	c.s.mu.Lock()
	// Keep the connection's previous token if the new one grants no further rights, because the caller's role then
	// still depends on the previous token.
	if caller != req.Caller || c.token == (token.Token{}) {
		c.token = t
	}
	c.s.mu.Unlock()
	c.setCallerAfterPendingCalls(caller)
	return mpack.AppendBool(out, true), nil
}

// upgradeCallerWithToken verifies secret, a token that caller has presented. It returns caller with the rights that the
// token grants, the token, and whether the token is valid.
//
// The caller gets the higher of its present role and the token's role. But if the present rights or those of the token
// are limited to some models, the token's rights replace the present ones.
func (s *Server) upgradeCallerWithToken(secret string, from net.Addr, caller cert.Caller) (cert.Caller, token.Token, bool) {
	t, ok := s.opt.Access.Certs.Token(secret)
	if !ok {
		s.stats.accessDenied.Add(1)
		s.opt.Access.Refused(from, caller, methodAuthenticate, ErrToken)
		return caller, t, false
	}
	if !role.Parse(caller.Role).Includes(t.Role) || t.Models != "" || caller.Models != "" {
		caller = cert.Caller{Name: t.Name, Role: t.Role.String(), Models: t.Models}
	}
	return caller, t, true
}

// closeUnauthorizedConns periodically closes the connections of callers whose certificate or token is no longer valid,
// until the server stops. It sleeps while there are no connections.
func (s *Server) closeUnauthorizedConns() {
	certs := s.opt.Access.Certs
	for {
		select {
		case <-s.stop:
			return
		case <-s.connAdded:
		}
		select {
		case <-s.stop:
			return
		case <-time.After(accessCheckPeriod):
		}

		s.mu.Lock()
		if len(s.conns) > 0 {
			// Signal s.connAdded again, because the first select above has consumed its signal. Otherwise the next
			// iteration would block until a new connection arrives, and not check the open ones.
			wait.Wake(s.connAdded)
		}
		for c := range s.conns {
			if c.hasInvalidCredentials(certs) {
				c.nc.Close()
			}
		}
		s.mu.Unlock()
	}
}

// hasInvalidCredentials reports whether the certificate or token of c is no longer valid. The caller holds Server.mu.
func (c *conn) hasInvalidCredentials(certs *cert.Folder) bool {
	revoked := c.certName != "" && certs.Revoked(c.certName)
	expired := !c.certExpiry.IsZero() && time.Now().After(c.certExpiry)
	tokenEnded := c.token != (token.Token{}) && !certs.Valid(c.token)
	return revoked || expired || tokenEnded
}

// Caller returns the caller of the HTTP request whose context is ctx. secret is the request's token, and may be empty.
// A wrong token causes ErrToken.
func (s *Server) Caller(ctx context.Context, secret string) (cert.Caller, error) {
	c, _ := ctx.Value(connContextKey{}).(*conn)
	if c == nil || s.opt.Access == nil {
		return cert.Caller{Role: cert.Node}, nil
	}
	caller := c.req.Caller
	if secret == "" || !s.acceptsTLS() || !c.link.CarriesTokens(c.role) {
		return caller, nil
	}
	caller, _, ok := s.upgradeCallerWithToken(secret, c.req.Remote, caller)
	if !ok {
		return caller, ErrToken
	}
	return caller, nil
}

// Permit returns an error, and records the refusal, if the caller of an HTTP request lacks the required role, need. The
// parameter "what" names the request in the error and the log.
func (s *Server) Permit(ctx context.Context, caller cert.Caller, what string, need role.Role) error {
	if role.Parse(caller.Role).Includes(need) {
		return nil
	}

	// For a caller without a role, the error must not name the required role, because such a caller is refused before
	// its method is known.
	if role.Parse(caller.Role) == role.None {
		need = role.None
	}
	c := ctx.Value(connContextKey{}).(*conn)
	return s.recordAccessDenial(what, need, c.req.Remote, caller, c.link)
}

// connContextKey is the key of an HTTP connection in the context of its requests.
type connContextKey struct{}
