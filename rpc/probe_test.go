package rpc

import (
	"bytes"
	"context"
	"net"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
)

func TestProbeNeedsAnyRole(t *testing.T) {
	s := NewServer(Options{Access: &access.Policy{Role: func(string) role.Role { return role.Node }}})
	defer s.Close()
	s.HandleProbe("probe", func(context.Context) uint64 { return 7 })

	for _, caller := range []cert.Caller{{}, {Role: "read"}, {Role: "read", Models: "mail"}} {
		got, err := s.Execute(t.Context(), &net.TCPAddr{}, caller, "probe", []byte{0x90})
		if answered := bytes.Equal(got, []byte{7}); answered != (caller.Role != "") {
			t.Errorf("%+v: got %v and %v", caller, got, err)
		}
	}
}
