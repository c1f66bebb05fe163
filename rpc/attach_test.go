package rpc

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// attaching is a server whose results end with an attached body.
type attaching struct {
	*Server
	body     []byte
	released atomic.Int64
}

func newAttaching(size int) *attaching {
	a := &attaching{Server: NewServer(Options{}), body: mpack.AppendRaw(nil, make([]byte, size))}
	attach := func(req *Request) { req.Attach(a.body, func() { a.released.Add(1) }) }
	a.Handle("body", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		attach(req)
		return nil, nil
	})
	a.Handle("pair", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		attach(req)
		return append(out, 0x92, 1), nil
	})
	a.Handle("fail", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		attach(req)
		return out, errors.New("no")
	})
	a.Handle("panic", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		attach(req)
		panic("attached")
	})
	a.Handle("echo", echo)
	return a
}

func TestAttach(t *testing.T) {
	a := newAttaching(3 << 20)
	var send []byte
	for i, method := range []string{"echo", "body", "echo", "pair", "fail", "panic", "echo", "body"} {
		send = append(send, request(uint32(i), method, 0x90)...)
	}
	send = append(send, 0x93, 2, 0xa4, 'b', 'o', 'd', 'y', 0x90)
	want := bytes.Join([][]byte{
		{0x94, 1, 0, 0xc0, 0x90}, {0x94, 1, 1, 0xc0}, a.body, {0x94, 1, 2, 0xc0, 0x90}, {0x94, 1, 3, 0xc0, 0x92, 1}, a.body,
		{0x94, 1, 4, 0xa2, 'n', 'o', 0xc0}, {0x94, 1, 5}, mpack.AppendRaw(nil, errPanic.Error()), {0xc0}, {0x94, 1, 6, 0xc0, 0x90},
		{0x94, 1, 7, 0xc0}, a.body,
	}, nil)
	if got := exchange(t, serve(t, a.Server), send); !bytes.Equal(got, want) {
		t.Errorf("%d bytes differ from the %d expected", len(got), len(want))
	}
	if n := a.released.Load(); n != 6 {
		t.Errorf("%d of 6 bodies released", n)
	}
	if sent := a.Stats().Sent; sent != uint64(len(want)) {
		t.Errorf("%d bytes counted, want %d", sent, len(want))
	}
}

// Calls without a network connection have the same results.
func TestAttachLocally(t *testing.T) {
	a := newAttaching(3 << 20)
	defer a.Close()
	c := NewClient("", ClientOptions{Dial: func(context.Context, string) (net.Conn, error) {
		return a.Dial(from("x"), cert.Caller{})
	}})
	defer c.Close()
	for i, call := range []func(context.Context, string, []byte) ([]byte, error){c.Call, a.Call} {
		if got, err := call(t.Context(), "pair", []byte{0x90}); err != nil || !bytes.Equal(got, append([]byte{0x92, 1}, a.body...)) {
			t.Errorf("pair: %d bytes, %v", len(got), err)
		}
		if got, err := call(t.Context(), "body", []byte{0x90}); err != nil || !bytes.Equal(got, a.body) {
			t.Errorf("body: %d bytes, %v", len(got), err)
		}
		if _, err := call(t.Context(), "fail", []byte{0x90}); err == nil {
			t.Error("fail: no error")
		}
		eventually(t, "bodies released", func() bool { return a.released.Load() == int64(3*i+3) })
	}
}

func TestAttachDisconnected(t *testing.T) {
	a := newAttaching(64 << 20)
	nc := dial(t, serve(t, a.Server))
	nc.Write(append(request(1, "body", 0x90), request(2, "body", 0x90)...))
	if _, err := io.ReadFull(nc, make([]byte, 100)); err != nil {
		t.Fatal(err)
	}
	if a.released.Load() > 0 {
		t.Error("released before it was sent")
	}
	nc.Close()
	eventually(t, "connection closed", func() bool { return a.Stats().Connections == 0 })
	if n := a.released.Load(); n != 1 {
		t.Errorf("released %d times", n)
	}
}

// A client has to read, but may take its time.
func TestAttachReadSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAttaching(10 << 20)
		l := newPipes()
		go a.Serve(l)
		defer a.Close()
		nc := l.connect(t)
		defer nc.Close()
		nc.Write(request(1, "body", 0x90))
		start := time.Now()
		for range 9 {
			time.Sleep(writeTimeout / 2)
			if _, err := io.CopyN(io.Discard, nc, 1<<20); err != nil {
				t.Fatal(err)
			}
		}
		if a.released.Load() > 0 {
			t.Error("released before it was sent")
		}
		time.Sleep(2 * writeTimeout)
		synctest.Wait()
		if n := a.released.Load(); n != 1 {
			t.Errorf("released %d times after %v", n, time.Since(start))
		}
		if _, err := io.CopyN(io.Discard, nc, 1<<20); err == nil {
			t.Error("the connection is still open")
		}
	})
}
