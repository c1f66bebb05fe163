package rpc

import (
	"context"

	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// HandleProbe registers a method for health checks. The method ignores its arguments and returns the result of probe.
// Callers with any role or token may call it, and its calls are neither counted nor audited. Callers without a role are
// answered as if the method did not exist.
func (s *Server) HandleProbe(name string, probe func(context.Context) uint64) {
	handler := func(ctx context.Context, _ *Request, out []byte) ([]byte, error) {
		return mpack.AppendUint(out, probe(ctx)), nil
	}
	s.register(&registeredMethod{name: name, sync: handler, isProbe: true})
}

// lookupMethod returns the method of the current request, or nil.
func (c *conn) lookupMethod() *registeredMethod {
	m := (*c.s.methods.Load())[string(c.req.Method)]
	if m != nil && m.isProbe && c.role == role.None {
		return nil
	}
	return m
}

// answerProbe executes a method from HandleProbe, and appends error and result to c.out.
func (c *conn) answerProbe(m *registeredMethod) {
	if !c.isInMemory {
		c.s.probers.add(c.nc.RemoteAddr())
	}

	c.out, _ = m.sync(c.ctx, &c.req, mpack.AppendNil(c.out)) // the handler of a probe cannot fail
	c.cachedNow = c.s.now()
}
