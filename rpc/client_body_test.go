package rpc

import (
	"bytes"
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Calls with and without bodies share a connection.
func TestCallBody(t *testing.T) {
	t.Parallel()
	s := NewServer(Options{})
	s.Handle("echo", echo)
	c, err := Dial(t.Context(), serve(t, s), waitLimit)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	body := bytes.Repeat([]byte("0123456789abcdef"), 3<<20/16)
	before := bytes.Clone(body)
	var wg sync.WaitGroup
	for g := range 8 {
		wg.Go(func() {
			for i := range 10 {
				part := body[:(g+i)%4<<20]
				params := mpack.AppendRawHeader([]byte{0x92, byte(g)}, len(part))
				got, err := c.CallBody(t.Context(), "echo", params, part)
				if want := append(params, part...); err != nil || !bytes.Equal(got, want) {
					t.Errorf("body of %d bytes: got %d, %v", len(part), len(got), err)
				}
				if got, err := c.Call(t.Context(), "echo", []byte{0x91, byte(i)}); err != nil || !bytes.Equal(got, []byte{0x91, byte(i)}) {
					t.Errorf("between bodies: got %x, %v", got, err)
				}
			}
		})
	}
	wg.Wait()
	if !bytes.Equal(body, before) {
		t.Error("the body has changed")
	}
}

// A call with a body is sent if it is queued while another caller writes its own request.
func TestBodyDuringWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		c := NewClient("", ClientOptions{Dial: func(context.Context, string) (net.Conn, error) { return near, nil }})
		body := make([]byte, 2*busyBufferSize)
		var calls sync.WaitGroup
		synctest.Wait()
		calls.Go(func() { c.Call(t.Context(), "small", []byte{0x90}) }) //nolint:errcheck // nothing answers
		synctest.Wait()
		calls.Go(func() { c.CallBody(t.Context(), "large", mpack.AppendRawHeader([]byte{0x91}, len(body)), body) }) //nolint:errcheck // likewise
		synctest.Wait()
		var received int64
		calls.Go(func() { received, _ = io.Copy(io.Discard, far) })
		synctest.Wait()
		c.Close()
		calls.Wait()
		if received < int64(len(body)) {
			t.Errorf("only %d bytes were sent", received)
		}
	})
}

// The rest of an incomplete write precedes a body that was queued during that write.
func TestBodyAfterIncompleteWrite(t *testing.T) {
	near, far := net.Pipe()
	defer far.Close()
	c := &Client{nc: near, state: stateOpen, pending: map[uint32]*Call{}}
	body := make([]byte, 2*busyBufferSize)
	enqueue := func(method string, body []byte) {
		c.mu.Lock()
		if err := c.enqueue(&Call{}, method, []byte{0x90}, body); err != nil {
			t.Fatal(err)
		}
	}

	enqueue("small", nil)
	small := c.beginWrite()
	rest := bytes.Clone(small[3:])
	enqueue("large", body)
	c.mu.Unlock()
	c.endWrite(small, 3, nil)
	if next := c.beginWrite(); !bytes.Equal(next, rest) {
		t.Errorf("the next write is % x, want % x", next, rest)
	}
}
