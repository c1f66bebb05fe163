package up

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// create writes a directory with certificates for each machine of a cluster without
// "jubatus up", and the authority that issues them. It uses the authority again if
// there is one already, so it also renews certificates and adds machines.
func (t *tool) create() error {
	dir, machines := t.args[0], t.args[1:]
	days := t.cli.Int("days")
	if err := checkDays(days); err != nil {
		return err
	}
	for _, m := range machines {
		if m != filepath.Base(m) || strings.ContainsAny(m, " ,") || strings.HasPrefix(m, ".") {
			return fmt.Errorf("%q is no host name or IP address", m)
		}
	}
	a, err := cert.OpenAuthority(dir)
	if errors.Is(err, fs.ErrNotExist) {
		a, err = createAuthority(dir)
	}
	if err != nil {
		return err
	}
	for _, m := range machines {
		if err := createNode(a, filepath.Join(dir, m), m, time.Duration(days)*24*time.Hour); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintf(t.cli.App.Writer, `Copy the directory %s to its machine, and the others to theirs. Use them with --tls or JUBATUS_TLS.
They are valid for %d days. To renew them, run this command again, and replace the files.
Keep %s secret: with it, anyone can join the cluster.
`, filepath.Join(dir, machines[0]), days, filepath.Join(dir, cert.AuthorityKeyFile))
	return err
}

func createAuthority(dir string) (*cert.Authority, error) {
	a, err := cert.NewAuthority()
	if err != nil {
		return nil, err
	}
	authority, key, err := a.PEM()
	if err != nil {
		return nil, err
	}
	if err := cert.Write(dir, authority, nil, nil); err != nil {
		return nil, err
	}
	return a, files.Replace(filepath.Join(dir, cert.AuthorityKeyFile), key)
}

// createNode writes the certificates of a machine with this host name or IP address.
func createNode(a *cert.Authority, dir, machine string, lifetime time.Duration) error {
	s := cert.Subject{Caller: cert.Caller{Name: machine, Role: cert.Node}}
	if ip := net.ParseIP(machine); ip != nil {
		s.Addrs = []net.IP{ip}
	} else {
		s.Hosts = []string{machine}
	}
	return a.WriteFolder(dir, s, lifetime)
}

func checkDays(days int) error {
	if days < 1 || days > 3650 {
		return errors.New("--days must be from 1 to 3650")
	}
	return nil
}
