package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"

	"github.com/jubatus/jubatus-go/internal/errno"
)

// Wildcard listen addresses: IPv4 only, and both IPv4 and IPv6.
const AllIPv4, All = "0.0.0.0", "::"

// Listen opens a port. The text of its error is for the log, where scripts look
// for it.
func Listen(bind string, port int) (net.Listener, error) {
	network, address := listenAddress(bind, port)
	addr, err := net.ResolveTCPAddr(network, address)
	if err != nil {
		return nil, &listenError{"failed to resolve host name", err}
	}
	l, err := net.ListenTCP(network, addr)
	if err != nil {
		reason := "bind failed: " + errno.Text(err)
		if errors.Is(err, syscall.EADDRINUSE) {
			reason += fmt.Sprintf(" (any process using port %d?)", port)
		}
		return nil, &listenError{reason, err}
	}
	return l, nil
}

// listenAddress converts the arguments of Listen to those of net.Listen.
func listenAddress(bind string, port int) (network, address string) {
	network = "tcp" // resolves a host name to an IPv4 address if it has one
	if bind == "" || bind == AllIPv4 {
		network = "tcp4"
	} else if bind == All {
		bind = "" // the empty host also works on systems without IPv6
	}
	return network, net.JoinHostPort(bind, fmt.Sprint(port))
}

type listenError struct {
	reason string
	err    error
}

func (e *listenError) Error() string { return "server failed to start: " + e.reason }
func (e *listenError) Unwrap() error { return e.err }

// CheckPort returns the error that Listen would return. It never accepts connections on a free port, because a script
// that waits for the port would mistake the check for the server's start.
func CheckPort(bind string, port int) error {
	if canBind(bind, port) {
		return nil
	}

	l, err := Listen(bind, port) // to get the error that Listen reports
	if err != nil {
		return err
	}
	return l.Close()
}

// canBind reports whether a socket with the options of a listener can be bound to a port.
func canBind(bind string, port int) bool {
	network, address := listenAddress(bind, port)
	probe := net.ListenConfig{Control: bindOnly}
	_, err := probe.Listen(context.Background(), network, address)
	return errors.Is(err, errBound)
}

// errBound ends the creation of a listener whose socket could be bound.
var errBound = errors.New("the port is free")

// bindOnly binds the socket of a new listener. It always returns an error, so that the socket never listens.
func bindOnly(network, address string, socket syscall.RawConn) error {
	addr, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return err
	}

	var failed error
	err = socket.Control(func(fd uintptr) { failed = syscall.Bind(int(fd), sockaddr(network, addr)) })
	return cmp.Or(err, failed, errBound)
}

// sockaddr converts an address for a socket of "tcp4" or "tcp6". Without an IP address, it returns the wildcard address.
func sockaddr(network string, addr *net.TCPAddr) syscall.Sockaddr {
	if network == "tcp4" {
		v4 := &syscall.SockaddrInet4{Port: addr.Port}
		copy(v4.Addr[:], addr.IP.To4())
		return v4
	}

	v6 := &syscall.SockaddrInet6{Port: addr.Port}
	copy(v6.Addr[:], addr.IP.To16())
	return v6
}
