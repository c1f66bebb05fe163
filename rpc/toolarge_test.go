package rpc

import (
	"context"
	"net"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The limit that the error states is the real one, and the connection stays usable.
func TestARequestBeyondTheMemoryIsToldItsLimit(t *testing.T) {
	s := NewServer(Options{Limits: Limits{Memory: budget.New(8 << 20)}})
	s.Handle("echo", echo)
	l := newPipes()
	go s.Serve(l)
	defer s.Close()
	c := NewClient("", ClientOptions{Dial: func(context.Context, string) (net.Conn, error) { return l.connect(t), nil }})
	defer c.Close()

	zeros := func(n int) []byte { return append(mpack.AppendArrayHeader(nil, n), make([]byte, n)...) }
	_, err := c.Call(t.Context(), "echo", zeros(5<<20))
	if err == nil || !strings.HasPrefix(err.Error(), ErrTooLarge.Error()) || !strings.HasSuffix(err.Error(), "at most 4 MiB") {
		t.Errorf("got %v", err)
	}
	if _, err := c.Call(t.Context(), "other", zeros(4<<20-100)); err == nil || err.Error() != ErrMethodNotFound.Error() {
		t.Errorf("a request within that limit: %v", err)
	}
}
