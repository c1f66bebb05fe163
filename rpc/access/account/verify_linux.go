package account

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"

	"github.com/prometheus/procfs"
)

var (
	errOther = errors.New("it comes from another account than the server's")
	errGone  = errors.New("the kernel reports no open socket at its other end")

	errUnmapped = errors.New("its account is unknown, because all accounts outside the server's user namespace have the same id")
)

// root may read the memory and the files of every process, so refusing it would protect nothing.
const root = 0

// socket is the owner and inode of a socket, as the kernel reports them.
type socket struct{ uid, inode uint64 }

// Verify returns an error unless the other end of a TCP connection belongs to the account of this process, or to root.
func Verify(c net.Conn) error {
	peer, peerIsTCP := c.RemoteAddr().(*net.TCPAddr)
	own, ownIsTCP := c.LocalAddr().(*net.TCPAddr)
	if !peerIsTCP || !ownIsTCP {
		return errors.ErrUnsupported
	}
	found, err := lookUp(peer, own)
	if err != nil { // sandboxes and emulators lack sock_diag, and would otherwise refuse their own account
		found, err = scan(peer, own)
	}

	// Any account can close its socket before the lookup, and the kernel then reports it as root's.
	if err == nil && found.inode == 0 {
		err = errGone
	}
	if err != nil {
		return fmt.Errorf("its account is unknown (%w)", err)
	}
	if ownNamespace().hides(found.uid) {
		return fmt.Errorf("%w (user id %d)", errUnmapped, found.uid)
	}
	if found.uid != root && found.uid != uint64(os.Geteuid()) {
		return fmt.Errorf("%w (user id %d)", errOther, found.uid)
	}
	return nil
}

// scan is like lookUp, but reads the list of all sockets, which takes milliseconds.
func scan(from, to *net.TCPAddr) (socket, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return socket{}, err
	}
	//lint:ignore SA1019 its replacement is sock_diag
	v4, err := proc.NetTCP()
	if err != nil {
		return socket{}, err
	}
	//lint:ignore SA1019 as above
	v6, _ := proc.NetTCP6() // a kernel without IPv6 has no such list

	for _, s := range slices.Concat(v4, v6) {
		isFrom := s.LocalAddr.Equal(from.IP) && s.LocalPort == uint64(from.Port)
		isTo := s.RemAddr.Equal(to.IP) && s.RemPort == uint64(to.Port)
		if isFrom && isTo {
			return socket{s.UID, s.Inode}, nil
		}
	}
	return socket{}, errGone
}
