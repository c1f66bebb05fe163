package sock

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// waitLimit limits the wait for events that should happen immediately.
const waitLimit = poll.Limit

// pair returns both ends of a TCP connection.
func pair(t testing.TB) (near, far net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if near, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close() })
	if far, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { far.Close() })
	return near, far
}

func TestReadAndWrite(t *testing.T) {
	for _, raw := range []bool{false, true} {
		t.Run(fmt.Sprint("raw=", raw), func(t *testing.T) {
			near, far := pair(t)
			w, r := NewWriter(near, raw), NewReader(far, raw)
			sent := bytes.Repeat([]byte("0123456789"), 1<<20) // more than the socket buffers hold
			n, err := w.TryWrite(sent)
			if err != nil || n == 0 || n == len(sent) {
				t.Fatalf("TryWrite wrote %d of %d bytes, %v", n, len(sent), err)
			}
			ended := make(chan error, 1)
			go func() {
				_, err := w.Write(sent[n:])
				near.Close()
				ended <- err
			}()
			got, err := io.ReadAll(r)
			if err != nil || !bytes.Equal(got, sent) {
				t.Errorf("read %d of %d bytes, %v", len(got), len(sent), err)
			}
			if err := <-ended; err != nil {
				t.Error(err)
			}
		})
	}
}

func TestErrors(t *testing.T) {
	near, far := pair(t)
	far.(*net.TCPConn).SetLinger(0)
	far.Close()
	if _, err := NewReader(near, true).Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("read from a connection that was reset: %v", err)
	}
	if _, err := NewWriter(near, true).Write([]byte("x")); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("write to a connection that was reset: %v", err)
	}
}

func TestAvailable(t *testing.T) {
	near, far := pair(t)
	if n, err := (Available{far}).Read(make([]byte, 10)); n != 0 || err != io.EOF {
		t.Errorf("nothing was sent: %d, %v", n, err)
	}
	near.Write([]byte("bytes"))
	var got []byte
	for deadline := time.Now().Add(waitLimit); len(got) < 5 && time.Now().Before(deadline); {
		b, err := io.ReadAll(Available{far})
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, b...)
	}
	if string(got) != "bytes" {
		t.Errorf("got %q", got)
	}
}

// A Waker ticks while there are requests, stops when there are none, and starts
// again.
func TestWaker(t *testing.T) {
	var w Waker
	for range 3 {
		w.Active()
		if !w.ticking.Load() {
			t.Fatal("no timer in spite of a request")
		}
		w.Active()
		for deadline := time.Now().Add(waitLimit); w.ticking.Load(); time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal("the timer does not stop")
			}
		}
	}
}
