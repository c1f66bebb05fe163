package service_test

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestSuggest(t *testing.T) {
	for _, test := range []struct{ typ, name, want string }{
		{"classifier", "clasify", "classify"},
		{"classifier", "Train", "train"},
		{"classifier", "get_label", "get_labels"},
		{"stat", "std_dev", "stddev"},
		{"graph", "create_node_her", ""}, // create_node_here is not for clients
		{"classifier", "claer", ""},      // clear deletes data
	} {
		s, ok := service.Lookup(test.typ)
		if !ok {
			t.Fatal(test.typ)
		}
		if got := s.Suggest(test.name); got != test.want {
			t.Errorf("%s.%s: %s, want %s", test.typ, test.name, got, test.want)
		}
	}
	s, _ := service.Lookup("stat")
	if got := s.Suggest(strings.Repeat("x", 1<<20)); got != "" {
		t.Errorf("a long name is like %s", got)
	}
}
