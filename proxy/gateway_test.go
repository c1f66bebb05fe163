package proxy

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/service"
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

// The role query may call exactly the methods that the service table opens to it.
func TestOpenToQuery(t *testing.T) {
	p := &Proxy{methods: methodsOf(nil)}
	methods := append(slices.Clone(service.Unnamed()), service.Method{Name: "unknown"})
	for _, m := range p.methods {
		methods = append(methods, *m.Method)
	}

	for _, m := range methods {
		if got := p.openToQuery(m.Name); got != m.Query {
			t.Errorf("%s: got %t, want %t", m.Name, got, m.Query)
		}
	}
}

// A token for one model permits only calls that are forwarded to it, whatever the first argument of other calls says.
func TestModelOf(t *testing.T) {
	table, _ := service.Lookup("classifier")
	p := &Proxy{typ: table.Type, methods: methodsOf(table)}
	for _, test := range []struct {
		method, params string
		want           activity.Cluster
	}{
		{"classify", "\x92\xa1c\x90", activity.Cluster{Type: "classifier", Name: "c"}},
		{"get_proxy_status", "\x91\xa1c", activity.Cluster{}},
		{"classify", "\x90\xa1c", activity.Cluster{}},
		{"classify", "\x92\x01\x90", activity.Cluster{}},
	} {
		if got := p.modelOf(test.method, []byte(test.params)); got != test.want {
			t.Errorf("%s with % x: got %v, want %v", test.method, test.params, got, test.want)
		}
	}
}
