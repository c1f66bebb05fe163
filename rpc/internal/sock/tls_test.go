package sock

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
)

// tlsPair returns both ends of an encrypted connection.
func tlsPair(t testing.TB, raw bool) (client, server *TLS) {
	t.Helper()
	near, far := pair(t)
	node := certtest.New(t).Node(t, "node")
	client = NewTLS(near, nil, raw, node.Client())
	shaken := make(chan error, 1)
	go func() { shaken <- client.Handshake(context.Background()) }()
	first := make([]byte, 100)
	n, err := far.Read(first)
	if err != nil {
		t.Fatal(err)
	}
	server = NewTLS(far, first[:n], raw, node.Server())
	if err := errors.Join(server.Handshake(context.Background()), <-shaken); err != nil {
		t.Fatal(err)
	}
	return client, server
}

func TestTLS(t *testing.T) {
	for _, raw := range []bool{false, true} {
		t.Run(fmt.Sprint("raw=", raw), func(t *testing.T) {
			client, server := tlsPair(t, raw)
			for _, ends := range [][2]*TLS{{client, server}, {server, client}} {
				w, r := NewWriter(ends[0], raw), NewReader(ends[1], raw)
				sent := bytes.Repeat([]byte("0123456789"), 1<<20) // more than the socket buffers hold
				n, err := w.TryWrite(sent)
				if err != nil || n == 0 || n == len(sent) {
					t.Fatalf("TryWrite wrote %d of %d bytes, %v", n, len(sent), err)
				}
				ended := make(chan error, 1)
				go func() {
					_, err := w.Write(sent[n:])
					ended <- errors.Join(err, ends[0].CloseWrite())
				}()
				got, err := io.ReadAll(r)
				if err != nil || !bytes.Equal(got, sent) {
					t.Errorf("read %d of %d bytes, %v", len(got), len(sent), err)
				}
				if err := <-ended; err != nil {
					t.Error(err)
				}
			}
		})
	}
}

// A deadline interrupts reading, which then continues where it was.
func TestTLSDeadline(t *testing.T) {
	client, server := tlsPair(t, false)
	b := make([]byte, 100)
	for range 3 {
		server.SetReadDeadline(time.Now().Add(time.Millisecond))
		if _, err := server.Read(b); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("error %v", err)
		}
		server.SetReadDeadline(time.Now().Add(waitLimit))
		if n, err := (Available{server}).Read(b); n != 0 || err != io.EOF {
			t.Errorf("nothing was sent: %d, %v", n, err)
		}
		if _, err := client.Write([]byte("bytes")); err != nil {
			t.Fatal(err)
		}
		if n, err := server.Read(b); err != nil || string(b[:n]) != "bytes" {
			t.Fatalf("%q, %v", b[:n], err)
		}
	}
	client.Write([]byte("more"))
	var got []byte
	for deadline := time.Now().Add(waitLimit); len(got) < 4 && time.Now().Before(deadline); {
		n, _ := (Available{server}).Read(b)
		got = append(got, b[:n]...)
	}
	if string(got) != "more" {
		t.Errorf("got %q", got)
	}
}

// counted is a connection that counts its reads and writes.
type counted struct {
	net.Conn
	reads, writes int
}

func (c *counted) Read(b []byte) (int, error)  { c.reads++; return c.Conn.Read(b) }
func (c *counted) Write(b []byte) (int, error) { c.writes++; return c.Conn.Write(b) }

// Many records are written at once, and read at once.
func TestTLSBatches(t *testing.T) {
	client, server := tlsPair(t, false)
	below := &counted{Conn: client.Conn}
	client.w = NewWriter(below, false)
	sent := make([]byte, busyBuffer)
	if _, err := client.Write(sent); err != nil || below.writes != 1 {
		t.Errorf("%d writes, %v", below.writes, err)
	}
	below = &counted{Conn: server.Conn}
	server.in.from = below
	read := 0
	for read < len(sent) {
		n, err := server.Read(sent[read:])
		if err != nil {
			t.Fatal(err)
		}
		read += n
	}
	if below.reads > 6 { // the buffer grows
		t.Errorf("%d reads", below.reads)
	}
	if len(server.in.buf) <= minBuffer {
		t.Error("the buffer has not grown")
	}
	for range 2 * smallReads {
		client.Write(sent[:10])
		if _, err := io.ReadFull(server, sent[:10]); err != nil {
			t.Fatal(err)
		}
	}
	if len(server.in.buf) != minBuffer {
		t.Errorf("the buffer of an idle connection has %d bytes", len(server.in.buf))
	}
}
