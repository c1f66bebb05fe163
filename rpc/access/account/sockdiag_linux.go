package account

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// socketID is struct inet_diag_sockid of sock_diag(7). Its ports and addresses are in network byte order.
type socketID struct {
	Port, PeerPort [2]byte
	Addr, PeerAddr [16]byte
	Interface      uint32
	Cookie         uint64
}

// anyCookie selects a socket by its addresses alone.
const anyCookie = ^uint64(0)

// request is struct inet_diag_req_v2.
type request struct {
	Family, Protocol uint8
	_                [2]byte // extensions and padding
	_                uint32  // states, which only filter lists
	ID               socketID
}

// description is struct inet_diag_msg.
type description struct {
	_          [4]byte // family, state and timers
	ID         socketID
	_          [3]uint32 // a timer and the lengths of queues
	UID, Inode uint32
}

// lookUp returns the socket that is connected from one address to another.
func lookUp(from, to *net.TCPAddr) (socket, error) {
	asked := requestFor(from.AddrPort(), to.AddrPort())
	found, err := describe(asked)
	if err != nil {
		return socket{}, err
	}
	// In place of a socket that is gone, the kernel describes a listener on its port, which may be another account's.
	if found.ID.PeerPort != asked.ID.PeerPort {
		return socket{}, errGone
	}
	return socket{uint64(found.UID), uint64(found.Inode)}, nil
}

func requestFor(from, to netip.AddrPort) request {
	r := request{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, ID: socketID{Cookie: anyCookie}}
	if from.Addr().Unmap().Is4() {
		r.Family = unix.AF_INET
	}
	binary.BigEndian.PutUint16(r.ID.Port[:], from.Port())
	binary.BigEndian.PutUint16(r.ID.PeerPort[:], to.Port())
	copy(r.ID.Addr[:], from.Addr().Unmap().AsSlice())
	copy(r.ID.PeerAddr[:], to.Addr().Unmap().AsSlice())
	return r
}

// describe asks the kernel for one socket. Without the flag netlink.Dump, that is a lookup in a hash table, which does not
// get slower with the number of connections.
func describe(r request) (found description, err error) {
	data, err := binary.Append(nil, binary.NativeEndian, r)
	if err != nil {
		return found, err
	}
	kernel, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return found, err
	}
	defer kernel.Close()

	header := netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request}
	answers, err := kernel.Execute(netlink.Message{Header: header, Data: data})
	if err != nil {
		return found, err
	}
	if len(answers) != 1 {
		return found, fmt.Errorf("sock_diag: %d answers", len(answers))
	}
	_, err = binary.Decode(answers[0].Data, binary.NativeEndian, &found)
	return found, err
}
