package proxy

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/redact"
)

// A gateway checks the role of a call before it knows the type.
func TestServicesAgreeOnRoles(t *testing.T) {
	p := &Proxy{methods: forwardedMethodsOf(nil)}
	for _, m := range p.methods {
		if got := p.requiredRole(m.Name); got != m.Role {
			t.Errorf("%s of %s needs the role %v, but a gateway demands %v", m.Name, m.table.Type, m.Role, got)
		}
	}
}

// The role query may call exactly the methods that the service table opens to it.
func TestOpenToQuery(t *testing.T) {
	p := &Proxy{methods: forwardedMethodsOf(nil)}
	methods := append(slices.Clone(service.Unnamed()), service.Method{Name: "unknown"})
	for _, m := range p.methods {
		methods = append(methods, *m.Method)
	}

	for _, m := range methods {
		if got := p.allowsQueryRole(m.Name); got != m.Query {
			t.Errorf("%s: got %t, want %t", m.Name, got, m.Query)
		}
	}
}

// A token for one model permits only calls that are forwarded to it, whatever the first argument of other calls says.
func TestModelOf(t *testing.T) {
	table, _ := service.Lookup("classifier")
	p := &Proxy{typ: table.Type, methods: forwardedMethodsOf(table)}
	for _, test := range []struct {
		method, params string
		want           activity.Cluster
	}{
		{"classify", "\x92\xa1c\x90", activity.Cluster{Type: "classifier", Name: "c"}},
		{"get_proxy_status", "\x91\xa1c", activity.Cluster{}},
		{"classify", "\x90\xa1c", activity.Cluster{}},
		{"classify", "\x92\x01\x90", activity.Cluster{}},
	} {
		if got := p.targetClusterOfCall(test.method, []byte(test.params)); got != test.want {
			t.Errorf("%s with % x: got %v, want %v", test.method, test.params, got, test.want)
		}
	}
}

// The role query gets results without the values of learned rows.
func TestQueryResultsAreRedacted(t *testing.T) {
	table, _ := service.Lookup("recommender")
	p := &Proxy{typ: table.Type, methods: forwardedMethodsOf(table)}
	for _, m := range forwardedMethodsOf(nil) {
		if got, want := p.resultRedactorFor(m.Name, []byte("\x91\xa1c")) != nil, redact.Needed(m.Name); got != want {
			t.Errorf("%s is redacted: %t, want %t", m.Name, got, want)
		}
	}
}

// A gateway forwards a call only to a model of the method's type, and only if its first argument is a name.
func TestGatewayRefusesOtherCalls(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		s := newServer(t, "recommender")
		s.serves("rows")
		c := coordtest.NewFake().Open()
		t.Cleanup(func() { c.Close() })
		actives := coord.ActivesPath("recommender", "rows")
		err := errors.Join(
			coord.Prepare(t.Context(), c, "recommender", "rows"),
			coord.CreateDirs(t.Context(), c, coord.ConfigPath("recommender", "rows"), actives, actives+"/"+s.id.String()))
		if err != nil {
			t.Fatal(err)
		}

		view := coord.NewView(c, slog.New(slog.DiscardHandler))
		t.Cleanup(view.Close)
		p := New(Options{View: view, Coordinator: c, Dial: nettest.Dialer(t)})
		client := nettest.Client(t, start(t, p))
		time.Sleep(time.Second) // until it has read its routes

		for _, test := range []struct {
			method string
			args   []any
			want   *outcome.Kind
		}{
			{"get_all_rows", []any{"rows"}, nil},
			{"get_all_rows", []any{"recommender/rows"}, nil},
			{"get_labels", []any{"rows"}, outcome.WrongType},
			{"get_all_rows", []any{1}, outcome.BadArgument},
			{"get_all_rows", []any{}, outcome.BadArgument},
		} {
			_, err := client.CallArgs(t.Context(), test.method, test.args...)
			if !hasKind(err, test.want) {
				t.Errorf("%s%v: got %v, want %v", test.method, test.args, err, test.want)
			}
		}
	})
}
