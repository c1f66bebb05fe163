package daemon

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/errno"
)

func TestListen(t *testing.T) {
	l, err := Listen("127.0.0.1", 0)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	port := l.Addr().(*net.TCPAddr).Port
	tests := []struct {
		bind  string
		want  string
		cause error
	}{
		{"127.0.0.1", fmt.Sprintf("server failed to start: bind failed: Address already in use (any process using port %d?)", port), syscall.EADDRINUSE},
		{"203.0.113.1", "server failed to start: bind failed: " + errno.Text(syscall.EADDRNOTAVAIL), syscall.EADDRNOTAVAIL},
		{"no name", "server failed to start: failed to resolve host name", nil},
	}
	for _, test := range tests {
		if _, err := Listen(test.bind, port); err == nil || err.Error() != test.want || test.cause != nil && !errors.Is(err, test.cause) {
			t.Errorf("%s: %v, want %s", test.bind, err, test.want)
		}
	}
}
