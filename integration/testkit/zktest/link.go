package zktest

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Link forwards connections of clients to a server. A test can cut it, and end
// the session of its newest connection.
type Link struct {
	server   string
	listener net.Listener
	wg       sync.WaitGroup
	gate     sync.Mutex // held while connecting to the server

	mu     sync.Mutex
	cut    bool
	mute   bool
	noSync bool
	armed  bool // whether a request to create a node mutes the link
	closed bool
	conns  map[net.Conn]bool
	reply  []byte // the server's reply to the handshake of the newest connection
}

// replyLen is the length of a server's reply to the handshake: its length,
// version, timeout, session, the password's length, and password.
const replyLen = 4 + 4 + 4 + 8 + 4 + 16

// NewLink returns a link to a server, which is closed when the test ends.
func NewLink(t testing.TB, server string) *Link {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &Link{server: server, listener: listener, conns: map[net.Conn]bool{}}
	l.wg.Add(1)
	go l.accept()
	t.Cleanup(func() {
		listener.Close()
		l.mu.Lock()
		l.closed = true
		l.mu.Unlock()
		l.Cut()
		l.wg.Wait()
	})
	return l
}

// Addr returns the host:port that clients connect to.
func (l *Link) Addr() string { return l.listener.Addr().String() }

// Cut closes all connections and refuses new ones until Heal is called.
func (l *Link) Cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = true
	for conn := range l.conns {
		conn.Close()
	}
}

// Mute discards what the server sends until Heal is called.
func (l *Link) Mute() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mute = true
}

// MuteAtCreate is like Mute, but takes effect at the next request that creates a node.
func (l *Link) MuteAtCreate() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.armed = true
}

// DropSyncs discards the clients' sync requests until Heal is called, as a follower without a leader does.
func (l *Link) DropSyncs() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noSync = true
}

// filter returns the requests that reach the server. It expects only complete requests.
func (l *Link) filter(requests []byte) (passed []byte) {
	const opCreate, opSync, head = 1, 9, 12 // a request begins with its length, its id and its operation
	l.mu.Lock()
	defer l.mu.Unlock()
	for (l.noSync || l.armed) && len(requests) >= head {
		size := min(4+int(binary.BigEndian.Uint32(requests)), len(requests))
		operation := binary.BigEndian.Uint32(requests[8:])
		if l.armed && operation == opCreate {
			l.mute = true
		}
		if !l.noSync || operation != opSync {
			passed = append(passed, requests[:size]...)
		}
		requests = requests[size:]
	}
	return append(passed, requests...)
}

// Heal accepts connections again.
func (l *Link) Heal() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut, l.mute, l.noSync, l.armed = false, false, false, false
}

func (l *Link) muted() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.mute
}

// Expire makes the server end the session of the newest connection, as after its
// timeout, and returns when the server has done so.
func (l *Link) Expire(t testing.TB) {
	t.Helper()
	l.gate.Lock() // so that the client cannot continue its session
	defer l.gate.Unlock()
	if err := l.expire(); err != nil {
		t.Fatalf("ending a session: %v", err)
	}
}

// expire connects to the session with its id and password, and closes it.
func (l *Link) expire() error {
	l.mu.Lock()
	reply := l.reply
	l.mu.Unlock()
	if len(reply) < replyLen {
		return fmt.Errorf("the link has no session yet")
	}
	conn, err := net.Dial("tcp", l.server)
	if err != nil {
		return err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(poll.Limit))
	connect := make([]byte, 4+8)              // version, last transaction seen
	connect = append(connect, reply[8:40]...) // timeout, session, password
	if err := writeFrame(conn, connect); err != nil {
		return err
	}
	if _, err := readFrame(conn); err != nil {
		return err
	}
	// A server may require a login before any request.
	login := binary.BigEndian.AppendUint32(make([]byte, 4), 100)                                  // request 0, add authentication
	login = append(login, "\x00\x00\x00\x00"+"\x00\x00\x00\x06digest"+"\x00\x00\x00\x05link:"...) // type, scheme, user
	if err := writeFrame(conn, login); err != nil {
		return err
	}
	if _, err := readFrame(conn); err != nil {
		return err
	}
	end := make([]byte, 8) // request 1, close session
	end[3] = 1
	binary.BigEndian.PutUint32(end[4:], 0xfffffff5) // -11
	if err := writeFrame(conn, end); err != nil {
		return err
	}
	_, err = readFrame(conn)
	return err
}

func writeFrame(w io.Writer, body []byte) error {
	frame := binary.BigEndian.AppendUint32(nil, uint32(len(body)))
	_, err := w.Write(append(frame, body...))
	return err
}

func readFrame(r io.Reader) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return nil, err
	}
	body := make([]byte, min(binary.BigEndian.Uint32(length[:]), 1<<20))
	_, err := io.ReadFull(r, body)
	return body, err
}

func (l *Link) accept() {
	defer l.wg.Done()
	for {
		client, err := l.listener.Accept()
		if err != nil {
			return
		}
		l.gate.Lock()
		server, err := net.Dial("tcp", l.server)
		l.gate.Unlock()
		if err != nil {
			client.Close()
			continue
		}
		if !l.add(client, server) {
			continue
		}
		l.wg.Add(2)
		go l.carry(server, client, false)
		go l.carry(client, server, true)
	}
}

// add registers a pair of connections, or closes it if the link is cut.
func (l *Link) add(conns ...net.Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, conn := range conns {
		if l.cut || l.closed {
			conn.Close()
			continue
		}
		l.conns[conn] = true
	}
	return !l.cut && !l.closed
}

// carry copies from one connection to the other until either is closed.
func (l *Link) carry(to, from net.Conn, fromServer bool) {
	defer l.wg.Done()
	defer to.Close()
	defer from.Close()
	var first []byte
	buf := make([]byte, 64<<10)
	for {
		n, err := from.Read(buf)
		if missing := replyLen - len(first); fromServer && missing > 0 && n > 0 {
			first = append(first, buf[:min(n, missing)]...)
			if first[0] == 0 { // the length of a handshake, not the text of a status
				l.mu.Lock()
				l.reply = first
				l.mu.Unlock()
			}
		}
		if fromServer && l.muted() {
			n = 0
		} else if !fromServer {
			n = copy(buf, l.filter(buf[:n]))
		}
		if _, writing := to.Write(buf[:n]); err != nil || writing != nil {
			break
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.conns, from)
}
