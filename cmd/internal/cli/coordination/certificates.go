package coordination

import (
	"cmp"
	"os"
	"path/filepath"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// TLSVariable is the environment variable that replaces --tls.
const TLSVariable = "JUBATUS_TLS"

// MachineVariable is the environment variable that names the machine of a server, in place of its certificate or address.
const MachineVariable = "JUBATUS_MACHINE"

// DeclareTLS declares --tls.
func DeclareTLS(o *option.Set) *string {
	return o.String("tls", 0, aboutTLS, "")
}

// MachineWith returns the machine whose certificates are in the directory of --tls or of the environment, or else
// ThisMachine. Such a machine need not be in the default directory.
func MachineWith(dir string) *Machine {
	dir = cmp.Or(dir, os.Getenv(TLSVariable))
	if m, _ := ReadMachine(filepath.Dir(filepath.Clean(dir))); dir != "" && m != nil && m.Owns(dir) {
		return m
	}
	return ThisMachine()
}

// WithTLS returns the location with the certificates of this process: those in the
// directory given with --tls, or else by the environment, or else those of "jubatus up"
// if this is its cluster. Without any, TLS is nil.
//
// "jubatus up" keeps a current list of the cluster's members, which then replaces the
// location's.
func (l Location) WithTLS(dir string) (Location, error) {
	dir = cmp.Or(dir, os.Getenv(TLSVariable))
	m := MachineWith(dir)
	// The machine's settings apply only to its own cluster, and only if the user has named no other certificates.
	ownCertificates := m != nil && (dir == "" || m.Owns(dir))
	if ownCertificates && l.Cluster != "" && m.In(l.Cluster) {
		dir, l.Cluster, l.hosted = m.TLS(), m.Cluster(), true
	}
	if dir == "" {
		return l, nil
	}
	var err error
	l.TLS, err = cert.Open(dir)
	return l, err
}
