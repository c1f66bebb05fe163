package sock

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

// Sizes of the buffers of a TLS connection.
const (
	minBuffer  = 4 << 10
	busyBuffer = 64 << 10 // maximum size of a read buffer, and bytes encrypted at a time
	smallReads = 64       // reads that need only a quarter of the buffer, after which it is replaced by a small one
	headerSize = 5        // size of a TLS record header
)

// TLS is an encrypted connection that makes as few system calls as one without TLS:
// package tls would make one for each record. Deadlines are those of the connection
// below it. Like a Reader and a Writer, it must only be used by one reading and one
// writing goroutine at a time.
type TLS struct {
	net.Conn
	tls *tls.Conn
	in  records

	writing sync.Mutex // guards the next four
	w       *Writer
	rest    []byte // encrypted bytes being written
	sent    int    // bytes of rest that have been written
	held    int    // plaintext bytes already encrypted into rest; the next write begins with them

	mu   sync.Mutex // guards the next two, which package tls uses on any goroutine
	open bool       // the handshake is complete
	out  []byte     // encrypted bytes queued after rest
}

// NewTLS returns an encrypted connection over nc: a server's if the peer has already
// sent the given bytes, and otherwise a client's. raw is as for NewReader. Handshake must
// be called next.
func NewTLS(nc net.Conn, received []byte, raw bool, config *tls.Config) *TLS {
	t := &TLS{Conn: nc, w: NewWriter(nc, raw)}
	t.in = records{from: NewReader(nc, raw), buf: received, w: len(received)}
	if len(received) > 0 {
		t.tls = tls.Server(below{nc, t}, config)
	} else {
		t.tls = tls.Client(below{nc, t}, config)
	}
	return t
}

// Handshake exchanges certificates.
func (t *TLS) Handshake(ctx context.Context) error {
	err := t.tls.HandshakeContext(ctx)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open = err == nil
	return err
}

// State returns the connection's TLS state after the handshake.
func (t *TLS) State() tls.ConnectionState { return t.tls.ConnectionState() }

// Read implements io.Reader. It returns all records that have arrived completely.
func (t *TLS) Read(b []byte) (int, error) {
	n, err := t.tls.Read(b)
	if err != nil {
		return n, err
	}
	t.in.now = true
	for n < len(b) && t.in.complete() {
		more, err := t.tls.Read(b[n:])
		n += more
		if err != nil {
			break // the next Read returns the error again, unless the record had no data
		}
	}
	t.in.now = false
	return n, nil
}

// ReadAvailable is like Read, but returns io.EOF instead of waiting.
func (t *TLS) ReadAvailable(b []byte) (int, error) {
	t.in.fill(Available{t.Conn}) //nolint:errcheck // then there is no more
	t.in.now = true
	n, err := t.tls.Read(b)
	t.in.now = false
	if n == 0 && err != nil {
		err = io.EOF
	}
	return n, err
}

// Write implements io.Writer.
func (t *TLS) Write(b []byte) (int, error) {
	t.writing.Lock()
	defer t.writing.Unlock()
	return t.write(b, t.w.Write)
}

// TryWrite is like Writer.TryWrite. If n < len(b), the next write must begin with b[n:].
func (t *TLS) TryWrite(b []byte) (int, error) {
	t.writing.Lock()
	defer t.writing.Unlock()
	return t.write(b, t.w.TryWrite)
}

// write encrypts b and writes it with the function how, stopping at the first short write.
func (t *TLS) write(b []byte, how func([]byte) (int, error)) (n int, err error) {
	for {
		t.take()
		if t.sent < len(t.rest) {
			written, err := how(t.rest[t.sent:])
			t.sent += written
			if err != nil || t.sent < len(t.rest) {
				return n, err
			}
			n += min(t.held, len(b)-n)
			t.held = 0
			continue
		}
		if n == len(b) {
			return n, nil
		}
		part := b[n:min(len(b), n+busyBuffer)]
		if _, err := t.tls.Write(part); err != nil {
			return n, err
		}
		t.held = len(part)
	}
}

// take moves the encrypted bytes from t.out to t.rest, unless t.rest still has bytes to write.
func (t *TLS) take() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.sent == len(t.rest) {
		t.rest, t.out, t.sent = t.out, t.rest[:0], 0
	}
}

// Close implements net.Conn. It does not wait for the peer.
func (t *TLS) Close() error { return t.tls.Close() }

// CloseWrite sends the end of the stream.
func (t *TLS) CloseWrite() error {
	if err := t.tls.CloseWrite(); err != nil {
		return err
	}
	_, err := t.Write(nil)
	return err
}

// below is the connection as package tls sees it: it reads records from t.in, and writes
// to t.out as soon as the handshake is complete.
type below struct {
	net.Conn
	t *TLS
}

// Read implements io.Reader.
func (c below) Read(b []byte) (int, error) { return c.t.in.Read(b) }

// Write implements io.Writer.
func (c below) Write(b []byte) (int, error) {
	c.t.mu.Lock()
	defer c.t.mu.Unlock()
	if !c.t.open {
		return c.Conn.Write(b)
	}
	c.t.out = append(c.t.out, b...)
	return len(b), nil
}

// SetWriteDeadline does nothing. The deadline that package tls sets on Close would keep its last record from being written.
func (c below) SetWriteDeadline(time.Time) error { return nil }

// Close implements net.Conn. It sends the end of the stream if that is possible at once.
func (c below) Close() error {
	if c.t.writing.TryLock() {
		c.t.write(nil, c.t.w.TryWrite) //nolint:errcheck // the peer also notices that the connection is closed
		c.t.writing.Unlock()
	}
	return c.Conn.Close()
}

// records reads whole records at once, and returns no bytes beyond the current one.
type records struct {
	from  io.Reader
	buf   []byte
	r, w  int  // buf[r:w] has been received
	left  int  // bytes of the current record that have not been returned
	full  bool // the last read filled the buffer
	small int  // counts reads that needed little of the buffer; see smallReads
	now   bool // whether Read returns without waiting for more input
}

// Read implements io.Reader.
func (in *records) Read(b []byte) (int, error) {
	for in.r == in.w || in.left == 0 && in.w-in.r < headerSize {
		if in.now {
			return 0, os.ErrDeadlineExceeded // package tls can resume reading after this error
		}
		if err := in.fill(in.from); err != nil {
			return 0, err
		}
	}
	if in.left == 0 {
		in.left = in.next()
	}
	n := copy(b, in.buf[in.r:min(in.w, in.r+in.left)])
	in.r += n
	in.left -= n
	return n, nil
}

// next returns the size of the record that begins at in.r.
func (in *records) next() int {
	return headerSize + int(in.buf[in.r+3])<<8 + int(in.buf[in.r+4])
}

// complete reports whether the next record has been received.
func (in *records) complete() bool {
	size := in.w - in.r
	return in.left == 0 && size >= headerSize && size >= in.next()
}

// fill reads once. The buffer grows while reads fill it, and shrinks when they no longer
// need it.
func (in *records) fill(from io.Reader) error {
	rest, size := in.buf[in.r:in.w], max(len(in.buf), minBuffer)
	switch {
	case in.full && size < busyBuffer:
		size *= 2
	case in.small > smallReads && len(rest) <= minBuffer/2:
		size, in.small = minBuffer, 0
	}
	to := in.buf
	if size != len(to) {
		to = make([]byte, size)
	}
	in.r, in.w, in.buf = 0, copy(to, rest), to
	if in.w == size {
		return nil
	}
	n, err := from.Read(in.buf[in.w:])
	in.w += n
	in.full = in.w == size
	in.small++
	if in.w > size/4 || size == minBuffer {
		in.small = 0
	}
	if n > 0 {
		return nil
	}
	return err
}
