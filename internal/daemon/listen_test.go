package daemon

import (
	"errors"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// CheckPort gives the answer of Listen for a free port and for one in use.
func TestCheckPort(t *testing.T) {
	port := porttest.Reserve(t, 1)
	if err := CheckPort("127.0.0.1", port); err != nil {
		t.Errorf("a free port: %v", err)
	}

	l, err := Listen("127.0.0.1", port)
	if err != nil {
		t.Fatalf("after the check: %v", err)
	}
	defer l.Close()

	for _, bind := range []string{"127.0.0.1", "localhost"} {
		if err := CheckPort(bind, port); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("a port of %s in use: %v", bind, err)
		}
	}
}

// For each kind of address, the check of a free port ends before its socket listens.
func TestCheckDoesNotListen(t *testing.T) {
	port := porttest.Reserve(t, 1)
	for _, bind := range []string{"", AllIPv4, All, "127.0.0.1", "localhost"} {
		if !canBind(bind, port) {
			t.Errorf("the check of %q needs a listener", bind)
		}
	}
}
