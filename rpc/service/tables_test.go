package service_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/rpc/service"
)

// Services have at least the methods of the original.
func TestServices(t *testing.T) {
	type counts struct {
		methods, counting, hashed, broadcast, internal int
		ring                                           bool
	}
	want := map[string]counts{
		"anomaly":          {8, 6, 3, 1, 0, true},
		"bandit":           {7, 6, 3, 4, 0, true},
		"burst":            {10, 5, 2, 7, 0, true},
		"classifier":       {6, 4, 0, 3, 0, false},
		"clustering":       {9, 2, 0, 1, 0, false},
		"graph":            {19, 13, 7, 6, 3, true},
		"nearest_neighbor": {7, 2, 1, 1, 0, true},
		"recommender":      {15, 3, 7, 1, 0, true},
		"regression":       {3, 2, 0, 1, 0, false},
		"stat":             {8, 2, 7, 1, 0, true},
		"weight":           {3, 0, 0, 1, 0, false},
	}
	for typ, least := range want {
		s, ok := service.Lookup(typ)
		if !ok {
			t.Errorf("no service %s", typ)
			continue
		}
		c := counts{methods: len(s.Methods), ring: s.Ring}
		for _, m := range s.Methods {
			if m.Counts {
				c.counting++
			}
			switch m.Routing {
			case service.Hashed:
				c.hashed++
			case service.Broadcast:
				c.broadcast++
			case service.Internal:
				c.internal++
			}
		}
		if c.methods < least.methods || c.counting < least.counting || c.hashed < least.hashed ||
			c.broadcast < least.broadcast || c.internal < least.internal || c.ring != least.ring {
			t.Errorf("%s has %+v, want at least %+v", typ, c, least)
		}
	}
}

func TestEveryMethod(t *testing.T) {
	for _, s := range service.Services() {
		names := map[string]bool{}
		for _, m := range slices.Concat(s.Methods, service.Common()) {
			if names[m.Name] {
				t.Errorf("%s has two methods %s", s.Type, m.Name)
			}
			names[m.Name] = true
			if (m.Routing == service.Hashed) != (m.Copies > 0) || m.Copies > 2 {
				t.Errorf("%s.%s is hashed to %d servers", s.Type, m.Name, m.Copies)
			}
			if m.Routing == service.Hashed && (len(m.Args) == 0 || !s.Ring) {
				t.Errorf("%s.%s has no key or no ring to be hashed on", s.Type, m.Name)
			}
			if m.Lock == service.Analysis && m.Counts {
				t.Errorf("%s.%s only reads but counts", s.Type, m.Name)
			}
			if m.Routing == service.Random && m.Aggregation != service.Pass {
				t.Errorf("%s.%s has one answer to aggregate", s.Type, m.Name)
			}
			if found, ok := s.Method(m.Name); !ok || found.Doc != m.Doc {
				t.Errorf("%s.Method(%s) = %v, %v", s.Type, m.Name, found, ok)
			}
		}
		if clear, ok := s.Method("clear"); !ok || clear.Routing != service.Broadcast || clear.Lock != service.Update {
			t.Errorf("%s.clear = %v, %v", s.Type, clear, ok)
		}
	}
}

func TestMethodsThatDiffer(t *testing.T) {
	type behavior struct {
		Name        string
		Args        int
		Role        service.Role
		Routing     service.Routing
		Copies      int
		Lock        service.Lock
		Counts      bool
		Aggregation service.Aggregation
	}
	method := func(typ, name string) behavior {
		t.Helper()
		s, ok := service.Lookup(typ)
		if !ok {
			t.Fatalf("no service %s", typ)
		}
		m, ok := s.Method(name)
		if !ok {
			t.Fatalf("no method %s.%s", typ, name)
		}
		return behavior{m.Name, len(m.Args), m.Role, m.Routing, m.Copies, m.Lock, m.Counts, m.Aggregation}
	}
	tests := []struct {
		typ  string
		want behavior
	}{
		{"classifier", behavior{Name: "delete_label", Args: 1, Role: service.Write, Routing: service.Broadcast,
			Lock: service.Update, Counts: true, Aggregation: service.AllOr}},
		{"bandit", behavior{Name: "reset", Args: 1, Role: service.Write, Routing: service.Broadcast,
			Lock: service.Update, Counts: true, Aggregation: service.AllOr}},
		{"bandit", behavior{Name: "register_reward", Args: 3, Role: service.Write, Routing: service.Hashed, Copies: 1,
			Lock: service.Update, Counts: true, Aggregation: service.AllAnd}},
		{"anomaly", behavior{Name: "add", Args: 1, Role: service.Write, Counts: true}},
		{"anomaly", behavior{Name: "add_bulk", Args: 1, Role: service.Write, Counts: true}},
		{"anomaly", behavior{Name: "overwrite", Args: 2, Role: service.Write, Routing: service.Hashed, Copies: 2,
			Lock: service.Update, Counts: true}},
		{"graph", behavior{Name: "create_node", Role: service.Write}},
		{"graph", behavior{Name: "create_edge", Args: 2, Role: service.Write, Routing: service.Hashed, Copies: 1}},
		{"graph", behavior{Name: "remove_node", Args: 1, Role: service.Write, Routing: service.Hashed, Copies: 2, Counts: true}},
		{"graph", behavior{Name: "create_edge_here", Args: 2, Role: service.Node, Routing: service.Internal,
			Lock: service.Update, Counts: true}},
		{"burst", behavior{Name: "get_all_bursted_results_at", Args: 1, Role: service.Read, Routing: service.Broadcast,
			Lock: service.Analysis, Aggregation: service.Merge}},
		{"stat", behavior{Name: "moment", Args: 3, Role: service.Read, Routing: service.Hashed, Copies: 1, Lock: service.Analysis}},
		{"weight", behavior{Name: "update", Args: 1, Role: service.Write, Lock: service.Update}},
		{"weight", behavior{Name: "clear", Role: service.Admin, Routing: service.Broadcast, Lock: service.Update,
			Aggregation: service.AllAnd}},
		{"weight", behavior{Name: "load", Args: 1, Role: service.Admin, Routing: service.Broadcast, Counts: true,
			Aggregation: service.AllAnd}},
		{"weight", behavior{Name: "save", Args: 1, Role: service.Admin, Routing: service.Broadcast, Lock: service.Analysis,
			Aggregation: service.Merge}},
		{"weight", behavior{Name: "get_status", Role: service.Read, Routing: service.Broadcast, Lock: service.Analysis,
			Aggregation: service.Merge}},
		{"weight", behavior{Name: "get_config", Role: service.Read, Lock: service.Analysis}},
	}
	for _, tt := range tests {
		if diff := cmp.Diff(tt.want, method(tt.typ, tt.want.Name)); diff != "" {
			t.Errorf("%s.%s (-want +got):\n%s", tt.typ, tt.want.Name, diff)
		}
	}
	if _, ok := service.Lookup("nosuch"); ok {
		t.Error("Lookup found nosuch")
	}
	if s, _ := service.Lookup("stat"); s != nil {
		if _, ok := s.Method("do_mix"); ok {
			t.Error("stat has do_mix")
		}
	}
}
