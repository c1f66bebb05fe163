package account

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// nobody is the id of unmapped accounts in a user namespace, and other is an ordinary one.
const nobody, other = 65534, 1000

func listen(t testing.TB, addr string) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Skipf("this computer lacks the address: %v", err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func connect(t testing.TB, l net.Listener, d net.Dialer) (client *net.TCPConn, server net.Conn) {
	t.Helper()
	c, err := d.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	if server, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	return c.(*net.TCPConn), server
}

func TestOwnAccount(t *testing.T) {
	for _, addr := range []string{"127.0.0.1:0", "127.1.2.3:0", "[::1]:0"} {
		t.Run(addr, func(t *testing.T) {
			client, server := connect(t, listen(t, addr), net.Dialer{})
			if err := Verify(server); err != nil {
				t.Error(err)
			}
			expectSameInList(t, server)
			if err := errors.Join(client.CloseWrite(), Verify(server)); err != nil {
				t.Errorf("after the end of the request: %v", err)
			}
		})
	}
}

// Java connects to addresses of IPv4 with sockets of IPv6.
func TestMappedAddress(t *testing.T) {
	l := listen(t, "127.0.0.1:0")
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM, 0)
	if err != nil {
		t.Skipf("this computer lacks IPv6: %v", err)
	}
	defer unix.Close(fd)
	to := l.Addr().(*net.TCPAddr)
	if err := unix.Connect(fd, &unix.SockaddrInet6{Addr: [16]byte(to.IP.To16()), Port: to.Port}); err != nil {
		t.Fatal(err)
	}
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if err := Verify(server); err != nil {
		t.Error(err)
	}
	expectSameInList(t, server)
}

// expectSameInList demands that both ways of finding the peer's socket agree.
func expectSameInList(t *testing.T, c net.Conn) {
	t.Helper()
	from, to := c.RemoteAddr().(*net.TCPAddr), c.LocalAddr().(*net.TCPAddr)
	want, err := lookUp(from, to)
	if errors.Is(err, unix.EPROTONOSUPPORT) {
		return // so Verify has used the list
	}
	got, scanErr := scan(from, to)
	if err := errors.Join(err, scanErr); err != nil || got != want {
		t.Errorf("the list has %+v, and sock_diag %+v: %v", got, want, err)
	}
}

func TestOtherAccount(t *testing.T) {
	if os.Geteuid() != root {
		t.Skip("only root can give a socket to another account")
	}
	giveAway := func(_, _ string, c syscall.RawConn) (err error) {
		controlErr := c.Control(func(fd uintptr) { err = unix.Fchown(int(fd), other, other) })
		return errors.Join(controlErr, err)
	}
	for _, addr := range []string{"127.0.0.1:0", "[::1]:0"} {
		t.Run(addr, func(t *testing.T) {
			_, server := connect(t, listen(t, addr), net.Dialer{Control: giveAway})
			if err := Verify(server); !errors.Is(err, errOther) {
				t.Errorf("got %v", err)
			}
			expectSameInList(t, server)
		})
	}
}

// A peer can send a call and close its socket before the server has looked.
func TestPeerThatIsGone(t *testing.T) {
	l := listen(t, "127.0.0.1:0")
	client, server := connect(t, l, net.Dialer{})
	client.Close()
	if err := Verify(server); !errors.Is(err, errGone) {
		t.Errorf("after a close: %v", err)
	}

	client, server = connect(t, l, net.Dialer{})
	if err := errors.Join(client.SetLinger(0), client.Close()); err != nil {
		t.Fatal(err)
	}
	if err := Verify(server); !errors.Is(err, errGone) {
		t.Errorf("after a reset: %v", err)
	}

	// The port of a trusted listener now stands for that of the peer.
	if err := Verify(connFrom{server, l.Addr()}); !errors.Is(err, errGone) {
		t.Errorf("with a listener on the peer's port: %v", err)
	}
}

type connFrom struct {
	net.Conn
	from net.Addr
}

func (c connFrom) RemoteAddr() net.Addr { return c.from }

func BenchmarkVerify(b *testing.B) {
	for _, others := range []int{0, 10_000} {
		b.Run(fmt.Sprint("others=", others), func(b *testing.B) {
			l := listen(b, "127.0.0.1:0")
			for range others {
				client, _ := connect(b, l, net.Dialer{})
				client.Close() // it stays in the kernel's table, and the process may not have files for both ends
			}
			_, server := connect(b, l, net.Dialer{})
			for b.Loop() {
				if err := Verify(server); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
