package manifest

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Stamp says by which manifest a call was routed. Proxies and servers append it to the cluster's
// name, the first argument of every call, which servers without manifests ignore.
type Stamp struct {
	Cluster uint32 // a checksum of the cluster's id
	Epoch   uint64
	Ring    uint64 // the ring's version; 0 if the call does not depend on the ring
}

// The methods that proxies call on servers, without arguments.
const (
	// GetMethod returns the text of the server's cached manifest.
	GetMethod = "get_manifest"
	// MissedMethod reports to a server that updates of its keys have gone to other servers only.
	MissedMethod = "missed_updates"
)

// ErrOutdated is the error of a call that was not executed because the server has a later manifest
// than its caller.
var ErrOutdated error = outcome.Outdated

func (m Manifest) stamp() Stamp {
	return Stamp{crc32.ChecksumIEEE([]byte(m.Cluster)), m.Epoch.Number, m.Ring.Version}
}

// stampSize is the length of an encoded stamp. A stamp begins with a zero byte, which no cluster's name has.
const stampSize = 1 + 4 + 8 + 8

// Append appends the stamp to a cluster's name.
func (s Stamp) Append(name []byte) []byte {
	name = binary.BigEndian.AppendUint32(append(name, 0), s.Cluster)
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(name, s.Epoch), s.Ring)
}

// ReadStamp returns the stamp at the end of a cluster's name, if there is one.
func ReadStamp(name []byte) (s Stamp, ok bool) {
	if len(name) < stampSize || name[len(name)-stampSize] != 0 {
		return s, false
	}
	b := name[len(name)-stampSize+1:]
	return Stamp{binary.BigEndian.Uint32(b), binary.BigEndian.Uint64(b[4:]), binary.BigEndian.Uint64(b[12:])}, true
}

// Unstamped returns a cluster's name without its stamp, if it has one.
func Unstamped(name []byte) []byte {
	if _, ok := ReadStamp(name); ok {
		return name[:len(name)-stampSize]
	}
	return name
}

// Before reports whether s is outdated for a server whose manifest has the stamp own. A newer s is accepted, because a server
// that lags behind its caller loses nothing by executing the call.
func (s Stamp) Before(own Stamp) bool {
	return s.Cluster != own.Cluster || s.Epoch < own.Epoch || s.Epoch == own.Epoch && s.Ring != 0 && s.Ring < own.Ring
}
