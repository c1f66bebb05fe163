package proxy

import (
	"testing"
)

// A gateway checks the role of a call before it knows the type.
func TestServicesAgreeOnRoles(t *testing.T) {
	p := &Proxy{methods: methodsOf(nil)}
	for _, m := range p.methods {
		if got := p.roleOf(m.Name); got != m.Role {
			t.Errorf("%s of %s needs the role %v, but a gateway demands %v", m.Name, m.of.Type, m.Role, got)
		}
	}
}
